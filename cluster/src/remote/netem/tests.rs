//! The commands for `tc`, and their effect on datagrams where the kernel has netem: see `.ci/netem`.

use std::net::UdpSocket;
use std::os::fd::AsRawFd;
use std::sync::Arc;

use faults::{Delays, Distribution};

use super::*;
use crate::network::entrance::Entrance;
use crate::network::namespace;
use crate::remote::duplicates::{self, Duplicates};

const TABLE: &str = "ip test";
const SSH_PORT: u16 = 22;
const PORT: u16 = 7000;
/// A delay that no test outlasts.
const LONG_MS: u64 = 200_000;

fn peer(last: u8) -> Ipv4Addr {
    Ipv4Addr::new(10, 0, 0, last)
}

fn rule(fault: u64, peers: &[u8], treatment: Treatment) -> Shaping {
    Shaping {
        fault,
        peers: peers.iter().copied().map(peer).collect(),
        ports: Vec::new(),
        treatment,
    }
}

fn lose(permille: u32) -> Treatment {
    Treatment::Lose {
        permille,
        correlation_permille: 0,
    }
}

fn delay(mean_ms: u64, jitter_ms: u64) -> Treatment {
    Treatment::Delay(Delays {
        mean_us: mean_ms * 1_000,
        jitter_us: jitter_ms * 1_000,
        distribution: Distribution::Normal,
        correlation_permille: 0,
        keep_order: true,
    })
}

fn limit(kbit_per_s: u64, queue_ms: u64) -> Treatment {
    Treatment::Limit {
        kbit_per_s,
        queue_ms,
    }
}

fn duplicate(permille: u32) -> Treatment {
    Treatment::Duplicate {
        permille,
        apart_us: 0,
    }
}

fn lane(treatments: &[Treatment]) -> Lane {
    let rules = (1..).zip(treatments).map(|(id, it)| rule(id, &[2], *it));
    Lane::of(&rules.collect::<Vec<_>>(), peer(2), None).unwrap()
}

#[track_caller]
fn assert_in_order(commands: &str, parts: &[&str]) {
    let places = parts.iter().map(|part| commands.find(part).expect(part));
    assert!(places.is_sorted(), "{commands}");
}

#[test]
fn each_link_has_its_own_lanes_and_ssh_is_spared() {
    let mut rules = [rule(1, &[1, 2], lose(500)), rule(2, &[2], lose(500))];
    rules[1].ports = vec![80];
    let commands = Tree::default().steer(&rules, &[peer(1), peer(2)], Some(22));
    let parts = [
        "sport 22 0xffff flowid 5757:0",
        "5757:1 netem limit 100000 loss 50.0%",
        "5757:2 netem limit 100000 loss 75.0%",
        "10.0.0.2/32 match ip dport 80 0xffff flowid 5757:2",
        "10.0.0.1/32 flowid 5757:1",
        "10.0.0.2/32 flowid 5757:3",
    ];
    assert_in_order(&commands, &parts);
}

#[test]
fn a_lane_stays_until_it_is_unused_and_empty() {
    let (mut tree, mut retired) = (Tree::default(), BTreeMap::new());
    tree.steer(&[rule(1, &[2], delay(9, 0))], &[peer(2)], None);
    let commands = tree.steer(&[rule(2, &[2], lose(9))], &[peer(2)], None);
    let parts = [
        "prio 2 u32 match ip dst 10.0.0.2/32 flowid 5757:2",
        "prio 1\n",
    ];
    assert_in_order(&commands, &parts);
    let holding = |held| Traffic {
        sent: 5,
        held,
        dropped: 0,
    };
    assert_eq!(tree.prune(|_| holding(1), &mut retired), "");
    let commands = tree.prune(|_| holding(0), &mut retired);
    assert_eq!(commands, "class delete dev DEVICE classid 5757:1\n");
    assert_eq!(retired[&1].affected, 5);
}

#[test]
fn faults_combine_into_options() {
    let rows: [(&[Treatment], &str); 3] = [
        (
            &[delay(0, 5)],
            "limit 100000 delay 1us 5000us distribution normal rate 100000000kbit",
        ),
        (&[limit(1200, 200)], "limit 20 rate 1200kbit"),
        (
            &[limit(1200, 200), delay(100, 0), delay(200, 0)],
            "limit 50 delay 300000us 0us rate 1200kbit",
        ),
    ];
    for (treatments, options) in rows {
        assert_eq!(lane(treatments).options(), options);
    }
}

#[test]
fn a_drop_is_counted_for_one_fault_only() {
    let count = |treatments: &[Treatment]| {
        let mut all = BTreeMap::new();
        let traffic = Traffic {
            sent: 20,
            held: 0,
            dropped: 80,
        };
        lane(treatments).count(traffic, &mut all);
        (all[&1].affected, all[&2].affected, all[&2].overflowed)
    };
    assert_eq!(count(&[lose(200), lose(600)]), (20, 60, 0));
    assert_eq!(count(&[lose(1), limit(8, 0)]), (0, 100, 80));
    assert_eq!(count(&[lose(1000), limit(8, 0)]), (80, 20, 0));
}

#[test]
fn the_counters_of_tc_are_read() {
    let entry = "netem 8001: dev eth0 parent 5757:a limit 10 rate 8Kbit\n \
                 Sent 426 bytes 3 pkt (dropped 5, overlimits 0 requeues 0) \n \
                 backlog 2Kb 4p requeues 0\n";
    let expected = Traffic {
        sent: 3,
        held: 4,
        dropped: 5,
    };
    let listed = [Qdisc::parse(entry).unwrap()];
    assert_eq!(traffic(&listed, "eth0", 10), expected);
}

/// This thread's network namespace, with a cable to the peers 2 and 3.
struct Host {
    netem: Netem,
    duplicates: Duplicates,
    peers: [UdpSocket; 2],
}

/// Runs `test` on a host of its own, or skips it if the machine does not allow that.
fn on_host(test: impl FnOnce(&mut Host) + Send) {
    if let Err(unavailable) = available().and(duplicates::available()) {
        return skips::skip(skips::Lacks::Netem, unavailable);
    }
    let far = Arc::new(namespace::create().unwrap());
    let far_path = format!("/proc/{}/fd/{}", std::process::id(), far.as_raw_fd());
    let ip = |commands: &str| run("ip", &["-batch", "-"], commands).unwrap();
    let listen = || {
        ip("address add 10.0.0.2/24 dev far\naddress add 10.0.0.3/24 dev far\nlink set far up\n");
        [2, 3].map(|last| UdpSocket::bind((peer(last), PORT)).unwrap())
    };
    let tried = try_apart(|| {
        ip(&format!(
            "link add eth0 type veth peer name far address 2:0:0:0:0:2 netns {far_path}\n\
             address add 10.0.0.1/24 dev eth0\nlink set eth0 up\n\
             neighbour add 10.0.0.2 lladdr 2:0:0:0:0:2 dev eth0\n\
             neighbour add 10.0.0.3 lladdr 2:0:0:0:0:2 dev eth0\n"
        ));
        let mut host = Host {
            netem: Netem::default(),
            duplicates: Duplicates::default(),
            peers: Entrance::to(far.clone()).run(listen).unwrap(),
        };
        // The cable carries packets only a moment after it is up.
        assert!((0..100_000).any(|_| host.probe(1, 1) == [1, 1]));
        test(&mut host);
        Ok(())
    });
    tried.unwrap();
}

impl Host {
    fn set(&mut self, rules: &[Shaping]) -> Result<()> {
        let is_duplicate = |rule: &Shaping| duplicates::supports(rule.treatment);
        let (copies, others) = rules.iter().cloned().partition(is_duplicate);
        let ssh = Some(SSH_PORT);
        self.duplicates.set(TABLE, copies, ssh, || Ok(()))?;
        self.netem.set(others, ssh, |_| Ok(()))
    }

    fn counts(&self, fault: u64) -> RuleCounts {
        let mut all = self.netem.counts();
        all.extend(self.duplicates.counts(TABLE));
        all[&fault]
    }

    /// Sends datagrams of 1000 bytes from this port to each peer. Returns how many arrive at once.
    fn probe(&self, from: u16, count: usize) -> [usize; 2] {
        let socket = UdpSocket::bind((peer(1), from)).unwrap();
        let mut arrived = [0, 0];
        for _ in 0..count {
            for last in [2, 3] {
                socket.send_to(&[7; 1000], (peer(last), PORT)).unwrap();
            }
            let more = self.receive();
            arrived = [arrived[0] + more[0], arrived[1] + more[1]];
        }
        arrived
    }

    fn receive(&self) -> [usize; 2] {
        self.peers.each_ref().map(|socket| {
            socket.set_nonblocking(true).unwrap();
            let mut data = [0; 1000];
            let next = || socket.recv(&mut data).ok().map(|_| data);
            let intact = |data: &[u8; 1000]| assert_eq!(*data, [7; 1000]);
            std::iter::from_fn(next).inspect(intact).count()
        })
    }

    /// Like `probe`, but waits for the datagrams that are held.
    fn deliver(&self, from: u16, count: usize) -> [usize; 2] {
        let early = self.probe(from, count);
        assert!((0..10_000).any(|_| held() == 0));
        let late = self.receive();
        eprintln!("of {count} each, {early:?} came at once and {late:?} later");
        [early[0] + late[0], early[1] + late[1]]
    }
}

fn tc(command: &str) -> String {
    run("tc", &["-batch", "-"], &format!("{command}\n")).unwrap()
}

fn held() -> u64 {
    qdiscs()
        .iter()
        .filter(|it| it.is_ours())
        .map(|it| it.traffic.held)
        .sum()
}

#[test]
fn each_fault_hits_only_its_link_and_port_and_never_ssh() {
    let corrupt = Treatment::Corrupt {
        permille: 1000,
        checksums: Checksums::Wrong,
    };
    // A flipped bit in the sender's Ethernet address is harmless.
    let rows = [
        (lose(1000), 0..=0),
        (lose(500), 10..=50),
        (corrupt, 0..=6),
        (duplicate(1000), 120..=120),
        (duplicate(500), 70..=110),
        (delay(20, 0), 60..=60),
        (limit(80, 0), 10..=50),
    ];
    on_host(|host| {
        for (fault, (treatment, arrivals)) in (1..).zip(rows) {
            let mut rule = rule(fault, &[2], treatment);
            rule.ports = vec![1, SSH_PORT];
            host.set(&[rule]).unwrap();
            let [hit, other] = host.deliver(1, 60);
            assert!(arrivals.contains(&hit) && other == 60, "{treatment:?}");
            assert_eq!(host.deliver(2, 5), [5, 5], "{treatment:?}");
            assert_eq!(host.deliver(SSH_PORT, 5), [5, 5], "{treatment:?}");
            host.set(&[]).unwrap();
            let (counts, changed) = (host.counts(fault), hit.abs_diff(60) as u64);
            assert_eq!(counts.packets, 60, "{treatment:?}");
            match treatment {
                Treatment::Lose { .. } | Treatment::Duplicate { .. } => {
                    assert_eq!(counts.affected, changed);
                }
                Treatment::Limit { .. } => assert_eq!(counts.overflowed, changed),
                _ => assert_eq!(counts.affected, 60),
            }
            assert_eq!(host.deliver(1, 5), [5, 5]);
            assert!(!tc("qdisc show").contains("htb"));
            assert_eq!(run("nft", &["list", "tables"], "").unwrap(), "");
        }
    });
}

#[test]
fn each_link_has_its_own_bandwidth() {
    on_host(|host| {
        // The queue holds ten packets, and each takes eight seconds.
        host.set(&[rule(1, &[2, 3], limit(1, 0))]).unwrap();
        assert_eq!(host.probe(1, 10), [0, 0]);
        assert_eq!(host.counts(1).overflowed, 0);
    });
}

#[test]
fn a_delay_does_not_fill_the_queue_of_a_rate_limit() {
    on_host(|host| {
        let rules = [
            rule(1, &[2], limit(120, 0)),
            rule(2, &[2], delay(LONG_MS, 0)),
        ];
        host.set(&rules).unwrap();
        assert_eq!((host.probe(1, 30), held()), ([0, 30], 30));
    });
}

#[test]
fn a_rate_limits_drops_are_no_evidence_of_loss() {
    on_host(|host| {
        let rules = [rule(1, &[2], limit(1, 0)), rule(2, &[2], lose(1))];
        host.set(&rules).unwrap();
        host.probe(1, 50);
        assert_eq!(host.counts(2).affected, 0);
    });
}

#[test]
fn jitter_without_a_mean_delays() {
    on_host(|host| {
        host.set(&[rule(1, &[2], delay(0, 2_000))]).unwrap();
        assert!(host.probe(1, 50)[0] < 50);
    });
}

#[test]
fn overlapping_faults_heal_one_by_one_and_drop_no_held_packet() {
    on_host(|host| {
        let long = rule(1, &[2], delay(LONG_MS, 0));
        host.set(std::slice::from_ref(&long)).unwrap();
        assert_eq!(host.probe(1, 10), [0, 10]);
        host.set(&[long.clone(), rule(2, &[2, 3], lose(1000))])
            .unwrap();
        assert_eq!((host.probe(1, 10), held()), ([0, 0], 10));
        host.set(std::slice::from_ref(&long)).unwrap();
        assert_eq!((host.probe(1, 10), held()), ([0, 10], 20));
        host.set(&[rule(3, &[3], lose(1000))]).unwrap();
        assert_eq!((host.probe(1, 10), held()), ([10, 0], 20));
        assert_eq!([1, 2, 3].map(|it| host.counts(it).affected), [20, 20, 10]);
    });
}

#[test]
fn healing_delivers_the_packets_that_are_held() {
    on_host(|host| {
        host.set(&[rule(1, &[2], delay(900, 0))]).unwrap();
        let early = host.probe(1, 10)[0];
        host.set(&[]).unwrap();
        assert_eq!(early + host.receive()[0], 10);
    });
}

#[test]
fn duplication_works_beside_other_faults() {
    on_host(|host| {
        let rules = [
            rule(1, &[2], delay(LONG_MS, 0)),
            rule(2, &[2, 3], duplicate(1000)),
        ];
        host.set(&rules).unwrap();
        assert_eq!((host.probe(1, 10), held()), ([0, 20], 20));
    });
}

#[test]
fn a_device_with_its_own_discipline_is_refused_and_kept() {
    on_host(|host| {
        tc("qdisc add dev eth0 root pfifo");
        let error = host
            .set(&[rule(1, &[2], lose(1000))])
            .unwrap_err()
            .to_string();
        assert!(error.contains("own queueing discipline, pfifo"), "{error}");
        assert!(host.netem.ended_early().is_empty());
        host.set(&[]).unwrap();
        assert!(tc("qdisc show dev eth0").contains("pfifo"));
    });
}

#[test]
fn a_discipline_that_tc_cannot_print_as_json_hides_nothing() {
    on_host(|host| {
        tc("qdisc add dev lo root hfsc default 1");
        host.set(&[rule(1, &[2], lose(1000))]).unwrap();
        assert_eq!(host.probe(1, 5), [0, 5]);
        host.set(&[]).unwrap();
        assert_eq!((host.probe(1, 5), host.counts(1).affected), ([5, 5], 5));
    });
}

#[test]
fn rules_that_another_program_removed_have_ended_early() {
    on_host(|host| {
        host.set(&[rule(1, &[2], lose(1000)), rule(2, &[2], duplicate(1))])
            .unwrap();
        assert!(host.duplicates.ended_early(TABLE).is_empty());
        tc("qdisc delete dev eth0 root");
        run("nft", &["flush", "ruleset"], "").unwrap();
        assert_eq!(host.netem.ended_early(), [1]);
        assert_eq!(host.duplicates.ended_early(TABLE), [2]);
        host.set(&[rule(3, &[3], lose(1000))]).unwrap();
        assert_eq!(host.probe(1, 5), [5, 0]);
    });
}
