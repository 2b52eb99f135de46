//! Runs real node processes on a real network, in a sandbox that cannot leak.
//!
//! * [`sandbox`]: re-executes the calling program inside new namespaces. If any process in that
//!   chain dies, for any reason, the kernel kills everything inside.
//! * [`network`]: a network namespace, an address and a virtual cable for each node, for the
//!   clients, and for the controller's own queries.
//! * [`switch`]: the packet switch between those cables. On each directed link it can cut, drop,
//!   delay, duplicate, reorder, corrupt or throttle traffic.
//! * [`node`]: starts, kills, pauses and watches node processes, and keeps their logs and data.
//! * [`remote`]: nodes on other hosts, over SSH.
//! * [`Cluster`]: combines them into a [`faults::Target`].
//! * [`Program`]: a child driven through standard input and output, killed with its descendants.
//! * [`doctor`]: tests which features this machine allows. [`Mode::detect`] builds on it.
//!
//! A program that uses this crate must call [`hidden::run`] first in `main`. The crate re-executes
//! the program for the sandbox stages, the node inits and the doctor's trials.

pub mod doctor;
pub mod hidden;
pub mod network;
pub mod node;
pub mod programs;
pub mod remote;
pub mod sandbox;
pub mod switch;

mod clock;
mod cluster;
mod disk;
mod error;
mod init;
mod lifeline;
mod mode;
mod program;
mod versions;
mod watched;

pub use cluster::{Cluster, ClusterSpec, Teardown};
pub use error::{ClusterError, SystemCall};
pub use lifeline::end_with_parent;
pub use mode::Mode;
pub use network::{Addresses, Backend, Entrance, NetworkSpec};
pub use node::{ExitCallback, NodeCommand, NodeExit, NodeSpec, Readiness, StartCallback, User};
pub use program::{Pipes, Program, ProgramSpec};
pub use sandbox::{SETUP_FAILED, Sandbox, SandboxChild};
pub use switch::CaptureSpec;
pub use versions::VersionSpec;
