//! What a node runs, and when it is ready.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fmt;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use faults::Name;

use super::temporary::OWN_DIRECTORY;
use crate::exit::RestartPolicy;
use crate::network::Entrance;
use crate::process::stage::OWN_EXECUTABLE;

/// A node's commands, folders and readiness check.
#[derive(Clone, Debug)]
pub struct NodeSpec {
    /// The node's name; it must have an address.
    pub name: Name,
    /// The programs to run concurrently, at least one. If one exits unexpectedly, the node counts
    /// as exited and the others are killed.
    pub commands: Vec<NodeCommand>,
    /// Commands to run in order before the first start. Each must exit with status 0.
    pub prepare: Vec<NodeCommand>,
    /// The folder whose data survives restarts. It is also the working directory.
    pub data_dir: PathBuf,
    /// Where `stdout.log` and `stderr.log` are written; every start appends.
    pub log_dir: PathBuf,
    /// How to detect that the node is ready.
    pub readiness: Readiness,
}

/// A program with its arguments and additional environment variables.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeCommand {
    /// The program: a path, or a name to be searched for in PATH. [`NodeCommand::own`] runs this
    /// very executable.
    pub program: PathBuf,
    /// Its arguments, without a program name.
    pub args: Vec<OsString>,
    /// Additional environment variables. Those of a node's first program apply to all its programs.
    pub env: Vec<(OsString, OsString)>,
    /// The user to run as, for programs that refuse to run as root.
    pub user: Option<User>,
    /// Its working folder, if that is not the data folder.
    pub folder: Option<PathBuf>,
    /// How long it may take to prepare a node or to tear it down, if not a minute.
    pub step_limit: Option<Duration>,
}

/// The numeric user that a program runs as. It takes effect only if root starts the program.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum User {
    /// The program gets a user namespace that maps this uid to the starting user. File ownership
    /// does not change.
    Mapped(u32),
    /// The program runs with this real uid and gid.
    Real(u32, u32),
}

/// The condition for a node to be ready. It is polled from the control host.
#[derive(Clone)]
pub enum Readiness {
    /// As soon as its process is started.
    Started,
    /// When it accepts TCP connections on this port.
    TcpPort(u16),
    /// When it accepts connections on this port and the check succeeds. The check must return
    /// quickly. Port 0 stands for none.
    Answer(u16, Check),
}

impl Readiness {
    /// Returns the port on which a ready node accepts connections, if there is one.
    pub(crate) fn port(&self) -> Option<u16> {
        match self {
            Readiness::TcpPort(port @ 1..) | Readiness::Answer(port @ 1.., _) => Some(*port),
            _ => None,
        }
    }
}

/// Checks whether the node at an address is ready. The error says why not.
pub type Check = Arc<dyn Fn(Ipv4Addr) -> basics::Result<()> + Send + Sync>;

/// Gets a node that has just been started, and the way to a host that reaches it. It must not block.
pub type OnStart = Arc<dyn Fn(&Name, &Entrance) + Send + Sync>;

/// Gets a node that has outlived the time to stop, and its processes, which are killed afterwards.
pub(crate) type OnOverdue = Arc<dyn Fn(&str, &[i32]) + Send + Sync>;

/// What follows the starts and exits of nodes.
#[derive(Clone, Default)]
pub struct Supervision {
    /// The nodes that are started again after an exit.
    pub policies: BTreeMap<Name, RestartPolicy>,
    /// Called on every start of a node, also the first.
    pub on_start: Option<OnStart>,
    /// Called when a node does not stop in time.
    pub on_overdue: Option<OnOverdue>,
}

impl fmt::Debug for Supervision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (f.debug_struct("Supervision")
            .field("policies", &self.policies))
        .finish_non_exhaustive()
    }
}

const STEP_LIMIT_DEFAULT: Duration = Duration::from_secs(60);

impl NodeCommand {
    pub(crate) fn limit(&self) -> Duration {
        self.step_limit.unwrap_or(STEP_LIMIT_DEFAULT)
    }

    /// Lets the node's init remove from this directory what the node's earlier starts have unpacked.
    pub fn own_temporary_directory(&mut self, directory: impl Into<OsString>) {
        self.env.push((OWN_DIRECTORY.into(), directory.into()));
    }

    /// Runs the current executable with these arguments, even if its file has been replaced.
    pub fn own(args: impl IntoIterator<Item = OsString>) -> Self {
        Self {
            program: PathBuf::from(OWN_EXECUTABLE),
            args: args.into_iter().collect(),
            ..Default::default()
        }
    }
}

impl fmt::Display for NodeCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.program.display())?;
        let mut args = self.args.iter();
        args.try_for_each(|arg| write!(f, " {}", arg.display()))
    }
}

impl fmt::Debug for Readiness {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Readiness::Started => f.write_str("Started"),
            Readiness::TcpPort(port) => write!(f, "TcpPort({port})"),
            Readiness::Answer(port, _) => write!(f, "Answer({port}, ..)"),
        }
    }
}
