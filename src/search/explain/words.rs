//! Names the faults of a plan by kind and role, as in "a power loss of a majority".

use faults::aim::{Direction, Peers, Role, Shape};
use faults::kinds::{Action, Kind};
use faults::schedule::Planned;
use serde::Deserialize;

use crate::plan::format::Plan;

/// The parameters that many kinds of faults share.
#[derive(Default, Deserialize)]
pub(super) struct Aim {
    pub target: Option<Role>,
    shape: Option<Shape>,
    direction: Option<Direction>,
    peers: Option<Peers>,
    /// That of a command or a failpoint.
    #[serde(alias = "point")]
    name: Option<String>,
}

impl Aim {
    pub(crate) fn of(action: &Action) -> Self {
        histories::from_value(&histories::to_value(action)).unwrap_or_default()
    }
}

/// Names each fault of the schedule.
pub(super) fn faults(plan: &Plan) -> Vec<String> {
    plan.schedule
        .faults
        .iter()
        .map(|fault| describe(fault, plan))
        .collect()
}

pub(super) fn has_roles(plan: &Plan) -> bool {
    plan.maelstrom.is_none()
        && plan.system.definition().is_ok_and(|definition| {
            definition.roles.is_some()
                || definition.infers_leader() && plan.system.main_count() >= 3
        })
}

/// Returns whether a fault hits only the node that leads when it begins.
pub(super) fn is_at_leader(fault: &Planned, plan: &Plan) -> bool {
    let aim = Aim::of(&fault.action);
    has_roles(plan)
        && match (aim.shape, aim.target) {
            (Some(Shape::LeaderAlone), _) | (None, Some(Role::Leader)) => true,
            (Some(Shape::One), _) | (None, Some(Role::One)) => {
                alias(fault, plan) == Some(("leader", None))
            }
            _ => false,
        }
}

/// Returns the role in a fault's first alias, and the place of the earlier fault that has bound it.
fn alias<'a>(fault: &'a Planned, plan: &Plan) -> Option<(&'a str, Option<usize>)> {
    let (role, label) = fault.order.first()?.split_once('@')?;
    let mut earlier = plan
        .schedule
        .faults
        .iter()
        .take_while(|other| other.id != fault.id);
    Some((
        role,
        earlier.position(|other| {
            other
                .order
                .iter()
                .any(|name| name.split_once('@').is_some_and(|(_, own)| own == label))
        }),
    ))
}

/// Names the node that comes first in a fault's order.
fn first_node(fault: &Planned, plan: &Plan) -> String {
    let is_first_of =
        |place: usize| plan.schedule.faults[place].order.first() == fault.order.first();
    match alias(fault, plan) {
        Some(("logger", _)) | None => "one node".to_owned(),
        Some(("leader", None))
            if plan
                .system
                .definition()
                .is_ok_and(|definition| definition.infers_leader()) =>
        {
            "the inferred leader".to_owned()
        }
        Some(("leader", None)) => "the leader".to_owned(),
        Some((_, None)) => "a follower".to_owned(),
        Some(("leader", Some(place))) => format!("the node that led at ({})", place + 1),
        Some((_, Some(place))) if is_first_of(place) => format!("the follower of ({})", place + 1),
        Some((_, Some(place))) => format!("a node that followed at ({})", place + 1),
    }
}

fn describe(fault: &Planned, plan: &Plan) -> String {
    let (aim, kind) = (Aim::of(&fault.action), fault.action.kind());
    let mut nodes = match (aim.shape, aim.target) {
        _ if is_at_leader(fault, plan) => "the leader".to_owned(),
        (Some(Shape::MajorityMinority), _) if has_roles(plan) => {
            "a minority with the leader".to_owned()
        }
        (Some(Shape::MajorityMinority | Shape::MinorityThird), _)
        | (None, Some(Role::Minority)) => "a minority".to_owned(),
        (Some(Shape::Halves), _) => "half of the nodes".to_owned(),
        (Some(Shape::Bridge | Shape::MajoritiesRing), _) | (None, None) => "the cluster".to_owned(),
        (None, Some(Role::Follower)) if has_roles(plan) => "a follower".to_owned(),
        (None, Some(Role::Followers)) => "all followers".to_owned(),
        (None, Some(Role::Majority)) => "a majority".to_owned(),
        (None, Some(Role::All)) => "all nodes".to_owned(),
        _ => first_node(fault, plan),
    };
    nodes.extend(fault.reach.group.iter().map(|group| format!(" in {group}")));
    nodes.extend(
        fault
            .reach
            .program
            .iter()
            .map(|program| format!(" (only {program})")),
    );
    nodes.extend((aim.peers == Some(Peers::Clients)).then_some(" from the clients"));
    nodes.extend(
        aim.direction
            .filter(|direction| *direction != Direction::Both)
            .map(|direction| format!(" ({direction}bound)")),
    );
    let noun = |name: &str| name.replace('-', " ");
    match (&fault.action, aim.shape, aim.name) {
        (Action::Partition(_), Some(Shape::Star), _) => {
            format!("a partition in which the others reach only {nodes}")
        }
        (Action::Partition(_), Some(shape @ (Shape::Bridge | Shape::MajoritiesRing)), _) => {
            format!("a {shape} partition of {nodes}")
        }
        (Action::Partition(cut), ..) if cut.flap_period_ms > 0 => {
            format!("a flapping partition of {nodes}")
        }
        (Action::Partition(_), ..) => format!("a partition that isolates {nodes}"),
        (Action::CrashPoint(point), ..) => {
            let moment = if point.later > 0 {
                "soon after"
            } else {
                point.moment.name()
            };
            format!(
                "a {} of {nodes} {moment} `{}`",
                noun(point.crash.name()),
                point.point().access
            )
        }
        (.., Some(name)) => format!("the {kind} `{name}` on {nodes}"),
        _ if matches!(
            kind,
            Kind::Kill
                | Kind::Pause
                | Kind::Restart
                | Kind::Reboot
                | Kind::PowerLoss
                | Kind::CrashLoop
        ) =>
        {
            format!("a {} of {nodes}", noun(kind.name()))
        }
        _ => format!("the fault `{kind}` on {nodes}"),
    }
}
