//! How reports write the times of a history.

use histories::{History, Process};

use crate::units::NS_PER_MS;

/// The precision of a history's times.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Clock {
    /// It has none, and the numbers of its events stand in for them.
    Events,
    Nanoseconds,
    Microseconds,
}

impl Clock {
    pub(super) fn of(history: &History) -> Self {
        let (events, times_ns) = (&history.events, history.events.times_ns());
        let mut of_clients = (0..events.len()).filter(|at| events.process(*at) != Process::Nemesis);
        match times_ns.last() {
            _ if history.header.run.is_some() => Clock::Microseconds,
            _ if of_clients.all(|at| times_ns[at] == events.index(at)) => Clock::Events,
            Some(end_ns) if end_ns / 1_000 < events.len() as u64 => Clock::Nanoseconds,
            _ => Clock::Microseconds,
        }
    }

    pub(super) fn unit(self) -> &'static str {
        if self == Clock::Events { "event" } else { "ms" }
    }

    /// Rounds a time to a number of the smallest units that are shown.
    pub(super) fn ticks(self, time_ns: u64) -> u64 {
        match self {
            Clock::Microseconds => time_ns.saturating_add(500) / 1_000,
            _ => time_ns,
        }
    }

    /// Formats a time without its unit, with this many decimals if it is in milliseconds.
    pub(super) fn rounded(self, time_ns: u64, decimals: u32) -> String {
        match self {
            Clock::Events => time_ns.to_string(),
            _ => in_ms(time_ns, decimals),
        }
    }

    /// Formats a time without its unit.
    pub(super) fn at(self, time_ns: u64) -> String {
        self.rounded(time_ns, if self == Clock::Nanoseconds { 6 } else { 3 })
    }

    /// Formats a time as `1.250 ms` or `event 7`.
    pub(super) fn moment(self, time_ns: u64) -> String {
        match self {
            Clock::Events => format!("event {time_ns}"),
            _ => format!("{} ms", self.at(time_ns)),
        }
    }
}

/// Formats a time in milliseconds, rounded to `decimals` places.
pub(super) fn in_ms(time_ns: u64, decimals: u32) -> String {
    let digits = 10_u128.pow(decimals);
    let scaled = (u128::from(time_ns) * digits + u128::from(NS_PER_MS / 2)) / u128::from(NS_PER_MS);
    match decimals as usize {
        0 => scaled.to_string(),
        width => format!("{}.{:0width$}", scaled / digits, scaled % digits),
    }
}
