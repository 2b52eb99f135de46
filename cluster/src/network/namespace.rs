//! Network namespaces, made and held as file descriptors.

use std::fs::{self, File};
use std::os::fd::OwnedFd;
use std::thread;

use nix::errno::Errno;
use nix::sched::{CloneFlags, unshare};

use crate::error::{CallContext, SystemCall};
use crate::trace::OrWarn;

/// Makes a new network namespace. It exists as long as the descriptor, a process or a socket in it.
pub(crate) fn create() -> Result<OwnedFd, SystemCall> {
    // Use a throwaway thread, because a thread cannot safely be moved back.
    let maker = thread::Builder::new()
        .name("namespace".into())
        .spawn(|| {
            unshare(CloneFlags::CLONE_NEWNET).call("create a network namespace")?;
            own_connection_table();
            switch_ipv6_off();
            let namespace =
                File::open("/proc/thread-self/ns/net").call("open the new network namespace")?;
            Ok(OwnedFd::from(namespace))
        })
        .call("start a thread")?;
    maker
        .join()
        .unwrap_or_else(|_| Err(SystemCall::new("create a network namespace", Errno::ECHILD)))
}

/// Moves on to a namespace with a small table of TCP connections of its own, which Linux 6.1 allows.
/// Otherwise each listing of a node's connections walks the whole machine's table, and is merely slower.
fn own_connection_table() {
    // The setting applies to the namespaces that are made from this one.
    if !exact::is_inside() && set_ipv4("tcp_child_ehash_entries", "8192").is_ok() {
        unshare(CloneFlags::CLONE_NEWNET).or_warn("give a host its own table of connections");
    }
}

/// Disables IPv6 on future interfaces, to stop the kernel's background traffic. If this fails, the
/// switch only floods a few extra packets.
fn switch_ipv6_off() {
    for scope in ["all", "default"] {
        let setting = format!("/proc/sys/net/ipv6/conf/{scope}/disable_ipv6");
        fs::write(setting, "1").or_warn("switch IPv6 off");
    }
}

/// Changes a setting of `net.ipv4` in the calling thread's namespace.
pub(super) fn set_ipv4(setting: &str, value: &str) -> Result<(), SystemCall> {
    fs::write(format!("/proc/sys/net/ipv4/{setting}"), value)
        .call(format!("set net/ipv4/{setting}"))
}
