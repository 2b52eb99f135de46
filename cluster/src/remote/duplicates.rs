//! Duplicates the packets that leave a host, by nf_tables.
//!
//! netem could do it, but recent kernels refuse that beside any other netem on the device. The
//! copies pass through the device's other faults like any packet.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use basics::Result;
use faults::{RuleCounts, Treatment, Unavailable};
use serde_json::Value as Json;

use super::tools::{run, try_apart};
use super::wire::Shaping;

/// Marks a copy, which meets the rules again and must not be counted.
const COPY_MARK: u32 = 0x5758_0000;

/// The duplications in force on this host. Each call takes the same table, of the family `ip`.
#[derive(Debug, Default)]
pub(super) struct Duplicates {
    rules: Vec<Shaping>,
    /// The counts of earlier sets of rules, by fault.
    retired: BTreeMap<u64, RuleCounts>,
}

impl Duplicates {
    /// Replaces all rules at once. `note` records the table before it is made.
    pub(crate) fn set(
        &mut self,
        table: &str,
        rules: Vec<Shaping>,
        ssh_port: Option<u16>,
        note: impl Fn() -> Result<()>,
    ) -> Result<()> {
        if rules == self.rules {
            return Ok(());
        }
        if self.rules.is_empty() {
            note()?;
        }
        let counts = self.counts(table);
        run("nft", &["-f", "-"], &script(table, &rules, ssh_port))?;
        (self.rules, self.retired) = (rules, counts);
        Ok(())
    }

    /// Returns the faults in force if another program has removed their rules.
    pub(crate) fn ended_early(&self, table: &str) -> Vec<u64> {
        match self.counters(table).is_empty() {
            true => self.rules.iter().map(|rule| rule.fault).collect(),
            false => Vec::new(),
        }
    }

    /// Returns what each fault has done so far.
    pub(crate) fn counts(&self, table: &str) -> BTreeMap<u64, RuleCounts> {
        let (mut all, counters) = (self.retired.clone(), self.counters(table));
        for Shaping { fault, .. } in &self.rules {
            let read = |name| counters.get(&format!("{name}{fault}")).unwrap_or(&0);
            let counts = all.entry(*fault).or_default();
            counts.packets += read("seen");
            counts.affected += read("copied");
        }
        all
    }

    fn counters(&self, table: &str) -> BTreeMap<String, u64> {
        if self.rules.is_empty() {
            return BTreeMap::new();
        }
        let listed = run("nft", &["--json", "list", "table", table], "");
        let listed: Json = serde_json::from_str(&listed.unwrap_or_default()).unwrap_or_default();
        let counter = |entry: &Json| {
            let name = entry["counter"]["name"].as_str()?.to_owned();
            Some((name, entry["counter"]["packets"].as_u64()?))
        };
        let entries = listed["nftables"].as_array().into_iter().flatten();
        entries.filter_map(counter).collect()
    }
}

/// Whether this is a duplication.
pub(super) fn supports(treatment: Treatment) -> bool {
    matches!(treatment, Treatment::Duplicate { .. })
}

/// Tries a rule, in a network namespace of its own.
pub(super) fn available() -> Result<(), Unavailable> {
    let rule = Shaping {
        fault: 0,
        peers: vec![Ipv4Addr::LOCALHOST],
        ports: Vec::new(),
        treatment: Treatment::Duplicate {
            permille: 1,
            apart_us: 0,
        },
    };
    let trial = || Duplicates::default().set("ip trial", vec![rule], None, || Ok(()));
    try_apart(trial).map_err(|cause| Unavailable {
        cause: format!("packets cannot be duplicated: {cause}"),
        remedy: "install nftables there, on a kernel with nft_dup_ipv4 and nft_numgen".into(),
    })
}

/// Returns the transaction that replaces the table. Without rules, it only removes it.
fn script(table: &str, rules: &[Shaping], ssh_port: Option<u16>) -> String {
    let mut script = format!("add table {table}\ndelete table {table}\n");
    if rules.is_empty() {
        return script;
    }
    let add = format!("add rule {table} out");
    script += &format!(
        "add table {table}\n\
         add chain {table} out {{ type filter hook postrouting priority 0; }}\n\
         {add} meta mark & 0xffff0000 == {COPY_MARK:#x} return\n"
    );
    script.extend(ssh_port.map(|port| format!("{add} th sport {port} return\n")));
    let toggle = format!("meta mark set meta mark ^ {COPY_MARK:#x}");
    for rule in rules {
        let Treatment::Duplicate { permille, .. } = rule.treatment else {
            continue;
        };
        let (fault, peers, ports) = (rule.fault, set_of(&rule.peers), set_of(&rule.ports));
        script += &format!("add counter {table} seen{fault}\nadd counter {table} copied{fault}\n");
        // nft refuses `< 1000`, which is outside the range of the draw.
        let last = permille.saturating_sub(1);
        let matches = match rule.ports.is_empty() {
            true => vec![String::new()],
            false => vec![
                format!("th sport {ports}"),
                format!("th sport != {ports} th dport {ports}"),
            ],
        };
        for ports in matches {
            script += &format!(
                "{add} ip daddr {peers} {ports} counter name seen{fault} \
                 numgen random mod 1000 <= {last} counter name copied{fault} \
                 {toggle} dup to ip daddr {toggle}\n"
            );
        }
    }
    script
}

fn set_of(members: &[impl ToString]) -> String {
    let members: Vec<String> = members.iter().map(ToString::to_string).collect();
    format!("{{ {} }}", members.join(", "))
}
