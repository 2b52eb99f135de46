//! The kinds of faults that are drawn if the user names none.

use faults::Profile;
use faults::kinds::{Family, Kind};

use super::format::Plan;

impl Plan {
    /// Adds the kinds that only walks draw, as far as the system takes them.
    pub(crate) fn add_kinds_of_walks(&mut self) {
        let Ok(definition) = self.system.definition() else {
            return;
        };
        let is_excluded = |kind: &&Kind| self.why_excluded_anywhere(**kind).is_some();
        let excluded = Vec::from_iter(Kind::ALL.iter().filter(is_excluded));
        let uses_names = !definition.fields_with(".host}").is_empty();
        let explored = Kind::of_profile(Profile::Explore);
        for kind in Kind::ALL.iter().filter(|kind| !explored.contains_key(kind)) {
            // The author of a definition may have excluded only the kinds that a profile has.
            let is_like = |other: &&Kind| {
                let needs_restart =
                    kind.ends_nodes() || kind.may_end_nodes() || kind.family() == Family::Resource;
                match other.family() {
                    family if family == kind.family() => true,
                    Family::Process => needs_restart,
                    Family::Clock => *kind == Kind::Reboot,
                    _ => false,
                }
            };
            if kind.why_left_out().is_none()
                && !excluded.iter().any(is_like)
                && (uses_names || *kind != Kind::DnsFailure)
            {
                self.faults.kinds.insert(*kind, 1);
            }
        }
        narrow(self);
    }
}

/// Removes fault kinds that the system does not support from the `explore` profile.
pub(super) fn narrow(plan: &mut Plan) {
    let is_explored = plan.faults.profile == Profile::Explore && !plan.faults.required;
    let (true, Ok(definition)) = (is_explored, plan.system.definition()) else {
        return;
    };
    // A binary that replaces the embedded system may lack its arguments for joining.
    let is_foreign = definition.program.embedded.is_some() && plan.system.binary.is_some();
    let can_replace = definition.join_args().is_some() && plan.system.is_here() && !is_foreign;
    let takes_kills = plan.why_excluded(Kind::Kill).is_none();
    let has_commands = !plan.drawn_commands().is_empty();
    let is_deterministic = plan.deterministic.is_some();
    let can_hold =
        is_deterministic || plan.system.is_here() && plan.why_excluded(Kind::Pause).is_none();
    plan.faults.kinds.retain(|kind, _| {
        (definition.readmits() || can_replace || *kind != Kind::MemberChange)
            && (takes_kills || *kind != Kind::CrashPoint)
            && (takes_kills && definition.failpoints.is_some() || !kind.needs_failpoints())
            && (can_replace || !kind.empties_nodes())
            && (has_commands || !kind.needs_commands())
            && (can_hold || !kind.needs_threads())
            && !(is_deterministic && kind.family() == Family::Resource)
    });
}
