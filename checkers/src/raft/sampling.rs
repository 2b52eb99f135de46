//! Watches for the sampling of zap's production logger, which drops lines without a sign.
//!
//! In each second it keeps 100 lines with the same message, and then one in 100.

use histories::envelope::{Entry, Stamp};

use super::rule::Rule;

const KEPT: u64 = 100;
const SECOND_NS: u64 = 1_000_000_000;
/// A sampled log takes about 100 times as long for its second 100 lines as for its first.
const UNSAMPLED_SLOWDOWN_MAX: u64 = 10;

/// The events of one file in the current second.
#[derive(Debug, Default)]
pub(super) struct Burst {
    begun_ns: u64,
    events: u64,
    /// How long the first `KEPT` took.
    kept_ns: u64,
}

#[derive(Debug, Default)]
pub(super) struct Sampling {
    has_reached_limit: bool,
    is_ruled_out: bool,
}

impl Sampling {
    pub(crate) fn note(&mut self, entry: &Entry, burst: &mut Burst) {
        let is_unnumbered = entry.field("seq").is_none() && entry.location.is_some();
        let of_zap = entry
            .stamps
            .first()
            .filter(|stamp| is_unnumbered && stamp.name == "ts");
        let Some(time_ns) = of_zap.and_then(Stamp::ns) else {
            return;
        };
        if time_ns.saturating_sub(burst.begun_ns) >= SECOND_NS {
            (burst.begun_ns, burst.events) = (time_ns, 0);
        }
        burst.events += 1;
        let elapsed_ns = time_ns.saturating_sub(burst.begun_ns);
        if burst.events == KEPT {
            (self.has_reached_limit, burst.kept_ns) = (true, elapsed_ns);
        }
        self.is_ruled_out |=
            burst.events == 2 * KEPT && elapsed_ns <= burst.kept_ns * UNSAMPLED_SLOWDOWN_MAX;
    }

    fn is_possible(&self) -> bool {
        self.has_reached_limit && !self.is_ruled_out
    }

    /// Returns what the trace must have before a rule can be trusted.
    pub(crate) fn doubt(&self, rule: Rule) -> Option<String> {
        (self.is_possible() && !rule.compares_two_lines())
            .then(|| "`seq`, as zap may have dropped lines".to_owned())
    }

    pub(crate) fn remark(&self) -> Option<String> {
        self.is_possible().then(|| {
            format!(
                "zap's production logger drops most lines after {KEPT} in a second, and this trace has \
                 that many (hint: set its `Sampling` to nil; `seq` shows lost lines)"
            )
        })
    }
}
