//! Ends a client's program together with the children of its shell or interpreter.

use tokio::process::{Child, Command};

/// The processes of one program. Dropping it kills them.
#[derive(Debug)]
pub(super) struct ProcessGroup(#[cfg_attr(not(target_os = "linux"), allow(dead_code))] Option<i32>);

impl ProcessGroup {
    /// Starts the command in a group of its own.
    pub(crate) fn spawn(command: &mut Command) -> std::io::Result<(Child, Self)> {
        #[cfg(target_os = "linux")]
        command.process_group(0);
        let child = command.kill_on_drop(true).spawn()?;
        let leader = child.id().and_then(|pid| i32::try_from(pid).ok());
        Ok((child, ProcessGroup(leader)))
    }
}

#[cfg(target_os = "linux")]
impl Drop for ProcessGroup {
    fn drop(&mut self) {
        use nix::sys::signal::{Signal, killpg};
        // The group may be gone already.
        if let Some(leader) = self.0 {
            let _ = killpg(nix::unistd::Pid::from_raw(leader), Signal::SIGKILL);
        }
    }
}
