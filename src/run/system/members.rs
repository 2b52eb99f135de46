//! Changes a cluster's members through the system's own interface. Requests are sent from the
//! controller's host, which reaches every node during a partition.

mod raft_kv;
mod requests;

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use basics::{Error, Result};
use cluster::Entrance;
use faults::target::JoinOrder;
use faults::{Membership, Part, TargetError, Unavailable};
use histories::Value;
use parking_lot::Mutex;
use serde::Serialize;
use systems::definition::Members;

use super::System;
use super::probe::runtime;
use crate::units::ms;
use raft_kv::RaftKv;
use requests::Requests;

/// The pause before following a redirect.
const REDIRECT_PAUSE: Duration = Duration::from_millis(5);

/// Returns `None` if the definition has no way to change the members.
pub(crate) fn of(
    system: &System,
    entrance: Entrance,
) -> Result<Option<Box<dyn Membership + Send + Sync>>> {
    let nodes = system.places.iter().map(|it| it.name.clone()).collect();
    Ok(Some(match &system.definition.members {
        None => return Ok(None),
        Some(Members::RaftKv(_)) => {
            let interface = RaftKv::new(system)?;
            Box::new(Changer {
                interface,
                nodes,
                entrance,
            })
        }
        Some(Members::Requests(requests)) => {
            let interface = Requests::new(requests, system)?;
            Box::new(Changer {
                interface,
                nodes,
                entrance,
            })
        }
    }))
}

/// How a system takes changes. Nodes are given by their numbers.
trait Interface: Sync {
    /// The pause between attempts.
    const RETRY_PAUSE: Duration;

    /// Asks one node for the change. An error ends all attempts.
    async fn send(&self, asked: usize, change: &Change) -> Result<Attempt>;

    /// Finds out what is known of a change that no node confirmed in time.
    async fn give_up(&self, change: &Change, failed: Failed) -> Result<Evidence>;

    /// Waits up to `wait_ms` for what must come before the first request about this node.
    async fn prepare(&self, _node: usize, _part: Part, _wait_ms: u64) {}

    /// Returns whether a removed node can return with its data.
    fn readmits(&self) -> bool {
        true
    }

    fn join_order(&self) -> JoinOrder {
        JoinOrder::AddFirst
    }
}

/// A change that a fault asks for.
struct Change {
    node: usize,
    part: Part,
    /// The node that is asked first: the leader, if it is known.
    first: usize,
    wait_ms: u64,
    deadline: Instant,
}

impl Change {
    fn left_ms(&self) -> u64 {
        ms(self.deadline.saturating_duration_since(Instant::now()))
    }
}

/// What came of asking one node.
enum Attempt {
    Agreed(Evidence),
    /// It named the leader, which may be no node of this run.
    Redirected(Option<usize>),
    /// The leader refused, but may be ready soon.
    Busy(Error),
    Refused(Error),
    /// The change may have taken effect, or may still do so.
    Unknown(Error),
}

/// What came of all attempts, if none succeeded.
#[derive(Default)]
struct Failed {
    /// The last error of each node that was asked.
    why: Option<Error>,
    /// The last node whose answer left the outcome unknown.
    unknown: Option<usize>,
}

/// The members as one node reports them after a change.
#[derive(Serialize)]
struct Evidence {
    leader: String,
    agreed: bool,
    members: Vec<String>,
    learners: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
}

struct Changer<I> {
    interface: I,
    /// The nodes, members or not.
    nodes: Vec<String>,
    /// Enters a network that reaches every node.
    entrance: Entrance,
}

impl<I: Interface> Changer<I> {
    /// Asks the leader, then the other nodes, until one confirms the change or time runs out. A
    /// retry after an unknown outcome is safe because changes are idempotent.
    async fn ask(&self, change: &Change) -> Result<Evidence> {
        let (mut asked, mut failed) = (change.first, Failed::default());
        let mut errors: BTreeMap<usize, Error> = BTreeMap::new();
        while change.left_ms() > 0 {
            let following = (asked + 1) % self.nodes.len();
            let (why, next) = match self.interface.send(asked, change).await? {
                Attempt::Agreed(evidence) => return Ok(evidence),
                Attempt::Redirected(leader) => {
                    errors.remove(&asked);
                    asked = leader.unwrap_or(following);
                    tokio::time::sleep(REDIRECT_PAUSE).await;
                    continue;
                }
                Attempt::Busy(why) => (why, asked),
                Attempt::Refused(why) => (why, following),
                Attempt::Unknown(why) => {
                    failed.unknown = Some(asked);
                    (why, following)
                }
            };
            let why = Error::failed(format!("{why} (from {})", self.nodes[asked]));
            tracing::debug!(%why, "members not changed");
            // An attempt that the deadline cut short says less than the one before.
            if change.left_ms() > 0 || !errors.contains_key(&asked) {
                errors.insert(asked, why);
            }
            asked = next;
            tokio::time::sleep(I::RETRY_PAUSE).await;
        }
        // The leader's reason matters most. The others may only point to it.
        let of_first = errors.remove(&change.first);
        let errors = Vec::from_iter(
            of_first
                .into_iter()
                .chain(errors.into_values())
                .map(String::from),
        );
        failed.why = (!errors.is_empty()).then(|| Error::failed(errors.join("; ")));
        self.interface.give_up(change, failed).await
    }
}

impl<I: Interface> Membership for Changer<I> {
    fn change(
        &self,
        node: &str,
        part: Part,
        leader: Option<&str>,
        wait_ms: u64,
    ) -> Result<Value, TargetError> {
        let number = |name| self.nodes.iter().position(|it| it == name);
        let ask = || {
            let node = number(node).ok_or_else(|| Error::usage("there is no such node"))?;
            let runtime = runtime()?;
            runtime.block_on(self.interface.prepare(node, part, wait_ms));
            let change = Change {
                node,
                part,
                first: leader.and_then(number).unwrap_or(0),
                wait_ms,
                deadline: Instant::now() + Duration::from_millis(wait_ms),
            };
            runtime.block_on(self.ask(&change))
        };
        match self.entrance.run(ask).map_err(Error::failed).flatten() {
            Ok(evidence) => Ok(histories::to_value(&evidence)),
            Err(why) => Err(TargetError(format!(
                "failed to change the membership of {node}: {why}"
            ))),
        }
    }

    fn can_readmit(&self) -> Result<(), Unavailable> {
        match self.interface.readmits() {
            true => Ok(()),
            false => Err(Unavailable {
                cause: "a removed node of this system can return only without its data, and nodes on hosts or in containers cannot be emptied".into(),
                remedy: "run the nodes on this machine".into(),
            }),
        }
    }

    fn join_order(&self) -> JoinOrder {
        self.interface.join_order()
    }
}

/// What the lists of members have told about one node's ids.
#[derive(Default)]
struct Ids {
    known: Mutex<Known>,
}

#[derive(Default)]
struct Known {
    current: Option<String>,
    removed: BTreeSet<String>,
}

impl Ids {
    /// Takes in the node's id in a list. Returns whether it is a member's. A node that lags may
    /// still list an id that was removed, and that does not count.
    pub(crate) fn read(&self, id: Option<&str>) -> bool {
        let mut known = self.known.lock();
        let id = id.filter(|id| !known.removed.contains(*id));
        known.current = id.map(str::to_owned).or(known.current.take());
        id.is_some()
    }

    /// Returns the id to remove. It stays known after a removal whose answer was lost.
    pub(crate) fn current(&self) -> Option<String> {
        self.known.lock().current.clone()
    }

    /// Takes in that the node's removal is confirmed.
    pub(crate) fn retire(&self) {
        let Known { current, removed } = &mut *self.known.lock();
        removed.extend(current.take());
    }
}

#[cfg(test)]
mod tests {
    use parking_lot::Mutex;

    use super::*;

    /// The answers to come, each with the node that must be asked for it.
    struct Scripted(Mutex<std::vec::IntoIter<(usize, Attempt)>>);

    impl Interface for Scripted {
        const RETRY_PAUSE: Duration = Duration::from_millis(20);

        async fn send(&self, asked: usize, _: &Change) -> Result<Attempt> {
            let (expected, attempt) = self.0.lock().next().ok_or(Error::failed("all asked"))?;
            assert_eq!(asked, expected);
            Ok(attempt)
        }

        async fn give_up(&self, _: &Change, _: Failed) -> Result<Evidence> {
            Err(Error::failed("out of time"))
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_busy_leader_is_asked_again_and_any_other_node_is_not() {
        let why = || Error::failed("no");
        let script = vec![
            (1, Attempt::Busy(why())),
            (1, Attempt::Unknown(why())),
            (2, Attempt::Refused(why())),
            (0, Attempt::Redirected(Some(2))),
            (2, Attempt::Redirected(None)),
            (0, Attempt::Busy(why())),
        ];
        let changer = Changer {
            interface: Scripted(Mutex::new(script.into_iter())),
            nodes: ["n1", "n2", "n3"].map(String::from).into(),
            entrance: Entrance::plain(),
        };
        let change = Change {
            node: 0,
            part: Part::Outside,
            first: 1,
            wait_ms: 600_000,
            deadline: Instant::now() + Duration::from_secs(600),
        };
        let error = changer.ask(&change).await.err().map(String::from);
        assert_eq!(error.as_deref(), Some("all asked"));
    }

    #[test]
    fn an_old_list_does_not_bring_a_removed_id_back() {
        let ids = Ids::default();
        let read = |id| (ids.read(id), ids.current().unwrap_or_default());
        assert_eq!(read(Some("7")), (true, "7".to_owned()));
        assert_eq!(read(None), (false, "7".to_owned()));
        ids.retire();
        assert_eq!(read(Some("7")), (false, String::new()));
        assert_eq!(read(Some("9")), (true, "9".to_owned()));
        assert_eq!(read(Some("7")), (false, "9".to_owned()));
    }
}
