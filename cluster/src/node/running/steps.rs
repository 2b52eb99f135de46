//! The commands that run where a node does, before its first start and after its last stop.

use std::io;
use std::sync::atomic::Ordering;

use super::Node;
use crate::error::ClusterError;
use crate::exit::tail_text;
use crate::node::spec::NodeCommand;
use crate::node::versions::make_path_absolute;
use crate::process::init::Begin;

impl Node {
    /// Runs the `prepare` commands in the node's environment.
    pub(crate) fn prepare(&self) -> Result<(), ClusterError> {
        self.prepare_with(self.spec.prepare.clone())
    }

    /// Like `prepare`, with other commands.
    pub(crate) fn prepare_with(&self, mut commands: Vec<NodeCommand>) -> Result<(), ClusterError> {
        commands.iter_mut().for_each(make_path_absolute);
        self.run_steps("prepare", &commands)?;
        // A real installation reaches the disk long before the first power loss.
        if let Some(disk) = &self.disk {
            disk.sync_all();
        }
        Ok(())
    }

    /// Runs these commands where the node ran, after its last stop.
    pub(crate) fn tear_down(&self, commands: &[NodeCommand]) -> Result<(), ClusterError> {
        self.run_steps("tear down", commands)
            .map_err(|error| match error {
                ClusterError::NotPrepared {
                    command, how, tail, ..
                } => self.failed(
                    "tear down",
                    io::Error::other(format!("`{command}`: {how}{tail}")),
                ),
                error => error,
            })
    }

    fn run_steps(
        &self,
        action: &'static str,
        commands: &[NodeCommand],
    ) -> Result<(), ClusterError> {
        let failed = |error| self.failed(action, error);
        for command in commands {
            let uptime = self.clocks.lock().uptime();
            let programs = std::slice::from_ref(command);
            let life = self.launch(programs, Begin::Running, &self.limits.lock(), uptime);
            let life = life.map_err(failed)?;
            life.is_end_expected.store(true, Ordering::SeqCst);
            let status = life.init.wait_within(command.limit());
            if status.is_none() {
                life.end(self.disk.as_ref()).map_err(failed)?;
            }
            let how = match status {
                Some(status) if status.success() => continue,
                Some(status) => status.to_string(),
                None => format!(
                    "it did not end within {} s (hint: its `limit_ms` sets the limit)",
                    command.limit().as_secs_f64()
                ),
            };
            return Err(ClusterError::NotPrepared {
                node: self.spec.name.to_string(),
                command: command.to_string(),
                how,
                tail: tail_text(&life.logs.last_lines()),
            });
        }
        Ok(())
    }
}
