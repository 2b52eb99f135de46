//! Who led at each time.

use histories::FaultSpan;

use crate::judge::roles::{State, states};
use crate::notes::roles::{Leader, Roles};

/// Returns the changes of leader. A leader that is down leads no more, noticed or not.
pub(super) fn leaders(roles: &Roles, faults: &[FaultSpan]) -> Vec<Leader> {
    let (mut all, mut known) = (Vec::new(), std::collections::HashMap::new());
    for (place, leader) in roles.leaders.iter().enumerate() {
        all.push(leader.clone());
        let Some(node) = &leader.node else { continue };
        let until_ns = roles.leaders.get(place + 1).map_or(u64::MAX, |it| it.at_ns);
        let states = known
            .entry(node)
            .or_insert_with(|| states(node, roles, &[], faults));
        for &(at_ns, state, term) in states
            .iter()
            .filter(|it| (leader.at_ns..until_ns).contains(&it.0))
        {
            let is_led = all.last().is_some_and(|it| it.node.is_some());
            if (state == State::Down && is_led) || (state == State::Leader && !is_led) {
                let node = (!is_led).then(|| node.clone());
                all.push(Leader { at_ns, node, term });
            }
        }
    }
    all.dedup_by_key(|it| (it.node.clone(), it.term));
    all
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::judge::story::Story;

    #[test]
    fn a_stopped_node_leads_no_longer_than_it_runs() {
        let history = Story::run("raft-kv", "register", "", &[]).tell(
            "
            leader {:leader :n1 :term 1}
            role {:node :n1 :leads true :term 1}
            pause {:id 1 :phase :inject :targets [:n1]}
            pause {:id 1 :phase :heal :targets [:n1]}
            kill {:id 2 :phase :inject :targets [:n1] :parameters {:program :proxy}}
            kill {:id 3 :phase :inject :targets [:n1] :effective false}
            power-loss {:id 4 :phase :inject :targets [:n1] :effective false}
            power-loss {:id 4 :phase :heal :targets [:n1]}
            role {:node :n1 :leads true :term 1}
            kill {:id 5 :phase :inject :targets [:n1]}
            role {:node :n1 :silent :refused}
            leader {:leader nil}
            kill {:id 5 :phase :heal :targets [:n1]}
            ",
        );
        let (roles, faults) = (Roles::of(&history), history.faults());
        let step = |at_ns: u64| at_ns / 100_000_000;
        let states = states("n1", &roles, &[], &faults).into_iter();
        let states =
            Vec::from_iter(states.map(|(at_ns, state, _)| format!("{} {state:?}", step(at_ns))));
        assert_eq!(
            states.join(", "),
            "2 Leader, 3 Paused, 4 Leader, 7 Down, 8 Unknown, 9 Leader, 10 Down, 13 Silent"
        );
        let leaders = leaders(&roles, &faults).into_iter();
        let leaders = Vec::from_iter(leaders.map(|it| (step(it.at_ns), it.node.is_some())));
        assert_eq!(leaders, [(1, true), (7, false), (9, true), (10, false)]);
    }
}
