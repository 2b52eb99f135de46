//! A correct transactional log must pass, whatever happens to its clients. Each change to one of
//! its histories must fail.

use std::collections::BTreeMap;

use histories::Outcome;
use seeds::Stream;

use super::jepsen::{events, judge, kinds};
use crate::results::Verdict;
use crate::testing::chance;

const KEYS: u64 = 3;
const BATCH_MAX: usize = 3;

/// An offset and its message.
type Pair = (u64, u64);

#[derive(Clone)]
enum Step {
    /// The offset is known only if the flag is set.
    Send(u64, Pair, bool),
    Poll(u64, Vec<Pair>),
    Other(String),
}

#[derive(Clone)]
struct Call {
    process: u64,
    steps: Vec<Step>,
    outcome: Outcome,
    /// The ticks of its invocation and its completion.
    span: [u64; 2],
}

#[derive(Clone, Default)]
struct Client {
    process: u64,
    positions: BTreeMap<u64, u64>,
    /// The call under way, and the positions that it returns to if it fails.
    open: Option<(usize, BTreeMap<u64, u64>)>,
}

struct Simulator {
    chance: Stream,
    subscribes: bool,
    tick: u64,
    calls: Vec<Call>,
    /// The messages of each log, with the calls that sent them.
    logs: [Vec<(Pair, usize)>; KEYS as usize],
    /// Whether a call committed, once that is decided.
    fates: BTreeMap<usize, bool>,
    /// The calls whose clients gave up before that.
    abandoned: Vec<usize>,
}

impl Simulator {
    fn run(seed: u64, subscribes: bool) -> Vec<Call> {
        let mut it = Simulator {
            chance: chance(seed),
            subscribes,
            tick: 0,
            calls: Vec::new(),
            logs: Default::default(),
            fates: BTreeMap::new(),
            abandoned: Vec::new(),
        };
        let mut clients = vec![Client::default(); 4];
        (0..).zip(&mut clients).for_each(|(n, it)| it.process = n);
        for _ in 0..600 {
            let client = it.chance.below(4) as usize;
            it.act(&mut clients[client]);
        }
        clients.iter_mut().for_each(|client| it.end(client));
        while it.decide() {}
        it.poll_everything();
        it.calls
    }

    fn begin(&mut self, process: u64, steps: Vec<Step>, outcome: Outcome) {
        self.tick += 2;
        let span = [self.tick - 1, self.tick];
        self.calls.push(Call {
            process,
            steps,
            outcome,
            span,
        });
    }

    fn act(&mut self, client: &mut Client) {
        let key = self.chance.below(KEYS);
        match (client.open.as_ref().map(|it| it.0), self.chance.below(12)) {
            (Some(_), 0..6) => self.end(client),
            (Some(call), _) => self.step(client, call),
            (None, 0) => {
                let crash = vec![Step::Other("crash".to_owned())];
                self.begin(client.process, crash, Outcome::Info);
                client.restart();
            }
            (None, 1..4) => {
                let (f, other) = (["assign", "subscribe"][usize::from(self.subscribes)], 0);
                let position = |key| (key, client.positions.get(&key).copied().unwrap_or(0));
                client.positions = BTreeMap::from([position(key), position(other)]);
                let step = Step::Other(format!("{f} {key} {other}"));
                self.begin(client.process, vec![step], Outcome::Ok);
            }
            (None, _) => {
                self.decide();
                let call = self.calls.len();
                self.begin(client.process, Vec::new(), Outcome::Ok);
                client.open = Some((call, client.positions.clone()));
                self.step(client, call);
            }
        }
    }

    fn step(&mut self, client: &mut Client, call: usize) {
        let key = self.chance.below(KEYS);
        let Some(position) = client
            .positions
            .get_mut(&key)
            .filter(|_| self.chance.chance(2, 3))
        else {
            let log = &mut self.logs[key as usize];
            let next = log.last().map_or(0, |((offset, _), _)| offset + 1);
            let pair = (next + self.chance.below(2), log.len() as u64);
            log.push((pair, call));
            let step = Step::Send(key, pair, self.chance.chance(9, 10));
            return self.calls[call].steps.push(step);
        };
        // An operation can record one rebalance.
        let steps = &self.calls[call].steps;
        let is_rebalanced = steps.iter().any(|step| matches!(step, Step::Other(_)));
        if self.subscribes && !is_rebalanced && self.chance.chance(1, 4) {
            *position = self.chance.below(*position + 4);
            let rebalance = Step::Other(format!("rebalance {key}"));
            self.calls[call].steps.push(rebalance);
        }
        let count = self.chance.below(BATCH_MAX as u64 + 1) as usize;
        let step = Step::Poll(key, self.poll(key, position, count));
        self.calls[call].steps.push(step);
    }

    /// Returns committed messages, up to the first whose transaction is open.
    fn poll(&self, key: u64, position: &mut u64, count: usize) -> Vec<Pair> {
        let log = self.logs[key as usize].iter();
        let stable = log.map_while(|(pair, call)| Some((*pair, *self.fates.get(call)?)));
        let new = stable.filter(|((offset, _), is_committed)| *is_committed && offset >= position);
        let pairs: Vec<Pair> = new.map(|(pair, _)| pair).take(count).collect();
        *position = pairs.last().map_or(*position, |(offset, _)| offset + 1);
        pairs
    }

    fn end(&mut self, client: &mut Client) {
        let Some((call, before)) = client.open.take() else {
            return;
        };
        self.tick += 1;
        self.calls[call].span[1] = self.tick;
        match self.chance.below(10) {
            0 => {
                self.calls[call].outcome = Outcome::Fail;
                self.fates.insert(call, false);
                client.positions = before;
            }
            1 => {
                self.calls[call].outcome = Outcome::Info;
                self.abandoned.push(call);
                client.restart();
            }
            _ => _ = self.fates.insert(call, true),
        }
    }

    /// Commits or aborts an abandoned transaction. Returns false if there is none.
    fn decide(&mut self) -> bool {
        let (call, fate) = (self.abandoned.pop(), self.chance.chance(1, 2));
        self.fates.extend(call.map(|call| (call, fate)));
        call.is_some()
    }

    fn poll_everything(&mut self) {
        let process = u64::from(u32::MAX);
        let seek = Step::Other("seek 0 1 2".to_owned());
        self.begin(process, vec![seek], Outcome::Ok);
        for key in 0..KEYS {
            let mut position = 0;
            while let pairs @ [_, ..] = &self.poll(key, &mut position, BATCH_MAX)[..] {
                self.begin(process, vec![Step::Poll(key, pairs.to_vec())], Outcome::Ok);
            }
        }
    }
}

impl Client {
    fn restart(&mut self) {
        self.process += 4;
        self.positions.clear();
    }
}

fn edn(calls: &[Call]) -> String {
    let pair = |(offset, message): &Pair| format!(" {message}@{offset}");
    let step = |step: &Step| match step {
        Step::Send(key, sent, true) => format!("send {key}{}", pair(sent)),
        Step::Send(key, (_, message), false) => format!("send {key} {message}@nil"),
        Step::Poll(key, pairs) => {
            format!("poll {key}{}", String::from_iter(pairs.iter().map(pair)))
        }
        Step::Other(text) => text.clone(),
    };
    let mut lines = BTreeMap::new();
    for call in calls {
        let mark = match call.outcome {
            Outcome::Ok => "",
            Outcome::Info => "?",
            Outcome::Fail => "!",
        };
        let steps = Vec::from_iter(call.steps.iter().map(step)).join(",");
        let (begin, end) = events(&format!("{}{mark} {steps}", call.process));
        lines.extend(call.span.into_iter().zip([begin, end]));
    }
    lines.into_values().collect()
}

#[test]
fn a_correct_log_is_never_blamed() {
    for seed in 0..40 {
        let calls = Simulator::run(seed, seed % 2 == 1);
        let text = edn(&calls);
        let check = judge(&text, seed % 4 > 1);
        assert_eq!(check.verdict, Verdict::Valid, "seed {seed}: {check:#?}");
        // Nor is it if the file lacks the fields that `history.txt` lacks, or ends early.
        let bare = text
            .replace(":rebalance-log", ":a")
            .replace(":seek-to", ":b");
        let early = text.split_inclusive('\n').take(20 + 9 * seed as usize);
        for text in [bare, early.collect()] {
            let check = judge(&text, false);
            assert_ne!(check.verdict, Verdict::Invalid, "seed {seed}: {check:#?}");
        }
    }
}

/// Returns the pairs of the final poll of log 0 that has this number.
fn batch(calls: &mut [Call], number: usize) -> &mut Vec<Pair> {
    let mut finals = calls
        .iter_mut()
        .filter(|it| it.process == u64::from(u32::MAX));
    match &mut finals.nth(1 + number).unwrap().steps[0] {
        Step::Poll(0, pairs) => pairs,
        _ => panic!("log 0 is too short"),
    }
}

/// Returns the acknowledged sends to log 0 that have an offset, with their calls' numbers.
fn acknowledged(calls: &[Call]) -> BTreeMap<Pair, usize> {
    let calls = calls.iter().enumerate();
    let steps = calls.filter(|(_, call)| call.outcome == Outcome::Ok);
    let steps = steps.flat_map(|(number, call)| call.steps.iter().map(move |it| (number, it)));
    let sends = steps.filter_map(|(number, step)| match step {
        Step::Send(0, pair, true) => Some((*pair, number)),
        _ => None,
    });
    sends.collect()
}

fn hide(calls: &mut [Call], is_hidden: impl Fn(&Pair) -> bool) {
    for step in calls.iter_mut().flat_map(|call| &mut call.steps) {
        if let Step::Poll(0, pairs) = step {
            pairs.retain(|pair| !is_hidden(pair));
        }
    }
}

#[test]
#[ignore = "slow, in CI"]
fn each_mutation_is_found_under_its_name() {
    type Mutation = fn(&mut [Call]);
    let mutations: [(&str, Mutation); 9] = [
        ("int-poll-skip", |calls| _ = batch(calls, 0).remove(1)),
        ("int-nonmonotonic-poll", |calls| batch(calls, 0).swap(1, 2)),
        ("poll-skip", |calls| _ = batch(calls, 1).remove(0)),
        ("nonmonotonic-poll", |calls| {
            let again = batch(calls, 0)[2];
            batch(calls, 1).insert(0, again);
        }),
        ("duplicate", |calls| {
            let (_, message) = acknowledged(calls).pop_first().unwrap().0;
            batch(calls, 0).push((1 << 20, message));
        }),
        ("inconsistent-offsets", |calls| {
            let pairs = batch(calls, 0);
            pairs[1].0 = pairs[0].0;
        }),
        ("G1a", |calls| {
            calls[acknowledged(calls).pop_first().unwrap().1].outcome = Outcome::Fail;
        }),
        ("lost-write", |calls| {
            let first = acknowledged(calls).pop_first().unwrap().0;
            hide(calls, |pair| *pair == first);
        }),
        ("unseen", |calls| {
            let last = acknowledged(calls).pop_last().unwrap().0;
            hide(calls, |pair| *pair >= last);
        }),
    ];
    for seed in 0..8 {
        let correct = Simulator::run(seed, false);
        for (kind, mutate) in mutations {
            let mut calls = correct.clone();
            mutate(&mut calls);
            let check = judge(&edn(&calls), false);
            assert_eq!(check.verdict, Verdict::Invalid, "{kind}, seed {seed}");
            assert!(
                kinds(&check).contains(kind),
                "{kind}, seed {seed}: {check:#?}"
            );
        }
    }
}
