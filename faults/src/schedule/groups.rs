//! Aims the faults of a schedule at groups, and at single programs of their nodes.

use std::collections::{BTreeMap, BTreeSet};

use super::{Alias, Condition, Planned, Schedule, alias};
use crate::aim::{Aim, Group, Prepared, Reach};
use crate::kinds::common::Draws;
use crate::kinds::{Action, Kind, Partition};
use crate::target::Name;

impl Kind {
    /// Returns whether it goes through the system's own interfaces, which a run has only for its
    /// main group.
    pub(crate) fn needs_main_group(self) -> bool {
        self.needs_membership()
            || self.needs_commands()
            || self.needs_versions()
            || self.needs_failpoints()
    }

    fn can_hit_one_program(self) -> bool {
        matches!(self, Kind::Kill | Kind::Pause)
    }
}

impl Planned {
    /// Chooses the fault's group if it names none, and returns it.
    pub(super) fn settle_group<'a>(&mut self, groups: &'a [Group]) -> Option<&'a Group> {
        if self.reach.group.is_none() {
            let of_node = |node: &Name| groups.iter().find(|it| it.nodes.contains(node));
            let named = self.order.iter().find_map(of_node);
            let group = named.or(groups.iter().find(|it| it.is_main))?;
            self.reach.group.clone_from(&group.name);
        }
        self.reach.own(groups)
    }

    /// Resolves its targets and links from an order of its group's nodes.
    pub(crate) fn prepare(
        &self,
        order: &[Name],
        leader: Option<&str>,
        groups: &[Group],
    ) -> Prepared {
        let (fault, reach) = (self.action.fault(), self.reach.clone());
        let mut order = order.to_vec();
        let programs = reach.own(groups).into_iter().flat_map(|it| &it.programs);
        for (_, nodes) in programs.filter(|it| Some(&it.0) == reach.program.as_ref()) {
            order.retain(|node| nodes.contains(node));
        }
        let leader = leader.filter(|leader| order.iter().any(|node| &**node == *leader));
        let mut prepared = match fault.aim() {
            Aim::Nodes(_) => fault.prepare(&order, leader),
            of_links => of_links.resolve_among(&order, leader, &reach.surroundings(groups)),
        };
        let others = groups.iter().filter(|it| it.name != reach.group);
        prepared.outside = others.flat_map(|it| it.nodes.clone()).collect();
        let choices = &mut prepared.choices;
        (choices.group, choices.program) = (reach.group, reach.program);
        (choices.with, choices.whole_group) = (reach.with, reach.whole_group);
        prepared
    }
}

impl Schedule {
    /// Returns the labels that the faults of several groups have.
    pub(super) fn shared_labels(&self) -> BTreeSet<&str> {
        let mut groups = BTreeMap::new();
        let labels = self.faults.iter().flat_map(|planned| {
            let labels = planned.order.iter().filter_map(label);
            labels.map(|label| (label, &planned.reach.group))
        });
        let shared =
            labels.filter(|(label, group)| groups.entry(*label).or_insert(*group) != group);
        shared.map(|(label, _)| label).collect()
    }
}

impl Planned {
    /// Returns the field of a fault that does not fit the groups, and why.
    pub(super) fn reach_problem(
        &self,
        groups: &[Group],
        shared_labels: &BTreeSet<&str>,
    ) -> Option<(&'static str, String)> {
        let (reach, kind) = (&self.reach, self.action.kind());
        let names = Vec::from_iter(groups.iter().filter_map(|it| it.name.clone()));
        let Some(own) = reach.own(groups) else {
            let name = reach.group.as_deref().unwrap_or_default();
            return Some(("group", unknown("group", name, &names)));
        };
        let programs = Vec::from_iter(own.programs.iter().map(|it| it.0.clone()));
        let is_foreign = |node: &&Name| {
            !own.nodes.contains(node) && groups.iter().any(|it| it.nodes.contains(node))
        };
        let leaders = (self.alternatives())
            .filter(|condition| matches!(condition, Condition::Leads(_)))
            .filter_map(Condition::node);
        Some(
            if let Some(name) = reach.with.iter().find(|it| !names.contains(it)) {
                ("with", unknown("group", name, &names))
            } else if !reach.with.is_empty() && matches!(self.action.fault().aim(), Aim::Nodes(_)) {
                ("with", format!("a {kind} acts on no links"))
            } else if reach.whole_group && (kind != Kind::Partition || names.len() < 2) {
                (
                    "whole_group",
                    "only a partition among groups has it; other faults have `target = \"all\"`"
                        .to_owned(),
                )
            } else if reach.program.is_some() && !kind.can_hit_one_program() {
                (
                    "program",
                    format!("only a kill or a pause hits one program, and this is a {kind}"),
                )
            } else if let Some(name) = reach.program.as_ref().filter(|it| !programs.contains(it)) {
                ("program", unknown("program", name, &programs))
            } else if kind.needs_main_group() && !own.is_main {
                let name = own.name.as_deref().unwrap_or_default();
                (
                    "group",
                    format!("a {kind} hits only the run's main group (hint: --group {name})"),
                )
            } else if let Some(node) = self.order.iter().chain(leaders).find(is_foreign) {
                (
                    "group",
                    format!(
                        "{node} is of another group, and a fault knows only the roles of its own"
                    ),
                )
            } else {
                let mut labels = self.order.iter().filter_map(label);
                let label = labels.find(|label| shared_labels.contains(label))?;
                (
                    "order",
                    format!("a fault of another group has the label @{label} too"),
                )
            },
        )
    }
}

fn label(name: &Name) -> Option<&str> {
    let of_logger = || alias::logger_label(name);
    Alias::parse(name).map(|it| it.label).or_else(of_logger)
}

fn unknown(what: &str, name: &str, known: &[Name]) -> String {
    match known {
        [] => format!("no {what} {name:?}: the definition names none"),
        known => format!("no {what} {name:?} (known: {})", known.join(", ")),
    }
}

/// Draws a fault of this kind for one of the groups, and leaves `draws` with that group's nodes.
/// Returns `None` if no group can take it.
pub(crate) fn draw<'a>(
    kind: Kind,
    groups: &'a [Group],
    draws: &mut Draws<'a>,
) -> Option<(Action, Reach)> {
    let takes_it =
        |it: &&Group| !it.spared.contains(&kind) && (it.is_main || !kind.needs_main_group());
    let mut fitting = Vec::from_iter(groups.iter().filter(takes_it));
    if fitting.len() > 1 {
        // The main group is hit twice as often as each other.
        fitting.extend(fitting.iter().copied().find(|it| it.is_main));
        draws.stream.shuffle(&mut fitting);
    }
    fitting.into_iter().find_map(|group| {
        draws.nodes = &group.nodes;
        let mut reach = Reach {
            group: group.name.clone(),
            ..Reach::default()
        };
        let action = match kind {
            Kind::Partition if groups.len() > 1 => partition(group, &mut reach, draws)?,
            _ => kind.draw(draws)?,
        };
        let is_on_all = |it: &&(Name, Vec<Name>)| it.1.len() == group.nodes.len();
        let programs = Vec::from_iter(group.programs.iter().filter(is_on_all));
        if kind.can_hit_one_program() && !programs.is_empty() && draws.stream.chance(1, 3) {
            reach.program = draws.stream.pick(&programs).map(|it| it.0.clone());
        }
        Some((action, reach))
    })
}

/// Draws a cut of some nodes from all others, from their own group, or from a neighbouring group,
/// or a cut between two whole groups.
fn partition(group: &Group, reach: &mut Reach, draws: &mut Draws<'_>) -> Option<Action> {
    let neighbour = Vec::from_iter(draws.stream.pick(&group.neighbours).cloned());
    let drawn = Kind::Partition.draw(draws);
    let has_far_side = matches!(&drawn, Some(Action::Partition(it)) if it.shape.has_far_side());
    match draws.deal("partition groups", &[0, 1, 2, 3, 4])? {
        _ if drawn.is_none() => (reach.with, reach.whole_group) = (neighbour, true),
        0 => (reach.with, reach.whole_group) = (neighbour, true),
        1 if has_far_side => reach.with = neighbour,
        2 => reach.with.extend(group.name.clone()),
        _ => {}
    }
    let drawn = drawn.filter(|_| !reach.whole_group);
    drawn.or(Some(Action::Partition(Partition::default())))
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use super::*;
    use crate::schedule::{Agenda, Draw, Next, Observed, Rhythm};

    /// Three nodes `s1` to `s3`, the main group `d1` and `d2` with a program `guard`, and `p`.
    fn groups() -> Vec<Group> {
        let names = |text: &str| Vec::from_iter(text.split(' ').map(Name::from));
        let group = |name: &str, nodes, neighbours| Group {
            name: Some(name.into()),
            nodes: names(nodes),
            is_main: name == "db",
            neighbours: names(neighbours),
            programs: Vec::from_iter((name == "db").then(|| ("guard".into(), names(nodes)))),
            spared: Vec::from_iter((name == "store").then_some(Kind::Pause)),
        };
        vec![
            group("store", "s1 s2 s3", "db"),
            group("db", "d1 d2", "store proxy"),
            group("proxy", "p", "db"),
        ]
    }

    fn schedule(entries: &[&str]) -> Result<Schedule, String> {
        let read = |it: &&str| {
            toml::from_str(&format!(
                "at_ms = 1\nfor_ms = 9\n{}",
                it.replace("; ", "\n")
            ))
        };
        let mut schedule = Schedule::new(entries.iter().map(|it| read(it).expect(it)).collect());
        schedule.complete(1, &groups());
        let checked = schedule.validate(&groups(), 99);
        checked.map(|()| schedule).map_err(|it| it.to_string())
    }

    #[test]
    fn roles_are_those_of_the_group_and_links_lead_out_of_it() {
        let cut = "fault = 'partition'; direction = 'out'";
        for (entry, expected) in [
            ("fault = 'kill'; target = 'leader'", "d2:"),
            (
                "fault = 'kill'; target = 'all'; group = 'store'",
                "s1 s2 s3:",
            ),
            (
                "fault = 'kill'; target = 'majority'; order = ['s3', 's1']",
                "s1 s3:",
            ),
            (
                &format!("{cut}; shape = 'leader-alone'"),
                "d2: d1 p s1 s2 s3",
            ),
            (
                &format!("{cut}; shape = 'leader-alone'; with = 'store'"),
                "d2: s1 s2 s3",
            ),
            (
                &format!("{cut}; shape = 'leader-alone'; with = ['db', 'proxy']"),
                "d2: d1 p",
            ),
            (
                &format!("{cut}; whole_group = true; with = 'proxy'"),
                "d1 d2: p p",
            ),
            (
                &format!("{cut}; group = 'proxy'; peers = 'clients'"),
                "p: clients",
            ),
            (
                &format!("{cut}; shape = 'bridge'; order = ['s1', 's2']"),
                "s1: s3",
            ),
            (
                "fault = 'delay'; target = 'leader'; direction = 'out'; with = 'proxy'",
                "d2: p",
            ),
            ("fault = 'delay'; links = [['s1', 'd1']]", "d1 s1: d1"),
        ] {
            let planned = &schedule(&[entry]).expect(entry).faults[0];
            let mut prepared = planned.prepare(&planned.order, Some("d2"), &groups());
            let mut ends = Vec::from_iter(prepared.links.iter().map(|it| &*it.to));
            prepared.targets.sort();
            ends.sort_unstable();
            let found = format!("{}: {}", prepared.targets.join(" "), ends.join(" "));
            assert_eq!(found.trim(), expected, "{entry}");
        }
    }

    #[test]
    fn a_fault_that_would_miss_its_aim_is_refused() {
        for (entries, expected) in [
            (
                &["fault = 'kill'; group = 'bd'"][..],
                "known: store, db, proxy",
            ),
            (
                &["fault = 'kill'; group = 'db'; order = ['s1']"],
                "s1 is of another group",
            ),
            (
                &["fault = 'kill'; until = 's1 leads'"],
                "s1 is of another group",
            ),
            (&["fault = 'kill'; with = 'store'"], "acts on no links"),
            (&["fault = 'kill'; whole_group = true"], "only a partition"),
            (
                &["fault = 'kill'; target = 'minority'"],
                "nothing with 2 nodes",
            ),
            (
                &["fault = 'kill'; group = 'store'; program = 'guard'"],
                "names none",
            ),
            (
                &["fault = 'restart'; program = 'guard'"],
                "only a kill or a pause",
            ),
            (&["fault = 'command'; group = 'store'"], "--group store"),
            (
                &["fault = 'partition'; group = 'store'; shape = 'star'; with = 'db'"],
                "nothing",
            ),
            (
                &[
                    "fault = 'kill'; order = ['leader@a']",
                    "fault = 'kill'; order = ['leader@a', 's1']",
                ],
                "label @a",
            ),
        ] {
            let error = schedule(entries).expect_err(entries[0]);
            assert!(error.contains(expected), "{entries:?}: {error}");
        }
    }

    #[test]
    fn a_fault_waits_for_the_leaders_of_its_own_group() {
        let entry = "fault = 'kill'; group = 'store'; when = 'leader elected'";
        let schedule = schedule(&[entry]).unwrap();
        for (elected, expected) in [("db", Next::Look), ("store", Next::Inject(0))] {
            let mut observed = Observed::default();
            for group in ["db", "store"] {
                observed.groups.entry(group.into()).or_default().leaders =
                    u64::from(group == elected);
            }
            assert_eq!(
                Agenda::new(&schedule, Kind::ALL).next(5, &observed),
                expected
            );
        }
    }

    #[test]
    fn drawn_faults_are_valid_and_reach_every_group() {
        let (groups, mut seen) = (groups(), BTreeSet::new());
        let kinds = BTreeMap::from_iter(Kind::ALL.iter().map(|kind| (*kind, 1)));
        let kinds = BTreeMap::from_iter(kinds.into_iter().filter(|it| !it.0.needs_main_group()));
        for seed in 0..20 {
            let mut draw = Draw::new(seed, &kinds, &groups[1].nodes, 300_000, Rhythm::default());
            draw.groups = &groups;
            let schedule = Schedule::draw(&draw).unwrap();
            assert_eq!(schedule.validate(&groups, 300_000), Ok(()));
            for Planned { action, reach, .. } in schedule.faults {
                let group = reach.group.unwrap();
                assert!((action.kind(), &*group) != (Kind::Pause, "store"));
                seen.insert(group.to_string());
                seen.extend(reach.program.map(|it| it.to_string()));
                seen.extend(reach.with.iter().map(|it| format!("{group}-{it}")));
            }
        }
        let expected = "db db-db db-proxy db-store guard proxy proxy-db store store-db store-store";
        assert_eq!(Vec::from_iter(seen).join(" "), expected);
    }
}
