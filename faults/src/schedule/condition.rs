//! Conditions that a fault can wait for during a run.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use super::logged::{Event, Sign};
use crate::target::{FileAccess, FileOperation, Name};

/// An event or state to wait for.
///
/// Plan syntax: `"leader elected"`, `"3 leaders elected"`, `"n1 leads"`, `"2 nodes lead"`,
/// `"1000 ok writes"`, `"500 ok reads"`, `"2000 ok operations"`, `"fault 2 injected"`,
/// `"fault 2 healed"`, `"fault 2 began"`, `"fault 2 ended"`, `"all nodes follow"`, `"300ms"`,
/// `"n1 logs vote"`, `"any node logs /compacted \d+/"`, `"n1 does rename snap/*"`,
/// `"n1 reaches /snapshot/"`, `"any program reaches /commit/"`, `"fault 2 fired"`, `"leader elected or 2s"`,
/// `"leader elected or 10 ok writes"`.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
#[non_exhaustive]
pub enum Condition {
    /// This many leader changes were observed.
    Leaders(u64),
    /// This node is the newest leader known.
    Leads(Name),
    /// This many nodes claim leadership at the same time.
    Leading(u64),
    /// This many updates took effect.
    Writes(u64),
    /// This many reads succeeded.
    Reads(u64),
    /// This many operations of any kind succeeded.
    Operations(u64),
    /// The fault with this ID was injected.
    Injected(u64),
    /// The fault with this ID was injected and healed.
    Healed(u64),
    /// The schedule reached the start of this fault, even if it could not be injected.
    Began(u64),
    /// The schedule reached the end of this fault, even if it could not be injected or healed.
    Ended(u64),
    /// The new node of this replacement has been started, or this change of members is being undone, or
    /// has ended. A fault that waits for this begins although the node has not joined yet.
    Joining(u64),
    /// This restart has asked a node to shut down. A fault that waits for this begins although the node
    /// has not exited yet.
    Stopping(u64),
    /// Every node answers, and all agree on one leader.
    AllFollow,
    /// This many milliseconds have passed.
    Time(u64),
    /// The inner condition was met, or this many milliseconds have passed.
    Within(Box<Condition>, u64),
    /// This node, or any, logged this event.
    Logs(Event, Option<Name>),
    /// This node, or any, logged a line that matches this regular expression.
    LogsLine(String, Option<Name>),
    /// This node, or any, made such a file operation.
    Does(FileAccess, Option<Name>),
    /// The disk fault or the failpoint with this ID has acted on a node.
    Fired(u64),
    /// This node, or any node or test, sent an event or passed an assertion that matches this
    /// regular expression.
    Reaches(String, Option<Name>),
    /// A leader was elected, or an update took effect.
    Progress,
    /// No update has taken effect in the last so many milliseconds.
    Stalled(u64),
    /// An update has taken effect in the last so many milliseconds.
    Served(u64),
    /// One of these was met. None is a time, and the first is no further choice.
    Either(Box<Condition>, Box<Condition>),
}

impl Condition {
    /// Returns a condition that one of these meets. None may be a time or a choice. Without any, it is met at once.
    pub(crate) fn any(choices: impl DoubleEndedIterator<Item = Condition>) -> Condition {
        let either =
            |others: Condition, first: Condition| Condition::Either(first.into(), others.into());
        choices.rev().reduce(either).unwrap_or(Condition::Time(0))
    }

    /// Returns each condition that meets this one, apart from its time limit.
    pub fn alternatives(&self) -> impl Iterator<Item = &Condition> + Clone {
        let rests = std::iter::successors(Some(self.unlimited()), |rest| match rest {
            Condition::Either(_, others) => Some(others),
            _ => None,
        });
        rests.map(|rest| match rest {
            Condition::Either(first, _) => first,
            last => last,
        })
    }

    /// Drops the alternatives that refer to this fault, if another is left.
    pub fn drop_alternatives_on(&mut self, id: u64) {
        match self {
            Condition::Within(condition, _) => condition.drop_alternatives_on(id),
            Condition::Either(first, others) => {
                others.drop_alternatives_on(id);
                if first.fault() == Some(id) {
                    *self = (**others).clone();
                } else if others.fault() == Some(id) {
                    *self = (**first).clone();
                }
            }
            _ => {}
        }
    }

    /// Returns the condition without its time limit.
    pub fn unlimited(&self) -> &Condition {
        match self {
            Condition::Within(condition, _) => condition,
            _ => self,
        }
    }

    /// Returns the ID of the first fault that the condition refers to, if any.
    pub fn fault(&self) -> Option<u64> {
        match self {
            Condition::Injected(id)
            | Condition::Healed(id)
            | Condition::Fired(id)
            | Condition::Began(id)
            | Condition::Ended(id)
            | Condition::Joining(id)
            | Condition::Stopping(id) => Some(*id),
            Condition::Within(condition, _) => condition.fault(),
            Condition::Either(first, others) => first.fault().or(others.fault()),
            _ => None,
        }
    }

    /// Returns the fault whose progress through the schedule it waits for, whatever that fault's effect.
    pub(crate) fn turn(&self) -> Option<u64> {
        use Condition::{Began, Ended, Joining, Stopping};
        match self {
            Began(id) | Ended(id) | Joining(id) | Stopping(id) => Some(*id),
            _ => None,
        }
    }

    /// Returns whether it is met in the middle of another fault's step.
    pub(crate) fn is_about_a_transition(&self) -> bool {
        use Condition::{Joining, Stopping};
        (self.alternatives()).any(|condition| matches!(condition, Joining(_) | Stopping(_)))
    }

    /// Returns the node that the condition refers to, if any.
    pub fn node(&self) -> Option<&Name> {
        match self {
            Condition::Leads(node) => Some(node),
            Condition::Logs(_, node)
            | Condition::LogsLine(_, node)
            | Condition::Reaches(_, node)
            | Condition::Does(_, node) => node.as_ref(),
            Condition::Within(condition, _) => condition.node(),
            _ => None,
        }
    }

    /// Changes the fault or the node that it refers to.
    pub(crate) fn rewrite(&mut self, fault: &dyn Fn(&mut u64), node: &dyn Fn(&mut Name)) {
        use Condition::*;
        match self {
            Injected(id) | Healed(id) | Fired(id) | Began(id) | Ended(id) | Joining(id)
            | Stopping(id) => fault(id),
            Leads(name)
            | Logs(_, Some(name))
            | LogsLine(_, Some(name))
            | Reaches(_, Some(name))
            | Does(_, Some(name)) => node(name),
            Within(condition, _) => condition.rewrite(fault, node),
            Either(first, others) => {
                first.rewrite(fault, node);
                others.rewrite(fault, node);
            }
            _ => {}
        }
    }

    /// Returns the ID of the fault whose firing it waits for, if any.
    pub fn fired(&self) -> Option<u64> {
        match self {
            Condition::Fired(id) => Some(*id),
            Condition::Within(condition, _) => condition.fired(),
            _ => None,
        }
    }

    /// Returns what the condition looks for in the logs or on the disks, if anything.
    pub fn sign(&self) -> Option<Sign> {
        match self {
            Condition::Logs(event, _) => Some(Sign::Event(*event)),
            Condition::LogsLine(pattern, _) => Some(Sign::Pattern(pattern.clone())),
            Condition::Reaches(pattern, _) => Some(Sign::Reached(pattern.clone())),
            Condition::Does(access, _) => Some(Sign::File(access.clone())),
            Condition::Within(condition, _) => condition.sign(),
            _ => None,
        }
    }
}

/// The error for a string that is not a valid [`Condition`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "{0:?} is not a condition (hint: known: \"leader elected\", \"3 leaders elected\", \"n1 \
     leads\", \"2 nodes lead\", \"1000 ok writes\", \"1000 ok reads\", \"1000 ok operations\", \
     \"fault 2 injected\", \"fault 2 healed\", \"fault 2 began\", \"fault 2 ended\", \"all nodes \
     follow\", \"300ms\", \"n1 logs EVENT\", \"any node logs /PATTERN/\", \
     \"any program reaches /PATTERN/\", \"n1 does rename PATH\", \
     \"fault 2 fired\", \"fault 2 is joining\", \"fault 2 is stopping\", \"any progress\", \
     \"no write for 3s\", \"a write within 3s\", \
     \"leader elected or 2s\", \"leader elected or 10 ok writes\"; \
     the events are {events})",
    events = Vec::from_iter(Event::ALL.iter().map(|it| it.name())).join(", ")
)]
pub struct UnknownCondition(pub(crate) String);

impl FromStr for Condition {
    type Err = UnknownCondition;

    fn from_str(text: &str) -> Result<Self, UnknownCondition> {
        // A pattern is one word, from the first slash to the last, whatever it holds.
        let takes_pattern =
            |head: &str| matches!(head.split_whitespace().last(), Some("logs" | "reaches"));
        let (head, pattern, tail) = match (text.find('/'), text.rfind('/')) {
            (Some(from), Some(to)) if takes_pattern(&text[..from]) => {
                (&text[..from], Some(&text[from..=to]), &text[to + 1..])
            }
            _ => (text, None, ""),
        };
        let words = head.split_whitespace().chain(pattern);
        let words: Vec<&str> = words.chain(tail.split_whitespace()).collect();
        let in_slashes = |word: &str| {
            let pattern = word.strip_prefix('/')?.strip_suffix('/')?;
            // Two patterns would pass for one that never matches.
            let has_second = (pattern.split_once("/ or "))
                .is_some_and(|(_, rest)| rest.contains(" logs /") || rest.contains(" reaches /"));
            (!pattern.is_empty() && !has_second).then(|| pattern.to_owned())
        };
        let logs = |what: &str, node| match in_slashes(what) {
            Some(pattern) => Some(Condition::LogsLine(pattern, node)),
            None => what.parse().ok().map(|event| Condition::Logs(event, node)),
        };
        let reaches = |what, node| Some(Condition::Reaches(in_slashes(what)?, node));
        let does = |operation: &str, path: &str, node| {
            let operation: FileOperation = operation.parse().ok()?;
            Some(Condition::Does(FileAccess::new(operation, path), node))
        };
        let number = |word: &str| word.parse::<u64>().ok().filter(|number| *number > 0);
        let time_ms = |word| u64::try_from(humantime::parse_duration(word).ok()?.as_millis()).ok();
        let untimed = |words: &[&str]| {
            let part = words.join(" ").parse().ok();
            part.filter(|part| !matches!(part, Condition::Within(..)))
                .map(Box::new)
        };
        let condition = match words[..] {
            [time] => time_ms(time).map(Condition::Time),
            [ref first @ .., "or", time] if let Some(limit_ms) = time_ms(time) => {
                untimed(first).map(|first| Condition::Within(first, limit_ms))
            }
            _ if let Some(at) = words.iter().position(|word| *word == "or") => {
                let both = untimed(&words[..at]).zip(untimed(&words[at + 1..]));
                both.filter(|(first, _)| !matches!(**first, Condition::Time(_)))
                    .map(|(first, others)| Condition::Either(first, others))
            }
            ["any", "progress"] => Some(Condition::Progress),
            ["no", "write", "for", time] => time_ms(time).map(Condition::Stalled),
            ["a", "write", "within", time] => time_ms(time).map(Condition::Served),
            ["all", "nodes", "follow"] => Some(Condition::AllFollow),
            ["any", "node", "logs", what] => logs(what, None),
            [node, "logs", what] => logs(what, Some(node.into())),
            ["any", "program", "reaches", what] => reaches(what, None),
            [node, "reaches", what] => reaches(what, Some(node.into())),
            ["any", "node", "does", operation, path] => does(operation, path, None),
            [node, "does", operation, path] => does(operation, path, Some(node.into())),
            ["fault", id, "fired"] => number(id).map(Condition::Fired),
            ["fault", id, "began"] => number(id).map(Condition::Began),
            ["fault", id, "ended"] => number(id).map(Condition::Ended),
            ["fault", id, "is", "joining"] => number(id).map(Condition::Joining),
            ["fault", id, "is", "stopping"] => number(id).map(Condition::Stopping),
            ["leader", "elected"] => Some(Condition::Leaders(1)),
            [count, "leader" | "leaders", "elected"] => number(count).map(Condition::Leaders),
            [node, "leads"] => Some(Condition::Leads(node.into())),
            [count, "nodes", "lead"] => number(count).map(Condition::Leading),
            [count, "ok", "write" | "writes"] => number(count).map(Condition::Writes),
            [count, "ok", "read" | "reads"] => number(count).map(Condition::Reads),
            [count, "ok", "operation" | "operations"] => number(count).map(Condition::Operations),
            ["fault", id, "injected"] => number(id).map(Condition::Injected),
            ["fault", id, "healed"] => number(id).map(Condition::Healed),
            _ => None,
        };
        condition.ok_or_else(|| UnknownCondition(text.to_owned()))
    }
}

impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let who = self.node().map_or("any node", |node| node);
        match self {
            Condition::Logs(event, _) => write!(f, "{who} logs {event}"),
            Condition::LogsLine(pattern, _) => write!(f, "{who} logs /{pattern}/"),
            Condition::Reaches(pattern, None) => write!(f, "any program reaches /{pattern}/"),
            Condition::Reaches(pattern, _) => write!(f, "{who} reaches /{pattern}/"),
            Condition::Does(access, _) => write!(f, "{who} does {access}"),
            Condition::Fired(id) => write!(f, "fault {id} fired"),
            Condition::Leaders(1) => f.write_str("leader elected"),
            Condition::Leaders(count) => write!(f, "{count} leaders elected"),
            Condition::Leads(node) => write!(f, "{node} leads"),
            Condition::Leading(count) => write!(f, "{count} nodes lead"),
            Condition::Writes(count) => write!(f, "{count} ok writes"),
            Condition::Reads(count) => write!(f, "{count} ok reads"),
            Condition::Operations(count) => write!(f, "{count} ok operations"),
            Condition::Injected(id) => write!(f, "fault {id} injected"),
            Condition::Healed(id) => write!(f, "fault {id} healed"),
            Condition::Began(id) => write!(f, "fault {id} began"),
            Condition::Ended(id) => write!(f, "fault {id} ended"),
            Condition::Joining(id) => write!(f, "fault {id} is joining"),
            Condition::Stopping(id) => write!(f, "fault {id} is stopping"),
            Condition::Progress => f.write_str("any progress"),
            Condition::Stalled(time_ms) => write!(f, "no write for {time_ms}ms"),
            Condition::Served(time_ms) => write!(f, "a write within {time_ms}ms"),
            Condition::AllFollow => f.write_str("all nodes follow"),
            Condition::Time(time_ms) => write!(f, "{time_ms}ms"),
            Condition::Within(condition, limit_ms) => write!(f, "{condition} or {limit_ms}ms"),
            Condition::Either(first, others) => write!(f, "{first} or {others}"),
        }
    }
}

impl TryFrom<String> for Condition {
    type Error = UnknownCondition;

    fn try_from(text: String) -> Result<Self, UnknownCondition> {
        text.parse()
    }
}

impl From<Condition> for String {
    fn from(condition: Condition) -> String {
        condition.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_alternatives_on_a_removed_fault_go() {
        for (text, expected) in [
            ("fault 1 ended or fault 2 ended", "fault 1 ended"),
            (
                "fault 2 ended or n1 leads or fault 2 fired or 5ms",
                "n1 leads or 5ms",
            ),
            ("fault 2 began or fault 2 ended", "fault 2 ended"),
        ] {
            let mut condition: Condition = text.parse().unwrap();
            condition.drop_alternatives_on(2);
            assert_eq!(condition.to_string(), expected);
        }
    }

    #[test]
    fn conditions_round_trip_and_invalid_ones_are_rejected() {
        for text in [
            "leader elected",
            "2 leaders elected",
            "n1 leads",
            "2 nodes lead",
            "1000 ok writes",
            "1 ok reads",
            "7 ok operations",
            "fault 3 injected",
            "fault 3 healed",
            "fault 3 began",
            "fault 3 ended",
            "any progress",
            "no write for 300ms",
            "a write within 300ms or 2000ms",
            "all nodes follow",
            "300ms",
            "fault 3 fired",
            "n1 does rename snap/#.tmp/*",
            "any node does fsync wal/* or 300ms",
            "leader@old leads or 1500ms",
            "any node logs snapshot_begun",
            "follower1@old logs vote or 20ms",
            "n1 reaches /a b/",
            "any program reaches /^x/ or 20ms",
            "n1 logs /a  or b/c or 1s/",
            "any node logs / x / or 20ms",
            "leader elected or n1 leads",
            "n1 logs /a or b/ or fault 2 fired or no write for 300ms or 2000ms",
        ] {
            let condition: Condition = text.parse().expect(text);
            assert_eq!(condition.to_string(), text);
        }
        for wrong in [
            "",
            "leader",
            "0 ok writes",
            "ok writes",
            "fault healed",
            "x ok reads",
            "leads",
            "0 nodes lead",
            "300",
            "or 1s",
            "n1 does rename",
            "n1 does chmod log",
            "n1 logs votes",
            "n1 logs /",
            "n1 logs //",
            "n1 reaches vote",
            "n1 logs /a",
            "logs /a/",
            "leader elected or",
            "n1 logs /a/ or n2 logs /b/ or 2s",
            "1s or leader elected",
            "leader elected or 1s or n1 leads",
            "leader elected or 1s or 2s",
        ] {
            let error = wrong.parse::<Condition>().expect_err(wrong);
            assert!(
                error
                    .to_string()
                    .contains("hint: known: \"leader elected\"")
            );
        }
    }
}
