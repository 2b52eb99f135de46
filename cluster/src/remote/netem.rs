//! Packet faults on a host, by `tc` and the kernel's netem, on the packets that leave it.
//!
//! An htb at the root of the device sorts packets by destination and port. Each combination of faults
//! gets a class with one netem. All other packets, and the ssh connection, pass untouched.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::io::Write as _;
use std::net::Ipv4Addr;
use std::process::{Command, Stdio};
use std::sync::Arc;

use faults::{Checksums, Distribution, RuleCounts, Treatment, Unavailable};
use serde_json::Value as Json;

use super::wire::Shaping;
use crate::network::{Entrance, namespace};
use crate::programs;

/// The handle by which our queueing discipline is recognised.
const ROOT: &str = "5757:";
/// How many packets a netem holds, unless a rate limit has a shorter queue.
const QUEUE_PACKETS: u64 = 100_000;
/// The size of a full packet, to turn a queue's time into its length.
const PACKET_BITS: u64 = 12_000;

/// The packet faults in force on this host.
#[derive(Debug, Default)]
pub(super) struct Netem {
    rules: Vec<Shaping>,
    /// The indexes of the rules of each class. Classes and their netems are numbered from 1.
    classes: Vec<Vec<usize>>,
    devices: BTreeSet<String>,
    /// The counts of earlier sets of rules, by fault.
    retired: BTreeMap<u64, RuleCounts>,
}

impl Netem {
    /// Replaces all rules. Packets that are being held are lost. `note` records a device before it
    /// is changed.
    pub fn set(
        &mut self,
        rules: Vec<Shaping>,
        ssh_port: Option<u16>,
        note: impl Fn(&str) -> Result<(), String>,
    ) -> Result<(), String> {
        if rules == self.rules {
            return Ok(());
        }
        self.retired = self.counts();
        while let Some(device) = self.devices.pop_first() {
            remove(&device)?;
        }
        let (classes, script) = script(&rules, ssh_port);
        (self.rules, self.classes) = (rules, classes);
        for peer in self.rules.iter().flat_map(|rule| &rule.peers) {
            let device = device_towards(*peer)?;
            if self.devices.insert(device.clone()) {
                note(&device)?;
                // `add` fails if the administrator has set a queueing discipline on the device.
                run("tc", &["-batch", "-"], &script.replace("DEVICE", &device))?;
            }
        }
        Ok(())
    }

    /// Returns the faults in force if another program has removed their rules.
    pub fn ended_early(&self) -> Vec<u64> {
        let is_intact = self.devices.is_empty() || self.devices.is_subset(&devices());
        self.rules
            .iter()
            .filter(|_| !is_intact)
            .map(|rule| rule.fault)
            .collect()
    }

    /// Returns what each fault has done so far.
    pub fn counts(&self) -> BTreeMap<u64, RuleCounts> {
        let mut all = self.retired.clone();
        let listed = if self.devices.is_empty() {
            Vec::new()
        } else {
            qdiscs()
        };
        for (number, class) in (1_u32..).zip(&self.classes) {
            for qdisc in listed
                .iter()
                .filter(|qdisc| qdisc["parent"] == format!("{ROOT}{number:x}"))
            {
                let [sent, held, dropped] =
                    ["packets", "qlen", "drops"].map(|name| qdisc[name].as_u64().unwrap_or(0));
                for rule in class.iter().map(|at| &self.rules[*at]) {
                    count(
                        all.entry(rule.fault).or_default(),
                        rule.treatment,
                        sent + held,
                        dropped,
                    );
                }
            }
        }
        all
    }
}

/// netem counts only packets and drops. The other figures are expected values, rounded down.
fn count(counts: &mut RuleCounts, treatment: Treatment, passed: u64, dropped: u64) {
    counts.packets += passed + dropped;
    counts.affected += match treatment {
        Treatment::Lose { .. } => dropped,
        Treatment::Corrupt { permille, .. } => passed * u64::from(permille) / 1_000,
        Treatment::Duplicate { permille, .. } => {
            passed * u64::from(permille) / u64::from(1_000 + permille)
        }
        Treatment::Delay(delays) => {
            counts.held_us += passed * delays.mean_us;
            passed
        }
        _ => {
            counts.overflowed += dropped;
            passed + dropped
        }
    };
}

/// Whether netem can treat packets in this way.
pub(super) fn supports(treatment: Treatment) -> bool {
    use Treatment::{Corrupt, Delay, Duplicate, Limit, Lose};
    matches!(
        treatment,
        Lose { .. }
            | Duplicate { .. }
            | Limit { .. }
            | Delay(_)
            | Corrupt {
                checksums: Checksums::Wrong,
                ..
            }
    )
}

/// Tries every kind of command, in a network namespace of its own.
pub(super) fn available() -> Result<(), Unavailable> {
    let treatment = Treatment::Lose {
        permille: 1,
        correlation_permille: 0,
    };
    let (_, script) = script(
        &[Shaping {
            fault: 0,
            peers: vec![Ipv4Addr::LOCALHOST],
            ports: Vec::new(),
            treatment,
        }],
        None,
    );
    let trial = || run("tc", &["-batch", "-"], &script.replace("DEVICE", "lo"));
    let tried =
        namespace::create().and_then(|namespace| Entrance::to(Arc::new(namespace)).run(trial));
    tried
        .unwrap_or_else(|error| Err(error.to_string()))
        .map(drop)
        .map_err(|cause| Unavailable {
            cause: format!("netem cannot be used: {cause}"),
            remedy: "install iproute2 there, on a kernel with sch_netem, sch_htb and cls_u32"
                .into(),
        })
}

/// Returns the devices that have our queueing discipline.
pub(super) fn devices() -> BTreeSet<String> {
    let ours = qdiscs()
        .into_iter()
        .filter(|qdisc| qdisc["kind"] == "htb" && qdisc["handle"] == ROOT);
    ours.filter_map(|qdisc| Some(qdisc["dev"].as_str()?.to_owned()))
        .collect()
}

/// Removes our queueing discipline from a device. Returns a message if it had one.
pub(super) fn remove(device: &str) -> Result<Option<String>, String> {
    if !devices().contains(device) {
        return Ok(None);
    }
    run(
        "tc",
        &["qdisc", "delete", "dev", device, "root", "handle", ROOT],
        "",
    )?;
    Ok(Some(format!("removed the packet faults of {device}")))
}

/// Returns the rules of each class, and the commands for `tc -batch`.
fn script(rules: &[Shaping], ssh_port: Option<u16>) -> (Vec<Vec<usize>>, String) {
    let filter = |matches: &str, class: usize| {
        format!(
            "filter add dev DEVICE parent {ROOT} protocol ip prio 1 u32 {matches} flowid {ROOT}{class:x}\n"
        )
    };
    let mut script = format!("qdisc add dev DEVICE root handle {ROOT} htb\n");
    // Class 0 is htb's direct queue. The first filter that matches decides.
    script.extend(ssh_port.map(|port| filter(&format!("match ip sport {port} 0xffff"), 0)));
    let peers: BTreeSet<Ipv4Addr> = rules.iter().flat_map(|rule| rule.peers.clone()).collect();
    let ports: BTreeSet<u16> = rules.iter().flat_map(|rule| rule.ports.clone()).collect();
    let mut classes: Vec<Vec<usize>> = Vec::new();
    for port in ports.iter().map(Some).chain([None]) {
        for peer in &peers {
            let applies = |rule: &Shaping| {
                rule.peers.contains(peer)
                    && (rule.ports.is_empty() || port.is_some_and(|it| rule.ports.contains(it)))
            };
            let class: Vec<usize> = (0..rules.len()).filter(|at| applies(&rules[*at])).collect();
            if class.is_empty() {
                continue;
            }
            let number = 1 + classes
                .iter()
                .position(|known| *known == class)
                .unwrap_or(classes.len());
            if number > classes.len() {
                let options = options(class.iter().map(|at| rules[*at].treatment));
                let _ = writeln!(
                    script,
                    "class add dev DEVICE parent {ROOT} classid {ROOT}{number:x} htb rate 100gbit quantum 65536"
                );
                let _ = writeln!(
                    script,
                    "qdisc add dev DEVICE parent {ROOT}{number:x} netem {options}"
                );
                classes.push(class);
            }
            let to = format!("match ip dst {peer}/32");
            match port {
                Some(port) => script.extend(
                    ["sport", "dport"]
                        .map(|end| filter(&format!("{to} match ip {end} {port} 0xffff"), number)),
                ),
                None => script.push_str(&filter(&to, number)),
            }
        }
    }
    (classes, script)
}

/// Combines treatments into the options of one netem: chances and delays add up, the lowest rate wins.
fn options(treatments: impl Iterator<Item = Treatment>) -> String {
    let mut spared: BTreeMap<&str, f64> = BTreeMap::new();
    let mut chance =
        |name, permille: u32| *spared.entry(name).or_insert(1.0) *= 1.0 - f64::from(permille) / 1e3;
    let (mut mean_us, mut jitter_us, mut distribution) = (0, 0, Distribution::Uniform);
    let (mut rates, mut queue) = (Vec::new(), QUEUE_PACKETS);
    for treatment in treatments {
        match treatment {
            Treatment::Lose { permille, .. } => chance("loss", permille),
            Treatment::Corrupt { permille, .. } => chance("corrupt", permille),
            Treatment::Duplicate { permille, .. } => chance("duplicate", permille),
            Treatment::Limit {
                kbit_per_s,
                queue_ms,
            } => {
                rates.push(kbit_per_s);
                queue = queue.min((kbit_per_s * queue_ms / PACKET_BITS).max(10));
            }
            Treatment::Delay(delays) => {
                (mean_us, jitter_us, distribution) = (
                    mean_us + delays.mean_us,
                    jitter_us + delays.jitter_us,
                    delays.distribution,
                );
                // With any rate, netem keeps the order.
                rates.extend(delays.keep_order.then_some(100_000_000));
            }
            Treatment::Cut { .. } | Treatment::Refuse { .. } | Treatment::Reorder { .. } => {}
        }
    }
    let mut words = vec![format!("limit {queue}")];
    words.extend(
        spared
            .iter()
            .map(|(name, spared)| format!("{name} {:.1}%", 100.0 * (1.0 - spared))),
    );
    words.extend((mean_us > 0).then(|| format!("delay {mean_us}us {jitter_us}us")));
    words.extend(
        (mean_us.min(jitter_us) > 0 && distribution != Distribution::Uniform)
            .then(|| format!("distribution {distribution}")),
    );
    words.extend(rates.iter().min().map(|rate| format!("rate {rate}kbit")));
    words.join(" ")
}

fn device_towards(peer: Ipv4Addr) -> Result<String, String> {
    let route = run("ip", &["route", "get", &peer.to_string()], "")?;
    let device = route
        .split_whitespace()
        .skip_while(|word| *word != "dev")
        .nth(1);
    device
        .map(str::to_owned)
        .ok_or_else(|| format!("there is no route to {peer}"))
}

fn qdiscs() -> Vec<Json> {
    let listed = run("tc", &["-json", "-statistics", "qdisc", "show"], "");
    serde_json::from_str(&listed.unwrap_or_default()).unwrap_or_default()
}

fn run(program: &str, args: &[&str], input: &str) -> Result<String, String> {
    let path = programs::find(program).ok_or_else(|| format!("there is no program {program}"))?;
    let child = Command::new(path)
        .args(args)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn();
    let output = child.and_then(|mut child| {
        // A program that stops reading reports its own error.
        let _ = child
            .stdin
            .take()
            .map(|mut stdin| stdin.write_all(input.as_bytes()));
        child.wait_with_output()
    });
    match output.map_err(|error| format!("cannot run {program}: {error}"))? {
        output if output.status.success() => {
            Ok(String::from_utf8_lossy(&output.stdout).into_owned())
        }
        output => Err(format!(
            "{program} said: {}",
            String::from_utf8_lossy(&output.stderr)
                .lines()
                .next()
                .unwrap_or_default()
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overlapping_faults_share_a_netem_and_ssh_is_spared() {
        let rule = |peers: &[u8], ports: &[u16]| Shaping {
            fault: 0,
            peers: peers
                .iter()
                .map(|last| Ipv4Addr::new(10, 0, 0, *last))
                .collect(),
            ports: ports.to_vec(),
            treatment: Treatment::Lose {
                permille: 500,
                correlation_permille: 0,
            },
        };
        let (classes, script) = script(&[rule(&[1, 2], &[]), rule(&[2], &[80])], Some(22));
        assert_eq!(classes, [vec![0], vec![0, 1]]);
        let in_order = [
            "sport 22 0xffff flowid 5757:0",
            "5757:1 netem limit 100000 loss 50.0%",
            "5757:2 netem limit 100000 loss 75.0%",
            "10.0.0.2/32 match ip dport 80 0xffff flowid 5757:2",
            "10.0.0.2/32 flowid 5757:1",
        ];
        assert!(
            in_order
                .map(|part| script.find(part).expect(part))
                .is_sorted(),
            "{script}"
        );
    }
}
