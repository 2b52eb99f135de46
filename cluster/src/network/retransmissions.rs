//! How long the kernel will wait before it sends a node's unacknowledged TCP data again.

use std::fs;
use std::time::Duration;

use super::Network;

/// The kernel's numbers for the timers of retransmission and of probing a full receive window.
const RETRY_TIMERS: [&str; 2] = ["01", "04"];
/// `/proc` counts in ticks of a hundredth of a second on every supported architecture.
const TICK_MS: u64 = 10;

impl Network {
    /// Returns the time until every TCP connection of a node has tried again. TCP doubles its wait
    /// after each loss, so a connection can stay silent long after its link is back.
    pub(crate) fn time_to_retransmit(&self, node: &str) -> Duration {
        let read = || longest_timer(&tables());
        let longest = (self.entrance(node)).and_then(|entrance| entrance.run(read).ok());
        longest.unwrap_or_default()
    }
}

/// Returns that time for all connections that have an end in one of these /24 subnets.
pub(super) fn longest_within(subnets: &[[u8; 3]]) -> Duration {
    // An address is shown as a little-endian number, before its port.
    let ends = Vec::from_iter((subnets.iter()).map(|[a, b, c]| format!("{c:02X}{b:02X}{a:02X}:")));
    let tables = tables();
    let own = (tables.split_inclusive('\n')).filter(|it| ends.iter().any(|end| it.contains(end)));
    longest_timer(&own.collect::<String>())
}

/// Lists the TCP sockets of this thread's network namespace.
fn tables() -> String {
    let read = |table| fs::read_to_string(format!("/proc/thread-self/net/{table}"));
    ["tcp", "tcp6"].into_iter().flat_map(read).collect()
}

/// Reads the column `tr:tm->when`, which the crate `procfs` leaves out.
fn longest_timer(table: &str) -> Duration {
    let ticks = table.lines().filter_map(|socket| {
        let (timer, ticks) = socket.split_whitespace().nth(5)?.split_once(':')?;
        let ticks = u64::from_str_radix(ticks, 16).ok()?;
        RETRY_TIMERS.contains(&timer).then_some(ticks)
    });
    Duration::from_millis(ticks.max().unwrap_or(0).saturating_mul(TICK_MS))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_timers_of_unsent_data_count() {
        let table = |timers: &[&str]| {
            let socket = |timer| {
                format!("0: 01004D0A:1F91 02004D0A:C350 01 0000002A:00000000 {timer} 00000007\n")
            };
            let head = "sl local_address rem_address st tx_queue rx_queue tr tm->when retrnsmt\n";
            head.to_owned() + &String::from_iter(timers.iter().map(socket))
        };
        let (keep_alive, time_wait) = ("02:000AFC80", "03:00001770");
        assert_eq!(
            longest_timer(&table(&[keep_alive, time_wait])),
            Duration::ZERO
        );
        for timer in ["01:00000A28", "04:00000A28"] {
            let longest = longest_timer(&table(&[keep_alive, timer, "01:00000014"]));
            assert_eq!(longest, Duration::from_secs(26));
        }
    }
}
