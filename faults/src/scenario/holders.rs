//! Scenarios in which committed writes depend on what one node recovers. Otherwise the leader would
//! refill a node that has dropped acknowledged entries, and nothing would show.

use super::script::Script;
use crate::aim::Role;
use crate::kinds::{Action, Kind};
use crate::target::Name;

impl Script<'_> {
    /// Commits writes on a bare majority and crashes `holder`. It returns to the nodes that lack them,
    /// while the others stay away. `nodes` has the leader first.
    pub(super) fn restart_as_sole_holder(&mut self, by: Kind, holder: &Name, nodes: &[Name]) {
        let mut others = nodes.to_vec();
        others.retain(|node| node != holder);
        let lagging = others.split_off(others.len() - self.minority());
        // Among an even number of nodes, any two majorities share two.
        let mut holders = others.split_off(self.minority());
        holders.insert(0, holder.clone());
        let away: Vec<_> = lagging.iter().map(|node| self.isolate(node)).collect();
        self.may_serve();
        // Only a few, because the next snapshot would save them anew.
        self.writes(2..=10);
        let mut down = Vec::new();
        for node in holders.chunks(1) {
            if self.has(Kind::CrashPoint) && self.one_in(3) {
                let crash = self.early_crash();
                let armed = self.begin(Action::CrashPoint(crash), node);
                self.fired(armed);
                down.push(armed);
            } else {
                down.push(self.stop(by, Role::One, node));
            }
        }
        for node in &others {
            self.isolate(node);
        }
        self.end_each(down.into_iter().chain(away));
        self.must_serve();
        self.serve();
    }
}

pub(super) fn sole_holder(script: &mut Script<'_>, by: Kind) {
    // What came just before decides how the holder has stored its entries.
    let has_restarted = script.one_in(3);
    if !has_restarted && script.one_in(2) {
        script.snapshot();
    }
    let nodes = script.aliases();
    let holder = &nodes[script.pick([0, 1, 1])];
    if has_restarted {
        script.bounce(by, Role::One, std::slice::from_ref(holder));
        script.all_follow();
    }
    script.restart_as_sole_holder(by, holder, &nodes);
}
