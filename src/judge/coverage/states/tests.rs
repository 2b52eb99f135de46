use super::*;
use crate::judge::story::Story;

/// Expands a step. `+1 kill n1` injects fault 1, `-1` heals it, and what follows `|` is added to
/// the event. `cut A>B` cuts a link, `n2* 5` is a new leader, and `n2 logs vote` an event.
fn expand(step: &str) -> String {
    let (step, more) = step.split_once(" | ").unwrap_or((step, ""));
    match step.split(' ').collect::<Vec<_>>()[..] {
        [id, "cut", ref links @ ..] => {
            let links = links
                .iter()
                .map(|it| format!("[:{}]", it.replace('>', " :")));
            let cut = format!(":parameters {{:cut [{}]}}", String::from_iter(links));
            expand(&format!("{id} partition | {cut}"))
        }
        [id, kind, ref nodes @ ..] if id.starts_with(['+', '-']) => {
            let phase = if id.starts_with('+') {
                "inject"
            } else {
                "heal"
            };
            let nodes = String::from_iter(nodes.iter().map(|it| format!(":{it} ")));
            let id = &id[1..];
            format!("{kind} {{:id {id} :phase :{phase} :targets [{nodes}] {more}}}")
        }
        [node, term] if node.ends_with('*') => {
            format!("leader {{:leader :{} :term {term}}}", &node[..2])
        }
        [node, "logs", event] => {
            format!("logged {{:node :{node} :event :{event} :age_ms 0 {more}}}")
        }
        _ => step.to_owned(),
    }
}

pub(super) fn facts(steps: &[&str]) -> Facts {
    let steps = Vec::from_iter(["n1* 1"].iter().chain(steps).map(|it| expand(it)));
    let history = Story::run("a", "register", "register", &[]).tell(&steps.join("\n"));
    Facts::of(&history, 1_000, [7].into())
}

fn shows(state: State, steps: &[&str]) -> bool {
    facts(steps).states(0..u64::MAX).contains(&state)
}

/// A history for each state, in which every step is needed. The history with `A => B` has `A`, and
/// does not show the state with `B`.
const HISTORIES: &[(State, &str)] = &[
    (
        State::FaultTookEffect,
        "+1 kill n1 | :effective true => +1 kill n1 | :effective false",
    ),
    (State::LeaderChanged, "n2* 2 => n1* 2"),
    (State::OldLeaderReturned, "n2* 2 => n1* 2; n1* 3 => n3* 3"),
    (State::ElectionFailed, "n2* 3 => n2* 2"),
    (State::ElectionFailed, "n2* 3; => n3 logs leader | :term 2"),
    (
        State::VoterRestarted,
        "n2 logs vote => n3 logs vote; => wait 1000; +1 kill n2 => +1 pause n2",
    ),
    (
        State::AllRestarted,
        "+1 kill n1 n2; => -1 kill; +2 power-loss n3; n1 write 1 => n1 read nil",
    ),
    (
        State::WritesStranded,
        "+1 cut n1>n2 n1>n3 => +1 cut n1>n2; => +2 kill n1; n1 write 1 ? lost => n1 write 1 ! no; n2* 2 => n1* 2",
    ),
    (
        State::WritesStranded,
        "+1 delay n1 => +1 delay n2; n1 write 1 ? lost => n3 write 1 ? lost; n2* 2",
    ),
    (
        State::LaggardNeeded,
        "+1 pause n2; n1 write 1 => n1 write 1 ? lost; +2 kill n1 => +2 kill n3",
    ),
    (
        State::LaggardNeeded,
        "+1 cut n1>n2 => +1 cut n3>n2; n1 write 1; +2 cut n2>n1 n3>n1",
    ),
    (
        State::LaggardNeeded,
        "+1 kill n2; n1 write 1; => -1 kill\nwait 1000; +2 kill n1",
    ),
    (
        State::OldLeaderAsked,
        "n2* 2; => role {:node :n1 :term 2}; n2 write 1; => +1 kill n1; n1 read nil => n3 read nil",
    ),
    (
        State::RepliesLost,
        "+1 cut n1>clients => +1 cut n1>clients clients>n1; n1 write 1 ? lost => n1 read nil ? lost",
    ),
    (
        State::SnapshotInstalled,
        "n2 logs snapshot_installed => n2 logs snapshot_taken",
    ),
    (
        State::SnapshotInterrupted,
        "n2 logs snapshot_begun; => n2 logs snapshot_installed; => wait 1000; +1 kill n1 => +1 kill n3",
    ),
    (
        State::SnapshotInterrupted,
        "n1 logs snapshot_begun; +1 kill n2; n2 logs snapshot_installed => n3 logs snapshot_installed",
    ),
    (
        State::UnsyncedLost,
        "+1 power-loss n1 | :evidence {:n1 {:lost_bytes 9}} => +1 power-loss n1 | :evidence {:n1 {:written_back 1}}",
    ),
    (
        State::SyncFailed,
        "+1 io-error n1 | :parameters {:operation :fsync} => +1 io-error n1 | :parameters {:operation :write}; -1 io-error | :effective true",
    ),
    (
        State::WriteTorn,
        "+1 torn-write n1; -1 torn-write | :evidence {:n1 {:hits 1 :crash {:torn_bytes 9}}} => -1 torn-write | :effective true",
    ),
    (
        State::FileDamaged,
        "+1 bit-flip n1 | :effective true => +1 bit-flip n1",
    ),
    (
        State::CrashedAtOperation,
        "+1 crash-point n1; -1 crash-point | :effective true",
    ),
    (
        State::MembersChanged,
        "+1 member-change n1 | :effective true => +1 member-change n1",
    ),
    (
        State::NodeReplaced,
        "+1 replace n1 | :effective true => +1 replace n1; -1 replace",
    ),
    (
        State::SoleHolderRestarted,
        "+1 pause n3; n1 write 1; +2 kill n2 => +2 pause n2; +3 pause n1; -2 kill; -1 pause; n2 write 2 => n2 read nil",
    ),
    (State::TransferAsked, "+7 command n2 => +8 command n2"),
    (
        State::CommandRan,
        "+1 command n2 | :effective true => +1 command n2",
    ),
    (
        State::FailpointFired,
        "+1 failpoint n2 | :effective true => +1 failpoint n2",
    ),
];

#[test]
fn each_state_shows_with_all_its_evidence_and_not_with_less() {
    for (state, history) in HISTORIES {
        let choices = history.split("; ").map(|step| {
            let (step, instead) = step.split_once("=>").unwrap_or((step, ""));
            (step.trim(), instead.trim())
        });
        let choices = Vec::from_iter(choices);
        let with = |at: usize, instead: &'static str| {
            let steps = (0..).zip(&choices);
            let steps = steps.map(|(place, it)| if place == at { instead } else { it.0 });
            shows(*state, &Vec::from_iter(steps.flat_map(str::lines)))
        };
        assert!(with(usize::MAX, ""), "{state}: {history}");
        for (at, (step, instead)) in choices.iter().enumerate() {
            assert!(step.is_empty() || !with(at, ""), "{state} without {step}");
            assert!(
                instead.is_empty() || !with(at, instead),
                "{state} with {instead}"
            );
        }
    }
    let tested = BTreeSet::from_iter(HISTORIES.iter().map(|it| &it.0));
    assert_eq!(tested, BTreeSet::from_iter(State::ALL));
}
