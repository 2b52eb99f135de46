//! What a definition leaves out, and which scenarios, states and checks that costs.

pub(crate) mod checks;

use std::collections::BTreeMap;

use faults::kinds::Kind;
use faults::scenario::{Scenario, State};
use faults::schedule::Event;
use faults::target::Purpose;
use systems::definition::{Definition, Setting};

/// Longer election timeouts make a campaign idle for most of its time.
const SHORT_ELECTION_MS: u64 = 500;

/// A part of a definition that Whitewater can use, and the cost of lacking it.
pub(crate) struct Lack {
    /// The field to add.
    pub field: &'static str,
    /// What is lost, besides scenarios and states.
    pub cost: &'static str,
    /// The states that no history shows without it.
    pub states: &'static [State],
    is_lacking: fn(&Definition) -> bool,
    prevents: fn(Scenario) -> bool,
}

const NOTHING: Lack = Lack {
    field: "",
    cost: "",
    states: &[],
    is_lacking: |_| false,
    prevents: |_| false,
};

/// The lacks of any system.
const OF_ALL: &[Lack] = &[
    Lack {
        field: "[roles]",
        cost: "the leader is only inferred, and the checks terms and liveness have no roles to go by",
        states: &[State::ElectionFailed],
        is_lacking: |it| it.roles.is_none(),
        ..NOTHING
    },
    Lack {
        field: "[replicas]",
        cost: "the nodes' states are compared by reads alone, at the end",
        is_lacking: |it| it.replicas.is_none(),
        ..NOTHING
    },
    Lack {
        field: "replicas.position",
        cost: "digests cannot be compared while clients write",
        is_lacking: |it| it.replicas.as_ref().is_some_and(|it| it.position.is_none()),
        ..NOTHING
    },
];

/// The lacks of a system that elects a leader.
const OF_ELECTING: &[Lack] = &[
    Lack {
        field: "roles.term",
        cost: "the check terms has no polled terms",
        states: &[State::ElectionFailed],
        is_lacking: |it| it.roles.as_ref().is_some_and(|it| it.term.is_none()),
        ..NOTHING
    },
    Lack {
        field: "roles.term_is_kept",
        cost: "forgotten terms go unnoticed; set it only for a Raft node's current term",
        is_lacking: |it| it.roles.as_ref().is_some_and(|it| !it.term_is_kept) && !it.is_traced(),
        ..NOTHING
    },
    Lack {
        field: "timing.election_ms",
        cost: "a campaign must measure it first, and `run` uses no scenarios",
        is_lacking: |it| it.timing.election_ms.is_none(),
        ..NOTHING
    },
    Lack {
        field: "timing.snapshot_writes",
        cost: "scenarios cannot tell how many writes make a snapshot",
        is_lacking: |it| it.timing.snapshot_writes.is_none(),
        ..NOTHING
    },
    Lack {
        field: "vary.nodes with 5",
        cost: "bugs that need two faulty nodes",
        is_lacking: |it| it.vary.nodes.iter().max().unwrap_or(&it.nodes) < &5,
        prevents: |it| !it.fits(&all_kinds_but(|_| false), 3),
        ..NOTHING
    },
    Lack {
        field: "vary.options with an election timeout of 500 ms or less",
        cost: "a campaign runs fewer scenarios in its time",
        is_lacking: |it| shortest_election_ms(it).is_some_and(|ms| ms > SHORT_ELECTION_MS),
        ..NOTHING
    },
    Lack {
        field: "events.leader",
        cost: "a leader between two polls goes unnoticed",
        is_lacking: |it| !it.shows(Event::Leader),
        ..NOTHING
    },
    Lack {
        field: "events.vote",
        cost: "a second vote in a term goes unnoticed",
        states: &[State::VoterRestarted],
        is_lacking: |it| !it.shows(Event::Vote),
        ..NOTHING
    },
    Lack {
        field: "events.snapshot_begun",
        cost: "faults hit the transfer of a snapshot only by chance",
        states: &[State::SnapshotInterrupted],
        is_lacking: |it| !it.shows(Event::SnapshotBegun),
        ..NOTHING
    },
    Lack {
        field: "events.snapshot_installed",
        cost: "crashes follow a received snapshot only by chance",
        states: &[State::SnapshotInstalled, State::SnapshotInterrupted],
        is_lacking: |it| !it.shows(Event::SnapshotInstalled),
        ..NOTHING
    },
    Lack {
        field: "[members]",
        cost: "no change of members",
        is_lacking: |it| it.members.is_none(),
        prevents: |it| needs(it, Kind::needs_membership),
        ..NOTHING
    },
    Lack {
        field: "members.requests.join_args",
        cost: "no node is replaced",
        is_lacking: |it| it.members.is_some() && it.join_args().is_none(),
        prevents: |it| needs(it, Kind::empties_nodes),
        ..NOTHING
    },
    Lack {
        field: "members.requests.learner",
        cost: "no node gets its vote back while it is cut off",
        is_lacking: |definition| {
            definition.members.is_some() && !definition.readmits() && !definition.has_learners()
        },
        prevents: |scenario| scenario == Scenario::UnheardPromotion,
        ..NOTHING
    },
    Lack {
        field: "a command with does = \"transfer\"",
        cost: "leadership is handed over only if an unmarked command does that",
        states: &[State::TransferAsked],
        is_lacking: |it| !has_command(it, &[Purpose::Transfer]),
        prevents: |it| it.aim() == State::TransferAsked,
    },
    Lack {
        field: "a command with does = \"snapshot\" or \"compact\"",
        cost: "snapshots are forced only if an unmarked command does that",
        is_lacking: |it| !has_command(it, &[Purpose::Snapshot, Purpose::Compact]),
        prevents: |it| it.aim() == State::CommandRan,
        ..NOTHING
    },
];

impl Lack {
    /// Returns what a definition lacks.
    pub(crate) fn all_of(definition: &Definition) -> impl Iterator<Item = &'static Lack> {
        let may_elect = may_elect(definition, definition.nodes);
        let of_electing = OF_ELECTING.iter().filter(move |_| may_elect);
        let all = OF_ALL.iter().chain(of_electing);
        all.filter(|lack| (lack.is_lacking)(definition))
    }

    /// Returns the scenarios that cannot be played without it.
    pub(crate) fn scenarios(&self, definition: &Definition) -> Vec<Scenario> {
        let offers = definition.offered_commands();
        // An unmarked command is tried for every purpose.
        let is_tried = |it: &Scenario| !it.finds_command(&[]) && it.finds_command(&offers);
        let all = super::scenarios::built_in();
        all.filter(|it| (self.prevents)(*it) && !is_tried(it))
            .collect()
    }
}

fn may_elect(definition: &Definition, nodes: u64) -> bool {
    definition.has_elections() || definition.infers_leader() && nodes >= 3
}

fn all_kinds_but(is_left_out: fn(Kind) -> bool) -> BTreeMap<Kind, u32> {
    let kinds = Kind::ALL.iter().filter(|it| !is_left_out(**it));
    kinds.map(|kind| (*kind, 1)).collect()
}

/// Returns whether a scenario needs one of these kinds of faults.
fn needs(scenario: Scenario, is_among: fn(Kind) -> bool) -> bool {
    !scenario.fits(&all_kinds_but(is_among), 5)
}

fn has_command(definition: &Definition, purposes: &[Purpose]) -> bool {
    let mut declared = definition.commands.values().filter_map(|it| it.does);
    declared.any(|it| purposes.contains(&it))
}

/// Returns the shortest election timeout that a campaign can choose, if the definition tells it.
fn shortest_election_ms(definition: &Definition) -> Option<u64> {
    let listed = match &definition.timing.election_ms {
        Some(Setting::Option { option, .. }) => definition.vary.options.get(option),
        _ => None,
    };
    let listed = listed.into_iter().flatten();
    let usual = definition.timing_with(&BTreeMap::new(), None).ok()??;
    let shortest = listed.filter_map(|it| it.parse().ok()).min();
    Some(shortest.unwrap_or(usual.election_ms))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns each lack of a minimal definition with these tables, and the scenarios that it costs.
    fn lacks(tables: &str) -> Vec<(&'static str, Vec<Scenario>)> {
        let text = format!(
            "name = 'a'\nports.client = 1\nprogram.candidates = ['a']\nclient.raft-kv = {{}}\n\
             options.wait.default = '1000'\n{tables}\n[node]"
        );
        let definition = Definition::parse(&text).expect(tables);
        let lacks = Lack::all_of(&definition);
        (lacks.map(|it| (it.field, it.scenarios(&definition)))).collect()
    }

    #[test]
    fn each_part_that_is_added_takes_away_its_lack() {
        assert_eq!(
            lacks("nodes = 1"),
            [("[roles]", vec![]), ("[replicas]", vec![])]
        );
        let mut tables = "roles.ask.http.path = '/'\nroles.leads.pointer = '/a'".to_owned();
        for (part, field, scenario) in [
            ("roles.term.pointer = '/b'", "roles.term", None),
            ("roles.term_is_kept = true", "roles.term_is_kept", None),
            (
                "replicas.ask.http.path = '/'\nreplicas.digest.pointer = '/d'",
                "[replicas]",
                None,
            ),
            ("replicas.position.pointer = '/c'", "replicas.pos", None),
            ("timing.election_ms.option = 'wait'", "timing.ele", None),
            ("timing.snapshot_writes = 9", "timing.snap", None),
            ("vary.options.wait = ['900', '300']", "vary.options", None),
            ("vary.nodes = [3, 5]", "vary.nodes", Some("split-vote")),
            ("events.leader = 'a'", "events.leader", None),
            (
                "events.vote = '(?<candidate>a)(?<term>1)'",
                "events.v",
                None,
            ),
            ("events.snapshot_begun = 'a'", "events.snapshot_b", None),
            ("events.snapshot_installed = 'a'", "events.snapshot_i", None),
            ("members.raft-kv = {}", "[members]", Some("replaced-node")),
            (
                "commands.a = { does = 'transfer', command = ['a'] }",
                "a command with does = \"transfer",
                Some("quick-transfers"),
            ),
            (
                "commands.b = { does = 'compact', command = ['a'] }",
                "a command",
                Some("forced-snapshot"),
            ),
        ] {
            let find = |tables: &str| lacks(tables).into_iter().find(|it| it.0.starts_with(field));
            let (found, lost) = find(&tables).expect(part);
            let lost = Vec::from_iter(lost.iter().map(|it| it.name()));
            assert!(
                scenario.map_or(lost.is_empty(), |it| lost.contains(&it)),
                "{part}"
            );
            assert!(!lost.contains(&"failover"), "{part}");
            tables = format!("{tables}\n{part}");
            assert!(lacks(&tables).iter().all(|it| it.0 != found), "{part}");
        }
        assert_eq!(lacks(&tables), []);
    }
}
