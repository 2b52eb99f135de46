//! The parts of the remote protocol that the stub has, as `gdbstub`'s traits.

use std::os::unix::ffi::OsStrExt;

use basics::{Error, Result};
use gdbstub::arch::{Arch, Registers};
use gdbstub::common::{Pid, Signal, Tid};
use gdbstub::outputln;
use gdbstub::target::ext::base::{BaseOps, multithread, reverse_exec};
use gdbstub::target::ext::breakpoints::{self, WatchKind};
use gdbstub::target::ext::{auxv, exec_file, monitor_cmd, thread_extra_info};
use gdbstub::target::{Target, TargetError, TargetResult};

use super::{Resumption, Stub, id_of, tid_of};
use crate::debugger::protocol::{Order, Trap};

/// The processor has four debug registers. The timeline needs one to find an old position again.
const WATCHPOINTS_MAX: usize = 3;

/// The kernel refuses a watchpoint from here on.
const USER_ADDRESSES_END: u64 = 0x7fff_ffff_f000;

pub(super) enum Amd64Linux {}

impl Arch for Amd64Linux {
    type Usize = u64;
    type Registers = RegisterBytes;
    type BreakpointKind = usize;
    type RegId = ();

    fn target_description_xml() -> Option<&'static str> {
        Some("<target><architecture>i386:x86-64</architecture><osabi>GNU/Linux</osabi></target>")
    }
}

#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct RegisterBytes(Vec<u8>);

impl Registers for RegisterBytes {
    type ProgramCounter = u64;

    fn pc(&self) -> u64 {
        const RIP: usize = 16;
        self.0
            .as_chunks()
            .0
            .get(RIP)
            .copied()
            .map_or(0, u64::from_le_bytes)
    }

    fn gdb_serialize(&self, write_byte: impl FnMut(Option<u8>)) {
        self.0.iter().copied().map(Some).for_each(write_byte);
    }

    fn gdb_deserialize(&mut self, bytes: &[u8]) -> Result<(), ()> {
        bytes.clone_into(&mut self.0);
        Ok(())
    }
}

impl Stub<'_, '_> {
    /// An empty answer is an error for gdb.
    fn fetch(&mut self, order: Order) -> TargetResult<Vec<u8>, Self> {
        let bytes: Vec<u8> = self.timeline.ask(&order).map_err(TargetError::Fatal)?;
        if bytes.is_empty() {
            Err(TargetError::NonFatal)
        } else {
            Ok(bytes)
        }
    }

    fn resumption(&mut self) -> &mut Resumption {
        self.resumption.get_or_insert_default()
    }
}

/// Copies as much as fits, from an offset on. Returns how much that is.
fn fill(buffer: &mut [u8], source: &[u8], offset: u64, length: usize) -> usize {
    let rest = source.get(offset as usize..).unwrap_or_default();
    let length = length.min(rest.len()).min(buffer.len());
    buffer[..length].copy_from_slice(&rest[..length]);
    length
}

/// Splits a range into the aligned parts that debug registers can watch.
fn watchpoints(mut address: u64, length: u64, kind: WatchKind) -> impl Iterator<Item = Trap> {
    let (end, on_reads) = (address.saturating_add(length), kind != WatchKind::Write);
    std::iter::from_fn(move || {
        let fits = |length: &u64| address.is_multiple_of(*length) && *length <= end - address;
        let length = [8, 4, 2, 1].into_iter().find(fits)?;
        address += length;
        Some(Trap::Watchpoint {
            address: address - length,
            length,
            on_reads,
        })
    })
}

impl Target for Stub<'_, '_> {
    type Arch = Amd64Linux;
    type Error = Error;

    fn base_ops(&mut self) -> BaseOps<'_, Amd64Linux, Error> {
        BaseOps::MultiThread(self)
    }

    fn support_breakpoints(&mut self) -> Option<breakpoints::BreakpointsOps<'_, Self>> {
        Some(self)
    }

    fn support_auxv(&mut self) -> Option<auxv::AuxvOps<'_, Self>> {
        Some(self)
    }

    fn support_exec_file(&mut self) -> Option<exec_file::ExecFileOps<'_, Self>> {
        Some(self)
    }

    fn support_monitor_cmd(&mut self) -> Option<monitor_cmd::MonitorCmdOps<'_, Self>> {
        Some(self)
    }
}

/// Writes are refused, since they would change the run.
impl multithread::MultiThreadBase for Stub<'_, '_> {
    fn read_registers(
        &mut self,
        registers: &mut RegisterBytes,
        tid: Tid,
    ) -> TargetResult<(), Self> {
        self.fetch(Order::Registers(id_of(tid)))
            .map(|bytes| registers.0 = bytes)
    }

    fn write_registers(&mut self, _: &RegisterBytes, _: Tid) -> TargetResult<(), Self> {
        Err(TargetError::NonFatal)
    }

    fn read_addrs(
        &mut self,
        address: u64,
        buffer: &mut [u8],
        tid: Tid,
    ) -> TargetResult<usize, Self> {
        let (thread, length) = (id_of(tid), buffer.len());
        Ok(fill(
            buffer,
            &self.fetch(Order::Read {
                thread,
                address,
                length,
            })?,
            0,
            length,
        ))
    }

    fn write_addrs(&mut self, _: u64, _: &[u8], _: Tid) -> TargetResult<(), Self> {
        Err(TargetError::NonFatal)
    }

    fn list_active_threads(&mut self, add: &mut dyn FnMut(Tid)) -> Result<()> {
        self.threads
            .iter()
            .map(|thread| tid_of(thread.id))
            .for_each(add);
        Ok(())
    }

    fn support_resume(&mut self) -> Option<multithread::MultiThreadResumeOps<'_, Self>> {
        Some(self)
    }

    fn support_thread_extra_info(
        &mut self,
    ) -> Option<thread_extra_info::ThreadExtraInfoOps<'_, Self>> {
        Some(self)
    }
}

/// A thread gets the signals that it got in the original, whatever gdb passes.
impl multithread::MultiThreadResume for Stub<'_, '_> {
    fn resume(&mut self) -> Result<()> {
        Ok(())
    }

    fn clear_resume_actions(&mut self) -> Result<()> {
        self.resumption = Some(Resumption::default());
        Ok(())
    }

    fn set_resume_action_continue(&mut self, tid: Tid, _: Option<Signal>) -> Result<()> {
        self.resumption().named.get_or_insert(id_of(tid));
        Ok(())
    }

    fn support_single_step(&mut self) -> Option<multithread::MultiThreadSingleStepOps<'_, Self>> {
        Some(self)
    }

    fn support_scheduler_locking(
        &mut self,
    ) -> Option<multithread::MultiThreadSchedulerLockingOps<'_, Self>> {
        Some(self)
    }

    fn support_reverse_step(&mut self) -> Option<reverse_exec::ReverseStepOps<'_, Tid, Self>> {
        Some(self)
    }

    fn support_reverse_cont(&mut self) -> Option<reverse_exec::ReverseContOps<'_, Tid, Self>> {
        Some(self)
    }
}

impl multithread::MultiThreadSingleStep for Stub<'_, '_> {
    fn set_resume_action_step(&mut self, tid: Tid, _: Option<Signal>) -> Result<()> {
        let resumption = self.resumption();
        (resumption.stepped, resumption.named) = (Some(id_of(tid)), Some(id_of(tid)));
        Ok(())
    }
}

impl multithread::MultiThreadSchedulerLocking for Stub<'_, '_> {
    fn set_resume_action_scheduler_lock(&mut self) -> Result<()> {
        self.resumption().is_locked = true;
        Ok(())
    }
}

impl reverse_exec::ReverseStep<Tid> for Stub<'_, '_> {
    fn reverse_step(&mut self, tid: Tid) -> Result<()> {
        self.resumption = Some(Resumption {
            is_backward: true,
            stepped: Some(id_of(tid)),
            ..Resumption::default()
        });
        Ok(())
    }
}

impl reverse_exec::ReverseCont<Tid> for Stub<'_, '_> {
    fn reverse_cont(&mut self) -> Result<()> {
        self.resumption = Some(Resumption {
            is_backward: true,
            ..Resumption::default()
        });
        Ok(())
    }
}

impl breakpoints::Breakpoints for Stub<'_, '_> {
    fn support_sw_breakpoint(&mut self) -> Option<breakpoints::SwBreakpointOps<'_, Self>> {
        Some(self)
    }

    fn support_hw_watchpoint(&mut self) -> Option<breakpoints::HwWatchpointOps<'_, Self>> {
        Some(self)
    }
}

impl breakpoints::SwBreakpoint for Stub<'_, '_> {
    fn add_sw_breakpoint(&mut self, address: u64, _: usize) -> TargetResult<bool, Self> {
        if !self.code.contains_key(&address) {
            let thread = self.threads.first().ok_or(())?.id;
            let code = self.fetch(Order::Read {
                thread,
                address,
                length: 4,
            })?;
            self.code.insert(address, code.try_into().map_err(drop)?);
        }
        self.traps.push(Trap::Breakpoint {
            address,
            code: self.code[&address],
        });
        Ok(true)
    }

    fn remove_sw_breakpoint(&mut self, removed: u64, _: usize) -> TargetResult<bool, Self> {
        self.traps.retain(
            |trap| !matches!(trap, Trap::Breakpoint { address, .. } if *address == removed),
        );
        Ok(true)
    }
}

impl breakpoints::HwWatchpoint for Stub<'_, '_> {
    fn add_hw_watchpoint(
        &mut self,
        address: u64,
        length: u64,
        kind: WatchKind,
    ) -> TargetResult<bool, Self> {
        let used = self
            .traps
            .iter()
            .filter(|trap| matches!(trap, Trap::Watchpoint { .. }))
            .count();
        let fits = address.saturating_add(length) < USER_ADDRESSES_END
            && watchpoints(address, length, kind)
                .nth(WATCHPOINTS_MAX - used)
                .is_none();
        if fits {
            let process = self.threads.first().ok_or(())?.process;
            for byte in address..address + length {
                self.watched_in.entry(byte).or_insert(process);
            }
            self.traps.extend(watchpoints(address, length, kind));
        }
        Ok(fits)
    }

    fn remove_hw_watchpoint(
        &mut self,
        address: u64,
        length: u64,
        kind: WatchKind,
    ) -> TargetResult<bool, Self> {
        for part in watchpoints(address, length, kind).take(WATCHPOINTS_MAX) {
            if let Some(place) = self.traps.iter().position(|trap| *trap == part) {
                self.traps.remove(place);
            }
        }
        Ok(true)
    }
}

impl auxv::Auxv for Stub<'_, '_> {
    fn get_auxv(&self, offset: u64, length: usize, buffer: &mut [u8]) -> TargetResult<usize, Self> {
        Ok(fill(buffer, &self.auxv, offset, length))
    }
}

impl exec_file::ExecFile for Stub<'_, '_> {
    fn get_exec_file(
        &self,
        _: Option<Pid>,
        offset: u64,
        length: usize,
        buffer: &mut [u8],
    ) -> TargetResult<usize, Self> {
        Ok(fill(
            buffer,
            self.executable.as_os_str().as_bytes(),
            offset,
            length,
        ))
    }
}

impl thread_extra_info::ThreadExtraInfo for Stub<'_, '_> {
    fn thread_extra_info(&self, tid: Tid, buffer: &mut [u8]) -> Result<usize> {
        let thread = self.threads.iter().find(|thread| thread.id == id_of(tid));
        let text = thread.map_or("ended".to_owned(), |thread| {
            format!("{} on {}", thread.name.escape_debug(), thread.host)
        });
        Ok(fill(buffer, text.as_bytes(), 0, text.len()))
    }
}

impl monitor_cmd::MonitorCmd for Stub<'_, '_> {
    fn handle_monitor_cmd(
        &mut self,
        command: &[u8],
        mut out: monitor_cmd::ConsoleOutput<'_>,
    ) -> Result<()> {
        let command = String::from_utf8_lossy(command);
        let is_node = |name: &&str| self.nodes.iter().any(|node| node == name);
        match Vec::from_iter(command.split_whitespace()).as_slice() {
            ["when"] => {
                let host = self.threads.first().map_or("", |thread| &thread.host);
                outputln!(out, "{} on {host}", self.timeline.halt().when());
            }
            ["nodes"] => outputln!(out, "{}", self.timeline.scope.hosts.join(" ")),
            ["nodes", names @ ..] if names.iter().all(is_node) || names == ["all"] => {
                let chosen = self
                    .nodes
                    .iter()
                    .filter(|node| names == ["all"] || names.contains(&node.as_str()));
                self.timeline.scope.hosts = chosen.cloned().collect();
                // The old ones stay until the next stop, since gdb has selected one of them.
                for thread in self.timeline.threads()? {
                    if self.timeline.scope.covers(&thread.host, &thread.program)
                        && self.threads.iter().all(|old| old.id != thread.id)
                    {
                        self.threads.push(thread);
                    }
                }
            }
            _ => {
                outputln!(
                    out,
                    "monitor when          the time in the history, and the node that stopped"
                );
                outputln!(
                    out,
                    "monitor nodes NAME... debug these nodes from now on: {}, or all",
                    self.nodes.join(", ")
                );
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn aligned_watchpoints_cover_any_range_exactly() {
        for (start, count) in (0..16).flat_map(|start| (0..24).map(move |count| (start, count))) {
            let bytes = watchpoints(start, count, WatchKind::Write).flat_map(|trap| match trap {
                Trap::Watchpoint {
                    address, length, ..
                } if address % length == 0 => address..address + length,
                other => panic!("{other:?}"),
            });
            assert!(bytes.eq(start..start + count), "{start} {count}");
        }
    }
}
