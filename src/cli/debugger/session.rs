//! What the user sees of a replay that is stopped.

use std::io;
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::Duration;

use basics::{Context, Error, Result};
use exact::debugger::Farewell;
use exact::record::Stopped;

use super::DebuggerArgs;
use crate::cli::{interrupt, print};
use crate::interrupt::{IGNORES_CTRL_C, Interrupt};
use crate::judge::moment::Moment;
use crate::peer::is_own_user;
use crate::plan::format::Plan;
use crate::report::progress::inform;
pub(crate) use crate::run::debugger::gdb::check as check_gdb;
use crate::run::debugger::{Replayer, Session, gdb};
use crate::store::Stack;
use crate::terminal::one_line;

/// The interval at which stopped nodes look for Ctrl-C.
const POLL: Duration = Duration::from_millis(100);
/// How long a connection may be silent before its first packet.
const GREETING_LIMIT: Duration = Duration::from_secs(10);

/// Replays up to the first moment that can be found, and does there what the options say.
pub(super) fn hold(
    args: &DebuggerArgs,
    plan: &Plan,
    original: &Path,
    store: &Path,
    moments: &[Moment],
) -> Result<()> {
    let (nodes, interrupt) = (args.nodes(plan)?, interrupt()?);
    let listener = args.listen.map(listen).transpose()?;
    let replayer = Replayer::new(plan, original, store, &interrupt)?;
    inform(format_args!(
        "replaying up to {}",
        one_line(&moments[0].to_string())
    ));
    let only_node = nodes
        .as_ref()
        .filter(|nodes| nodes.len() == 1)
        .map(|nodes| &*nodes[0]);
    let mut session = Session::open(&replayer, moments, only_node)?;
    let quote = String::from_iter(
        session
            .quote()
            .map(|quote| format!("    {}\n", one_line(&quote))),
    );
    if args.gdb.is_none() && listener.is_none() {
        let (stopped, folder) = (session.leave()?, replayer.keep_folder());
        print(&format!(
            "stopped {}, in {}\n{quote}",
            one_line(&session.describe()),
            folder.display()
        ));
        return inspect(&stopped, args.core.as_deref(), &folder, &interrupt);
    }
    let program = session.choose(nodes)?;
    print(&format!(
        "stopped {}\n{quote}",
        one_line(&session.describe())
    ));
    let farewell = match listener {
        Some(listener) => await_editor(&listener, &mut session, &program, &interrupt)?,
        None => {
            IGNORES_CTRL_C.store(true, Ordering::Relaxed);
            let farewell = gdb::attach(&mut session, &program, |_| {});
            IGNORES_CTRL_C.store(false, Ordering::Relaxed);
            farewell?
        }
    };
    if farewell == Farewell::Detach {
        inform(format_args!(
            "replaying the rest, to check that debugging changed nothing"
        ));
        match session.finish() {
            Err(_) if interrupt.asked() => {}
            steps => print(&format!("all {} steps are the original's\n", steps?)),
        }
    }
    Ok(())
}

/// Returns the stack of the thread in the first moment that can be found.
pub(crate) fn take_stack(
    plan: &Plan,
    original: &Path,
    store: &Path,
    moments: &[Moment],
) -> Result<Stack> {
    let replayer = Replayer::new(plan, original, store, &interrupt()?)?;
    gdb::stack(Session::open(&replayer, moments, None)?)
}

fn listen(port: u16) -> Result<TcpListener> {
    let bound = TcpListener::bind((Ipv4Addr::LOCALHOST, port));
    let listener = bound.and_then(|listener| listener.set_nonblocking(true).map(|()| listener));
    listener
        .or_failed(format_args!("failed to listen on port {port}"))
        .map_err(|error| error.with_hint("--listen 0 takes a free one"))
}

fn await_editor(
    listener: &TcpListener,
    session: &mut Session<'_>,
    program: &Path,
    interrupt: &Interrupt,
) -> Result<Farewell> {
    let (address, path) = (
        listener.local_addr().or_failed("failed to listen")?,
        program.to_string_lossy(),
    );
    let quoted = one_line(&basics::shell_word(path));
    print(&format!(
        "waiting for: gdb {quoted} -ex 'set sysroot /' -ex 'target remote {address}'\n"
    ));
    let caller = gdb::await_caller(|| accept_debugger(listener), || interrupt.asked());
    caller.map_or(Ok(Farewell::Kill), |caller| session.serve(program, caller))
}

/// Accepts a debugger of our own user. A page in that user's browser can connect too, but begins with HTTP.
fn accept_debugger(listener: &TcpListener) -> io::Result<TcpStream> {
    let ((socket, peer), mut first) = (listener.accept()?, [0]);
    if is_own_user(peer, socket.local_addr()?) {
        socket.set_read_timeout(Some(GREETING_LIMIT))?;
        socket.peek(&mut first)?;
    }
    if !b"+$\x03".contains(&first[0]) {
        inform(format_args!(
            "refused a connection that is not from a debugger of yours"
        ));
        return Err(io::ErrorKind::PermissionDenied.into());
    }
    socket.set_read_timeout(None)?;
    socket.set_nodelay(true).map(|()| socket)
}

/// Lists the processes that were left stopped. Writes the cores of a node, or else waits for Ctrl-C.
fn inspect(
    stopped: &[Stopped],
    core_node: Option<&str>,
    folder: &Path,
    interrupt: &Interrupt,
) -> Result<()> {
    for Stopped { node, program, pid } in stopped {
        print(&format!(
            "{node}  {}  gdb /proc/{pid}/exe {pid}\n",
            one_line(program)
        ));
    }
    let Some(node) = core_node else {
        print("Ctrl-C ends them\n");
        while !interrupt.asked() {
            std::thread::sleep(POLL);
        }
        return Ok(());
    };
    let own = Vec::from_iter(stopped.iter().filter(|process| process.node == node));
    if own.is_empty() {
        return Err(Error::usage(format!("{node} is down at that time")));
    }
    for (number, process) in own.iter().enumerate() {
        let core = folder.join(format!("{node}.{number}.core"));
        gdb::write_core(process.pid, &core)?;
        print(&format!(
            "core of {}: {}\n",
            one_line(&process.program),
            core.display()
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    #[test]
    fn the_port_takes_a_debugger_and_no_browser() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        for (greeting, is_taken) in [("POST / HTTP/1.1\r\n", false), ("+$qSupported#37", true)] {
            let mut caller = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
            caller.write_all(greeting.as_bytes()).unwrap();
            assert_eq!(accept_debugger(&listener).is_ok(), is_taken, "{greeting}");
        }
    }
}
