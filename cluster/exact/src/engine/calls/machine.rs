//! The machine that every program sees: two processors, 8 GiB, Linux 5.15, and seeded randomness.

use std::fs;

use nix::errno::Errno;
use syscalls::Sysno;

use super::{Call, DONE, Handled, Outcome};
use crate::engine::kernel::Tracee;
use crate::engine::kernel::page::SCRATCH;
use crate::engine::{HOME, NS_PER_S, World};
use crate::{FOLDER, sdk};

const RELEASE: &str = "5.15.0";
const MEMORY_BYTES: u64 = 8 << 30;

/// The size of each field of a `utsname`.
const NAME_BYTES: usize = 65;

/// The most that one call gets.
const RANDOM_BYTES_MAX: usize = 1 << 25;

const PROCESSORS: &str = "processor\t: 0\nmodel name\t: Whitewater\ncpu MHz\t\t: 2000.000\n\n\
                          processor\t: 1\nmodel name\t: Whitewater\ncpu MHz\t\t: 2000.000\n\n";
const MEMORY: &str = "MemTotal: 8388608 kB\nMemFree: 4194304 kB\nMemAvailable: 4194304 kB\n\
                      Buffers: 0 kB\nCached: 0 kB\nSwapTotal: 0 kB\nSwapFree: 0 kB\n";
const LOAD: &str = "cpu  0 0 0 0 0 0 0 0 0 0\ncpu0 0 0 0 0 0 0 0 0 0 0\ncpu1 0 0 0 0 0 0 0 0 0 0\n\
                    intr 0\nctxt 0\nbtime 1798760600\nprocesses 1\n";

/// What a program finds under a path.
enum Found {
    Real,
    Nothing,
    Text(String),
}

pub(super) fn uname(_: &mut World, call: &Call) -> Handled {
    call.then(|_, call, result| {
        for (field, text) in [(2, RELEASE), (3, "#1 SMP")] {
            let mut bytes = text.as_bytes().to_vec();
            bytes.resize(NAME_BYTES, 0);
            call.thread
                .write(call.args[0] + (field * NAME_BYTES) as u64, &bytes)?;
        }
        Ok(Outcome::Return(result))
    })
}

impl World {
    pub(in crate::engine) fn fill_randomly(
        &mut self,
        id: Tracee,
        at: u64,
        length: usize,
    ) -> nix::Result<()> {
        if length > RANDOM_BYTES_MAX {
            return Err(Errno::ENOMEM);
        }
        let random = &mut self.thread(id).random;
        let bytes = std::iter::repeat_with(|| random.next_u64().to_le_bytes()).flatten();
        id.write(at, &Vec::from_iter(bytes.take(length)))
    }

    pub(super) fn getrandom(&mut self, call: &Call) -> Handled {
        let length = (call.args[1] as usize).min(RANDOM_BYTES_MAX);
        self.fill_randomly(call.thread, call.args[0], length)?;
        Ok(Outcome::Return(length as i64))
    }

    pub(super) fn describe_machine(&mut self, call: &Call) -> Handled {
        let (thread, [first, second, third, ..]) = (call.thread, call.args);
        match Sysno::new(call.number as usize) {
            Some(Sysno::sysinfo) => {
                let (uptime_s, all) = (self.monotonic_ns(call) / NS_PER_S, MEMORY_BYTES);
                thread.write_words(
                    first,
                    [uptime_s, 0, 0, 0, all, all / 2, 0, 0, 0, 0, 1, 0, 0, 1],
                )?;
            }
            Some(Sysno::getcpu) => {
                let mut pointers = [first, second].into_iter().filter(|it| *it != 0);
                pointers.try_for_each(|it| thread.write(it, &[0; 4]))?;
            }
            Some(Sysno::sched_getaffinity) => {
                return thread
                    .write_words(third, [0b11])
                    .and(Ok(Outcome::Return(8)));
            }
            _ => {}
        }
        DONE
    }

    pub(super) fn open(&mut self, call: &Call) -> Handled {
        let index = usize::from(call.is(Sysno::openat));
        let path = call.thread.read_path(call.args[index])?;
        if call.int(index + 1) & libc::O_TMPFILE == libc::O_TMPFILE {
            return self.open_tmpfile(call, &path);
        }
        if call.int(index + 1) & libc::O_CREAT != 0 {
            self.journal.note_output(&path);
            if let Some(folder) = sdk_folder(&path) {
                self.sdk_opens += 1;
                let own = format!("{folder}/{}", sdk::own_file(self.sdk_opens));
                return open_instead(call, index, &own);
            }
        }
        if call.int(index + 1) & libc::O_ACCMODE != libc::O_RDONLY {
            return Ok(Outcome::Run);
        }
        let text = match self.find_file(call, &path) {
            Found::Nothing => return Err(Errno::ENOENT),
            Found::Text(text) => text,
            Found::Real => {
                self.journal.note_input(&path);
                return Ok(Outcome::Run);
            }
        };
        // Those who have opened it earlier keep their file.
        let substitute = format!("{HOME}/file");
        let _ = fs::remove_file(&substitute);
        fs::write(&substitute, text).map_err(|_| Errno::EIO)?;
        open_instead(call, index, &substitute)
    }

    fn find_file(&mut self, call: &Call, path: &str) -> Found {
        let text = |it: &str| Found::Text(it.to_owned());
        match path.split('/').collect::<Vec<_>>()[..] {
            [
                "",
                "sys",
                "devices",
                "system",
                "cpu",
                "online" | "possible" | "present",
            ] => text("0-1\n"),
            ["", "sys", ..] => Found::Nothing,
            // Java would find the files of every other Java on the machine.
            ["", "tmp", name, ..] if name.starts_with("hsperfdata_") => Found::Nothing,
            ["", "proc", "cpuinfo"] => text(PROCESSORS),
            ["", "proc", "meminfo"] => text(MEMORY),
            ["", "proc", "stat"] => text(LOAD),
            ["", "proc", "loadavg"] => text("0.00 0.00 0.00 1/1 1\n"),
            ["", "proc", "version"] => text(&format!("Linux version {RELEASE}\n")),
            ["", "proc", "uptime"] => {
                text(&format!("{}.00 0.00\n", self.monotonic_ns(call) / NS_PER_S))
            }
            ["", "proc", "sys", "kernel", "osrelease"] => text(&format!("{RELEASE}\n")),
            ["", "proc", "sys", "kernel", "random", "uuid"] => {
                let random = &mut self.thread(call.thread).random;
                text(&uuid(random.next_u64(), random.next_u64()))
            }
            ["", "proc", "sys", "kernel", "random", "boot_id"] => text(&uuid(0, call.host as u64)),
            ["", "proc", "sys", "vm", "overcommit_memory"] => text("1\n"),
            ["", "proc", "sys", "fs", "file-nr"] => text("0\t0\t1000000\n"),
            ["", "proc", "sys" | "filesystems", ..] | ["", "proc", "" | "self"] => Found::Real,
            ["", "proc", "mounts"] => text("none / ext4 rw 0 0\n"),
            ["", "proc", name] if name.parse::<u32>().is_err() => Found::Nothing,
            ["", "proc", "net", table @ ("tcp" | "udp")]
            | ["", "proc", "self", "net", table @ ("tcp" | "udp")] => {
                // A socket may just have been closed.
                self.net.attend(self.now_ns);
                Found::Text(self.net.table(call.host, table == "udp"))
            }
            ["", "proc", "net" | "pressure", ..] | ["", "proc", _, "net", ..] => Found::Nothing,
            ["", "proc", process, file] => self.find_of_thread(call, process, file),
            ["", "proc", _, "task", thread, file] => self.find_of_thread(call, thread, file),
            _ => Found::Real,
        }
    }

    /// Returns a file of the thread or process that a program calls `who`.
    fn find_of_thread(&self, call: &Call, who: &str, file: &str) -> Found {
        let thread = match who {
            "self" => self.threads.get(&call.process),
            "thread-self" => self.threads.get(&call.thread),
            id => id.parse().ok().and_then(|id| self.find(call.thread, id)),
        };
        let depth = self
            .threads
            .get(&call.thread)
            .map_or(0, |it| it.ids.len() - 1);
        let who = thread
            .and_then(|it| it.ids.get(depth))
            .map_or(who.to_owned(), i32::to_string);
        let state = if thread.is_some_and(|it| it.is_paused) {
            "T"
        } else {
            "S"
        };
        // Its `/proc` tells IDs as it knows them.
        let root = format!("/proc/{}/root", call.thread.0);
        let real = || fs::read(format!("{root}/proc/{who}/{file}")).ok();
        let real = || real().map(|it| String::from_utf8_lossy(&it).into_owned());
        let text = match file {
            "stat" => real().and_then(|it| disguise_stat(&it, state)),
            "status" => real().map(|it| disguise_status(&it, state)),
            "statm" => Some("262144 16384 0 0 0 0 0\n".to_owned()),
            "cgroup" => Some("0::/\n".to_owned()),
            "mounts" => Some("none / ext4 rw 0 0\n".to_owned()),
            "mountinfo" => Some("1 1 0:1 / / rw - ext4 none rw\n".to_owned()),
            "smaps" | "smaps_rollup" | "numa_maps" | "io" | "sched" | "schedstat" | "oom_score" => {
                None
            }
            _ => return Found::Real,
        };
        text.map_or(Found::Nothing, Found::Text)
    }
}

/// Opens another path than the one in this argument.
fn open_instead(call: &Call, index: usize, path: &str) -> Handled {
    call.thread.write(SCRATCH, format!("{path}\0").as_bytes())?;
    call.with(index, SCRATCH)
        .then(|_, _, result| Ok(Outcome::Return(result)))
}

/// Returns the folder of a file that an init has offered to an SDK.
fn sdk_folder(path: &str) -> Option<&str> {
    let folder = path.strip_suffix(sdk::OFFERED)?.strip_suffix('/')?;
    let is_offered = path.starts_with(FOLDER) && folder.rsplit('/').nth(1) == Some(sdk::FOLDER);
    is_offered.then_some(folder)
}

fn uuid(high: u64, low: u64) -> String {
    let it = format!("{high:016x}{low:016x}");
    [&it[..8], &it[8..12], &it[12..16], &it[16..20], &it[20..]].join("-") + "\n"
}

/// Keeps the IDs, the count of threads and the layout of memory (proc_pid_stat(5)).
fn disguise_stat(real: &str, state: &str) -> Option<String> {
    let (name, fields) = real.trim_end().rsplit_once(") ")?;
    let fields = (3..)
        .zip(fields.split(' '))
        .map(|(number, field)| match number {
            3 if field != "Z" => state,
            3..=6 | 20 | 26..=28 | 45.. => field,
            23 => "1073741824",
            24 => "16384",
            _ => "0",
        });
    Some(format!("{name}) {}\n", Vec::from_iter(fields).join(" ")))
}

fn disguise_status(real: &str, state: &str) -> String {
    let kept = [
        "Name:", "Umask:", "Tgid:", "Pid:", "PPid:", "Uid:", "Gid:", "NS", "Threads:",
    ];
    let lines = real
        .lines()
        .filter(|line| kept.iter().any(|it| line.starts_with(it)));
    let fixed =
        "VmSize:\t1048576 kB\nVmHWM:\t65536 kB\nVmRSS:\t65536 kB\nCpus_allowed_list:\t0-1\n";
    format!(
        "{}\nState:\t{state}\n{fixed}",
        Vec::from_iter(lines).join("\n")
    )
}
