//! Checks that repeated clock changes affect nothing but the time that a program reads.

use std::process::ExitCode;

use cluster::Mode;
use faults::{Clock, Distortion};

use super::programs::{compile, compile_clock, plain_command};
use super::{number, processes, set, start, start_one, vdso};
use crate::support::{eventually, succeed};

/// How often clocks are changed and changed back. On a busy machine a change can hold a process for
/// seconds when all its threads read clocks.
const CHANGES: usize = 60;

pub(crate) fn clocks_are_read_while_they_change() {
    let text = include_str!("stress.c");
    check_unharmed(("stress", text), &[], Clock::Realtime, CHANGES);
    check_unharmed(("stress", text), &["rest"], Clock::Monotonic, CHANGES);
}

pub(crate) fn calls_and_signals_are_not_disturbed() {
    let text = include_str!("calls.c");
    check_unharmed(("calls", text), &[], Clock::Monotonic, CHANGES);
}

/// Checks that a self-checking program reports no problem during `changes` clock changes.
fn check_unharmed((name, text): (&str, &str), args: &[&str], clock: Clock, changes: usize) {
    let Some(program) = compile(name, text, &[]) else {
        return;
    };
    let started = start_one(Mode::Sandbox, plain_command(&program, args));
    eventually("it runs", || started.output("n1").contains("on "));
    let pid = started.cluster().node_pids("n1").unwrap()[0];
    let was = vdso(pid);
    let mut held_us = Vec::new();
    for change in 0..changes {
        let distortion = match change % 3 {
            0 => Distortion::Freeze,
            1 => Distortion::Drift { ppm: -300_000 },
            _ => Distortion::Drift { ppm: -1_000 },
        };
        for distortions in [&[(change as u64, distortion)][..], &[]] {
            let evidence = set(&started, "n1", clock, distortions);
            held_us.extend(
                processes(&evidence)
                    .iter()
                    .map(|process| number(process, "held_us")),
            );
        }
        let output = started.output("n1");
        let complaint = output.lines().find(|line| !line.starts_with("on "));
        assert_eq!(complaint, None, "after {change} changes");
        assert!(vdso(pid) == was);
    }
    assert_eq!(
        held_us.len(),
        2 * changes,
        "every change patched the process"
    );
    let lines = started.output("n1").lines().count();
    eventually("it keeps running", || {
        started.output("n1").lines().count() > lines + 3
    });
    let output = started.output("n1");
    let complaint = output.lines().find(|line| !line.starts_with("on "));
    assert_eq!(complaint, None);
    assert!(started.exits.try_recv().is_err());
    held_us.sort_unstable();
    println!(
        "  held for {} us, at most {}",
        held_us[changes],
        held_us[2 * changes - 1]
    );
}

/// A controller that changes clocks forever.
pub(crate) fn hold() -> ExitCode {
    succeed(|| {
        let Some(program) = compile_clock() else {
            panic!("no compiler");
        };
        let commands = [plain_command(&program, &[]), plain_command(&program, &[])];
        let (started, nodes) = start(Mode::Sandbox, &commands);
        for round in 0..u64::MAX {
            if round == 1 {
                println!("ready");
            }
            for node in &nodes {
                set(
                    &started,
                    node,
                    Clock::Monotonic,
                    &[(round, Distortion::Freeze)],
                );
                set(&started, node, Clock::Realtime, &[]);
            }
        }
    })
}
