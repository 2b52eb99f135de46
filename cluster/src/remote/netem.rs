//! Packet faults on a host, by `tc` and the kernel's netem, on the packets that leave it.
//!
//! An htb at the root of the device sorts packets into lanes by destination and port. All other
//! packets, and the ssh connection, pass untouched. A lane never changes: new rules get new lanes,
//! and the old ones still deliver what they hold.

mod lane;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::thread;
use std::time::{Duration, Instant};

use faults::{Checksums, RuleCounts, Treatment, Unavailable};

use self::lane::{Lane, Traffic};
use super::tools::{run, try_apart};
use super::wire::Shaping;
use basics::{Error, Result};

/// The handle by which our queueing discipline is recognised.
const ROOT: &str = "5757:";
/// How long the end of the last fault waits for packets that are still held.
const DRAIN_LIMIT: Duration = Duration::from_secs(1);
const DRAIN_POLL: Duration = Duration::from_millis(20);

/// The packet faults in force on this host.
#[derive(Debug, Default)]
pub(super) struct Netem {
    rules: Vec<Shaping>,
    /// By device.
    trees: BTreeMap<String, Tree>,
    /// The counts of lanes that were removed, by fault.
    retired: BTreeMap<u64, RuleCounts>,
}

/// Our queueing discipline on one device.
#[derive(Debug, Default)]
struct Tree {
    /// By the number of their class.
    lanes: BTreeMap<u32, Lane>,
    /// The classes that the filters lead to. The others only drain.
    open: BTreeSet<u32>,
    /// The priority of the filters, 1 and 2 in turn: the next ones are complete before these go.
    priority: Option<u8>,
}

/// One entry of `tc qdisc show`.
#[derive(Debug, PartialEq, Eq)]
struct Qdisc {
    kind: String,
    handle: String,
    device: String,
    /// `None` at the root.
    parent: Option<String>,
    traffic: Traffic,
}

impl Netem {
    /// Replaces all rules. After an error, none is in force. `note` records a device before it is
    /// changed.
    pub(crate) fn set(
        &mut self,
        rules: Vec<Shaping>,
        ssh_port: Option<u16>,
        note: impl Fn(&str) -> Result<()>,
    ) -> Result<()> {
        if rules == self.rules {
            return Ok(());
        }
        if !self.is_intact() {
            self.clear()?;
        }
        self.rules = rules;
        if let Err(error) = self.update(ssh_port, note) {
            return self.clear().and(Err(error));
        }
        if self.rules.is_empty() {
            await_drained();
            self.clear()?;
        }
        Ok(())
    }

    /// Returns the faults in force if another program has removed their rules.
    pub(crate) fn ended_early(&self) -> Vec<u64> {
        match self.is_intact() {
            true => Vec::new(),
            false => self.rules.iter().map(|rule| rule.fault).collect(),
        }
    }

    /// Returns what each fault has done so far.
    pub(crate) fn counts(&self) -> BTreeMap<u64, RuleCounts> {
        let mut all = self.retired.clone();
        let listed = self.listed();
        for (device, tree) in &self.trees {
            for (class, lane) in &tree.lanes {
                lane.count(traffic(&listed, device, *class), &mut all);
            }
        }
        all
    }

    fn listed(&self) -> Vec<Qdisc> {
        match self.trees.is_empty() {
            true => Vec::new(),
            false => qdiscs(),
        }
    }

    fn is_intact(&self) -> bool {
        let listed = self.listed();
        let has_ours =
            |device: &String| listed.iter().any(|it| it.is_ours() && it.device == *device);
        self.trees.keys().all(has_ours)
    }

    fn update(&mut self, ssh_port: Option<u16>, note: impl Fn(&str) -> Result<()>) -> Result<()> {
        let listed = qdiscs();
        let all_peers: BTreeSet<_> = self.rules.iter().flat_map(|rule| &rule.peers).collect();
        let mut peers: BTreeMap<String, Vec<Ipv4Addr>> = BTreeMap::new();
        for peer in all_peers {
            peers.entry(device_towards(*peer)?).or_default().push(*peer);
        }
        for device in peers.keys() {
            if !self.trees.contains_key(device) {
                check_is_free(&listed, device)?;
                note(device)?;
                self.trees.insert(device.clone(), Tree::default());
            }
        }
        for (device, tree) in &mut self.trees {
            let mut commands = tree.prune(|it| traffic(&listed, device, it), &mut self.retired);
            let peers = peers.remove(device).unwrap_or_default();
            commands += &tree.steer(&self.rules, &peers, ssh_port);
            run("tc", &["-batch", "-"], &commands.replace("DEVICE", device))?;
        }
        Ok(())
    }

    /// Removes all rules, and with them the packets that are held.
    fn clear(&mut self) -> Result<()> {
        self.retired = self.counts();
        self.rules.clear();
        while let Some((device, _)) = self.trees.pop_first() {
            remove(&device)?;
        }
        Ok(())
    }
}

impl Tree {
    /// Retires the lanes that have drained. Returns the commands that remove them.
    fn prune(
        &mut self,
        traffic: impl Fn(u32) -> Traffic,
        retired: &mut BTreeMap<u64, RuleCounts>,
    ) -> String {
        let has_drained =
            |class: &u32, _: &mut Lane| !self.open.contains(class) && traffic(*class).held == 0;
        let mut commands = String::new();
        for (class, lane) in self.lanes.extract_if(.., has_drained) {
            lane.count(traffic(class), retired);
            commands += &format!("class delete dev DEVICE classid {ROOT}{class:x}\n");
        }
        commands
    }

    /// Returns the commands that lead the packets for `peers` into the lanes of `rules`.
    fn steer(&mut self, rules: &[Shaping], peers: &[Ipv4Addr], ssh_port: Option<u16>) -> String {
        let priority = if self.priority == Some(1) { 2 } else { 1 };
        let old = self.priority.replace(priority);
        let filter = |matches: &str, class: u32| {
            format!(
                "filter add dev DEVICE parent {ROOT} protocol ip prio {priority} u32 {matches} flowid {ROOT}{class:x}\n"
            )
        };
        let mut commands = match old {
            None => format!("qdisc add dev DEVICE root handle {ROOT} htb\n"),
            Some(_) => String::new(),
        };
        self.open.clear();
        // Class 0 is htb's direct queue. The first filter that matches decides.
        commands.extend(ssh_port.map(|port| filter(&format!("match ip sport {port} 0xffff"), 0)));
        let ports: BTreeSet<u16> = rules.iter().flat_map(|rule| rule.ports.clone()).collect();
        for port in ports.into_iter().map(Some).chain([None]) {
            for peer in peers {
                let Some(lane) = Lane::of(rules, *peer, port) else {
                    continue;
                };
                let class = self.open_lane(lane, &mut commands);
                let to = format!("match ip dst {peer}/32");
                match port {
                    Some(port) => {
                        commands.extend(["sport", "dport"].map(|end| {
                            filter(&format!("{to} match ip {end} {port} 0xffff"), class)
                        }))
                    }
                    None => commands += &filter(&to, class),
                }
            }
        }
        // With this one, the next call always has filters to delete.
        commands += &filter("match u32 0 0", 0);
        commands
            .extend(old.map(|old| format!("filter delete dev DEVICE parent {ROOT} prio {old}\n")));
        commands
    }

    /// Returns the lane's class. If it is new, appends the commands that create it.
    fn open_lane(&mut self, lane: Lane, commands: &mut String) -> u32 {
        let known = self.lanes.iter().find(|(_, known)| **known == lane);
        let class = known.map(|(class, _)| *class).unwrap_or_else(|| {
            let free = (1..).find(|class| !self.lanes.contains_key(class));
            let (class, options) = (free.unwrap_or_default(), lane.options());
            *commands += &format!(
                "class add dev DEVICE parent {ROOT} classid {ROOT}{class:x} htb rate 100gbit quantum 65536\n\
                 qdisc add dev DEVICE parent {ROOT}{class:x} netem {options}\n"
            );
            self.lanes.insert(class, lane);
            class
        });
        self.open.insert(class);
        class
    }
}

impl Qdisc {
    /// Parses an entry, without its first word.
    fn parse(entry: &str) -> Option<Self> {
        let words: Vec<&str> = entry.split_whitespace().collect();
        let after = |word: &str, steps: usize| {
            let at = words.iter().position(|it| *it == word)?;
            words.get(at + steps).copied()
        };
        let number = |word, steps| {
            after(word, steps)?
                .trim_end_matches([',', 'p'])
                .parse()
                .ok()
        };
        Some(Qdisc {
            kind: (*words.first()?).to_owned(),
            handle: (*words.get(1)?).to_owned(),
            device: after("dev", 1)?.to_owned(),
            parent: after("parent", 1).map(str::to_owned),
            traffic: Traffic {
                sent: number("Sent", 3).unwrap_or(0),
                held: number("backlog", 2).unwrap_or(0),
                dropped: number("(dropped", 1).unwrap_or(0),
            },
        })
    }

    fn is_ours(&self) -> bool {
        self.kind == "htb" && self.handle == ROOT
    }
}

/// Whether netem can treat packets in this way.
pub(super) fn supports(treatment: Treatment) -> bool {
    use Treatment::{Corrupt, Delay, Limit, Lose};
    matches!(
        treatment,
        Lose { .. }
            | Limit { .. }
            | Delay(_)
            | Corrupt {
                checksums: Checksums::Wrong,
                ..
            }
    )
}

/// Tries a rule, in a network namespace of its own.
pub(super) fn available() -> Result<(), Unavailable> {
    let rule = Shaping {
        fault: 0,
        peers: vec![Ipv4Addr::LOCALHOST],
        ports: Vec::new(),
        treatment: Treatment::Lose {
            permille: 1,
            correlation_permille: 0,
        },
    };
    let commands = Tree::default().steer(&[rule], &[Ipv4Addr::LOCALHOST], None);
    try_apart(|| run("tc", &["-batch", "-"], &commands.replace("DEVICE", "lo")).map(drop)).map_err(
        |cause| Unavailable {
            cause: format!("netem cannot be used: {cause}"),
            remedy: "install iproute2 there, on a kernel with sch_netem, sch_htb and cls_u32"
                .into(),
        },
    )
}

/// Returns the devices that have our queueing discipline.
pub(super) fn devices() -> BTreeSet<String> {
    let ours = qdiscs().into_iter().filter(Qdisc::is_ours);
    ours.map(|qdisc| qdisc.device).collect()
}

/// Removes our queueing discipline from a device. Returns a message if it had one.
pub(super) fn remove(device: &str) -> Result<Option<String>> {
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

/// Refuses a device that its administrator has configured. The kernel's defaults have handle 0.
fn check_is_free(listed: &[Qdisc], device: &str) -> Result<()> {
    let is_own = |it: &&Qdisc| it.device == device && it.parent.is_none() && it.handle != "0:";
    match listed.iter().find(is_own) {
        None => Ok(()),
        Some(Qdisc { kind, .. }) => Err(Error::failed(format!(
            "{device} has its own queueing discipline, {kind}, which this fault would replace"
        ))
        .with_hint(format!("`tc qdisc delete dev {device} root` removes it"))),
    }
}

fn await_drained() {
    let start = Instant::now();
    let holds = |qdisc: &Qdisc| qdisc.is_ours() && qdisc.traffic.held > 0;
    while qdiscs().iter().any(holds) && start.elapsed() < DRAIN_LIMIT {
        thread::sleep(DRAIN_POLL);
    }
}

fn traffic(listed: &[Qdisc], device: &str, class: u32) -> Traffic {
    let parent = Some(format!("{ROOT}{class:x}"));
    let is_it = |qdisc: &&Qdisc| qdisc.device == device && qdisc.parent == parent;
    let netem = listed.iter().find(is_it);
    netem.map(|qdisc| qdisc.traffic).unwrap_or_default()
}

fn device_towards(peer: Ipv4Addr) -> Result<String> {
    let route = run("ip", &["route", "get", &peer.to_string()], "")?;
    let device = route
        .split_whitespace()
        .skip_while(|word| *word != "dev")
        .nth(1);
    device
        .map(str::to_owned)
        .ok_or_else(|| Error::failed(format!("there is no route to {peer}")))
}

/// Reads the text form, because `tc -json` prints invalid JSON if any device has, say, an hfsc.
fn qdiscs() -> Vec<Qdisc> {
    let listed = run("tc", &["-statistics", "qdisc", "show"], "").unwrap_or_default();
    let listed = format!("\n{listed}");
    listed.split("\nqdisc ").filter_map(Qdisc::parse).collect()
}
