//! Changing and reading the clocks of one process.

use std::fs::File;
use std::os::unix::fs::FileExt;

use faults::Clock;
use nix::unistd::Pid;

use super::error::ClockError;
use super::injection::Injection;
use super::payload::{self, MAPPING_BYTES, PAGE_BYTES, PATCH_BYTES, Page};
use super::session::{Session, memory, on_own_thread};
use super::settings::ClockSettings;
use super::vdso::Vdso;
use super::{Mappings, Offset, Reading};

/// Returns whether a process's clocks match `settings`.
pub(crate) fn is_current(pid: Pid, settings: &ClockSettings) -> Result<bool, ClockError> {
    let state = PatchState::at(pid, &memory(pid)?)?;
    Ok(match state.payload {
        None => settings.is_undistorted(),
        Some((_, page)) => !settings.is_undistorted() && page.generation == settings.generation,
    })
}

/// Applies `settings` to processes that share an address space. The first of them reads the clock
/// `read` before and after, through the same function that its program calls.
///
/// Returns `None` if there was nothing to do.
pub(crate) fn change(
    members: &[Pid],
    settings: &mut ClockSettings,
    read: Clock,
    mappings: &mut Mappings,
) -> Result<Option<Reading>, ClockError> {
    // The tracer is a thread (ptrace(2)), and its exit always releases the tracees.
    on_own_thread(|| {
        let mut session = Session::begin(members)?;
        let pid = session.pid();
        let state = PatchState::at(pid, session.memory())?;
        let is_to_be_patched = !settings.is_undistorted();
        let is_patched = state.payload.is_some();
        if !is_patched && !is_to_be_patched {
            return Ok(None);
        }
        if is_patched != is_to_be_patched {
            // A thread that saw the true monotonic time late would then see the clock go back.
            let is_monotonic = is_to_be_patched && !settings.is_clock_undistorted(Clock::Monotonic);
            session.clear(&|ip| match is_monotonic {
                true => state.vdso.is_inside(ip),
                false => state.vdso.is_overwritten(ip),
            })?;
        }
        let worker = session.await_worker()?;
        let known = mappings.get(&pid).copied();
        let work = |remote: &Injection<'_>| {
            let (mapping, page) = match state.payload {
                Some(found) => found,
                None => inject_payload(remote, session.memory(), &state, known)?,
            };
            let clocks = Clocks {
                remote,
                memory: session.memory(),
                function: state.vdso.functions[0],
                mapping,
            };
            let before = clocks.offset(read, settings)?;
            clocks.set(page, settings)?;
            if is_patched != is_to_be_patched {
                redirect(remote, &state, is_to_be_patched.then_some(mapping))?;
            }
            Ok((mapping, before, clocks.offset(read, settings)?))
        };
        let (mapping, before, after) = Injection::with(&session, worker, state.vdso.syscall, work)?;
        mappings.insert(pid, mapping);
        Ok(Some(Reading {
            pid,
            before,
            after,
            held: session.end(),
        }))
    })
}

/// Makes a process allow our descendants to trace it. Only clocks need to inject any other call.
pub(crate) fn name_us_as_tracer(pid: Pid) -> Result<(), ClockError> {
    on_own_thread(|| {
        let mut session = Session::begin(&[pid])?;
        let instruction = Vdso::find(pid, session.memory())?.syscall;
        let worker = session.await_worker()?;
        let arguments = [
            libc::PR_SET_PTRACER as u64,
            std::process::id().into(),
            0,
            0,
            0,
            0,
        ];
        Injection::with(&session, worker, instruction, |remote| {
            remote
                .system_call("name a tracer", libc::SYS_prctl, arguments)
                .map(drop)
        })
    })
}

/// The state of a process's vDSO and payload.
struct PatchState {
    vdso: Vdso,
    /// The current first bytes of each time function.
    prologues: [[u8; 16]; 3],
    /// The payload's mapping and page, if the functions are redirected to it.
    payload: Option<(u64, Page)>,
}

impl PatchState {
    fn at(pid: Pid, memory: &File) -> Result<Self, ClockError> {
        let vdso = Vdso::find(pid, memory)?;
        let mut prologues = [[0; 16]; 3];
        for (begin, at) in prologues.iter_mut().zip(vdso.functions) {
            memory
                .read_exact_at(begin, at)
                .map_err(|error| ClockError::io(pid, "read the vDSO", &error))?;
        }
        let mut payload = None;
        for (function, begin) in prologues.iter().enumerate() {
            let Some(target) = payload::target_of(begin) else {
                continue;
            };
            let mapping = target.wrapping_sub(payload::entry(0, function));
            let page = page_of(memory, mapping);
            let page = page.ok_or_else(|| ClockError::vdso(pid, "they are redirected already"))?;
            payload = Some((mapping, page));
        }
        Ok(Self {
            vdso,
            prologues,
            payload,
        })
    }
}

/// The page of the payload at this mapping, if there is one.
fn page_of(memory: &File, mapping: u64) -> Option<Page> {
    let mut bytes = [0; size_of::<Page>()];
    let at = mapping.checked_add(PAGE_BYTES)?;
    memory.read_exact_at(&mut bytes, at).ok()?;
    Page::from_bytes(bytes)
}

/// Injects the payload, or reuses an earlier copy. Does not redirect the functions yet.
fn inject_payload(
    remote: &Injection<'_>,
    memory: &File,
    state: &PatchState,
    known: Option<u64>,
) -> Result<(u64, Page), ClockError> {
    let known = known.and_then(|mapping| Some((mapping, page_of(memory, mapping)?)));
    if let Some((mapping, page)) = known.filter(|(_, page)| page.originals == state.prologues) {
        return Ok((mapping, page));
    }
    let may_write = (libc::PROT_READ | libc::PROT_WRITE) as u64;
    let may_run = (libc::PROT_READ | libc::PROT_EXEC) as u64;
    let private = (libc::MAP_PRIVATE | libc::MAP_ANONYMOUS) as u64;
    let no_file = u64::MAX;
    let arguments = [0, MAPPING_BYTES, may_write, private, no_file, 0];
    let mapping = remote.system_call("map memory for the clocks", libc::SYS_mmap, arguments)?;
    let page = Page::new(state.prologues);
    remote.write(mapping, payload::code())?;
    remote.write(mapping + PAGE_BYTES, &page.to_bytes())?;
    let arguments = [mapping, PAGE_BYTES, may_run, 0, 0, 0];
    remote.system_call("make the clocks' code run", libc::SYS_mprotect, arguments)?;
    Ok((mapping, page))
}

/// Redirects the functions to the payload, or restores them if `mapping` is `None`.
fn redirect(
    remote: &Injection<'_>,
    state: &PatchState,
    mapping: Option<u64>,
) -> Result<(), ClockError> {
    let originals = state
        .payload
        .map_or(state.prologues, |(_, page)| page.originals);
    for (function, original) in originals.into_iter().enumerate() {
        let mut begin = original;
        if let Some(mapping) = mapping {
            let jump = payload::jump_to(payload::entry(mapping, function));
            begin[..PATCH_BYTES].copy_from_slice(&jump);
        }
        remote.write_code(state.vdso.functions[function], &begin)?;
    }
    Ok(())
}

/// The clocks of a stopped process that has the payload.
struct Clocks<'a> {
    remote: &'a Injection<'a>,
    memory: &'a File,
    /// The `clock_gettime` that its program calls.
    function: u64,
    mapping: u64,
}

impl Clocks<'_> {
    /// Writes the clock parameters to the page.
    fn set(&self, mut page: Page, settings: &mut ClockSettings) -> Result<(), ClockError> {
        settings.begin();
        // No thread may see the monotonic clock go back. Threads that were not stopped yet may have
        // read it since the distortion began.
        let floor_ns = if settings.is_clock_undistorted(Clock::Monotonic) {
            i64::MIN
        } else {
            self.shown_ns(Clock::Monotonic)?
        };
        page.sequence += 1;
        page.leads_ns = settings.leads_ns();
        page.generation = settings.generation;
        page.params =
            [(Clock::Realtime, i64::MIN), (Clock::Monotonic, floor_ns)].map(|(clock, floor_ns)| {
                settings.params(clock, settings.true_time_ns(clock), floor_ns)
            });
        self.remote
            .write(self.mapping + PAGE_BYTES, &page.to_bytes())
    }

    fn offset(&self, clock: Clock, settings: &ClockSettings) -> Result<Offset, ClockError> {
        let earliest_ns = settings.true_time_ns(clock);
        let shown_ns = self.shown_ns(clock)?;
        let latest_ns = settings.true_time_ns(clock);
        let half_ns = (latest_ns - earliest_ns) / 2;
        Ok(Offset {
            offset_ns: shown_ns - earliest_ns - half_ns,
            within_ns: half_ns.abs() + 1,
        })
    }

    /// Reads a clock as the process sees it.
    fn shown_ns(&self, clock: Clock) -> Result<i64, ClockError> {
        let id = match clock {
            Clock::Realtime => libc::CLOCK_REALTIME,
            Clock::Monotonic => libc::CLOCK_MONOTONIC,
        };
        let (result_at, stack_top) = (self.mapping + 2 * PAGE_BYTES, self.mapping + MAPPING_BYTES);
        let arguments = [id as u64, result_at];
        let result = self
            .remote
            .call(self.function, arguments, self.mapping, stack_top)?;
        let mut time = [[0; 8]; 2];
        for (at, number) in (result_at..).step_by(8).zip(&mut time) {
            self.memory
                .read_exact_at(number, at)
                .map_err(|error| ClockError::io(self.remote.pid(), "read the time", &error))?;
        }
        if result != 0 {
            let problem = format!("clock_gettime returned {result}");
            return Err(ClockError::vdso(self.remote.pid(), problem));
        }
        let [seconds, ns] = time.map(i64::from_le_bytes);
        Ok(seconds * 1_000_000_000 + ns)
    }
}
