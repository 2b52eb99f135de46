//! Tests that the page has the required content for any input and escapes all text.

use std::ops::Range;

use checkers::{
    Check, CoreOperation, Counterexample, Finding, Guarantee, Guarantees, Report, StaleRead,
    Staleness, Standing,
};
use histories::{Event, EventType, Fault, FaultPhase, Header, Process, RunInfo, Value};

use super::*;
use crate::Plan;

const MS: u64 = 1_000_000;

/// A history under construction: events are put in order of time at the end.
#[derive(Default)]
struct Story {
    events: Vec<Event>,
    clients: u64,
}

impl Story {
    fn event(&mut self, time_ns: u64, process: Process, kind: EventType, f: &str, value: Value) {
        let key = matches!(process, Process::Client(_)).then(|| Value::from("k1"));
        let event = Event {
            index: 0,
            time_ns,
            process,
            kind,
            f: f.into(),
            key,
            value,
            node: Some("n1".into()),
            error: None,
            path: Vec::new(),
        };
        self.events.push(event);
    }

    fn call(&mut self, process: u64, f: &str, value: i64, time_ns: Range<u64>, end: EventType) {
        let who = Process::Client(process);
        let (input, output) = match f {
            "read" => (Value::Nil, Value::Int(value)),
            _ => (Value::Int(value), Value::Nil),
        };
        self.event(time_ns.start, who, EventType::Invoke, f, input);
        if end != EventType::Invoke {
            self.event(time_ns.end, who, end, f, output);
        }
    }

    fn fault(&mut self, id: u64, kind: &str, phases: &[(u64, FaultPhase)]) {
        for (time_ns, phase) in phases {
            let fault = Fault {
                id,
                kind: kind.into(),
                phase: *phase,
                targets: vec!["n2".into()],
                parameters: Value::Map(vec![(Value::from("shape"), Value::from("one"))]),
                evidence: Value::from(format!("evidence of {}", phase.name())),
                effective: Some(*phase != FaultPhase::Error),
            };
            self.events.push(fault.to_event(0, *time_ns));
        }
    }

    fn leader(&mut self, time_ns: u64, node: &str, term: i64) {
        let value = Value::Map(vec![
            (Value::from("leader"), Value::from(node)),
            (Value::from("term"), Value::Int(term)),
        ]);
        self.event(time_ns, Process::Nemesis, EventType::Info, "leader", value);
    }

    fn history(mut self) -> History {
        self.events.sort_by_key(|event| event.time_ns);
        for (index, event) in (0..).zip(&mut self.events) {
            event.index = index;
        }
        let run = RunInfo {
            clients: self.clients,
            ..RunInfo::default()
        };
        let header = Header {
            run: (self.clients > 0).then_some(run),
        };
        History {
            header,
            events: self.events.into(),
            ..History::default()
        }
    }
}

/// Builds a counterexample whose last operation is the culprit.
fn found(core: Vec<CoreOperation>) -> Counterexample {
    let mut found = Counterexample::default();
    found.key = Some(Value::from("k1"));
    found.culprit = core.len().saturating_sub(1);
    found.core = core;
    found.prefix_events = 9;
    (found.confirmed, found.minimal) = (true, true);
    found.explanation = ["the first reason", "the second reason"]
        .map(Into::into)
        .into();
    found
}

fn render(plan: &Plan, history: &History, report: &Report, title: &str, command: &str) -> String {
    let page = Page {
        title,
        history,
        report,
        violations: &Violations::find(history, report, None, 0),
        command,
        recipe: &Recipe::of_plan(plan),
        timings: None,
        checked_in_ms: Some(12),
        plan: Some(plan),
        folder: None,
        is_in_folder: false,
        failure: None,
        unavailable: &[],
        messages: None,
    };
    page.render()
}

fn core_of(history: &History) -> Vec<CoreOperation> {
    let operations = history.operations().to_vec().into_iter();
    operations
        .map(|operation| CoreOperation {
            operation,
            weakened: false,
        })
        .collect()
}

fn page_of(history: &History, counterexample: Option<Counterexample>) -> String {
    let check = match counterexample {
        Some(_) => Check::invalid("linearizability", "a stale read"),
        None => Check::valid("linearizability"),
    };
    let report = Report::new(1, 1, vec![check], counterexample);
    let command = "whitewater replay runs/run-7";
    let page = render(&Plan::default(), history, &report, "run-7", command);
    check_page(&page);
    page
}

/// Asserts that the page is complete, has no external references and has only valid coordinates.
fn check_page(page: &str) {
    assert!(page.starts_with("<!DOCTYPE html>") && page.ends_with("</html>"));
    for outside in [
        "http://", "https://", "//cdn", " src=", "href=\"h", "@import", "<link",
    ] {
        assert!(!page.contains(outside), "the page has {outside}");
    }
    for reference in page.split("url(").skip(1) {
        assert!(
            reference.starts_with('#'),
            "the page refers to {:.20}",
            reference
        );
    }
    for name in [
        "x", "y", "x1", "x2", "y1", "y2", "cx", "cy", "width", "height",
    ] {
        for number in attributes(page, name) {
            let number: f64 = number.parse().unwrap_or(f64::NAN);
            assert!(number.is_finite(), "{name} is not a number");
            assert!(number >= 0.0, "{name} is {number}");
        }
    }
    for path in attributes(page, "d") {
        assert!(!path.contains("NaN") && !path.contains("inf"), "{path}");
    }
}

fn attributes<'a>(page: &'a str, name: &str) -> Vec<&'a str> {
    let open = format!(" {name}=\"");
    page.split(&open)
        .skip(1)
        .filter_map(|rest| rest.split('"').next())
        .collect()
}

/// A write, a later write, and a read of the first: stale.
fn stale() -> Story {
    let mut story = Story {
        clients: 3,
        ..Story::default()
    };
    story.call(0, "write", 101, 1_000 * MS..1_002 * MS + 1, EventType::Ok);
    story.call(1, "write", 102, 1_004 * MS..1_006 * MS, EventType::Ok);
    story.call(5, "read", 101, 1_008 * MS..1_010 * MS + 345, EventType::Ok);
    story
}

#[test]
fn a_counterexample_has_exact_times_and_one_culprit() {
    let history = stale().history();
    let page = page_of(&history, Some(found(core_of(&history))));
    assert!(
        page.contains("process 5 on n1")
            && !page.contains("client 2")
            && page.contains("1010.000345")
    );
    // One in the legend, one in its lane.
    assert_eq!(page.matches("bar culprit\" x=").count(), 2);
}

#[test]
fn unbounded_operations_fade_to_the_right() {
    let mut story = stale();
    story.call(7, "write", 103, 1_001 * MS..1_009 * MS, EventType::Info);
    story.call(8, "write", 104, 1_001 * MS..1_001 * MS, EventType::Invoke);
    let history = story.history();
    let mut core = core_of(&history);
    core[0].weakened = true;
    let page = page_of(&history, Some(found(core)));
    assert_eq!(page.matches("outcome unknown: takes effect").count(), 2);
    assert_eq!(
        page.matches("does not matter to the contradiction").count(),
        1
    );
    assert!(page.contains("no completion was recorded"));
    assert_eq!(page.matches("class=\"open\"").count(), 3);
}

#[test]
fn faults_in_force_are_named_and_shaded() {
    let mut story = stale();
    story.fault(
        4,
        "partition",
        &[
            (900 * MS, FaultPhase::Inject),
            (1_005 * MS, FaultPhase::Heal),
        ],
    );
    story.fault(
        5,
        "clock",
        &[(950 * MS, FaultPhase::Inject), (980 * MS, FaultPhase::Heal)],
    );
    story.leader(1_005 * MS, "n3", 5);
    let history = story.history();
    let page = page_of(&history, Some(found(core_of(&history))));
    assert!(page.contains("In force meanwhile: #4 partition one n2."));
    assert!(page.contains("class=\"leader\""));
    assert!(page.contains("evidence of heal"));
    assert_eq!(page.matches("class=\"shade\"").count(), 1);
}

#[test]
fn a_failed_fault_is_listed_but_not_shaded() {
    let mut story = stale();
    story.fault(
        1,
        "kill",
        &[(900 * MS, FaultPhase::Begin), (901 * MS, FaultPhase::Error)],
    );
    let page = page_of(&story.history(), None);
    assert!(page.contains("error at 901.000000 ms"));
    assert!(page.contains("<strong class=\"bad\">no</strong>"));
    assert!(!page.contains("class=\"shade\""));
}

#[test]
fn a_fault_that_was_never_healed_lasts_to_the_end() {
    let mut story = stale();
    story.fault(1, "pause", &[(1_005 * MS, FaultPhase::Inject)]);
    let page = page_of(&story.history(), None);
    assert!(page.contains("not healed"));
    assert!(page.contains("\"label\":\"#1 pause"));
}

#[test]
fn all_input_text_is_escaped() {
    const EVIL: &str = "</title></style><script>alert('1')</script>\"><img src=x onerror=y>&";
    let mut story = stale();
    story.fault(
        1,
        EVIL,
        &[
            (1_001 * MS, FaultPhase::Inject),
            (1_009 * MS, FaultPhase::Error),
        ],
    );
    story.leader(1_002 * MS, EVIL, 1);
    story.event(
        1_003 * MS,
        Process::Nemesis,
        EventType::Info,
        "node-exit",
        Value::from(EVIL),
    );
    let mut history = story.history();
    let mut events: Vec<Event> = history.events.iter().collect();
    for event in &mut events {
        event.node = Some(EVIL.into());
        event.error = Some(EVIL.into());
        event.path = vec![EVIL.into(), EVIL.into()];
        if matches!(event.process, Process::Client(_)) {
            event.key = Some(Value::from(EVIL));
            event.f = EVIL.into();
            event.value = Value::from(EVIL);
        }
    }
    history.events = events.into();
    let mut counterexample = found(core_of(&history));
    counterexample.key = Some(Value::from(EVIL));
    counterexample.explanation = vec![EVIL.to_owned()];
    counterexample.guarantees = Some(Guarantees {
        findings: vec![Finding {
            guarantee: Guarantee::MonotonicReads,
            standing: Standing::Broken,
            reason: Some(EVIL.to_owned()),
            operations: vec![0],
        }],
        staleness: Some(Staleness {
            by_writes: StaleRead {
                index: 0,
                process: 0,
                client: EVIL.to_owned(),
                node: Some(EVIL.to_owned()),
                writes: 1,
                behind_ns: Some(1),
            },
            by_time: None,
        }),
    });
    let check = Check::invalid("linearizability", EVIL).with_hint(EVIL);
    let checks = vec![check.with_details(vec![EVIL.to_owned()])];
    let mut plan = Plan::default();
    plan.system.name = EVIL.to_owned();
    plan.system.bugs = vec![EVIL.to_owned()];
    plan.workload.name = EVIL.to_owned();
    plan.check.model = EVIL.to_owned();
    let report = Report::new(3, 1, checks, Some(counterexample));
    let page = render(&plan, &history, &report, EVIL, EVIL);
    let clean = render(
        &Plan::default(),
        &History::default(),
        &report_without_text(),
        "run",
        "replay",
    );
    assert!(page.matches("&lt;script&gt;").count() > 20);
    for opening in ["<script", "<img", "</style>", "</title></style>"] {
        let expected = clean.matches(opening).count();
        assert_eq!(page.matches(opening).count(), expected, "{opening}");
    }
}

#[test]
fn the_options_of_a_system_are_shown_since_they_may_switch_on_a_bug() {
    let mut plan = Plan::default();
    let options = [
        ("bug", "lease-forgotten"),
        ("password", "x7Gq2-unguessable"),
    ];
    plan.system.options = options
        .map(|(name, value)| (name.into(), value.into()))
        .into();
    let page = render(
        &plan,
        &History::default(),
        &report_without_text(),
        "run",
        "replay",
    );
    assert!(page.contains("bug=lease-forgotten") && page.contains("password=***"));
    assert!(!page.contains("bugs switched on"));
}

fn report_without_text() -> Report {
    Report::new(0, 0, Vec::new(), None)
}

#[test]
fn little_input_still_makes_a_page() {
    let empty = Story::default;
    let one = |end| {
        let mut story = empty();
        story.call(0, "write", 1, 0..0, end);
        story
    };
    let mut only_faults = empty();
    only_faults.fault(0, "kill", &[(5, FaultPhase::Inject), (6, FaultPhase::Heal)]);
    let mut late = empty();
    late.call(0, "read", 1, u64::MAX - 1..u64::MAX, EventType::Ok);
    let mut long = empty();
    long.call(0, "read", 1, 0..u64::MAX, EventType::Ok);
    for story in [
        empty(),
        one(EventType::Ok),
        one(EventType::Fail),
        one(EventType::Info),
        one(EventType::Invoke),
        only_faults,
        late,
        long,
    ] {
        let mut history = story.history();
        history.torn = true;
        let page = page_of(&history, None);
        assert!(page.contains("cut off in the middle"));
        if history.operations().is_empty() {
            assert!(page.contains("No operations were recorded."));
        }
        let core = core_of(&history);
        page_of(&history, Some(found(core)));
    }
}

#[test]
fn a_culprit_out_of_range_does_not_panic() {
    let history = stale().history();
    for culprit in [3, 100, usize::MAX] {
        let mut counterexample = found(core_of(&history));
        counterexample.culprit = culprit;
        page_of(&history, Some(counterexample));
    }
}

#[test]
fn a_large_counterexample_is_drawn_up_to_the_culprit() {
    let mut story = Story::default();
    for i in 0..200 {
        let from = i * 3 * MS;
        story.call(
            i,
            "write",
            i64::try_from(i).unwrap(),
            from..from + MS,
            EventType::Ok,
        );
    }
    let history = story.history();
    let mut counterexample = found(core_of(&history));
    counterexample.culprit = 150;
    let page = page_of(&history, Some(counterexample));
    assert!(page.contains("40 of the 200 operations are drawn"));
    assert_eq!(page.matches("class=\"lane\"").count(), 40);
    assert_eq!(page.matches("✗ cannot be placed").count(), 1);
    assert_eq!(page.matches(" on key k1</code>").count(), 200);
}

#[test]
fn the_page_is_a_function_of_its_input() {
    let history = stale().history();
    let page = || page_of(&history, Some(found(core_of(&history))));
    assert_eq!(page(), page());
}

/// Two transactions that read each other's writes.
const CIRCLE: &str = "\
{:index 0, :type :invoke, :process 0, :f :txn, :value [[:append x 1] [:r y nil]]}
{:index 1, :type :invoke, :process 1, :f :txn, :value [[:append y 1] [:r x nil]]}
{:index 2, :type :ok, :process 0, :f :txn, :value [[:append x 1] [:r y [1]]]}
{:index 3, :type :ok, :process 1, :f :txn, :value [[:append y 1] [:r x [1]]]}
";

#[test]
fn a_cycle_of_transactions_is_drawn_with_its_reasons() {
    let history =
        histories::read("circle", CIRCLE.as_bytes(), Some(histories::Format::Edn)).unwrap();
    let (limits, cancel) = (checkers::Limits::default(), checkers::Cancel::new());
    let context = checkers::analyses::AnalysisContext::new(&limits, &cancel);
    let check = checkers::analyses::Analysis::ListAppend.check(&history.operations(), &context);
    let report = super::Report::new(2, 2, vec![check], None);
    let page = tables::checks(&Facts::new(&history), &report, None).into_string();
    assert_eq!(page.matches("class=\"arrow\"").count(), 2, "{page}");
    for text in [
        "operation 0</text>",
        "operation 1</text>",
        "append x 1</text>",
        "r x [1]</text>",
        "2. wr</text>",
    ] {
        assert!(page.contains(text), "{text}: {page}");
    }
    // A read of a value that was never appended forms no cycle.
    let lost = CIRCLE.replace("[:r x [1]]", "[:r x [7]]");
    let history = histories::read("lost", lost.as_bytes(), Some(histories::Format::Edn)).unwrap();
    let check = checkers::analyses::Analysis::ListAppend.check(&history.operations(), &context);
    let report = super::Report::new(2, 2, vec![check], None);
    let page = tables::checks(&Facts::new(&history), &report, None).into_string();
    assert!(!page.contains("arrow"), "{page}");
}
