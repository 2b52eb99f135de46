//! A user's scenario: a schedule with ranges, which is drawn anew for each scene.

mod ranges;

use basics::Error;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::Load;
use super::script::Script;
use crate::schedule::{Condition, Planned, Schedule};
use crate::target::Name;
use ranges::Ranges;

/// The contents of a scenario file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ScenarioFile {
    /// What summaries call it.
    #[serde(default)]
    pub name: String,
    /// The load under which a campaign plays it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub load: Option<Load>,
    schedule: Vec<Map<String, Value>>,
}

/// What is wrong with an entry of a scenario file.
#[derive(Debug)]
pub struct Mistake {
    /// The index of the entry.
    pub entry: usize,
    /// Its field. Empty for the entry as a whole.
    pub field: String,
    /// The reason.
    pub error: Error,
}

impl Mistake {
    /// Places an error.
    pub fn new(entry: usize, field: &str, error: Error) -> Self {
        let field = field.to_owned();
        Mistake {
            entry,
            field,
            error,
        }
    }
}

impl ScenarioFile {
    /// Returns it as an ordinary schedule. For each range, `choose` gets the distance between its ends,
    /// and returns a part of that.
    ///
    /// # Errors
    /// Fails on the first entry that is malformed, or that a scenario cannot have.
    pub fn draw(
        &self,
        election_ms: u64,
        choose: &mut dyn FnMut(u64) -> u64,
    ) -> Result<Schedule, Mistake> {
        let mut ranges = Ranges {
            election_ms,
            choose,
        };
        let mut faults: Vec<Planned> = Vec::new();
        for (entry, fields) in self.schedule.iter().enumerate() {
            let mistake = |field: &str, error| Mistake::new(entry, field, error);
            let mut filled = Map::from_iter([("id".to_owned(), (entry + 1).into())]);
            for (field, value) in fields {
                let value = ranges
                    .fill(field, value)
                    .map_err(|error| mistake(field, error))?;
                filled.insert(field.clone(), value);
            }
            let planned = Planned::deserialize(Value::Object(filled))
                .map_err(|error| mistake("", Error::usage(error)))?;
            let kind = planned.action.kind();
            if kind.damage_lasts() || kind.needs_versions() {
                let error = Error::usage(format!(
                    "a scenario is repeated, but the effect of {kind} lasts"
                ));
                return Err(mistake("fault", error.with_hint("use it with --schedule")));
            }
            if planned.first_start {
                let error = Error::usage("a scenario is repeated, but a cluster starts only once");
                return Err(mistake(
                    "first_start",
                    error.with_hint("use it with --schedule"),
                ));
            }
            if planned.ends_run {
                let error = Error::usage("other scenarios follow this one in its run");
                return Err(mistake(
                    "ends_run",
                    error.with_hint("use it with --schedule"),
                ));
            }
            // A cycle would never end.
            let awaited = planned.after.iter().flat_map(Condition::alternatives);
            let is_later = |id: &u64| faults.iter().all(|earlier| earlier.id != *id);
            if let Some(id) = awaited.filter_map(Condition::fault).find(is_later) {
                let error = Error::usage(format!("it waits for fault {id}, which is not above it"));
                return Err(mistake(
                    "after",
                    error.with_hint("list the faults in the order in which they begin"),
                ));
            }
            faults.push(planned);
        }
        match faults.is_empty() {
            true => Err(Mistake::new(0, "", Error::usage("it has no fault"))),
            false => Ok(Schedule::new(faults)),
        }
    }
}

/// Adds the file's faults to the script, with IDs and aliases of their own.
pub(super) fn write(script: &mut Script<'_>, file: &ScenarioFile) {
    let election_ms = script.staging.timing.election_ms;
    // A plan with a faulty file was refused.
    let drawn = file.draw(election_ms, &mut |width| script.number(0..=width));
    let mut faults = drawn.unwrap_or_default().faults;
    let (first_id, ids) = (
        script.next_id(),
        Vec::from_iter(faults.iter().map(|fault| fault.id)),
    );
    let renumber =
        |id: &mut u64| *id = first_id + ids.iter().take_while(|other| *other != id).count() as u64;
    let rename = |node: &mut Name| {
        if node.contains('@') {
            *node = format!("{node}-{first_id}").into();
        }
    };
    for fault in &mut faults {
        renumber(&mut fault.id);
        fault.order.iter_mut().for_each(rename);
        for condition in fault.after.iter_mut().chain(&mut fault.until) {
            condition.rewrite(&renumber, &rename);
        }
    }
    script.side_by_side(faults);
}
