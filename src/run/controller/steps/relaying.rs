//! Whether a run in plain mode gets the relay, for its network faults or to confine its ports, and what
//! happens if that does not suit the cluster.

use std::fs;

use basics::Context;
use cluster::Mode;
use cluster::network::Relaying;
use procfs::net::{TcpState, tcp, tcp6, udp, udp6};
use procfs::process::{FDTarget, Process};

use super::{first_start, setup};
use crate::interrupt::STOP_FILE;
use crate::notice::{Failure, Notice, Notifier, UnavailableFault};
use crate::plan::format::Plan;
use crate::run::backends::{self, Backend};
use crate::store::{LEAK, RunFolder};

/// The directory of a run that keeps the nodes of a start that failed under the relay.
const FAILED_NODES: &str = "nodes-under-relay";

/// Makes the run with the relay if it needs one. If the cluster does not start so, or leaks from its
/// start, makes it without.
pub(super) fn attempt(
    plan: &Plan,
    folder: &RunFolder,
    mode: Mode,
    notifier: &Notifier,
    run: impl Fn(&Relaying) -> Result<Notice, Failure>,
) -> Result<Notice, Failure> {
    let relaying = choose(plan, mode)?;
    let may_hinder = match relaying {
        Relaying::On => !has_localhost(plan),
        // It takes `sudo` from an ordinary user's nodes.
        Relaying::Confining(_) => !nix::unistd::geteuid().is_root(),
        _ => false,
    };
    if !may_hinder {
        return run(&relaying);
    }
    // A start that fails under faults cannot be repeated, since the history has begun by then.
    let tried = match plan.schedule.disturbs_first_start() {
        true => first_start::control(plan, folder, mode, &relaying).map_err(Failure::from),
        false => Ok(()),
    };
    let mut failure = match tried.and_then(|()| run(&relaying)) {
        Err(failure) if !failure.is_unavailable => failure,
        ended => return ended,
    };
    if folder.path().join(STOP_FILE).exists() {
        return Err(failure);
    }
    // The live check is reading the history by now, so the run cannot begin anew.
    if folder.history_path(plan.history_format.into()).exists() {
        if relaying == Relaying::On {
            failure.text += "\nthe nodes and clients ran under the relay of plain mode; without network faults it carries no traffic";
        }
        return Err(failure);
    }
    let (nodes, kept) = (
        folder.path().join("nodes"),
        folder.path().join(FAILED_NODES),
    );
    if nodes.exists() {
        fs::rename(nodes, &kept).or_failed(format!("failed to create {}", kept.display()))?;
    }
    let (what, instead) = match fs::read_to_string(folder.path().join(LEAK)) {
        Ok(cause) => (
            "passes the relay by",
            Relaying::after_leak(cause.trim_end()),
        ),
        Err(_) => {
            let lines = Vec::from_iter(failure.text.lines().map(str::trim));
            let instead = Relaying::after_failure(&lines.join(" | "));
            ("did not start under the relay", instead)
        }
    };
    notifier.phase(format!(
        "the cluster {what} (see {FAILED_NODES}/): starting it again without"
    ));
    run(&instead)
}

fn choose(plan: &Plan, mode: Mode) -> Result<Relaying, Failure> {
    if mode == Mode::Sandbox {
        return Ok(Relaying::Unasked);
    }
    let is_wanted = backends::of(plan).wants_sandbox && (has_localhost(plan) || needs_relay(plan));
    let relaying = match is_wanted {
        true => Relaying::if_possible(),
        false if may_bind_anything(plan) && Relaying::if_possible() == Relaying::On => {
            Relaying::Confining(None)
        }
        false => Relaying::Unasked,
    };
    // Otherwise, the nodes of runs side by side would answer each other's clients.
    let why = match &relaying {
        Relaying::Impossible(why) => why.to_string(),
        _ => "--hosts and --docker have neither".to_owned(),
    };
    match relaying != Relaying::On && has_localhost(plan) {
        true => Err(no_own_localhost(&why)),
        false => Ok(relaying),
    }
}

/// Returns whether the plan has a fault that the relay can inject.
fn needs_relay(plan: &Plan) -> bool {
    (plan.faults.kinds.keys()).any(|kind| kind.needs_only_connections())
}

/// Returns whether other programs than Whitewater's own serve on this machine.
fn may_bind_anything(plan: &Plan) -> bool {
    let is_foreign = plan.system.definition.is_some()
        || plan.system.binary.is_some()
        || (plan.system.definition()).is_ok_and(|it| it.program.embedded.is_none());
    is_foreign && backends::of(plan).wants_sandbox
}

/// Ends a run in plain mode if a node serves on all addresses, since the relay could not prevent it.
pub(super) fn require_confined(
    plan: &Plan,
    mode: Mode,
    relaying: &Relaying,
    backend: &dyn Backend,
) -> Result<(), Failure> {
    /// From here on, the kernel chooses ports. The relay ties such a listener to the loopback interface.
    const EPHEMERAL: u16 = 32_768;
    if mode == Mode::Sandbox || !may_bind_anything(plan) {
        return Ok(());
    }
    let is_held = matches!(relaying, Relaying::On | Relaying::Confining(_));
    let tcp = [tcp(), tcp6()].into_iter().flatten().flatten();
    let tcp = tcp.filter(|it| it.state == TcpState::Listen);
    let tcp = tcp.map(|it| (it.inode, it.local_address, is_held));
    let udp = [udp(), udp6()].into_iter().flatten().flatten();
    let open = tcp.chain(udp.map(|it| (it.inode, it.local_address, true)));
    let open = Vec::from_iter(open.filter(|(_, address, may_be_ephemeral)| {
        address.ip().is_unspecified() && !(*may_be_ephemeral && address.port() >= EPHEMERAL)
    }));
    for node in &plan.system.nodes {
        let processes = backend.pids(node).into_iter().flat_map(Process::new);
        for file in processes.flat_map(|it| it.fd()).flatten().flatten() {
            let is_this = |inode| matches!(file.target, FDTarget::Socket(it) if it == inode);
            if let Some((_, address, _)) = open.iter().find(|it| is_this(it.0)) {
                return Err(Failure::unavailable(format!(
                    "{node} serves on {address}, where other machines can reach it, and plain mode \
                     cannot confine it here (hint: make it bind {{node.ip}}, or run in the sandbox)"
                )));
            }
        }
    }
    Ok(())
}

fn has_localhost(plan: &Plan) -> bool {
    (plan.system.definitions().iter()).any(|group| !group.localhost.is_empty())
}

fn no_own_localhost(why: &str) -> Failure {
    Failure::unavailable(format!(
        "a definition with [localhost] runs only in the sandbox or under the relay of plain mode: {why}"
    ))
}

/// If traffic has passed the relay by, stores how, and returns all faults that are unavailable now.
///
/// # Errors
/// Fails if the user has asked for one of those.
pub(super) fn unavailable_by_leak(
    plan: &Plan,
    folder: &RunFolder,
    backend: &dyn Backend,
) -> Result<Option<Vec<UnavailableFault>>, Failure> {
    let Some(why) = backend.leak() else {
        return Ok(None);
    };
    let written = folder.write(LEAK, format!("{}\n", why.cause).as_bytes());
    written.map_err(basics::Error::from)?;
    if has_localhost(plan) {
        return Err(no_own_localhost(&why.to_string()));
    }
    let (_, unavailable) = setup::split_by_availability(plan, backend.target())?;
    Ok(Some(unavailable))
}

/// Ends an [`attempt`] whose cluster has leaked before the run has begun. The relay could then only
/// slow it down, and it holds each datagram.
pub(super) fn require_no_leak(
    plan: &Plan,
    folder: &RunFolder,
    backend: &dyn Backend,
) -> Result<(), Failure> {
    match unavailable_by_leak(plan, folder, backend)? {
        Some(_) => Err("traffic passes the relay by".to_owned().into()),
        None => Ok(()),
    }
}
