//! Small histories, written as a line for each step.

use histories::{Event, EventType, History, Position, Process, RunInfo, Value, edn};

const STEP_MS: u64 = 100;

/// A history under construction. Its steps are 100 ms apart, and each is one of:
///
/// - `n1 write 1`, or `n1 read nil -> 1`: an operation on the key `k`, with its result.
///   `@ 7` at the end is its position in the log, `! refused` makes it fail, and `? lost` leaves it open.
/// - `contend`: two clients write 1 at the same time, as a valid run needs.
/// - `wait 2000`: so many milliseconds pass.
/// - `recovery {:took_ms 5}`: any event of the nemesis.
pub(crate) struct Story {
    history: History,
    now_ms: u64,
}

impl Story {
    /// Begins a run of three nodes in which these kinds of faults are scheduled.
    pub(crate) fn run(system: &str, workload: &str, model: &str, faults: &[&str]) -> Self {
        let mut story = Story::foreign();
        story.history.header.run = Some(RunInfo {
            system: system.into(),
            workload: workload.into(),
            model: model.into(),
            nodes: ["n1", "n2", "n3"].map(String::from).into(),
            clients: 3,
            faults: faults.iter().map(|&kind| kind.into()).collect(),
            seed: 7,
        });
        story
    }

    /// Begins a history that another tool recorded.
    pub(crate) fn foreign() -> Self {
        Story {
            history: History::default(),
            now_ms: 0,
        }
    }

    /// Adds the steps. A line that is indented further continues the one before it.
    pub(crate) fn tell(mut self, steps: &str) -> History {
        let steps = textwrap::dedent(steps).replace("\n ", " ");
        for step in steps.lines().filter(|step| !step.is_empty()) {
            self.now_ms += STEP_MS;
            match split(step, " ") {
                ("wait", Some(ms)) => self.now_ms += ms.parse::<u64>().unwrap(),
                ("contend", None) => {
                    for kind in [EventType::Invoke, EventType::Ok] {
                        for node in ["n1", "n2"] {
                            let event = self.of_client(node, kind, "write", "1");
                            self.history.events.push(event);
                        }
                    }
                }
                (node @ ("n1" | "n2" | "n3"), Some(call)) => self.call(node, call),
                (f, value) => {
                    let event = self.event(f, value.unwrap_or("nil"));
                    self.history.events.push(event);
                }
            }
        }
        self.history
    }

    fn call(&mut self, node: &str, call: &str) {
        let (call, error) = split(call, " ! ");
        let (call, doubt) = split(call, " ? ");
        let (call, position) = split(call, " @ ");
        let (call, output) = split(call, " -> ");
        let (f, input) = call.split_once(' ').unwrap();
        let invoked = self.of_client(node, EventType::Invoke, f, input);
        self.history.events.push(invoked);
        let kind = error.map_or(EventType::Ok, |_| EventType::Fail);
        let kind = doubt.map_or(kind, |_| EventType::Info);
        let ended = Event {
            error: error.or(doubt).map(Into::into),
            ..self.of_client(node, kind, f, output.unwrap_or(input))
        };
        let position = position.map(|at| Position::of_change(at.parse().unwrap()));
        (self.history.events).push_at(ended, position.unwrap_or_default());
    }

    /// Each node has a client of its own.
    fn of_client(&mut self, node: &str, kind: EventType, f: &str, value: &str) -> Event {
        self.now_ms += 1;
        Event {
            process: Process::Client(node[1..].parse::<u64>().unwrap() - 1),
            kind,
            key: (f != "txn").then(|| "k".into()),
            node: Some(node.into()),
            ..self.event(f, value)
        }
    }

    fn event(&self, f: &str, value: &str) -> Event {
        let value: Value = edn::parse_value(value).unwrap();
        Event {
            index: self.history.events.len() as u64,
            time_ns: self.now_ms * 1_000_000,
            process: Process::Nemesis,
            kind: EventType::Info,
            f: f.into(),
            key: None,
            value,
            node: None,
            error: None,
            path: Vec::new(),
        }
    }
}

fn split<'a>(text: &'a str, mark: &str) -> (&'a str, Option<&'a str>) {
    let parts = text.split_once(mark);
    parts.map_or((text, None), |(before, after)| (before, Some(after)))
}
