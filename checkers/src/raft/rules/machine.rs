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
        self.suspect(self.out_of_order(index));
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

    /// An entry that no node applies, such as a no-op, may be skipped.
    fn out_of_order(&self, index: u64) -> Option<Suspicion> {
        let applied = self.node.process.applied.as_ref()?;
        if index <= applied.value {
            let deed = format!(
                "applied index {index} to a state that had reached index {}",
                applied.value
            );
            return Some(Suspicion::of(Rule::ApplyInOrder, deed).citing(&applied.event));
        }
        let (skipped, elsewhere) = self.agreement.first_applied(applied.value + 1, index - 1)?;
        let suspicion = Suspicion::of(Rule::ApplyInOrder, format!("skipped index {skipped}"))
            .citing(&applied.event)
            .citing([elsewhere]);
        let may_have_restored = !self.knows_log() || self.node.disk.written.snapshot >= skipped;
        Some(if may_have_restored {
            suspicion.also_needing(Restore)
        } else {
            suspicion
        })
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
        self.node.disk.written.install(snapshot, self.event);
        if let Some(members) = &snapshot.members {
            self.adopt(members);
        }
    }

    pub(super) fn take_as_committed(&mut self, snapshot: &Entry) {
        self.compare_committed(snapshot.id());
        self.node.process.commit.raise(snapshot.index, self.event);
        self.node.committable = self.node.committable.max(snapshot.index);
    }
}
