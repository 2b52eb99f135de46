//! What it takes to get the stacks of a node's process, and to see how its program was built.

use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::Path;

use nix::unistd::Pid;
use object::elf::FileHeader64;
use object::read::elf::{FileHeader, SectionHeader};
use object::{Endianness, ReadCache, ReadCacheOps};

use crate::clock;

/// Lets the programs that this process starts trace one of its descendants.
///
/// With Yama's scope 1, the default of Ubuntu, only an ancestor may trace a process, unless that has named
/// a tracer. The name is not inherited, so we make the process itself say it.
pub fn admit_debugger(pid: i32) {
    if let Err(error) = clock::name_us_as_tracer(Pid::from_raw(pid)) {
        // The call is unknown to a kernel without Yama.
        tracing::debug!(%error, "no tracer was named");
    }
}

/// Returns whether a process runs a Go program. Its sections say so even if it is stripped or has no build ID.
pub fn is_go(pid: i32) -> bool {
    section(format!("/proc/{pid}/exe").as_ref(), ".go.buildinfo").is_some()
}

/// Returns a section of a program, if it is an ELF file that has it.
pub fn section(program: &Path, name: &str) -> Option<Vec<u8>> {
    let parts = ReadCache::new(Executable(File::open(program).ok()?));
    let header = FileHeader64::<Endianness>::parse(&parts).ok()?;
    let endian = header.endian().ok()?;
    let sections = header.sections(endian, &parts).ok()?;
    let (_, section) = sections.section_by_name(endian, name.as_bytes())?;
    section.data(endian, &parts).ok().map(Vec::from)
}

/// Lets `object` read only the parts that it needs.
struct Executable(File);

impl ReadCacheOps for Executable {
    fn len(&mut self) -> Result<u64, ()> {
        self.0.seek(SeekFrom::End(0)).map_err(drop)
    }

    fn seek(&mut self, offset: u64) -> Result<u64, ()> {
        self.0.seek(SeekFrom::Start(offset)).map_err(drop)
    }

    fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ()> {
        self.0.read(buffer).map_err(drop)
    }

    fn read_exact(&mut self, buffer: &mut [u8]) -> Result<(), ()> {
        self.0.read_exact(buffer).map_err(drop)
    }
}

#[cfg(all(test, target_arch = "x86_64"))]
mod tests {
    use std::io::Write;
    use std::process::{Command, Stdio};
    use std::thread;

    use skips::{Lacks, skip};

    use super::*;
    use crate::process::listener::Listener;

    /// A listener sees the call also on a kernel without Yama.
    #[test]
    fn a_process_names_us_as_its_tracer_and_goes_on() {
        let start = || {
            nix::sys::prctl::set_no_new_privs().unwrap();
            let listener = Listener::install(&[(libc::SYS_prctl, Some((0, 1 << 30)))])?;
            let mut cat = Command::new("cat");
            let cat = cat.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
            nix::Result::Ok((listener, cat.unwrap()))
        };
        let Ok((listener, mut cat)) = thread::spawn(start).join().unwrap() else {
            return skip(Lacks::Relay, "no calls can be held");
        };
        let mut echo = || {
            cat.stdin.as_mut().unwrap().write_all(b"x").unwrap();
            cat.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();
            cat.id().cast_signed()
        };
        let pid = echo();
        let held = thread::spawn(move || {
            let call = listener.receive().unwrap();
            listener.answer(call.id, Some(Ok(()))).unwrap();
            call.data.args
        });
        clock::name_us_as_tracer(Pid::from_raw(pid)).unwrap();
        let expected = [libc::PR_SET_PTRACER as u64, std::process::id().into()];
        assert_eq!(held.join().unwrap()[..2], expected);
        assert!(!is_go(echo()));
        assert!(cat.wait().unwrap().success());
    }
}
