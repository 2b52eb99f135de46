//! Counts the exits that a restart followed, and finds crash loops among them.

use std::collections::BTreeMap;

use checkers::results::{Check, Concern};
use histories::FaultSpan;

use super::NAME;
use crate::judge::crashes::{Incident, Standing};
use crate::judge::spans::overlaps;
use crate::units::{NS_PER_MS, amount, span};

/// How many different exits of a node are quoted.
const QUOTED_MAX: usize = 3;

/// The restarts of each node.
#[derive(Default)]
pub(super) struct Restarts {
    nodes: BTreeMap<String, Exits>,
    /// The first loop far from any fault, and the first near one, each with its time.
    loops: [Option<(String, u64)>; 2],
}

#[derive(Default)]
struct Exits {
    count: u64,
    /// How many came before the cluster was ready, and how many a fault explains.
    early: u64,
    excused: u64,
    /// The times of the latest row of other exits.
    row_ns: Vec<u64>,
    quoted: Vec<String>,
}

impl Restarts {
    pub(crate) fn among(incidents: &[Incident<'_>], faults: &[FaultSpan]) -> Self {
        let mut restarts = Restarts::default();
        for incident in incidents {
            restarts.add(incident, faults);
        }
        restarts
    }

    /// Takes in the next exit of the run, if a restart followed it.
    fn add(&mut self, incident: &Incident<'_>, faults: &[FaultSpan]) {
        let (exit, at_ns) = (&incident.note, incident.at_ns);
        let is_excused = incident.standing >= Standing::Fault;
        let Some(restarted) = exit.restarted else {
            return;
        };
        let exits = self.nodes.entry(exit.node.clone()).or_default();
        exits.count += 1;
        exits.early += u64::from(restarted.is_early);
        exits.excused += u64::from(is_excused);
        if incident.is_counted_as_restart()
            && exits.quoted.len() < QUOTED_MAX
            && !exits.quoted.contains(&exit.text)
        {
            exits.quoted.push(exit.text.clone());
        }
        if restarted.is_early || is_excused {
            return;
        }
        let gap_ns = restarted.loop_gap_ms.saturating_mul(NS_PER_MS);
        if (exits.row_ns.last()).is_some_and(|last| at_ns.saturating_sub(*last) > gap_ns) {
            exits.row_ns.clear();
        }
        exits.row_ns.push(at_ns);
        let length = usize::try_from(restarted.loop_exits).unwrap_or(usize::MAX);
        let first = exits.row_ns.len().checked_sub(length);
        if let Some(first_ns) = first.and_then(|first| exits.row_ns.get(first)) {
            // A node may exit until its cluster is back, and rely on its supervisor for that.
            let is_near = |fault| overlaps(fault, first_ns.saturating_sub(gap_ns), at_ns);
            let (node, took) = (&exit.node, span(at_ns.saturating_sub(*first_ns)));
            self.loops[usize::from(faults.iter().any(is_near))].get_or_insert_with(|| {
                let crash = String::from_iter(exit.crash.iter().map(|crash| format!(": {crash}")));
                (
                    format!("{node} was in a crash loop, with {length} exits in {took}{crash}"),
                    at_ns,
                )
            });
        }
    }

    /// Returns the time of the exit that completed the first loop far from any fault.
    pub(crate) fn violation_ns(&self) -> Option<u64> {
        self.loops[0].as_ref().map(|(_, at_ns)| *at_ns)
    }

    /// Returns the verdict on the worst crash loop, if there was one.
    pub(crate) fn worst_loop(&self) -> Option<Check> {
        let check = match &self.loops {
            [Some((reason, _)), _] => Check::invalid(NAME, reason).with_concern(Concern::Crash),
            [_, Some((reason, _))] => Check::unknown(NAME, format!("around a fault, {reason}")),
            _ => return None,
        };
        Some(check.with_hint(
            "the node's logs are in the run directory; `node.restart` says what a loop is",
        ))
    }

    /// Returns each node's count of restarts, and then its first exits.
    pub(crate) fn details(&self) -> impl Iterator<Item = String> {
        let counts = self.nodes.iter().map(|(node, exits)| {
            let mut line = format!("{node} was restarted after {}", amount(exits.count, "exit"));
            for (count, when) in [
                (exits.early, "while the cluster started"),
                (exits.excused, "under faults that may end a node"),
            ] {
                line.extend((count > 0).then(|| format!(", {count} {when}")));
            }
            line
        });
        counts.chain(self.nodes.values().flat_map(|it| it.quoted.clone()))
    }
}

#[cfg(test)]
mod tests {
    use checkers::Verdict::{Invalid, Unknown, Valid};

    use super::*;
    use crate::judge::tests::verdict;

    #[test]
    fn only_a_row_of_restarts_fails_a_run() {
        let step = |word| {
            let exit = |node, is_early| {
                let policy = format!("{{:loop_exits 3 :loop_gap_ms 5000 :is_early {is_early}}}");
                format!(
                    "node-exit {{:node :{node} :text :gone :last_errors [:no-space] :restarted {policy}}}"
                )
            };
            let fault = |kind, phase| format!("{kind} {{:id 1 :phase :{phase} :targets [:n1]}}");
            match word {
                "n1" | "n2" => exit(word, false),
                "early" => exit("n1", true),
                "last" => "node-exit {:node :n1 :text :gone}".to_owned(),
                "later" => "wait 6000".to_owned(),
                "heal" => fault("partition", "heal"),
                kind => fault(kind, "begin"),
            }
        };
        for (words, expected) in [
            ("n1 n1 n2 n2", Valid),
            ("n1 n2 n1 n1", Invalid),
            ("n1 n1 later n1 n1", Valid),
            ("early early early n1", Valid),
            ("n1 last", Unknown),
            ("disk-full n1 n1 n1", Valid),
            ("partition n1 n1 n1", Unknown),
            ("partition heal n1 n1 n1", Unknown),
            ("partition n1 n1 n1 heal later n1 n1 n1", Invalid),
            ("n1 n1 n1 partition", Invalid),
        ] {
            let steps = Vec::from_iter(words.split(' ').map(step)).join("\n");
            assert_eq!(verdict(NAME, &steps), Some(expected), "{words}");
        }
    }
}
