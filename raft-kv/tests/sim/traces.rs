//! Gives the nodes' traces to the checker of Raft's rules.

use checkers::raft::{Checker, Rule, Settings, Source, Summary, Violation};
use raft_kv::Bug;
use raft_kv::raft::{Chance, Raft, Reads};

use crate::tests::{first_seed, seeds, setting};
use crate::world::{Setting, World};

/// What a trace may leave out: the lines that have all texts of a row.
const KINDS: &[&[&str]] = &[
    &[r#""boot""#],
    &[r#""role""#],
    &[r#""write""#],
    &[r#""synced""#],
    &[r#""send""#],
    &[r#""receive""#],
    &[r#":"commit""#],
    &[r#""apply""#],
    &[r#""restore""#],
    &[r#""read""#],
    &[r#""serve""#],
    &[r#""send""#, r#":"vote""#],
    &[r#""receive""#, r#":"vote""#],
    &[r#""send""#, "vote_reply"],
    &[r#""receive""#, "vote_reply"],
    &[r#""send""#, r#""append""#],
    &[r#""receive""#, r#""append""#],
    &[r#""send""#, "append_reply"],
    &[r#""receive""#, "append_reply"],
    &[r#":"snapshot""#],
];

/// Lines, each with its node and its time.
#[derive(Default)]
pub(crate) struct Trace(Vec<(usize, u64, String)>);

impl Trace {
    pub(crate) fn collect(&mut self, node: usize, time: u64, raft: &mut Raft) {
        raft.flush_trace(|lines| {
            self.0
                .extend(lines.lines().map(|line| (node, time, line.to_owned())))
        });
    }

    /// Checks one file for each node. Without a clock, the checker has to find an order itself.
    fn check(&self, left_out: &[&[&str]], has_clock: bool) -> (Vec<Violation>, Summary) {
        let settings = Settings {
            shared_clock: has_clock,
            ..Settings::default()
        };
        let last = self.0.iter().map(|(node, ..)| *node).max().unwrap();
        let mut checker = Checker::new(
            (0..=last)
                .map(|node| Source::file(format!("n{}", node + 1), settings.clone()))
                .collect(),
        );
        for (node, time, line) in &self.0 {
            let time = has_clock.then_some(*time..=*time);
            if left_out.is_empty() {
                checker.push(*node, line, time);
            } else if !left_out
                .iter()
                .any(|kind| kind.iter().all(|text| line.contains(text)))
            {
                let line = line.replace(r#","complete":true"#, "");
                let (head, numbered) = line.split_once(r#""seq":"#).unwrap();
                checker.push(
                    *node,
                    &[head, numbered.split_once(',').unwrap().1].concat(),
                    time,
                );
            }
        }
        let summary = checker.finish();
        (checker.take_violations(), summary)
    }

    pub(crate) fn first_violation(&self) -> Option<Violation> {
        self.check(&[], true)
            .0
            .into_iter()
            .min_by_key(|violation| violation.position)
    }
}

fn told(violation: &Violation) -> String {
    let lines = violation
        .evidence
        .iter()
        .map(|cited| format!("\n  {}:{} {}", cited.file, cited.line, cited.text));
    format!(
        "{}: {}{}",
        violation.rule,
        violation.text,
        String::from_iter(lines)
    )
}

#[test]
#[ignore = "slow, in CI"]
fn the_correct_server_breaks_no_rule_whatever_is_left_out() {
    let (first, count) = seeds(4);
    for seed in first..first + count {
        let (trace, mut chance) = (
            World::new(seed, Setting::default()).trace(),
            Chance::new(seed),
        );
        let one_in = [2, 4, 10][seed as usize % 3];
        let some = Vec::from_iter(KINDS.iter().copied().filter(|_| chance.below(one_in) == 0));
        for (left_out, has_clock) in [(&[][..], seed % 2 == 0), (&some, seed % 2 == 1)] {
            let (violations, summary) = trace.check(left_out, has_clock);
            if let Some(violation) = violations.first() {
                panic!("seed {seed} without {left_out:?}: {}", told(violation));
            }
            // A spare node may do nothing of what is left, and nothing may be left at all.
            let defect = summary
                .defects
                .iter()
                .find(|defect| summary.events > 0 && !defect.ends_with("has no event"));
            assert_eq!(defect, None, "seed {seed} without {left_out:?}");
            assert!(
                !left_out.is_empty() || summary.checked.len() >= 20,
                "{summary:?}"
            );
        }
    }
}

/// The scripts of `scripts.rs` and `figure8.rs` have the bugs that random runs rarely trigger.
#[test]
#[ignore = "slow"]
fn the_first_broken_rule_names_the_bug() {
    use Rule::*;
    for (bug, rule) in [
        (Bug::ForgetVote, DurableVote),
        (Bug::ForgetTerm, DurableCandidacy),
        (Bug::VoteWithoutLogCheck, UpToDateVote),
        (Bug::VoteLogLengthOnly, UpToDateVote),
        (Bug::QuorumMinusOne, ElectionQuorum),
        (Bug::AckBeforeCommit, AnswerCommitted),
        (Bug::ApplyBeforeCommit, ApplyCommitted),
        (Bug::CommitPastMatch, FollowerCommit),
        (Bug::NoPrevTermCheck, ConsistencyCheck),
        (Bug::TruncateAlways, TruncateOnConflict),
        (Bug::KeepConflict, ConsistencyCheck),
        (Bug::DuplicateAppend, OnlyLeaderAppends),
        (Bug::MatchFromReplyOrder, CommitQuorum),
        (Bug::HeartbeatCountsAsMatch, CommitQuorum),
        (Bug::DeposedLeaderAppends, OnlyLeaderAppends),
        (Bug::SkipFsync, RecoverSynced),
        (Bug::FsyncAfterReply, DurableCandidacy),
        (Bug::IgnoreFsyncError, RecoverSynced),
        (Bug::RenameWithoutDirSync, RecoverSynced),
        (Bug::TornAccepted, RecoverSynced),
        (Bug::IgnoreCrc, RecoverSynced),
        (Bug::TruncateOnBadCrc, RecoverSynced),
        (Bug::SnapshotWithoutTerm, SnapshotCommitted),
        (Bug::InstallRollsBack, TruncateOnConflict),
        (Bug::ReplayAfterSnapshot, ApplyInOrder),
        (Bug::SkipAfterSnapshot, FollowerCommit),
        (Bug::SnapshotBeforeApply, SnapshotCommitted),
        (Bug::StaleRead, ReadIndex),
        (Bug::FollowerRead, FreshRead),
        (Bug::ReadBeforeNoop, ReadIndex),
        (Bug::ReadBeforeApply, ReadIndex),
        (Bug::LeaseTooLong, FreshRead),
        (Bug::LeaseByWallClock, FreshRead),
        (Bug::NonVoterCounted, CommitQuorum),
    ] {
        let mut seeds = (first_seed(bug)..).take(100);
        let reads = setting(bug)
            .reads
            .or((rule == ReadIndex).then_some(Reads::ReadIndex));
        let found = seeds.find_map(|seed| {
            World::new(
                seed,
                Setting {
                    reads,
                    ..setting(bug)
                },
            )
            .trace()
            .first_violation()
        });
        let found = found.unwrap_or_else(|| panic!("{bug} breaks no rule"));
        assert_eq!(found.rule, rule, "{bug}: {}", told(&found));
    }
}
