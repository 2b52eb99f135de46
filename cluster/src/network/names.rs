//! The names of nodes: a name server on each host's loopback interface, and the files in `/etc`
//! that lead to it. No partition affects a lookup, and the server knows who asks.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::net::{Ipv4Addr, UdpSocket};
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::sync::Arc;
use std::thread;

use faults::{CLIENTS, Name};
use nix::errno::Errno;
use nix::mount::{MsFlags, mount};
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use parking_lot::Mutex;

use super::dns::{self, Found};
use super::links::Host;
use super::{CONTROL, Entrance};
use crate::error::{CallContext, SystemCall};

/// The port of the name servers. A system that needs it for itself gets no names.
pub const DNS_PORT: u16 = 53;

/// No question is longer.
const QUERY_BYTES_MAX: usize = 512;

/// What the name servers know of one host.
#[derive(Debug)]
pub(super) struct Entry {
    name: Name,
    /// The address at which clients and probes reach it.
    first: Ipv4Addr,
    pub current: Ipv4Addr,
    /// The faults under which its lookups fail, each with the number that have failed.
    pub failed: BTreeMap<u64, u64>,
}

/// An entry for each host, in their order.
pub(super) type Directory = Arc<Mutex<Vec<Entry>>>;

pub(super) fn directory(hosts: &[Host]) -> Directory {
    let entries = hosts.iter().map(|host| Entry {
        name: host.name.clone(),
        first: host.address,
        current: host.address,
        failed: BTreeMap::new(),
    });
    Arc::new(Mutex::new(entries.collect()))
}

pub(super) fn is_node(name: &str) -> bool {
    name != CLIENTS && name != CONTROL
}

/// Answers a lookup by the host at index `asker`.
fn look_up(entries: &mut [Entry], asker: usize, name: &str) -> Found {
    let is_named = |it: &Entry| is_node(&it.name) && it.name.eq_ignore_ascii_case(name);
    let Some(at) = entries.iter().position(is_named) else {
        return Found::Nothing;
    };
    // A machine knows its own name without a server.
    if at != asker && !entries[asker].failed.is_empty() {
        let counts = entries[asker].failed.values_mut();
        counts.for_each(|count| *count += 1);
        return Found::Failure;
    }
    Found::Address(match is_node(&entries[asker].name) {
        true => entries[at].current,
        false => entries[at].first,
    })
}

/// Starts the servers. They stop when the result is dropped.
pub(super) fn serve(hosts: &[Host], directory: Directory) -> Result<UnixStream, SystemCall> {
    let listen = |host: &Host| {
        let bind = || UdpSocket::bind((Ipv4Addr::LOCALHOST, DNS_PORT));
        let socket = Entrance::to(Arc::clone(&host.namespace)).run(bind)?;
        let socket = socket.and_then(|it| it.set_nonblocking(true).map(|()| it));
        socket.call("listen for lookups")
    };
    let sockets: Vec<UdpSocket> = hosts.iter().map(listen).collect::<Result<_, _>>()?;
    let (stop, stopped) = UnixStream::pair().call("make a pair of sockets")?;
    let work = move || {
        let watched = sockets.iter().map(AsFd::as_fd).chain([stopped.as_fd()]);
        let mut watched = Vec::from_iter(watched.map(|fd| PollFd::new(fd, PollFlags::POLLIN)));
        while let Ok(_) | Err(Errno::EINTR) = poll(&mut watched, PollTimeout::NONE) {
            for at in (0..watched.len()).filter(|at| watched[*at].any() == Some(true)) {
                let Some(socket) = sockets.get(at) else {
                    return;
                };
                answer(socket, |name| look_up(&mut directory.lock(), at, name));
            }
        }
    };
    let thread = thread::Builder::new().name("names".into()).spawn(work);
    thread.call("start a thread").map(|_| stop)
}

fn answer(socket: &UdpSocket, look_up: impl FnOnce(&str) -> Found) {
    let mut query = [0; QUERY_BYTES_MAX];
    if let Ok((length, from)) = socket.recv_from(&mut query)
        && let Some(response) = dns::respond(&query[..length], look_up)
    {
        // A resolver asks again if it gets no response.
        let _ = socket.send_to(&response, from);
    }
}

/// Leads every resolver in this mount namespace, which must be a sandbox's, to the servers.
/// `scratch` is a folder for files that exist only for a moment.
pub(super) fn cover_etc(hosts: &[Host], scratch: &Path) -> Result<(), SystemCall> {
    let names = Vec::from_iter(hosts.iter().map(|it| &*it.name).filter(|it| is_node(it)));
    type Edit<'a> = &'a dyn Fn(&str) -> String;
    let edits: [(&str, Edit<'_>); 3] = [
        ("resolv.conf", &|_| "nameserver 127.0.0.1\n".to_owned()),
        ("hosts", &|text| without_names(text, &names)),
        ("nsswitch.conf", &with_dns),
    ];
    for (name, edit) in edits {
        let path = Path::new("/etc").join(name);
        let text = match fs::read(&path) {
            // Without these files a resolver asks the loopback interface anyway.
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            read => read.call(format!("read /etc/{name}"))?,
        };
        let (text, none) = (edit(&String::from_utf8_lossy(&text)), None::<&str>);
        let cover = |ours: &Path| mount(Some(ours), &path, none, MsFlags::MS_BIND, none);
        with_file(&scratch.join(name), &text, cover)
            .call(format!("write a {name}"))?
            .call(format!("cover /etc/{name}"))?;
    }
    Ok(())
}

/// Lends `action` a new file with this text, at or near `wanted`, and removes it again.
fn with_file<T>(wanted: &Path, text: &str, action: impl FnOnce(&Path) -> T) -> io::Result<T> {
    let path = crate::files::create_unique(wanted, |path| fs::File::create_new(path).map(drop))?;
    let done = fs::write(&path, text).map(|()| action(&path));
    fs::remove_file(&path).and(done)
}

/// Removes these names from a hosts file. The machine may have its own `n1`.
fn without_names(hosts: &str, names: &[&str]) -> String {
    let is_kept = |word: &&str| !names.iter().any(|name| name.eq_ignore_ascii_case(word));
    let lines = hosts.lines().filter_map(|line| {
        let entry = line.split('#').next()?;
        let words = Vec::from_iter(entry.split_whitespace().filter(is_kept));
        (words.len() > 1).then(|| words.join(" ") + "\n")
    });
    lines.collect()
}

/// Makes glibc ask the servers, and not a daemon of the machine such as systemd-resolved.
fn with_dns(nsswitch: &str) -> String {
    let lines = nsswitch.lines().map(|line| match line.trim_start() {
        line if !line.starts_with("hosts:") => line,
        line if line.contains("myhostname") => "hosts: files dns myhostname",
        _ => "hosts: files dns",
    });
    Vec::from_iter(lines).join("\n") + "\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_lookups_of_other_nodes_fail_and_clients_keep_the_first_address() {
        let address = |last| Ipv4Addr::new(10, 77, 0, last);
        let mut entries =
            [("n1", 1, 203), ("n2", 2, 2), (CLIENTS, 201, 201)].map(|(name, first, current)| {
                Entry {
                    name: name.into(),
                    first: address(first),
                    current: address(current),
                    failed: BTreeMap::new(),
                }
            });
        entries[0].failed.insert(7, 0);
        for (asker, name, expected) in [
            (0, "n1", Found::Address(address(203))),
            (0, "n2", Found::Failure),
            (0, "example.org", Found::Nothing),
            (1, "N1", Found::Address(address(203))),
            (1, CLIENTS, Found::Nothing),
            (2, "n1", Found::Address(address(1))),
        ] {
            assert_eq!(look_up(&mut entries, asker, name), expected, "{name}");
        }
        assert_eq!(entries[0].failed[&7], 1);
    }

    #[test]
    fn the_machines_files_cannot_answer_for_a_node() {
        let hosts = "127.0.0.1\tlocalhost n1 # mine\n10.0.0.2 N2\n10.0.0.3 n10\n";
        assert_eq!(
            without_names(hosts, &["n1", "n2"]),
            "127.0.0.1 localhost\n10.0.0.3 n10\n"
        );
        assert_eq!(
            with_dns("passwd: files\nhosts: myhostname resolve [!UNAVAIL=return] dns"),
            "passwd: files\nhosts: files dns myhostname\n"
        );
    }

    #[test]
    fn a_file_in_the_scratch_folder_is_left_alone() {
        let scratch = tempfile::tempdir().unwrap();
        let hosts = scratch.path().join("hosts");
        fs::write(&hosts, "mine").unwrap();
        let lent = with_file(&hosts, "ours", |path| fs::read_to_string(path).unwrap());
        assert_eq!(lent.unwrap(), "ours");
        assert_eq!(fs::read_to_string(hosts).unwrap(), "mine");
        assert_eq!(fs::read_dir(scratch.path()).unwrap().count(), 1);
    }
}
