//! How long a majority may take to serve while faults keep the other nodes away.

/// The election timeouts that a majority gets for each of its nodes.
///
/// Perhaps only one node has a log that can win. Another may time out first, and so make it start
/// its timer anew. That happens in half of the rounds with two nodes, and in two thirds with three.
/// With this many timeouts, fewer than one election in 10,000 takes longer.
const ELECTIONS_PER_NODE: u64 = 10;
/// The least limit. With short timeouts, a busy machine spoils many elections in a row.
const LIMIT_MIN_MS: u64 = 10_000;
/// TCP and most libraries double their wait after each failed attempt to reach a peer. So they may
/// need as long to reconnect as the peer was away, up to this long.
pub const BACK_OFF_MAX_MS: u64 = 120_000;
/// If a cluster still serves this long after it has agreed to a promotion, every majority has a node
/// that knows of it. Some libraries count a change only once they hear that it is committed.
pub const PROMOTION_KNOWN_MS: u64 = 1_000;

/// Returns the default limit for a cluster of this many nodes, in milliseconds.
pub fn limit_ms(election_ms: u64, nodes: usize) -> u64 {
    let elections = ELECTIONS_PER_NODE * (nodes as u64 / 2 + 1);
    election_ms.saturating_mul(elections).max(LIMIT_MIN_MS)
}
