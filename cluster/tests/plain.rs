//! Tests the guarantees of clusters without a sandbox.

use std::ffi::OsString;
use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use cluster::{Mode, NodeCommand, Program, ProgramSpec, Readiness};
use faults::Target;
use histories::Value;
use nix::sys::signal::{SigHandler, Signal, signal};

use crate::inside::{check_kill_of_a_tree, check_pause, check_unexpected_exit};
use crate::limits;
use crate::support::{LIMIT, PORT, Started, Test, args, gone, states};

pub(crate) const TESTS: &[Test] = &[
    (
        "nodes_serve_on_loopback_and_the_network_is_out_of_reach",
        serves,
    ),
    ("an_agent_sends_its_trace", crate::trace::agent),
    ("a_kill_takes_the_whole_tree", || {
        check_kill_of_a_tree(Mode::Plain)
    }),
    ("a_pause_stops_every_process", || check_pause(Mode::Plain)),
    (
        "a_node_is_not_paused_before_its_exec",
        early_pause_of_a_node,
    ),
    (
        "a_program_is_not_paused_before_its_exec",
        early_pause_of_a_program,
    ),
    ("an_early_kill_works_under_nohup", early_kill_under_nohup),
    ("an_unexpected_exit_is_reported", || {
        check_unexpected_exit(Mode::Plain)
    }),
    ("programs_of_every_kind_see_another_time", || {
        crate::clocks::check_programs(Mode::Plain)
    }),
    ("a_node_that_starts_again_has_its_clocks", || {
        crate::clocks::check_restart(Mode::Plain)
    }),
    ("a_node_that_is_asked_ends_in_good_order", || {
        limits::check_graceful_end(Mode::Plain)
    }),
    ("a_node_that_ignores_the_request_is_killed", || {
        limits::check_refused_end(Mode::Plain)
    }),
    ("a_node_gets_its_part_of_a_processor", || {
        limits::check_cpu(Mode::Plain)
    }),
    ("a_pause_holds_under_a_quota", || {
        limits::check_pause_under_quota(Mode::Plain)
    }),
    ("a_slow_start_is_slow_from_the_first_instruction", || {
        limits::check_slow_start(Mode::Plain)
    }),
    ("no_descriptor_can_be_opened_beyond_the_limit", || {
        limits::check_files(Mode::Plain)
    }),
    ("a_limit_counts_though_descriptors_are_given_back", || {
        limits::check_files_given_back(Mode::Plain)
    }),
    ("a_node_without_memory_ends_and_starts_again", || {
        limits::check_memory(Mode::Plain)
    }),
    ("a_node_starts_as_the_version_that_was_chosen", || {
        crate::versions::check_chosen_version(Mode::Plain)
    }),
    ("no_process_erases_the_assertions_of_another", || {
        crate::inside::check_assertions(Mode::Plain)
    }),
    ("a_port_in_use_is_named", port_in_use),
    ("what_a_node_leaves_behind_ends_with_it", leftovers),
];

fn serves() {
    let started = Started::echo(Mode::Plain, &["n1", "n2"]);
    let cluster = started.cluster();
    let address = cluster.addresses().of("n2").unwrap();
    let mut stream = TcpStream::connect((address, PORT)).unwrap();
    stream.write_all(b"ping").unwrap();
    let mut answer = [0; 4];
    stream.read_exact(&mut answer).unwrap();
    assert_eq!(&answer, b"ping");

    let why = cluster.network().err().unwrap();
    assert!(why.cause.contains("plain mode"), "{why}");
    assert!(why.remedy.contains("doctor"), "{why}");
    assert_eq!(cluster.clients_entrance().run(|| 7).unwrap(), 7);
    started.cluster.unwrap().stop().unwrap();
    let refused = TcpStream::connect_timeout(&(address, PORT).into(), Duration::from_secs(1));
    assert!(refused.is_err());
}

/// A search path so long that a child spends most of its start between fork and exec.
fn long_path() -> Vec<(OsString, OsString)> {
    let path = "/x:".repeat(40_000) + "/usr/bin:/bin";
    vec![("PATH".into(), path.into())]
}

/// The names of the processes in the evidence of a pause.
fn names(paused: &Value) -> Vec<String> {
    let name = |(pid, _)| fs::read_to_string(format!("/proc/{pid}/comm")).unwrap();
    states(paused).into_iter().map(name).collect()
}

/// A child that is stopped before its exec would block the init, which must carry out the kill.
fn early_pause_of_a_node() {
    let command = |_| NodeCommand {
        program: "sleep".into(),
        args: args(&["1000"]),
        env: long_path(),
        ..Default::default()
    };
    let started = Started::with(Mode::Plain, &["n1"], command, &Readiness::Started, LIMIT);
    let cluster = started.cluster();
    cluster.kill("n1").unwrap();
    cluster.start("n1").unwrap();
    assert_eq!(names(&cluster.pause("n1").unwrap()), ["sleep\n"]);
    assert_eq!(gone(&cluster.kill("n1").unwrap()).len(), 1);
}

fn early_kill_under_nohup() {
    // SAFETY: this installs no handler.
    let before = unsafe { signal(Signal::SIGHUP, SigHandler::SigIgn) }.unwrap();
    (0..10).for_each(|_| early_pause_of_a_node());
    // SAFETY: this restores what was there.
    unsafe { signal(Signal::SIGHUP, before) }.unwrap();
}

fn early_pause_of_a_program() {
    let home = tempfile::tempdir().unwrap();
    let spec = ProgramSpec {
        name: "n1".into(),
        program: "sleep".into(),
        args: args(&["1000"]),
        folder: home.path().into(),
    };
    let (program, _logs) = Program::start_logged(spec, &long_path(), home.path()).unwrap();
    assert_eq!(names(&program.pause().unwrap()), ["sleep\n"]);
    assert_eq!(gone(&program.kill().unwrap()).len(), 1);
}

/// Another listener on a node's port must not be mistaken for the node.
fn port_in_use() {
    let first = Started::echo(Mode::Plain, &["n1"]);
    let address = first.cluster().addresses().of("n1").unwrap();
    let error = Started::echo(Mode::Plain, &["n1"]).error();
    let expected = format!("cannot start node n1: {address}:{PORT} is in use");
    assert!(error.contains(&expected), "{error}");
}

/// The orphan of a program that exits must not outlive the node's init.
fn leftovers() {
    let started = Started::new(Mode::Plain, &["n1"], &["middle"], &Readiness::Started);
    let exit = started.exits.recv_timeout(LIMIT).unwrap();
    assert_eq!(exit.status.code(), Some(0));
    let own = nix::unistd::getpid().as_raw();
    let mut below = crate::support::tree_of(own);
    below.retain(|seen| !crate::support::is_janitor(seen));
    assert_eq!(below.len(), 1, "{below:?}");
    let arg = started.folder.path().to_str().unwrap().to_owned();
    let data = format!("{arg}/n1/data");
    for process in crate::support::all_processes() {
        let folder = fs::read_link(format!("/proc/{}/cwd", process.pid));
        assert!(
            folder
                .ok()
                .is_none_or(|folder| folder != std::path::Path::new(&data))
        );
    }
}
