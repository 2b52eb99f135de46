//! What reaches the state machine (Raft §5.3 and §7).

use super::{Step, Suspicion};
use crate::raft::event::{ContentHash, Entry};
use crate::raft::node::Mark;
use crate::raft::rule::Rule;
use crate::raft::traced::Traced::Restore;

impl Step<'_> {
    pub(super) fn apply(&mut self, index: u64, term: Option<u64>, hash: Option<ContentHash>) {
        self.suspect(self.uncommitted(
            Rule::ApplyCommitted,
            index,
            "applied an entry before it was committed",
        ));
        self.check_order(index);
        self.compare_applied(index, term, hash);
        self.node.process.applied = Some(Mark::new(index, self.event));
        self.apply_changes(index);
    }

    pub(super) fn uncommitted(&self, rule: Rule, index: u64, deed: &str) -> Option<Suspicion> {
        let commit = &self.node.process.commit;
        (index > commit.value).then(|| {
            Suspicion::of(rule, deed)
                .citing(&commit.event)
                .but(format!("its commit index is {}", commit.value))
        })
    }

    fn check_order(&mut self, index: u64) {
        let Some(applied) = self
            .node
            .process
            .applied
            .as_ref()
            .filter(|applied| index != applied.value + 1)
        else {
            return;
        };
        let suspect = |deed: String| Suspicion::of(Rule::ApplyInOrder, deed).citing(&applied.event);
        let (reached, snapshot) = (applied.value, self.node.disk.written.snapshot);
        if index <= reached {
            return self.suspect(Some(suspect(format!(
                "applied index {index} to a state that had reached index {reached}"
            ))));
        }
        let skipped = suspect(format!("skipped from index {reached} to index {index}"));
        let restorable = match self.knows_log() {
            true => snapshot.clamp(reached, index - 1),
            false => index - 1,
        };
        self.suspect_unless_no_ops(
            reached + 1,
            restorable,
            skipped.clone().also_needing(Restore),
        );
        self.suspect_unless_no_ops(restorable + 1, index - 1, skipped);
    }

    pub(super) fn restore(&mut self, snapshot: &Entry) {
        let applied = self
            .node
            .process
            .applied
            .replace(Mark::new(snapshot.index, self.event));
        self.suspect(
            applied
                .filter(|applied| applied.value > snapshot.index)
                .map(|applied| {
                    let deed = format!(
                        "went back from index {} to a snapshot of index {}",
                        applied.value, snapshot.index
                    );
                    Suspicion::of(Rule::RestoreForward, deed).citing(&applied.event)
                }),
        );
        self.take_as_committed(snapshot);
        if self.node.disk.written.log.lacks(snapshot.id()) {
            self.node.acknowledged = Mark::default();
        }
        self.node.disk.written.install(snapshot, self.event);
        if let Some(members) = &snapshot.members {
            self.adopt(members);
        }
    }

    pub(super) fn take_as_committed(&mut self, snapshot: &Entry) {
        self.compare_snapshot(snapshot);
        self.node.process.commit.raise(snapshot.index, self.event);
        self.node.committable = self.node.committable.max(snapshot.index);
    }
}
