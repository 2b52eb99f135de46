//! Aims the faults of a schedule at groups, and at single programs of their nodes.

#[cfg(test)]
mod tests;

use super::{Alias, Condition, Planned, Schedule, alias};
use crate::aim::{Aim, Group, Prepared, Reach};
use crate::kinds::common::Draws;
use crate::kinds::{Action, Kind, Partition};
use crate::target::Name;

impl Kind {
    /// Returns whether it goes through the system's own interfaces, which a run has only for its
    /// main group.
    fn needs_main_group(self) -> bool {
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
    /// Returns the field of a fault that does not fit the groups, and why.
    pub(super) fn reach_problem(
        &self,
        planned: &Planned,
        groups: &[Group],
    ) -> Option<(&'static str, String)> {
        let (reach, kind) = (&planned.reach, planned.action.kind());
        let names = Vec::from_iter(groups.iter().filter_map(|it| it.name.clone()));
        let Some(own) = reach.own(groups) else {
            let name = reach.group.as_deref().unwrap_or_default();
            return Some(("group", unknown("group", name, &names)));
        };
        let programs = Vec::from_iter(own.programs.iter().map(|it| it.0.clone()));
        let is_foreign = |node: &&Name| {
            !own.nodes.contains(node) && groups.iter().any(|it| it.nodes.contains(node))
        };
        let leaders = (planned.alternatives())
            .filter(|condition| matches!(condition, Condition::Leads(_)))
            .filter_map(Condition::node);
        let others = self
            .faults
            .iter()
            .filter(|it| it.reach.group != reach.group);
        let mut their_labels = others.flat_map(|it| &it.order).filter_map(label);
        let is_own = |their: &&str| planned.order.iter().any(|it| label(it) == Some(their));
        Some(
            if let Some(name) = reach.with.iter().find(|it| !names.contains(it)) {
                ("with", unknown("group", name, &names))
            } else if !reach.with.is_empty()
                && matches!(planned.action.fault().aim(), Aim::Nodes(_))
            {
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
            } else if let Some(node) = planned.order.iter().chain(leaders).find(is_foreign) {
                (
                    "group",
                    format!(
                        "{node} is of another group, and a fault knows only the roles of its own"
                    ),
                )
            } else {
                let label = their_labels.find(is_own)?;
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
