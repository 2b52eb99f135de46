//! The trials themselves, each run in a process of its own.

use std::env;
use std::ffi::OsString;
use std::fs;
use std::io::{self, Read, Write};
use std::net::UdpSocket;
use std::os::fd::AsRawFd;
use std::path::Path;
use std::process::{self, Stdio};
use std::time::{Duration, Instant};

use faults::{Link, Network as _, Rule, Treatment};
use nix::errno::Errno;
use nix::sched::{CloneFlags, unshare};
use nix::unistd::{geteuid, getpid, mkdtemp};

use crate::clock;
use crate::disk;
use crate::error::{CallContext, ClusterError, SystemCall};
use crate::limits::cgroup;
use crate::mode::Mode;
use crate::network::{Addresses, Backend, Network, NetworkSpec, connections, links};
use crate::process::init::pid_of;
use crate::process::lifeline::{inherit, inherited};
use crate::process::namespaces::{make_mounts_private, mount_proc, unshare_as_root, unshare_user};
use crate::process::stage::{StageError, parse_fd, stage_command};
use crate::process::uptime::Uptime;
use crate::switch::Simulated;

pub(super) const USER: &str = "user";
pub(super) const PROC: &str = "proc";
pub(super) const NETWORK: &str = "network";
pub(super) const SWITCH: &str = "switch";
pub(super) const CLOCK: &str = "clock";
pub(super) const BOOT: &str = "boot";
pub(super) const FUSE: &str = "fuse";
pub(super) const RESET: &str = "reset";
pub(super) const BRIDGE: &str = "bridge";
pub(super) const RELAY: &str = "relay";
pub(super) const CGROUP: &str = "cgroup";
pub(super) const DETERMINISTIC: &str = "deterministic";

/// The child halves of trials that need two processes.
const PROC_INSIDE: &str = "proc-inside";
const CLOCK_TARGET: &str = "clock-target";
const FUSE_INSIDE: &str = "fuse-inside";
const DETERMINISTIC_INSIDE: &str = "deterministic-inside";

/// The scheduling delay that a trial tolerates on a busy machine.
const TRIAL_SLACK: Duration = Duration::from_secs(60);

/// How long a packet may take to arrive.
const PACKET_LIMIT: Duration = Duration::from_secs(2);

/// The polling interval for the counter of dropped packets.
const COUNTER_POLL: Duration = Duration::from_millis(1);

/// Runs the named trial. The error describes why it failed.
pub(crate) fn run(args: &[OsString]) -> Result<u8, StageError> {
    let id = args.first().and_then(|id| id.to_str()).unwrap_or_default();
    let outcome = match id {
        USER => unshare_user().map_err(ClusterError::from),
        PROC => try_proc(),
        PROC_INSIDE => try_proc_inside(),
        NETWORK => try_network(),
        SWITCH => try_network_with(Backend::Switch),
        CLOCK => return try_clock(),
        CLOCK_TARGET => wait_for_end_of_input(),
        BOOT => try_boot(),
        FUSE => try_disk(),
        FUSE_INSIDE => try_disk_inside(&args[1..]),
        RESET => try_reset(),
        BRIDGE => try_network_with(Backend::Bridge),
        RELAY => {
            let message = |error: basics::Error| error.to_string();
            let tried = crate::network::relay::try_cut()
                .map(|()| 0)
                .map_err(message);
            return tried.map_err(|message| StageError { message, code: 1 });
        }
        CGROUP => cgroup::try_all().map_err(ClusterError::from),
        DETERMINISTIC => return try_deterministic(),
        DETERMINISTIC_INSIDE => try_virtual_time(),
        _ => return Err(StageError::usage("a trial that exists")),
    };
    let failed = |error: ClusterError| StageError {
        message: match error {
            ClusterError::Network(call) => call.to_string(),
            ClusterError::Unavailable(unavailable) => unavailable.cause,
            other => other.to_string(),
        },
        code: 1,
    };
    outcome.map(|()| 0).map_err(failed)
}

fn try_proc() -> Result<(), ClusterError> {
    let flags = CloneFlags::CLONE_NEWPID | CloneFlags::CLONE_NEWNS;
    unshare_as_root(flags, "create PID and mount namespaces")?;
    let output = stage_command("trial")
        .call("start a trial")?
        .arg(PROC_INSIDE)
        .output()
        .call("start the first process of a PID namespace")?;
    if output.status.success() {
        return Ok(());
    }
    let message = String::from_utf8_lossy(&output.stderr);
    Err(SystemCall::new(message.trim(), Errno::EPERM).into())
}

fn try_proc_inside() -> Result<(), ClusterError> {
    make_mounts_private()?;
    mount_proc()?;
    let status = fs::read_link("/proc/self").call("read the fresh /proc")?;
    if getpid().as_raw() != 1 || status.as_os_str() != "1" {
        return Err(SystemCall::new("be the first in a PID namespace", Errno::EINVAL).into());
    }
    Ok(())
}

fn try_network() -> Result<(), ClusterError> {
    unshare_as_root(CloneFlags::CLONE_NEWNET, "create a network namespace")?;
    links::bring_loopback_up()
}

/// Checks that the kernel can reset one of our own connections.
fn try_reset() -> Result<(), ClusterError> {
    unshare_as_root(CloneFlags::CLONE_NEWNET, "create a network namespace")?;
    links::bring_loopback_up()?;
    Ok(connections::try_reset()?)
}

/// Checks that a packet passes between two hosts, that a cut drops the next, and that it heals.
fn try_network_with(backend: Backend) -> Result<(), ClusterError> {
    // Inside a sandbox we are root already.
    if unshare(CloneFlags::CLONE_NEWNET).is_err() {
        unshare_as_root(CloneFlags::CLONE_NEWNET, "create a network namespace")?;
    }
    let spec = NetworkSpec {
        backend,
        ..NetworkSpec::default()
    };
    let addresses = Addresses::plan(Mode::Sandbox, &["one", "two"])?;
    let network = Network::build(&addresses, &spec)?;
    let bind = |name: &str| {
        let address = addresses.of(name).into_iter().zip([0]).next();
        let address = address.ok_or_else(|| ClusterError::NoSuchNode(name.into()))?;
        let host = network.entrance(name);
        let host = host.ok_or_else(|| ClusterError::NoSuchNode(name.into()))?;
        let socket = host.run(|| UdpSocket::bind(address))?;
        Ok::<_, ClusterError>(socket.call("open a socket on a host")?)
    };
    let (one, two) = (bind("one")?, bind("two")?);
    two.set_read_timeout(Some(PACKET_LIMIT))
        .call("set a time limit")?;
    let destination = two.local_addr().call("ask for a socket's address")?;
    let send = |text: &[u8]| one.send_to(text, destination).call("send a packet");
    let mut buffer = [0; 16];
    let cut = Rule {
        fault: 1,
        links: vec![Link {
            from: "one".into(),
            to: "two".into(),
        }],
        ports: Vec::new(),
        treatment: Treatment::Cut { flap_period_ms: 0 },
    };
    let set_rules = |rules: &[Rule]| {
        network
            .set_rules(rules)
            .map_err(|error| ClusterError::Names(error.to_string()))
    };

    send(b"first")?;
    two.recv(&mut buffer)
        .call("receive a packet through the switch")?;
    set_rules(std::slice::from_ref(&cut))?;
    send(b"second")?;
    let deadline = Instant::now() + PACKET_LIMIT;
    while faults::Network::counts(&network, cut.fault).affected == 0 {
        if Instant::now() > deadline {
            return Err(SystemCall::new("cut a link of the switch", Errno::ETIMEDOUT).into());
        }
        std::thread::sleep(COUNTER_POLL);
    }
    set_rules(&[])?;
    send(b"third")?;
    let length = two.recv(&mut buffer).call("receive a packet after a cut")?;
    if &buffer[..length] != b"third" {
        return Err(SystemCall::new("drop the packets of a cut link", Errno::EBADMSG).into());
    }
    Ok(())
}

/// Checks that we can enter a time namespace with an uptime of one day.
fn try_boot() -> Result<(), ClusterError> {
    const DAY: Duration = Duration::from_secs(86_400);
    // Inside a sandbox we are root already.
    if !geteuid().is_root() {
        unshare_user()?;
    }
    let uptime = Uptime::of(DAY);
    uptime.enter()?;
    let shown = Uptime::default().now();
    if (DAY..DAY + TRIAL_SLACK).contains(&shown) {
        return Ok(());
    }
    Err(SystemCall::new("see the clocks of a time namespace", Errno::EINVAL).into())
}

/// Changes, reads and restores the clock of a child.
fn try_clock() -> Result<u8, StageError> {
    let failed = |message| StageError { message, code: 1 };
    let start = |error| failed(format!("cannot start a process to be traced: {error}"));
    let mut target = stage_command("trial")
        .map_err(start)?
        .arg(CLOCK_TARGET)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .map_err(start)?;
    // `spawn` can return while the kernel is still loading the program, before it has a vDSO.
    if let Some(output) = &mut target.stdout {
        output.read_exact(&mut [0]).map_err(start)?;
    }
    let outcome = clock::attempt(pid_of(&target));
    // The child exits at the end of its input, but killing it is more reliable.
    let _ = target.kill();
    let _ = target.wait();
    outcome.map(|()| 0).map_err(|error| failed(error.into()))
}

/// Runs a trial under the supervisor.
fn try_deterministic() -> Result<u8, StageError> {
    let failed = |message| StageError { message, code: 1 };
    let folder = mkdtemp(&env::temp_dir().join("whitewater-trial-XXXXXX"));
    let settings = exact::Settings {
        folder: folder.call("make a directory")?,
        limit_ms: u64::MAX,
        ..exact::Settings::default()
    };
    let mut inside = stage_command("trial").call("start a trial")?;
    inside.arg(DETERMINISTIC_INSIDE);
    let outcome = exact::supervise(&settings, 0, inside, Box::<Simulated>::default(), None);
    // The folder contains only our own files.
    let _ = fs::remove_dir_all(&settings.folder);
    outcome.map_err(|error| failed(error.into()))
}

/// Checks that a day passes within the trial's limit, and that a packet arrives.
fn try_virtual_time() -> Result<(), ClusterError> {
    let (began, day) = (Instant::now(), Duration::from_secs(86_400));
    let socket = UdpSocket::bind("127.0.0.1:0").call("open a socket")?;
    let sent = socket
        .local_addr()
        .and_then(|own| socket.send_to(b"x", own));
    std::thread::sleep(day);
    sent.and_then(|_| socket.recv(&mut [0]))
        .call("pass a packet")?;
    match began.elapsed() >= day {
        true => Ok(()),
        false => Err(SystemCall::new("see the virtual time", Errno::EINVAL).into()),
    }
}

fn wait_for_end_of_input() -> Result<(), ClusterError> {
    io::stdout().write_all(b"\n").call("say that it runs")?;
    io::copy(&mut io::stdin(), &mut io::sink()).call("wait to be traced")?;
    Ok(())
}

/// Mounts a FUSE disk in a new mount namespace and checks that it loses unsynced changes.
fn try_disk() -> Result<(), ClusterError> {
    unshare_as_root(CloneFlags::CLONE_NEWNS, "create a mount namespace")?;
    make_mounts_private()?;
    let folder = env::temp_dir().join(format!("whitewater-trial-{}", process::id()));
    fs::create_dir(&folder).call(format_args!("make the directory {}", folder.display()))?;
    let outcome = disk::try_in(&folder, |mount, place| {
        let mut node = stage_command("trial").call("start a trial")?;
        node.arg(FUSE_INSIDE)
            .arg(mount.as_raw_fd().to_string())
            .arg(place);
        inherit(&mut node, mount.as_raw_fd());
        let output = node.output().call("start a process on the disk")?;
        match output.status.success() {
            true => Ok(()),
            false => {
                let message = String::from_utf8_lossy(&output.stderr);
                Err(SystemCall::new(message.trim(), Errno::EIO))
            }
        }
    });
    // The folder contains only our own files.
    let _ = fs::remove_dir_all(&folder);
    Ok(outcome?)
}

fn try_disk_inside(args: &[OsString]) -> Result<(), ClusterError> {
    let [fd, place] = args else {
        return Err(SystemCall::new("find the disk and its place", Errno::EINVAL).into());
    };
    let fd = parse_fd(Some(fd)).map_err(|_| SystemCall::new("find the disk", Errno::EBADF))?;
    Ok(disk::use_in_trial(inherited(fd)?, Path::new(place))?)
}
