//! Holds threads of a program in C, which tells what each of them does.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use cluster::Mode;
use faults::evidence::HeldThread;
use faults::target::{Snare, Threads};
use faults::{Clock, Distortion, Target};
use tempfile::TempDir;

use crate::clocks::{compile, plain_command, start_one};
use crate::support::{Started, eventually};

const SOURCE: &str = include_str!("threads.c");

struct Program {
    started: Started,
    folder: TempDir,
}

impl Program {
    fn start(flags: &[&str]) -> Option<Program> {
        let program = compile("threads", SOURCE, flags)?;
        let folder = tempfile::tempdir().unwrap();
        fs::set_permissions(&folder, fs::Permissions::from_mode(0o777)).unwrap();
        let command = plain_command(&program, &[folder.path().to_str().unwrap()]);
        let started = start_one(Mode::Sandbox, command);
        let program = Program { started, folder };
        program.goes_on();
        Some(program)
    }

    fn count(&self, line: &str) -> usize {
        self.started.output("n1").matches(line).count()
    }

    fn goes_on(&self) {
        let ticks = self.count("tick");
        eventually("it counts", || self.count("tick") > ticks + 5);
    }

    fn ask(&self, file: &str) {
        fs::write(self.folder.path().join(file), "").unwrap();
    }

    fn threads(&self) -> &dyn Threads {
        self.started.cluster().threads().unwrap()
    }

    fn arm(&self, fault: u64, line: &str) {
        let line = Some(line.to_owned());
        let snare = Snare {
            line,
            ..Snare::default()
        };
        self.threads().hold("n1", fault, &snare).unwrap();
    }

    fn catch(&self, fault: u64) {
        self.ask("go");
        eventually("it is caught", || self.threads().has_caught("n1", fault));
    }

    fn release(&self, fault: u64) -> Option<HeldThread> {
        histories::from_value(&self.threads().release("n1", fault).unwrap())
    }
}

fn rare_line() -> String {
    let place = SOURCE
        .lines()
        .position(|line| line.contains("the rare line"));
    format!("threads.c:{}", place.unwrap() + 1)
}

pub(crate) fn one_thread_is_held_at_a_line_or_a_function_and_no_child_is() {
    for (flags, line) in [
        (&["-g"][..], &*rare_line()),
        (&["-g", "-no-pie"], &rare_line()),
        (&[], "rare"),
    ] {
        let Some(program) = Program::start(flags) else {
            return;
        };
        program.arm(1, line);
        program.ask("fork");
        eventually("the child ends well", || program.count("child 0") == 1);
        assert!(!program.threads().has_caught("n1", 1));
        program.catch(1);
        program.goes_on();
        assert_eq!(program.count("passed"), 0);
        assert!(program.release(1).unwrap().line.unwrap().ends_with(line));
        eventually("it goes on", || program.count("passed") == 1);

        program.arm(2, line);
        assert_eq!(program.release(2), None);
        program.ask("go");
        eventually("no breakpoint is left", || program.count("passed") == 2);
    }
}

pub(crate) fn a_hold_meets_pauses_clocks_and_kills() {
    let Some(program) = Program::start(&["-g"]) else {
        return;
    };
    let cluster = program.started.cluster();
    program.arm(1, &rare_line());
    program.catch(1);
    cluster.pause("n1").unwrap();
    assert!(program.release(1).is_some());
    let pid = cluster.node_pids("n1").unwrap()[0];
    eventually("it stays paused", || {
        let mut threads = fs::read_dir(format!("/proc/{pid}/task")).unwrap();
        threads.all(|thread| {
            fs::read_to_string(thread.unwrap().path().join("stat"))
                .unwrap()
                .contains(") T ")
        })
    });
    assert_eq!(program.count("passed"), 0);
    cluster.resume("n1").unwrap();
    eventually("it goes on", || program.count("passed") == 1);

    program.arm(2, &rare_line());
    program.catch(2);
    let ahead = [(3, Distortion::Offset { ms: 5_000 })];
    (cluster
        .clocks()
        .unwrap()
        .set_distortions("n1", Clock::Realtime, &ahead))
    .unwrap();
    eventually("it has given way", || program.count("passed") == 2);
    assert!(program.release(2).is_some());

    program.arm(4, &rare_line());
    program.catch(4);
    cluster.kill("n1").unwrap();
    assert!(program.release(4).is_some());
}

pub(crate) fn sampled_breakpoints_do_no_harm() {
    let Some(program) = Program::start(&["-g"]) else {
        return;
    };
    let held = (1..=200).filter(|&pick| {
        let snare = Snare {
            pick,
            after_ms: pick % 2,
            ..Snare::default()
        };
        program.threads().hold("n1", pick, &snare).unwrap();
        program.ask("fork");
        let has_ended = || program.count("child") == pick as usize;
        eventually("a child ends, or a thread is held", || {
            has_ended() || program.threads().has_caught("n1", pick)
        });
        let held = program.release(pick);
        eventually("the child ends", has_ended);
        held.is_some()
    });
    assert!(held.count() > 10);
    assert_eq!(program.count("child 0"), 200);
    program.goes_on();
}

pub(crate) fn a_stripped_program_or_an_unknown_line_cannot_be_held() {
    let (Some(stripped), snare) = (
        Program::start(&["-s"]),
        Snare {
            line: Some("other.c:1".into()),
            ..Snare::default()
        },
    ) else {
        return;
    };
    let refusal = stripped.started.cluster().threads().err().unwrap();
    assert!(refusal.cause.contains("threads is stripped"), "{refusal}");
    drop(stripped);
    let program = Program::start(&["-g"]).unwrap();
    let error = program.threads().hold("n1", 1, &snare).unwrap_err();
    assert!(
        error.to_string().contains("no code for other.c:1"),
        "{error}"
    );
}
