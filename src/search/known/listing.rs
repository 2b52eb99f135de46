//! The list of known behaviours, as JSON and as text.

use serde_json::{Value as Json, json};

use super::Behaviour;

impl Behaviour {
    /// Returns it as JSON, with further fields.
    pub(crate) fn with_fields<const N: usize>(&self, fields: [(&str, Json); N]) -> Json {
        let mut all = json!(self);
        fields
            .into_iter()
            .for_each(|(name, value)| all[name] = value);
        all
    }
}

/// Renders the list of behaviours as text.
pub(crate) fn render_list(behaviours: &[&Behaviour]) -> String {
    let mut text = String::new();
    for known in behaviours {
        text += &format!(
            "{}\n  {}\n  must be   {}{} ({})\n  source    {}\n  run by    {}{}\n  needs     {}\n",
            known.name,
            known.about,
            known.expect.name(),
            match (&*known.check, &*describe_counts(known)) {
                ("", _) => String::new(),
                (check, "") => format!(" by the check {check}"),
                (check, counts) => format!(" by the check {check}: {counts}"),
            },
            known.rate,
            known.source,
            known.run_options(),
            match &*known.schedule {
                "" => String::new(),
                schedule => format!(", faults by hand ({schedule})"),
            },
            match &*known.before {
                "" => known.install(),
                _ => format!("{}, {}", known.install(), known.versions()),
            },
        );
    }
    text
}

/// Describes the expected counters.
fn describe_counts(known: &Behaviour) -> String {
    let some = known.some.iter().map(|name| format!("some {name:?}"));
    let none = known.none.iter().map(|name| format!("no {name:?}"));
    let parts: Vec<String> = some.chain(none).collect();
    parts.join(", ")
}
