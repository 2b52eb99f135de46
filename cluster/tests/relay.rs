//! What programs see through the relay of plain mode. The test is a client of nodes that echo.

use std::io::{ErrorKind, Read, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream, UdpSocket};
use std::os::fd::AsRawFd;
use std::thread;
use std::time::{Duration, Instant};

use cluster::Cluster;
use cluster::network::Relaying;
use faults::{
    CLIENTS, Delays, Distribution, Link, Network, NetworkAbility, Rule, Target, Treatment,
};
use nix::errno::Errno;
use skips::{Lacks, skip};
use socket2::{Domain, SockAddr, Socket, Type};

use crate::support::{LIMIT, PORT, Started, Test, eventually};

pub(crate) const TESTS: &[Test] = &[
    ("bytes_and_ends_arrive_as_they_were_sent", || relayed(bytes)),
    ("a_program_sees_the_peer_that_it_asked_for", || {
        relayed(peer)
    }),
    ("a_dead_node_refuses_until_it_is_back", || relayed(dead)),
    ("a_cut_is_silent_and_a_connection_survives", || relayed(cut)),
    ("a_reset_that_a_cut_dropped_is_noticed", || {
        relayed(lost_reset)
    }),
    ("a_cut_hits_only_its_way_and_ports", || relayed(partial)),
    ("a_connect_hangs_until_the_healing", || relayed(connecting)),
    ("a_flapping_cut_drops_and_delivers", || relayed(flapping)),
    ("a_delay_holds_data_until_it_is_healed", || relayed(delay)),
    ("resets_and_refusals_are_errors", || relayed(reset)),
    ("a_closed_socket_frees_its_port", || relayed(freed)),
    ("a_restarted_bind_repeats_its_result", || relayed(rebind)),
    ("a_ring_that_is_refused_is_no_leak", || relayed(ring)),
    ("a_leak_lifts_the_rules_and_their_claims", || relayed(leak)),
];

const CUT: Treatment = Treatment::Cut { flap_period_ms: 0 };

struct Lab<'a> {
    cluster: &'a Cluster,
    network: &'a dyn Network,
    n1: SocketAddr,
}

/// Runs a test on the clients' host, beside two nodes that both bind one port on every address.
fn relayed(test: fn(&Lab<'_>)) {
    if let Relaying::Impossible(why) = Relaying::if_possible() {
        return skip(Lacks::Relay, why.to_string());
    }
    let started = Started::relayed(&["n1", "n2"]);
    let cluster = started.cluster();
    let n1 = (cluster.addresses().of("n1").unwrap(), PORT).into();
    let run = || {
        let network = cluster.network().unwrap();
        test(&Lab {
            cluster,
            network,
            n1,
        });
    };
    cluster.clients_entrance().run(run).unwrap();
}

impl Lab<'_> {
    fn connect(&self) -> TcpStream {
        let mut stream = TcpStream::connect(self.n1).unwrap();
        stream.set_read_timeout(Some(LIMIT)).unwrap();
        assert_echoes(&mut stream);
        stream
    }

    fn impose(&self, fault: u64, links: &[(&str, &str)], ports: &[u16], treatment: Treatment) {
        let rule = rule(fault, links, ports, treatment);
        self.network.set_rules(&[rule]).unwrap();
    }

    fn heal(&self) {
        self.network.set_rules(&[]).unwrap();
    }

    fn await_affected(&self, fault: u64, count: u64) {
        eventually("the fault has an effect", || {
            self.network.counts(fault).affected >= count
        });
    }
}

fn rule(fault: u64, links: &[(&str, &str)], ports: &[u16], treatment: Treatment) -> Rule {
    let link = |(from, to): &(&str, &str)| Link {
        from: (*from).into(),
        to: (*to).into(),
    };
    Rule {
        fault,
        links: links.iter().map(link).collect(),
        ports: ports.to_vec(),
        treatment,
    }
}

#[track_caller]
fn assert_echoes(stream: &mut TcpStream) {
    stream.write_all(b"ping").unwrap();
    assert_answers(stream);
}

#[track_caller]
fn assert_answers(stream: &mut TcpStream) {
    let mut answer = [0; 4];
    stream.read_exact(&mut answer).unwrap();
    assert_eq!(&answer, b"ping");
}

#[track_caller]
fn assert_silent(stream: &TcpStream) {
    stream.set_nonblocking(true).unwrap();
    let peeked = stream.peek(&mut [0]).map_err(|error| error.kind());
    assert_eq!(peeked, Err(ErrorKind::WouldBlock));
    stream.set_nonblocking(false).unwrap();
}

fn bytes(lab: &Lab<'_>) {
    let sent = Vec::from_iter((0..3_000_000_u32).map(|at| (at % 251) as u8));
    let (stream, mut received) = (lab.connect(), Vec::new());
    thread::scope(|scope| {
        scope.spawn(|| {
            (&stream).write_all(&sent).unwrap();
            stream.shutdown(Shutdown::Write).unwrap();
        });
        (&stream).read_to_end(&mut received).unwrap();
    });
    assert!(received == sent);
}

fn peer(lab: &Lab<'_>) {
    let SocketAddr::V4(n1) = lab.n1 else { panic!() };
    let mapped = SocketAddr::from((n1.ip().to_ipv6_mapped(), PORT));
    let has_ipv6 = Socket::new(Domain::IPV6, Type::STREAM, None).is_ok();
    for address in [lab.n1].into_iter().chain(has_ipv6.then_some(mapped)) {
        let socket = Socket::new(Domain::for_address(address), Type::STREAM, None).unwrap();
        socket.set_tcp_nodelay(true).unwrap();
        socket.connect_timeout(&address.into(), LIMIT).unwrap();
        let mut stream = TcpStream::from(socket);
        assert_eq!(stream.peer_addr().unwrap(), address);
        assert!(stream.nodelay().unwrap());
        assert_echoes(&mut stream);
    }
}

fn dead(lab: &Lab<'_>) {
    lab.cluster.kill("n1").unwrap();
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
    let refused = socket.connect(&lab.n1.into()).unwrap_err();
    assert_eq!(refused.kind(), ErrorKind::ConnectionRefused);
    lab.cluster.start("n1").unwrap();
    eventually("the same socket connects", || {
        socket.connect(&lab.n1.into()).is_ok()
    });
    let mut stream = TcpStream::from(socket);
    assert_echoes(&mut stream);
    lab.impose(1, &[(CLIENTS, "n1")], &[], CUT);
    stream.write_all(b"ping").unwrap();
    lab.await_affected(1, 1);
}

fn cut(lab: &Lab<'_>) {
    let mut stream = lab.connect();
    lab.impose(1, &[(CLIENTS, "n1"), ("n1", CLIENTS)], &[], CUT);
    stream.write_all(b"ping").unwrap();
    // The second is a retransmission, so the first was not acknowledged.
    lab.await_affected(1, 2);
    assert_silent(&stream);
    let mut other = TcpStream::connect((lab.cluster.addresses().of("n2").unwrap(), PORT)).unwrap();
    assert_echoes(&mut other);
    lab.heal();
    assert_answers(&mut stream);

    lab.impose(2, &[(CLIENTS, "n1"), ("n1", CLIENTS)], &[], CUT);
    lab.cluster.kill("n1").unwrap();
    lab.await_affected(2, 1);
    assert_silent(&stream);
    lab.heal();
    assert_eq!(stream.read(&mut [0]).unwrap(), 0);
}

/// A process that is killed with unread data sends one reset, and never repeats it.
fn lost_reset(lab: &Lab<'_>) {
    let mut stream = lab.connect();
    lab.cluster.pause("n1").unwrap();
    stream.write_all(b"ping").unwrap();
    // The relay serves in order, so the data has reached n1 once n2 has answered.
    let mut other = TcpStream::connect((lab.cluster.addresses().of("n2").unwrap(), PORT)).unwrap();
    assert_echoes(&mut other);
    lab.impose(1, &[("n1", CLIENTS)], &[], CUT);
    lab.cluster.kill("n1").unwrap();
    lab.await_affected(1, 1);
    lab.heal();
    let error = stream.read(&mut [0]).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::ConnectionReset);
}

fn partial(lab: &Lab<'_>) {
    let mut stream = lab.connect();
    lab.impose(1, &[(CLIENTS, "n1")], &[PORT + 1], CUT);
    assert_echoes(&mut stream);
    assert_eq!(lab.network.counts(1).affected, 0);
    lab.impose(2, &[("n1", CLIENTS)], &[PORT], CUT);
    stream.write_all(b"ping").unwrap();
    lab.await_affected(2, 2);
    assert_silent(&stream);
    lab.heal();
    assert_answers(&mut stream);
}

fn connecting(lab: &Lab<'_>) {
    // A handshake needs both ways.
    for (fault, link) in [(1, (CLIENTS, "n1")), (2, ("n1", CLIENTS))] {
        lab.impose(fault, &[link], &[], CUT);
        let socket = Socket::new(Domain::IPV4, Type::STREAM.nonblocking(), None).unwrap();
        socket.connect(&lab.n1.into()).unwrap_err();
        lab.await_affected(fault, 1);
        let unconnected = socket.peer_addr().unwrap_err();
        assert_eq!(unconnected.kind(), ErrorKind::NotConnected);
        lab.heal();
        eventually("it connects", || socket.peer_addr().is_ok());
        socket.set_nonblocking(false).unwrap();
        assert_echoes(&mut socket.into());
    }
}

fn flapping(lab: &Lab<'_>) {
    let mut stream = lab.connect();
    let flapping = Treatment::Cut {
        flap_period_ms: 130,
    };
    lab.impose(1, &[(CLIENTS, "n1")], &[], flapping);
    for _ in 0..2 {
        let before = lab.network.counts(1).affected;
        eventually("it is down again", || {
            assert_echoes(&mut stream);
            lab.network.counts(1).affected > before
        });
    }
}

fn delay(lab: &Lab<'_>) {
    let delay = |mean: Duration| {
        Treatment::Delay(Delays {
            mean_us: mean.as_micros() as u64,
            jitter_us: 0,
            distribution: Distribution::Uniform,
            correlation_permille: 0,
            keep_order: true,
        })
    };
    let (mut stream, short) = (lab.connect(), Duration::from_millis(30));
    lab.impose(1, &[(CLIENTS, "n1"), ("n1", CLIENTS)], &[], delay(short));
    let begun = Instant::now();
    assert_echoes(&mut stream);
    assert!(begun.elapsed() >= 2 * short);
    assert_eq!(lab.network.counts(1).held_us, 60_000);

    lab.impose(2, &[(CLIENTS, "n1")], &[], delay(100 * LIMIT));
    stream.write_all(b"ping").unwrap();
    lab.await_affected(2, 1);
    assert_silent(&stream);
    lab.heal();
    assert_answers(&mut stream);
}

fn reset(lab: &Lab<'_>) {
    let mut streams = [lab.connect(), lab.connect()];
    let reset = |node, ports: &[u16]| {
        let evidence = (lab.network).reset_connections(node, &[CLIENTS.into()], ports);
        evidence.unwrap().get("reset").unwrap().as_int().unwrap()
    };
    assert_eq!([reset("n2", &[]), reset("n1", &[PORT + 1])], [0, 0]);
    assert_eq!([reset("n1", &[PORT]), reset("n1", &[])], [2, 0]);
    for stream in &mut streams {
        let error = stream.read(&mut [0]).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::ConnectionReset);
    }

    let mut old = lab.connect();
    lab.impose(
        1,
        &[(CLIENTS, "n1")],
        &[],
        Treatment::Refuse { permille: 1000 },
    );
    let refused = TcpStream::connect(lab.n1).unwrap_err();
    assert_eq!(refused.kind(), ErrorKind::ConnectionRefused);
    assert_eq!(lab.network.counts(1).affected, 1);
    assert_echoes(&mut old);
    lab.heal();
    lab.connect();
}

/// Programs find a free port so, and the relay's copy of the first socket must not keep it.
fn freed(_: &Lab<'_>) {
    let probe = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
    let anywhere = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
    probe.bind(&anywhere.into()).unwrap();
    let address = probe.local_addr().unwrap().as_socket().unwrap();
    drop(probe);
    drop(TcpListener::bind(address).unwrap());
    TcpListener::bind(address).unwrap();
}

/// The kernel restarts a call by running its instruction again, with the same registers.
fn rebind(_: &Lab<'_>) {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
    let address = SockAddr::from(SocketAddr::from((Ipv4Addr::LOCALHOST, 0)));
    let bind = |address: &SockAddr| {
        let (fd, length) = (socket.as_raw_fd(), address.len());
        // SAFETY: the address has this length, and outlives the call.
        let bound = unsafe { libc::syscall(libc::SYS_bind, fd, address.as_ptr(), length, 0, 0, 0) };
        Errno::result(bound)
    };
    let elsewhere = address.clone();
    assert_eq!(
        [&address, &address, &elsewhere].map(bind),
        [Ok(0), Ok(0), Err(Errno::EINVAL)]
    );
}

fn ring(lab: &Lab<'_>) {
    let set_up = |entries: u32, parameters: *mut u64| {
        // SAFETY: the pointer is null, or leads to as many bytes as the call reads and writes.
        Errno::result(unsafe { libc::syscall(libc::SYS_io_uring_setup, entries, parameters) })
    };
    let mut parameters = [0; 15];
    // A client's leak counts only under a fault of its links.
    lab.impose(1, &[(CLIENTS, "n1")], &[], CUT);
    set_up(1, std::ptr::null_mut()).unwrap_err();
    set_up(0, parameters.as_mut_ptr()).unwrap_err();
    assert_eq!(lab.network.can(NetworkAbility::Cut), Ok(()));
    let ring = set_up(1, parameters.as_mut_ptr());
    assert_eq!(lab.network.can(NetworkAbility::Cut).is_err(), ring.is_ok());
}

fn leak(lab: &Lab<'_>) {
    let mut stream = lab.connect();
    // One that only asks is no leak.
    let asking = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).unwrap();
    asking.connect((lab.n1.ip(), 9)).unwrap();
    let cut = rule(1, &[(CLIENTS, "n1")], &[], CUT);
    lab.network.set_rules(std::slice::from_ref(&cut)).unwrap();
    stream.write_all(b"ping").unwrap();
    lab.await_affected(1, 1);

    UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
    let why = lab.network.can(NetworkAbility::Cut).unwrap_err();
    assert!(why.cause.contains("a client uses UDP"), "{why}");
    assert_answers(&mut stream);
    assert_eq!(lab.network.counts(1).affected, 0);
    lab.network.set_rules(&[cut]).unwrap();
    assert_echoes(&mut stream);
    let another = rule(2, &[("n1", "n2")], &[], CUT);
    lab.network.set_rules(&[another]).unwrap_err();
}
