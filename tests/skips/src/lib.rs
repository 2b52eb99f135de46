//! The one way for a test to be skipped, so that no skip goes unseen.
//!
//! If `WHITEWATER_NO_SKIPS` is set, the test fails instead. `WHITEWATER_SKIP_LOG` names a file that
//! gets a line for each skip: what is lacking, the test and the reason, with tabs between them.

use std::fmt::Display;
use std::fs::File;
use std::io::{self, ErrorKind, Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::panic::Location;
use std::process::Command;
use std::time::Duration;
use std::{env, thread};

/// What a test needs, and a machine can lack. `.ci/may-lack.txt` uses these names.
#[derive(Debug, Clone, Copy)]
pub enum Lacks {
    /// A program or a library.
    Program,
    /// The rights of root.
    Root,
    /// The permission to make namespaces.
    Namespaces,
    /// Access to `/dev/fuse`.
    Fuse,
    /// A `/dev/fuse` that refuses ordinary users.
    ClosedFuse,
    /// A loop device, and the permission to mount it.
    LoopDevice,
    /// The permission to make cgroups.
    Cgroups,
    /// The kernel's queueing discipline `netem`.
    Netem,
    /// The means to end a TCP connection from outside its process.
    Resets,
    /// The permission to hold system calls with a seccomp listener.
    Relay,
    /// The IPv6 loopback address.
    Ipv6,
    /// Transparent huge pages.
    HugePages,
    /// A Docker engine.
    Docker,
    /// The LLVM tools that fit the Rust compiler.
    RustsLlvmTools,
    /// An x86-64 processor.
    X86,
    /// A dynamically linked build.
    DynamicLinking,
}

/// Reports that the current test, or a part of it, is skipped.
///
/// # Panics
/// If skips are not allowed, or cannot be logged.
#[track_caller]
pub fn skip(lacks: Lacks, why: impl Display) {
    // A harness of our own runs all its tests on the main thread.
    let test = match thread::current().name() {
        None | Some("main") => Location::caller().to_string(),
        Some(name) => name.to_owned(),
    };
    let why = Vec::from_iter(why.to_string().split_whitespace()).join(" ");
    let may_skip = env::var_os("WHITEWATER_NO_SKIPS").is_none();
    assert!(may_skip, "{test} may not be skipped: {why}");
    // Unlike `eprintln!`, this is not captured, so it shows although the test passes.
    let _ = io::stderr().write_all(format!("skipped {test}: {why}\n").as_bytes());
    if let Some(path) = env::var_os("WHITEWATER_SKIP_LOG") {
        let line = format!("{lacks:?}\t{test}\t{why}\n");
        let log = File::options().append(true).create(true).open(path);
        let logged = log.and_then(|mut log| log.write_all(line.as_bytes()));
        logged.expect("WHITEWATER_SKIP_LOG is writable");
    }
}

/// Skips a test because Whitewater has failed to reset a connection.
///
/// # Panics
/// If ss(8) can reset one here, since the fault is then Whitewater's.
#[track_caller]
pub fn skip_unless_resets_are_broken(error: impl Display) {
    match ss_resets_a_connection() {
        Ok(true) => panic!("ss resets a connection here, but Whitewater fails: {error}"),
        Ok(false) => skip(Lacks::Resets, error),
        Err(why) => skip(Lacks::Program, format!("{error}; ss cannot try: {why}")),
    }
}

fn ss_resets_a_connection() -> io::Result<bool> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let address = listener.local_addr()?;
    let mut stream = TcpStream::connect(address)?;
    let arguments = ["--kill", "--tcp", "dst", &address.to_string()];
    Command::new("ss").args(arguments).output()?;
    // The socket is destroyed by the time that ss ends.
    stream.set_read_timeout(Some(Duration::from_millis(1)))?;
    let read = stream.read(&mut [0]);
    Ok(read.is_err_and(|error| error.kind() == ErrorKind::ConnectionAborted))
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    /// Runs itself in a process of its own, which skips.
    #[test]
    fn a_skip_is_shown_and_logged_or_fails() {
        const NAME: &str = "tests::a_skip_is_shown_and_logged_or_fails";
        if env::var_os("IS_CHILD").is_some() {
            return skip(Lacks::Root, "two\nlines");
        }
        let run_with = |variable: &str| {
            let mut child = Command::new(env::current_exe().unwrap());
            child.args(["--exact", NAME]).env_clear();
            child.envs([("IS_CHILD", "1"), (variable, "/dev/stdout")]);
            child.output().unwrap()
        };
        let allowed = run_with("WHITEWATER_SKIP_LOG");
        let [logged, shown] = [allowed.stdout, allowed.stderr].map(String::from_utf8);
        assert!(allowed.status.success());
        assert!(
            logged
                .unwrap()
                .contains(&format!("Root\t{NAME}\ttwo lines\n"))
        );
        assert_eq!(shown.unwrap(), format!("skipped {NAME}: two lines\n"));
        assert!(!run_with("WHITEWATER_NO_SKIPS").status.success());
    }
}
