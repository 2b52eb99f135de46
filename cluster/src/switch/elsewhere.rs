//! The rules of a link. The switch that applies them to packets needs Linux.

pub use rules::{Decision, LinkRule};

mod chance;
mod frame;
mod rules;

/// Without a switch, none is behind.
pub fn time_behind() -> std::time::Duration {
    std::time::Duration::ZERO
}
