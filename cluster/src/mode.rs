//! Where the nodes run.

/// Where the nodes run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Mode {
    /// In network and PID namespaces of their own, joined by our switch. The controller must run
    /// in a [`Sandbox`](crate::Sandbox).
    Sandbox,
    /// As ordinary processes on loopback addresses: there is no network to break.
    Plain,
}
