//! Runs every structure on a correct store that is slow and sometimes silent. The histories must be
//! valid. On a faulty store they must be invalid, which shows that the checks can detect bugs.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::{Arc, Mutex};

use checkers::analyses::{Analysis, AnalysisContext};
use checkers::judge::linearizability;
use checkers::models::ModelOptions;
use checkers::{Cancel, Limits, Verdict};
use histories::{History, Operation, Outcome as Recorded, Point};
use seeds::{Purpose, Stream};

use super::*;
use crate::keys::KeyRing;
use crate::kinds;
use crate::options::Options;
use crate::workload::{Context, Workload};

/// A bug injected into the store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Bug {
    None,
    /// Sometimes loses an acknowledged write.
    LostWrites,
    /// Sometimes reads the value from before the last write.
    StaleReads,
    /// Swaps without comparing.
    UncheckedCas,
}

type Shared = Arc<Mutex<BTreeMap<Value, [Value; 2]>>>;

/// A client of an in-memory store, with random delays.
struct Memory {
    store: Shared,
    stream: Stream,
    bug: Bug,
    silent: bool,
}

impl Memory {
    async fn idle(&mut self) {
        for _ in 0..self.stream.below(4) {
            tokio::task::yield_now().await;
        }
    }

    async fn operate(&mut self, invocation: &Invocation) -> Outcome {
        self.idle().await;
        if self.silent && self.stream.chance(1, 40) {
            return Outcome::Fail;
        }
        let is_lost = self.silent && self.stream.chance(1, 40);
        if is_lost && self.stream.chance(1, 2) {
            return Outcome::Info;
        }
        let outcome = self.take_effect(invocation);
        self.idle().await;
        if is_lost { Outcome::Info } else { outcome }
    }

    fn take_effect(&mut self, invocation: &Invocation) -> Outcome {
        let key = invocation.key.clone().expect("a store has keys");
        let triggers = self.stream.chance(1, 8);
        let mut store = self.store.lock().expect("the lock is not poisoned");
        let entry = store.entry(key).or_default();
        let [old, held] = &entry;
        let new = match (&*invocation.f, &invocation.value) {
            ("get", _) if triggers && self.bug == Bug::StaleReads => {
                return Outcome::Ok(old.clone());
            }
            ("get", _) => return Outcome::Ok(held.clone()),
            ("append", Value::Text(text)) => {
                format!("{}{text}", held.as_text().unwrap_or_default()).into()
            }
            ("cas", Value::List(pair)) => {
                let [expected, new] = &pair[..] else {
                    panic!("{invocation:?}")
                };
                if held != expected && !(triggers && self.bug == Bug::UncheckedCas) {
                    return Outcome::Ok(false.into());
                }
                new.clone()
            }
            _ => panic!("{invocation:?}"),
        };
        if !(triggers && self.bug == Bug::LostWrites) {
            *entry = [std::mem::take(&mut entry[1]), new];
        }
        Outcome::Ok(if &*invocation.f == "cas" {
            true.into()
        } else {
            Value::Nil
        })
    }
}

impl Client for Memory {
    fn open(&mut self, _process: u64) {}

    fn invoke<'a>(
        &'a mut self,
        invocation: &'a Invocation,
    ) -> Pin<Box<dyn Future<Output = Completion> + Send + 'a>> {
        Box::pin(async move {
            Completion {
                outcome: self.operate(invocation).await,
                node: Some("n1".into()),
                path: Vec::new(),
                error: None,
            }
        })
    }
}

const CLIENTS: u32 = 8;
const OPERATIONS: usize = 24;

/// Runs the workload and returns its history.
fn run(workload: &'static WorkloadKind, seed: u64, bug: Bug, silent: bool) -> History {
    let options = Options {
        keys: 1,
        ..workload.defaults()
    };
    let keys = Arc::new(KeyRing::new(options.keys, options.ops_per_key));
    let store = Shared::default();
    let recorded: Rc<RefCell<(u64, Vec<Operation>)>> = Rc::default();
    let client = |number: u32| {
        let memory = Memory {
            store: store.clone(),
            stream: Stream::new(seed, Purpose::Arrivals, number),
            bug,
            silent,
        };
        let mut client = adapt(workload, Box::new(memory));
        let context = Context {
            client: number,
            clients: CLIENTS,
            keys: keys.clone(),
        };
        let mut generator = workload.generator(seed, &context, &options);
        let (recorded, keys) = (recorded.clone(), keys.clone());
        async move {
            let mut process = u64::from(number);
            client.open(process);
            let tick = || {
                let now = &mut recorded.borrow_mut().0;
                *now += 1;
                Point {
                    index: *now,
                    time_ns: *now * 1_000,
                }
            };
            let mut last: Vec<Invocation> = Vec::new();
            for round in 0.. {
                let invocation = match round < OPERATIONS {
                    true => generator.next(&context),
                    false if round == OPERATIONS => {
                        last = workload.final_reads(&keys);
                        continue;
                    }
                    false => match last.pop() {
                        Some(read) => read,
                        None => break,
                    },
                };
                let invoked = tick();
                let outcome = client.invoke(&invocation).await.outcome;
                let ended = tick();
                generator.observe(&invocation, &outcome);
                if round > OPERATIONS
                    && (!matches!(outcome, Outcome::Ok(_))
                        || workload.is_unfinished(&invocation, &outcome))
                {
                    last.push(invocation.clone());
                }
                let (recorded_as, output) = match outcome {
                    Outcome::Ok(value) => (Recorded::Ok, value),
                    Outcome::Fail => (Recorded::Fail, Value::Nil),
                    Outcome::Info => (Recorded::Info, Value::Nil),
                };
                recorded.borrow_mut().1.push(Operation {
                    process,
                    f: invocation.f,
                    key: invocation.key,
                    input: invocation.value,
                    output,
                    outcome: recorded_as,
                    invoked,
                    ended: Some(ended),
                    node: None,
                    error: None,
                    path: Vec::new(),
                    line: None,
                });
                if recorded_as == Recorded::Info {
                    process += u64::from(CLIENTS);
                    client.open(process);
                }
            }
        }
    };
    let runtime = tokio::runtime::Builder::new_current_thread()
        .build()
        .expect("a runtime");
    runtime.block_on(async {
        let clients: Vec<_> = (0..CLIENTS).map(client).collect();
        join_all(clients).await;
    });
    let mut operations = recorded.take().1;
    operations.sort_by_key(|operation| operation.invoked.index);
    History::from_operations(&operations)
}

/// Runs all futures concurrently.
async fn join_all<F: Future<Output = ()>>(futures: Vec<F>) {
    let mut futures: Vec<_> = futures.into_iter().map(|one| Some(Box::pin(one))).collect();
    std::future::poll_fn(|context| {
        for slot in &mut futures {
            if slot
                .as_mut()
                .is_some_and(|one| one.as_mut().poll(context).is_ready())
            {
                *slot = None;
            }
        }
        match futures.iter().all(Option::is_none) {
            true => std::task::Poll::Ready(()),
            false => std::task::Poll::Pending,
        }
    })
    .await;
}

/// Yields the verdicts of the workload's own checks, then of its model.
fn judge(
    workload: &'static WorkloadKind,
    history: &History,
) -> impl Iterator<Item = (String, Verdict)> {
    let initial = workload.initial();
    let own = initial.clone();
    let checks = workload.checks().iter().map(move |name| {
        let (limits, cancel) = (Limits::default(), Cancel::new());
        let mut context = AnalysisContext::new(&limits, &cancel);
        context.initial = own.as_ref();
        let analysis: Analysis = name.parse().expect("a check's name");
        let check = analysis.check(&history.operations(), &context);
        (format!("{name}: {:?}", check.reason), check.verdict)
    });
    let model = workload.model().into_iter().map(move |name| {
        let options =
            ModelOptions::new(name.parse().expect("a model's name")).with_initial(initial.clone());
        let (limits, cancel) = (Limits::default(), Cancel::new());
        let judged = linearizability(&history.operations(), &options, &limits, &cancel);
        let check = judged.expect("the workload's own operations").check;
        (
            format!("the model {name}: {:?}", check.reason),
            check.verdict,
        )
    });
    checks.chain(model)
}

#[test]
fn a_correct_store_gives_valid_histories() {
    for workload in kinds::BUILT_IN.iter().filter(|it| it.over_kv.is_some()) {
        let name = workload.name;
        for seed in 0..6 {
            for (what, verdict) in judge(workload, &run(workload, seed, Bug::None, false)) {
                assert_eq!(verdict, Verdict::Valid, "{name}, seed {seed}, {what}");
            }
        }
    }
}

#[test]
fn timeouts_and_failures_cause_no_false_violations() {
    for workload in kinds::BUILT_IN.iter().filter(|it| it.over_kv.is_some()) {
        let name = workload.name;
        let mut valid = 0;
        for seed in 0..6 {
            for (what, verdict) in judge(workload, &run(workload, seed, Bug::None, true)) {
                assert_ne!(verdict, Verdict::Invalid, "{name}, seed {seed}, {what}");
                valid += usize::from(verdict == Verdict::Valid);
            }
        }
        assert!(valid > 0, "{name}");
    }
}

#[test]
fn store_bugs_are_detected() {
    for (name, bug) in [
        ("set", Bug::LostWrites),
        ("append", Bug::LostWrites),
        ("append", Bug::StaleReads),
        ("broadcast", Bug::LostWrites),
        ("queue", Bug::LostWrites),
        ("queue", Bug::UncheckedCas),
        ("lock", Bug::UncheckedCas),
        ("fenced-lock", Bug::UncheckedCas),
        ("counter", Bug::LostWrites),
        ("counter", Bug::StaleReads),
        ("unique-ids", Bug::LostWrites),
        ("unique-ids", Bug::UncheckedCas),
        ("bank", Bug::StaleReads),
        ("bank", Bug::UncheckedCas),
        ("leader-election", Bug::UncheckedCas),
        ("leader-election", Bug::LostWrites),
    ] {
        let workload = kinds::find(name).expect("a known workload");
        let is_found = |seed| {
            let history = run(workload, seed, bug, false);
            judge(workload, &history).any(|(_, verdict)| verdict == Verdict::Invalid)
        };
        assert!((0..10).any(is_found), "{name} on a store with {bug:?}");
    }
}
