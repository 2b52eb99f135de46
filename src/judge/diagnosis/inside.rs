//! The causes that the system and its tests report themselves.

use super::causes::Finding;
use super::protocol::failed_restart;
use super::scene::{Scene, begin_ns};
use crate::judge::checks::{assertions, drivers, node_exits};
use crate::units::seconds;

pub(crate) const FAILED_ASSERTION: &str = "failed-assertion";
pub(crate) const FAILED_TEST: &str = "failed-test";
pub(crate) const CRASH: &str = "crash";

/// The first failed assertion without an excuse, or else the crash that heads the report, or else
/// the first failed test.
pub(crate) struct Reported {
    pub cause: &'static str,
    /// The assertion's message, the crash's identity or the test's name.
    pub name: String,
    pub from_ns: u64,
    pub to_ns: u64,
    finding: Finding,
}

impl Scene<'_> {
    pub(crate) fn reported(&self) -> Option<Reported> {
        let of_assertion = || {
            self.violated(assertions::NAME)?;
            let faults = self.history.faults();
            let first = assertions::Failure::all(&self.nemesis, &faults)
                .into_iter()
                .next()?;
            let details = Some(&first.assertion.details).filter(|it| !it.is_empty());
            let facts = [first.describe()]
                .into_iter()
                .chain(details.map(|it| format!("Its details: {it}")));
            Some(Reported {
                cause: FAILED_ASSERTION,
                finding: ("An assertion failed".to_owned(), facts.collect()),
                name: first.assertion.message,
                from_ns: first.at_ns,
                to_ns: first.at_ns,
            })
        };
        let of_test = || {
            self.violated(drivers::NAME)?;
            let first = drivers::Failure::first(&self.nemesis)?;
            let said = first
                .last_lines
                .last()
                .map(|line| format!("Its last line: {line}"));
            Some(Reported {
                cause: FAILED_TEST,
                finding: (
                    format!("The test {} failed", first.name),
                    Vec::from_iter(said),
                ),
                name: first.name,
                from_ns: first.from_ns,
                to_ns: first.to_ns,
            })
        };
        let of_crash = || {
            let check = self.violated(node_exits::NAME)?;
            self.report.leading().filter(|leading| *leading == check)?;
            let faults = self.history.faults();
            let first = node_exits::blamed(&self.nemesis, &faults)?;
            let mut facts = vec![format!("At {}, {}", seconds(first.at_ns), first.headline())];
            // For a crash at a start, it matters how the node had been ended.
            if let Some((node, fault)) = self.fatal_crash()
                && node == first.note.node
                && begin_ns(fault) <= first.at_ns
            {
                facts.extend(
                    failed_restart(self)
                        .into_iter()
                        .flat_map(|(title, more)| [vec![title], more].concat()),
                );
            }
            Some(Reported {
                cause: CRASH,
                finding: ("A node crashed".to_owned(), facts),
                name: first.identity(),
                from_ns: first.at_ns,
                to_ns: first.at_ns,
            })
        };
        of_assertion().or_else(of_crash).or_else(of_test)
    }
}

pub(super) fn finding(scene: &Scene<'_>, cause: &str) -> Option<Finding> {
    let (title, mut facts) = scene.reported().filter(|it| it.cause == cause)?.finding;
    facts.extend(scene.nearest_fault());
    Some((title, facts))
}
