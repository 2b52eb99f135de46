//! The node that the disk tests drive.

use std::fs;

use cluster::{Cluster, ClusterOptions, Mode, Readiness};
use faults::{DiskRule, Disks, Target};
use histories::Value;

use crate::shell::Shell;
use crate::support::{ProcessStat, Started, eventually};

/// One node with a FUSE disk and a shell.
pub(crate) struct Node {
    pub started: Started,
    pub shell: Shell,
}

impl Node {
    pub(crate) fn new() -> Self {
        Self::with(ClusterOptions::default())
    }

    pub(crate) fn with(options: ClusterOptions) -> Self {
        let readiness = Readiness::Started;
        let started = Started::on_disks(Mode::Sandbox, &["n1"], &["shell"], &readiness, options);
        let shell = Shell::new(&started.folder.path().join("n1"));
        started.cluster();
        Node { started, shell }
    }

    pub(crate) fn cluster(&self) -> &Cluster {
        self.started.cluster()
    }

    pub(crate) fn disks(&self) -> &dyn Disks {
        self.cluster().disks().unwrap()
    }

    pub(crate) fn restart(&self) {
        self.cluster().start("n1").unwrap();
    }

    /// Cuts the power, starts the node again, and gives the evidence.
    pub(crate) fn lose_power(&self) -> Value {
        let evidence = self.disks().lose_power("n1", 0).unwrap();
        self.restart();
        evidence
    }

    pub(crate) fn impose(&self, fault: u64, rule: DiskRule) {
        self.disks().impose("n1", fault, &rule).unwrap();
    }

    pub(crate) fn lift(&self, fault: u64) -> Value {
        self.disks().lift("n1", fault).unwrap()
    }

    /// Waits until the node sleeps in an fsync and the disk has seen the request. The kernel wakes
    /// the FUSE threads before the node sleeps, so they have seen it once they sleep again.
    pub(crate) fn await_fsync(&self) {
        let pid = self.cluster().node_pids("n1").unwrap()[0];
        let call = format!("{} ", libc::SYS_fsync);
        eventually("the fsync has begun", || {
            let now = fs::read_to_string(format!("/proc/{pid}/syscall"));
            let is_called = now.is_ok_and(|now| now.starts_with(&call));
            let sleeps = ProcessStat::of(pid).is_some_and(|node| matches!(&*node.state, "S" | "D"));
            is_called && sleeps && are_fuse_threads_asleep()
        });
    }

    /// Sends a command that crashes the node, and waits until the node is dead.
    pub(crate) fn crash_on(&self, command: &str) {
        let number = self.shell.begin(command);
        eventually("the node is dead", || {
            self.cluster().node_pids("n1").unwrap().is_empty()
        });
        self.shell.forget(number);
    }
}

/// Returns whether all our FUSE threads are asleep.
fn are_fuse_threads_asleep() -> bool {
    let threads = fs::read_dir("/proc/self/task").unwrap();
    let stat = |thread: fs::DirEntry| fs::read_to_string(thread.path().join("stat")).ok();
    let mut stats = threads.filter_map(|thread| stat(thread.ok()?));
    stats.all(|stat| !stat.contains("(fuser") || stat.contains(") S"))
}
