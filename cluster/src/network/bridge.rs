//! The bridge back end: a kernel bridge, with nf_tables for cuts.
//!
//! It supports only cuts and resets, and requires `nft`. Packets never leave the kernel, so it is
//! closest to native speed. Each cut is a set of address pairs with a counter. One nf_tables
//! transaction replaces all cuts.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::io::{BufRead, BufReader, Write as _};
use std::net::Ipv4Addr;
use std::ops::Range;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use faults::{Rule, RuleCounts, TargetError, Treatment, Unavailable};
use parking_lot::{Condvar, Mutex};

use crate::error::{CallContext, SystemCall};
use crate::network::entrance::Entrance;
use crate::process::bundled;
use crate::switch::Placed;
use crate::trace::OrWarn;

/// Marks packets to drop at the end of the chain, in a namespace where only we set marks.
const DROPPED_MARK: u32 = 0x77;

/// The same mark for a shared host.
const DROPPED_MARK_ON_HOST: u32 = 0x5749_4c44;

/// An nf_tables table with a chain for the cuts. The chain only marks matching packets, so that
/// every cut counts them. They are dropped afterwards.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Table {
    /// Its family and its name.
    pub name: String,
    /// The script that creates it.
    base: String,
    mark: u32,
}

impl Table {
    /// Returns the table for the bridge that joins the cables.
    fn of_bridge() -> Self {
        let name = "bridge whitewater".to_owned();
        let base = format!(
            "table {name} {{
    chain cuts {{
    }}
    chain forwarding {{
        type filter hook forward priority 0; policy accept;
        jump cuts
        meta mark {DROPPED_MARK:#x} drop
    }}
}}
"
        );
        Table {
            name,
            base,
            mark: DROPPED_MARK,
        }
    }

    /// Returns a table that filters a host's input and output. It exempts connections to
    /// `spared_port`, through which the host is controlled.
    pub(crate) fn of_host(name: &str, spared_port: Option<u16>) -> Self {
        let name = format!("inet {name}");
        let chain = |hook: &str, port: &str| {
            let spared = spared_port.map(|spared| format!("tcp {port} {spared} accept\n"));
            let spared = spared.unwrap_or_default();
            format!(
                "    chain {hook} {{
        type filter hook {hook} priority -150; policy accept;
        {spared}
        jump cuts
        meta mark {DROPPED_MARK_ON_HOST:#x} drop
    }}
"
            )
        };
        let (input, output) = (chain("input", "dport"), chain("output", "sport"));
        let base = format!("table {name} {{\n    chain cuts {{\n    }}\n{input}{output}}}\n");
        Table {
            name,
            base,
            mark: DROPPED_MARK_ON_HOST,
        }
    }
}

/// A cut, resolved to address pairs.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Cut {
    rule: Arc<Rule>,
    pairs: Vec<(Ipv4Addr, Ipv4Addr)>,
    since: Instant,
}

/// The bridge's filter. Dropping it stops its thread.
#[derive(Debug)]
pub(crate) struct Bridge {
    shared: Arc<Shared>,
    flapper: Option<JoinHandle<()>>,
}

#[derive(Debug)]
struct Shared {
    nft: Nft,
    table: Table,
    entrance: Entrance,
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Debug, Default)]
struct State {
    cuts: Vec<Cut>,
    /// The faults that have a counter in the kernel.
    counted: BTreeSet<u64>,
    /// The faults whose cut is in the filter now.
    down: Vec<u64>,
    /// The transactions whose marker objects are in the kernel. `end` is the next number.
    markers: Range<u64>,
    /// `nft` processes that have committed their transaction but not exited yet.
    exiting: Vec<Child>,
    is_over: bool,
}

/// The program `nft`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Nft {
    program: PathBuf,
    /// Leading arguments, used when `program` is a loader for `nft`.
    args: Vec<OsString>,
}

impl Nft {
    /// Finds the `nft` that we bundled into a container, or else the machine's own.
    pub(crate) fn find() -> Result<Self, Unavailable> {
        let own = bundled::program("nft");
        let found = own.or_else(|| Some((crate::programs::find("nft")?, Vec::new())));
        let (program, args) = found.ok_or_else(|| Unavailable {
            cause: "there is no program nft, which the network's back end `bridge` is built on"
                .into(),
            remedy: "install it (Debian, Ubuntu, Fedora: package nftables), or use `--network \
                     switch`, which needs nothing"
                .into(),
        })?;
        Ok(Nft { program, args })
    }

    /// Returns a command that runs `nft`, for the caller to add arguments.
    pub(crate) fn command(&self) -> Command {
        let mut command = Command::new(&self.program);
        command.args(&self.args);
        command
    }
}

impl Bridge {
    /// Sets up the filter in the namespace where the bridge is.
    pub(crate) fn start(nft: Nft, entrance: Entrance) -> Result<Self, SystemCall> {
        Self::start_in(Table::of_bridge(), nft, entrance)
    }

    /// Sets up a filter in this table.
    pub(crate) fn start_in(table: Table, nft: Nft, entrance: Entrance) -> Result<Self, SystemCall> {
        let shared = Arc::new(Shared {
            nft,
            table,
            entrance,
            state: Mutex::default(),
            changed: Condvar::new(),
        });
        shared.run(&mut shared.state.lock(), &shared.table.base)?;
        let flapping = Arc::clone(&shared);
        let flapper = thread::Builder::new()
            .name("flapper".into())
            .spawn(move || flapping.flap())
            .call("start a thread")?;
        Ok(Self {
            shared,
            flapper: Some(flapper),
        })
    }

    /// Replaces all cuts with these rules.
    pub(crate) fn set_rules(&self, rules: &[Placed<Ipv4Addr>]) -> Result<(), TargetError> {
        let mut state = self.shared.state.lock();
        let now = Instant::now();
        let cut = |(rule, pairs): &Placed<Ipv4Addr>| {
            let old = state.cuts.iter().find(|old| old.rule == *rule);
            old.cloned().unwrap_or_else(|| Cut {
                rule: Arc::clone(rule),
                pairs: pairs.clone(),
                since: now,
            })
        };
        let cuts = rules.iter().map(cut).collect();
        self.shared.apply(&mut state, cuts, now)?;
        self.shared.changed.notify_all();
        Ok(())
    }

    /// Whether the rules are still in the kernel. Another program may have flushed them.
    pub(crate) fn is_intact(&self) -> bool {
        let state = self.shared.state.lock();
        let listed = self
            .shared
            .nft(&["list", "table", &self.shared.table.name])
            .unwrap_or_default();
        listed.contains("jump cuts")
            && state
                .down
                .iter()
                .all(|fault| listed.contains(&format!("@links{fault} ")))
    }

    /// Returns how many packets a fault's rule has dropped so far.
    pub(crate) fn rule_counts(&self, fault: u64) -> RuleCounts {
        let is_counted = self.shared.state.lock().counted.contains(&fault);
        let packets = is_counted
            .then(|| self.shared.counter(fault))
            .flatten()
            .unwrap_or_default();
        RuleCounts {
            packets,
            affected: packets,
            ..RuleCounts::default()
        }
    }
}

impl Drop for Bridge {
    fn drop(&mut self) {
        self.shared.state.lock().is_over = true;
        self.shared.changed.notify_all();
        if let Some(flapper) = self.flapper.take() {
            let _ = flapper.join();
        }
        for child in &mut self.shared.state.lock().exiting {
            let _ = child.wait();
        }
    }
}

impl Shared {
    /// Installs the cuts that are down at `now`.
    fn apply(&self, state: &mut State, cuts: Vec<Cut>, now: Instant) -> Result<(), TargetError> {
        let down: Vec<&Cut> = cuts.iter().filter(|cut| cut.is_down(now)).collect();
        let script = script(&self.table, &down, &state.down, |fault| {
            state.counted.contains(&fault)
        });
        self.run(state, &script)
            .map_err(|error| TargetError(format!("cannot cut links: {error}")))?;
        state.down = down.iter().map(|cut| cut.rule.fault).collect();
        state.counted.extend(&state.down);
        state.cuts = cuts;
        Ok(())
    }

    /// Toggles flapping cuts on schedule.
    fn flap(&self) {
        let mut state = self.state.lock();
        while !state.is_over {
            let now = Instant::now();
            let down: Vec<u64> = state
                .cuts
                .iter()
                .filter(|cut| cut.is_down(now))
                .map(|cut| cut.rule.fault)
                .collect();
            if down != state.down {
                let cuts = state.cuts.clone();
                // On failure the old state remains until the next change retries.
                self.apply(&mut state, cuts, now).or_warn("flap a cut");
            }
            let waits = state.cuts.iter().filter_map(|cut| cut.until_change(now));
            match waits.min() {
                Some(wait) => _ = self.changed.wait_for(&mut state, wait),
                None => self.changed.wait(&mut state),
            }
        }
    }

    /// How many packets a fault's counter has counted.
    fn counter(&self, fault: u64) -> Option<u64> {
        let counter = format!("fault{fault}");
        let table = self.table.name.split(' ');
        let args: Vec<&str> = ["list", "counter"].into_iter().chain(table).collect();
        let listed = self.nft(&[&args[..], &[&counter]].concat()).ok()?;
        let mut words = listed.split_whitespace();
        words.find(|word| *word == "packets")?;
        words.next()?.parse().ok()
    }

    /// Runs a script as one transaction, and returns once it has taken effect.
    ///
    /// `nft` exits up to 20 ms later, because the kernel waits until removed objects are out of
    /// use. To avoid that wait, each transaction adds a marker object, which `nft` echoes as soon
    /// as it commits.
    fn run(&self, state: &mut State, script: &str) -> Result<(), SystemCall> {
        state
            .exiting
            .retain_mut(|child| matches!(child.try_wait(), Ok(None)));
        let table = &self.table.name;
        let mark = |number: u64| format!("counter {table} done{number}");
        let mut markers = state.markers.clone();
        let added = mark(markers.end);
        let mut script = format!("{script}add {added}\n");
        // Delete old markers only along with cuts. A transaction that only adds then does not delay
        // the next one.
        if !state.down.is_empty() {
            let old = markers.clone();
            script.extend(old.map(|number| format!("delete {}\n", mark(number))));
            markers.start = markers.end;
        }
        markers.end += 1;
        let mut child = self.spawn(&["--echo", "--file", "-"], &script)?;
        let echoed = child.stdout.take().map(BufReader::new);
        let mut lines = echoed.into_iter().flat_map(BufRead::lines);
        if lines.any(|line| line.is_ok_and(|line| line.contains(&added))) {
            state.exiting.push(child);
        } else {
            self.outcome(child)?;
        }
        state.markers = markers;
        Ok(())
    }

    fn nft(&self, args: &[&str]) -> Result<String, SystemCall> {
        self.outcome(self.spawn(args, "")?)
    }

    fn spawn(&self, args: &[&str], input: &str) -> Result<Child, SystemCall> {
        let spawn = || -> std::io::Result<_> {
            // The child inherits this thread's network namespace.
            let mut child = self
                .nft
                .command()
                .args(args)
                .stdin(Stdio::piped())
                .stdout(Stdio::piped())
                .stderr(Stdio::piped())
                .spawn()?;
            if let Some(mut stdin) = child.stdin.take() {
                stdin.write_all(input.as_bytes())?;
            }
            Ok(child)
        };
        self.entrance.run(spawn)?.call(self.action())
    }

    fn outcome(&self, child: Child) -> Result<String, SystemCall> {
        let output = child.wait_with_output().call(self.action())?;
        if output.status.success() {
            return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
        }
        let message = String::from_utf8_lossy(&output.stderr);
        let message = message.lines().next().unwrap_or_default();
        let action = format!("{}, which said: {message}", self.action());
        Err(SystemCall::new(action, nix::errno::Errno::EINVAL))
    }

    fn action(&self) -> String {
        "run nft".to_owned()
    }
}

impl Cut {
    fn flap_period(&self) -> Option<Duration> {
        match self.rule.treatment {
            Treatment::Cut { flap_period_ms } if flap_period_ms > 0 => {
                Some(Duration::from_millis(flap_period_ms))
            }
            _ => None,
        }
    }

    /// Whether it drops packets at this moment: always, or in the first half of its period.
    fn is_down(&self, now: Instant) -> bool {
        self.flap_period().is_none_or(|period| {
            let into = now.duration_since(self.since).as_nanos() % period.as_nanos();
            into < period.as_nanos().div_ceil(2)
        })
    }

    fn until_change(&self, now: Instant) -> Option<Duration> {
        let period = self.flap_period()?;
        let into = now.duration_since(self.since).as_nanos() % period.as_nanos();
        let half = period.as_nanos().div_ceil(2);
        let next = if into < half { half } else { period.as_nanos() };
        Some(Duration::from_nanos(
            u64::try_from(next - into).unwrap_or(u64::MAX),
        ))
    }
}

/// Builds the transaction that replaces the `old` cuts with `down`.
fn script(
    Table {
        name: table, mark, ..
    }: &Table,
    down: &[&Cut],
    old: &[u64],
    is_counted: impl Fn(u64) -> bool,
) -> String {
    use std::fmt::Write;
    let mut script = format!("flush chain {table} cuts\n");
    for fault in old {
        let _ = writeln!(script, "delete set {table} links{fault}");
    }
    for Cut { rule, pairs, .. } in down {
        let fault = rule.fault;
        if !is_counted(fault) {
            let _ = writeln!(script, "add counter {table} fault{fault}");
        }
        let set = format!("{table} links{fault}");
        let _ = writeln!(script, "add set {set} {{ type ipv4_addr . ipv4_addr; }}");
        let pairs: Vec<String> = pairs
            .iter()
            .map(|(from, to)| format!("{from} . {to}"))
            .collect();
        let _ = writeln!(script, "add element {set} {{ {} }}", pairs.join(", "));
        let ports: Vec<String> = rule.ports.iter().map(u16::to_string).collect();
        let ports = ports.join(", ");
        let filters = if ports.is_empty() {
            vec![String::new()]
        } else {
            // Count a packet once even if both of its ports match.
            vec![
                format!("meta l4proto {{ tcp, udp }} th dport {{ {ports} }}"),
                format!(
                    "meta l4proto {{ tcp, udp }} th dport != {{ {ports} }} th sport {{ {ports} }}"
                ),
            ]
        };
        for filter in filters {
            let _ = writeln!(
                script,
                "add rule {table} cuts ip saddr . ip daddr @links{fault} {filter} counter \
                 name fault{fault} meta mark set {mark:#x}"
            );
        }
    }
    script
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cut(fault: u64, ports: Vec<u16>, flap_period_ms: u64, since: Instant) -> Cut {
        let treatment = Treatment::Cut { flap_period_ms };
        let links = Vec::new();
        let rule = Rule {
            fault,
            links,
            ports,
            treatment,
        };
        let host = |last| Ipv4Addr::new(10, 77, 0, last);
        Cut {
            rule: Arc::new(rule),
            pairs: vec![(host(1), host(2)), (host(2), host(1))],
            since,
        }
    }

    #[test]
    fn a_swap_is_one_script() {
        let now = Instant::now();
        let (plain, of_ports) = (cut(3, vec![], 0, now), cut(4, vec![7, 8], 0, now));
        let table = Table::of_bridge();
        let script = script(&table, &[&plain, &of_ports], &[2, 3], |fault| fault == 3);
        let lines: Vec<&str> = script.lines().collect();
        let pairs = "{ 10.77.0.1 . 10.77.0.2, 10.77.0.2 . 10.77.0.1 }";
        let set = "{ type ipv4_addr . ipv4_addr; }";
        let rule = "add rule bridge whitewater cuts ip saddr . ip daddr";
        let ports = "meta l4proto { tcp, udp } th dport";
        assert_eq!(
            lines,
            [
                "flush chain bridge whitewater cuts",
                "delete set bridge whitewater links2",
                "delete set bridge whitewater links3",
                &format!("add set bridge whitewater links3 {set}"),
                &format!("add element bridge whitewater links3 {pairs}"),
                &format!("{rule} @links3  counter name fault3 meta mark set 0x77"),
                "add counter bridge whitewater fault4",
                &format!("add set bridge whitewater links4 {set}"),
                &format!("add element bridge whitewater links4 {pairs}"),
                &format!(
                    "{rule} @links4 {ports} {{ 7, 8 }} counter name fault4 meta mark set 0x77"
                ),
                &format!(
                    "{rule} @links4 {ports} != {{ 7, 8 }} th sport {{ 7, 8 }} counter name fault4 \
                     meta mark set 0x77"
                ),
            ]
        );
    }

    #[test]
    fn a_flapping_cut_changes_twice_in_each_period() {
        let since = Instant::now();
        let cut = cut(1, vec![], 11, since);
        for (into_us, is_down, wait_us) in [
            (0, true, 5_500),
            (5_499, true, 1),
            (5_500, false, 5_500),
            (11_000, true, 5_500),
        ] {
            let now = since + Duration::from_micros(into_us);
            assert_eq!(cut.is_down(now), is_down, "{into_us}");
            assert_eq!(
                cut.until_change(now),
                Some(Duration::from_micros(wait_us)),
                "{into_us}"
            );
        }
        let steady = self::cut(1, vec![], 0, since);
        assert!(steady.is_down(since) && steady.until_change(since).is_none());
    }
}
