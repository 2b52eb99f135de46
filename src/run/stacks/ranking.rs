//! Groups equal stacks, and puts first those that are likeliest to be a deadlock.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use cluster::crash::threads::{Activity, Thread};

/// The threads of one node that have the same stack.
#[derive(Debug)]
pub(super) struct Group<'a> {
    pub node: &'a str,
    pub count: u64,
    pub thread: Thread,
}

/// A healthy server has many threads that wait too. But their stacks occur on every node, and are
/// short, since a loop that waits for work does so near the start of its thread.
pub(super) fn ranked<'a>(nodes: impl Iterator<Item = (&'a str, Vec<Thread>)>) -> Vec<Group<'a>> {
    let mut counts: BTreeMap<Thread, BTreeMap<&str, u64>> = BTreeMap::new();
    for (node, threads) in nodes {
        for thread in threads {
            *counts.entry(thread).or_default().entry(node).or_default() += 1;
        }
    }
    let mut stacks = Vec::from_iter(counts);
    stacks.sort_by_key(|(thread, nodes)| {
        (thread.activity, nodes.len(), Reverse(thread.frames.len()))
    });
    let mut groups = Vec::from_iter(stacks.into_iter().flat_map(|(thread, nodes)| {
        let group = move |(node, count)| Group {
            node,
            count,
            thread: thread.clone(),
        };
        nodes.into_iter().map(group)
    }));
    // The thread that the first one waits for works on the same object, so it is in a method of the same type.
    if let Some((first, others)) = groups.split_first_mut() {
        let object = owner(&first.thread.frames[0]);
        others.sort_by_key(|other| {
            let is_partner = other.node == first.node
                && other.thread.activity != Activity::Other
                && other
                    .thread
                    .frames
                    .iter()
                    .any(|frame| object.is_some() && owner(frame) == object);
            // Many threads may queue behind the first, and they would hide the one that holds it up.
            (
                !is_partner,
                is_partner && other.thread.frames[0] == first.thread.frames[0],
            )
        });
    }
    groups
}

/// Returns the type or module of a frame's function: `raft.(*Log)` of `raft.(*Log).apply (log.go:7)`.
fn owner(frame: &str) -> Option<&str> {
    let function = frame.split(" (").next()?;
    Some(function.rsplit_once(['.', ':'])?.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_partners_of_a_deadlock_come_before_threads_that_wait_for_work() {
        let thread = |activity, frames: &str| Thread {
            activity,
            frames: frames.split(' ').map(String::from).collect(),
        };
        let idle = || {
            thread(
                Activity::Waiting,
                "Queue.take Worker.next Worker.step Worker.run",
            )
        };
        let stuck = vec![
            idle(),
            idle(),
            thread(
                Activity::Other,
                "Socket.read Reader.fill Reader.next Reader.step Reader.run",
            ),
            thread(Activity::Waiting, "Leader.wait Leader.run"),
            thread(Activity::Waiting, "Pipe.decode"),
            thread(Activity::Waiting, "Pipe.send Peer.replicate Peer.run"),
        ];
        let groups = ranked([("n1", vec![idle()]), ("n2", stuck)].into_iter());
        let shown = groups
            .iter()
            .map(|group| format!("{} {} {}", group.node, group.count, group.thread.frames[0]));
        assert_eq!(
            Vec::from_iter(shown).join(", "),
            "n2 1 Pipe.send, n2 1 Pipe.decode, n2 1 Leader.wait, n1 1 Queue.take, n2 2 Queue.take, n2 1 Socket.read"
        );
    }
}
