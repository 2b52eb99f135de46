//! Names a setting in an error as the user wrote it: as a field of a plan file, or as an option.

use std::ops::RangeInclusive;
use std::time::Duration;

use super::PlanError;

/// Where the settings of a plan come from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    File,
    /// The options of `run` and `campaign`. A plan file below them was validated alone.
    Run,
    /// The options of `maelstrom`.
    Maelstrom,
}

/// The options that set each field: that of `run`, and that of `maelstrom` if it differs.
const OPTIONS: &[(&str, &str, Option<&str>)] = &[
    ("duration_ms", "--time", Some("--time-limit")),
    ("system.nodes", "--nodes", None),
    ("system.hosts", "--hosts", None),
    ("system.log_limit_mib", "--log-limit", None),
    ("system.bugs", "--bug", None),
    ("system.binary", "--binary", None),
    ("system.versions", "--versions", None),
    ("system.options", "--system-option", None),
    ("system.client_options", "--client-option", None),
    ("workload.clients", "--clients", Some("--concurrency")),
    ("workload.rate_per_s", "--rate", None),
    ("workload.settle_ms", "--settle", None),
    ("workload.keys", "--keys", Some("--key-count")),
    ("workload.ops_per_key", "--ops-per-key", None),
    ("workload.mix.read_percent", "--reads", None),
    ("workload.mix.value_bytes", "--value-bytes", None),
    ("workload.large_value_bytes", "--large-values", None),
    ("workload.preload_updates", "--preload", None),
    ("workload.timeout_ms", "--timeout", None),
    ("workload.transactions", "--txn-steps", None),
    ("tests.at_once", "--clients", None),
    ("tests.limit_ms", "--test-limit", None),
    ("faults.interval_ms", "--fault-interval", None),
    ("faults.duration_ms", "--fault-duration", None),
    ("faults.overlap_max", "--fault-overlap", None),
    ("faults.recovery_limit_ms", "--recovery-limit", None),
    ("check.time_limit_ms", "--check-time", None),
    ("check.memory_limit_mib", "--check-memory", None),
    ("maelstrom.latency.mean_ms", "--latency", None),
    ("maelstrom.max_txn_length", "--max-txn-length", None),
    ("maelstrom.max_writes_per_key", "--max-writes-per-key", None),
    ("maelstrom.settle_ms", "--settle", None),
    ("maelstrom.init_limit_ms", "--init-timeout", None),
];

impl Origin {
    fn option(self, field: &str) -> Option<&'static str> {
        let &(_, of_run, of_maelstrom) = OPTIONS.iter().find(|it| it.0 == field)?;
        match self {
            Origin::File => None,
            Origin::Run => Some(of_run),
            Origin::Maelstrom => of_maelstrom.or(Some(of_run)),
        }
    }

    /// Returns what the user calls a field of the plan.
    pub(crate) fn name(self, field: &str) -> String {
        self.option(field)
            .map_or_else(|| format!("`{field}`"), str::to_owned)
    }

    /// Refuses a field's value outside its range. A field has its unit in its name, and an option
    /// in its value.
    pub(crate) fn bound(
        self,
        field: &str,
        value: u64,
        range: RangeInclusive<u64>,
    ) -> Result<(), PlanError> {
        let show = match self.option(field).and(field.rsplit('_').next()) {
            Some("ms") => time,
            Some("mib") => |mib| format!("{mib}MiB"),
            _ => count,
        };
        bound(&self.name(field), value, range, show)
    }
}

/// Refuses a value outside its range.
pub(super) fn bound(
    name: &str,
    value: u64,
    range: RangeInclusive<u64>,
    show: fn(u64) -> String,
) -> Result<(), PlanError> {
    if range.contains(&value) {
        return Ok(());
    }
    let [value, least, most] = [value, *range.start(), *range.end()].map(show);
    Err(PlanError::new(format!(
        "{name} is {value}, expected {least} to {most}"
    )))
}

pub(super) fn count(count: u64) -> String {
    count.to_string()
}

pub(super) fn time(time_ms: u64) -> String {
    humantime::format_duration(Duration::from_millis(time_ms)).to_string()
}
