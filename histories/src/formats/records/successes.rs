//! Finds operations that only seem to have succeeded. Go can leave out a flag that is false, so if
//! some records of an operation have one, those without it are in doubt.

use rustc_hash::FxHashMap;

use super::names::{Role, Scope};
use super::record::{Field, Record};
use super::timeline::Place;
use crate::events::{Events, Symbol};

/// The roles by which a record can say that it succeeded.
const ROLES: [Role; 3] = [Role::Ok, Role::Status, Role::Swapped];

/// How the successes of each name of an operation use each of the [`ROLES`].
#[derive(Default)]
pub(super) struct Successes(FxHashMap<Symbol, [Usage; ROLES.len()]>);

#[derive(Default)]
struct Usage {
    /// What is wrong with a success that lacks the role.
    demand: Option<String>,
    /// The first success that lacks it.
    lacking: Option<Place>,
}

impl Successes {
    /// Notes an operation that counts as a success. A silent `cas` has no status or result.
    pub(crate) fn note(
        &mut self,
        record: &Record<'_>,
        f: Symbol,
        place: Place,
        is_silent_cas: bool,
    ) {
        let usages = self.0.entry(f).or_default();
        for (role, usage) in ROLES.into_iter().zip(usages) {
            if let Some(field) = field_of(record, role) {
                usage.demand.get_or_insert_with(|| {
                    format!("lacks the field {field}, by which others say that they succeeded")
                });
                continue;
            }
            usage.lacking.get_or_insert(place);
            if is_silent_cas && role == Role::Swapped {
                let demand = || "does not say whether it swapped".to_owned();
                usage.demand.get_or_insert_with(demand);
            }
        }
    }

    /// Returns the first success that is in doubt, with the message.
    pub(crate) fn doubt(&self, events: &Events) -> Option<(Place, String)> {
        let usages = self
            .0
            .iter()
            .flat_map(|(f, all)| all.iter().map(move |it| (f, it)));
        let doubts = usages
            .filter_map(|(f, it)| Some((it.lacking?, events.symbol_name(*f), it.demand.as_ref()?)));
        let (place, f, demand) = doubts.min()?;
        let rule = basics::shell_word(format!("{f}:=MEANING"));
        let hint = format!("--status {rule} with ok, fail, unknown, missing or mismatch");
        Some((place, format!("the {f} {demand} (hint: {hint})")))
    }
}

fn field_of<'a>(record: &Record<'a>, role: Role) -> Option<Field<'a>> {
    let shared = record.outcomes.iter().find(|it| it.0 == role);
    shared.map(|it| it.1).or(record.first(role))
}

/// Returns true if the record's output has a flag of success.
pub(super) fn has_ok_in_output(record: &Record<'_>) -> bool {
    field_of(record, Role::Ok).is_some_and(|it| it.column.scope == Scope::Output)
}

/// Returns true if a record lacks the field by which its operation would say that it succeeded.
pub(super) fn lacks_success(record: &Record<'_>, f: &str) -> bool {
    let lacks = |role| field_of(record, role).is_none();
    let has_flag = record
        .first(Role::Result)
        .is_some_and(|it| it.value.as_bool().is_some());
    match f {
        "cas" => !has_flag && lacks(Role::Swapped) && !has_ok_in_output(record),
        _ => lacks(Role::Ok) && lacks(Role::Status),
    }
}
