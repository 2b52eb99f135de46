//! Says how a foreign history was read, with one operation for the user to compare with the file.

use histories::{EventType, Format, History, Process, Value};

use super::arguments::READS;

/// The example is from this many events at the start.
const EVENTS_MAX: usize = 1_000;
/// How many clients have their numbers told.
const CLIENTS_MAX: usize = 20;

/// Returns the lines for the details of the verdict. A run's own history needs none.
pub(crate) fn describe(history: &History, format: Format) -> Vec<String> {
    if history.header.run.is_some() {
        return Vec::new();
    }
    let reading = match history.origin() {
        Some(origin) => origin.reading.clone(),
        None if history.notes().is_empty() => {
            Some(format!("{format} events in the order of the file"))
        }
        None => Some(format!("{format} events")),
    };
    let mut lines = Vec::from_iter(reading.map(|reading| format!("read as {reading}")));
    lines.extend(example(history));
    // JSON and the states of locks have only the numbers.
    let clients = history.events.client_names.iter().take(CLIENTS_MAX);
    let clients = Vec::from_iter(clients.map(|(number, name)| format!("{name}={number}")));
    lines.extend((!clients.is_empty()).then(|| format!("process numbers: {}", clients.join(", "))));
    lines.extend_from_slice(history.notes());
    if !history.passed_over.is_empty() {
        lines.push(format!(
            "ignored fields: {}",
            history.passed_over.join(", ")
        ));
    }
    lines
}

/// Prefers a read, because a result is what is most often looked for in the wrong field.
fn example(history: &History) -> Option<String> {
    let events = &history.events;
    let is_answer = |at: &usize| {
        events.kinds()[*at] == EventType::Ok && events.process(*at) != Process::Nemesis
    };
    let end = (0..events.len().min(EVENTS_MAX))
        .filter(is_answer)
        .min_by_key(|at| {
            let is_read = READS.contains(&events.symbol_name(events.fs()[*at]));
            (!is_read, events.values()[*at].is_nil())
        })?;
    let at = (0..end).rfind(|at| events.process(*at) == events.process(end))?;
    let (call, result) = (events.get(at), events.get(end).value);
    let Process::Client(process) = call.process else {
        return None;
    };
    let place = match (history.origin(), events.line(at)) {
        (Some(origin), Some(line)) => format!("{}:{line}", origin.file(call.index)),
        (None, Some(line)) => format!("line {line}"),
        (_, None) => format!("event {}", call.index),
    };
    let key = call.key.map(|key| format!(" on key {}", brief(&key)));
    let argument = (!call.value.is_nil()).then(|| format!(" {}", brief(&call.value)));
    let [key, argument] = [key, argument].map(Option::unwrap_or_default);
    Some(format!(
        "for example, {place}: process {} calls {}{argument}{key}, which returns {}",
        events.client(process),
        call.f,
        brief(&result)
    ))
}

/// Prints a value, abridged.
pub(crate) fn brief(value: &Value) -> String {
    checkers::brief(&value.to_string())
}
