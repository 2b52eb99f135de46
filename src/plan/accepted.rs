//! The problems that a team knows and accepts, and those that a system documents.

use std::collections::BTreeSet;
use std::path::Path;

use checkers::raft::Rule;
use faults::kinds::Kind;
use serde::{Deserialize, Serialize};
use strum::VariantNames;
use systems::definition::{Documented, ProgramVersion};
use systems::parse;

use super::PlanError;
use super::format::Plan;
use crate::symptom::{Fingerprint, Invariant, Responder, Symptom, SymptomKind, constant_words};

/// A problem that is counted, and does not fail a run. Every field that is set must match.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Accepted {
    pub symptom: SymptomKind,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<Responder>,
    /// A part of the symptom's site.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub invariant: Option<Invariant>,
    /// A kind of fault that must have come before it in the run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<Kind>,
    /// The versions that have the problem. Empty for any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub versions: Vec<String>,
    /// Why it is accepted, or a link.
    pub reason: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    #[serde(default)]
    accepted: Vec<Accepted>,
}

impl Accepted {
    pub(crate) fn read(file: &Path) -> Result<Vec<Self>, PlanError> {
        let read = || {
            let text = basics::read_text(file).map_err(|error| {
                PlanError::new(format!("failed to read the accepted problems: {error}"))
            })?;
            let File { accepted } = parse::toml(&text)?;
            validate(&accepted).map(|()| accepted)
        };
        read().map_err(|error: PlanError| {
            let line = error.line;
            error.in_file(file, line)
        })
    }

    /// Reads `NAME.accepted.toml` beside the definition `NAME.toml`, if there is one.
    pub(crate) fn beside(definition: &Path) -> Result<Vec<Self>, PlanError> {
        let file = definition.with_extension("accepted.toml");
        if file.exists() {
            Accepted::read(&file)
        } else {
            Ok(Vec::new())
        }
    }

    /// Returns an entry that accepts a failure, if one can.
    pub(crate) fn of(found: &Fingerprint, reason: &str) -> Option<Self> {
        let is_invariant = found.symptom.kind == SymptomKind::BrokenInvariant;
        let entry = Accepted {
            symptom: found.symptom.kind,
            // One bug serves stale reads in several roles.
            at: None,
            site: found.symptom.site.clone(),
            invariant: found.invariant.clone().filter(|_| is_invariant),
            after: None,
            versions: Vec::new(),
            reason: reason.to_owned(),
        };
        entry.flaw().is_none().then_some(entry)
    }

    /// Returns the entry by which a campaign's further runs pass over a failure.
    pub(crate) fn set_aside(found: &Fingerprint) -> Option<Self> {
        let mut entry = Accepted::of(found, "the campaign has found it already, and fails for it")?;
        // One bug causes several anomalies of isolation, and all of them are one problem.
        entry
            .site
            .take_if(|_| entry.symptom == SymptomKind::Isolation);
        Some(entry)
    }

    /// Says that it has matched nothing.
    pub(crate) fn unmatched(&self) -> String {
        format!(
            "the accepted problem \"{}\" matched nothing",
            self.fingerprint()
        )
    }

    /// Writes it as it stands in a file.
    pub(crate) fn to_toml(&self) -> String {
        format!(
            "[[accepted]]\n{}",
            toml::to_string(self).unwrap_or_default()
        )
    }

    /// Returns what qualifies a valid verdict, if any accepted problem showed.
    pub(crate) fn caveat(shown: &BTreeSet<Accepted>) -> Option<String> {
        let names = Vec::from_iter(shown.iter().map(|entry| entry.fingerprint().to_string()));
        (!shown.is_empty()).then(|| format!("except for accepted problems: {}", names.join("; ")))
    }

    pub(crate) fn fingerprint(&self) -> Fingerprint {
        let symptom = Symptom {
            kind: self.symptom,
            at: self.at,
            site: self.site.clone(),
        };
        Fingerprint {
            symptom,
            invariant: self.invariant.clone(),
        }
    }

    /// Returns whether it matches a symptom, apart from the invariant and the faults of its run.
    pub(crate) fn may_name(&self, symptom: &Symptom) -> bool {
        // Whoever accepts a lost write accepts what is at worst one.
        let is_at_worst =
            (self.symptom, symptom.kind) == (SymptomKind::LostWrite, SymptomKind::MissedWrite);
        (self.symptom == symptom.kind || is_at_worst)
            && self.at.is_none_or(|node| symptom.at == Some(node))
            && self.site.as_ref().is_none_or(|part| {
                symptom
                    .site
                    .iter()
                    .any(|site| has_part(symptom.kind, site, part))
            })
    }

    /// Returns the rule of Raft whose every violation it accepts.
    pub(crate) fn rule(&self) -> Option<Rule> {
        match (&self.invariant, self.after) {
            (Some(Invariant::Raft(rule)), None) => Some(*rule),
            _ => None,
        }
    }

    /// Returns why the entry would match nothing, or more than its author can have meant.
    fn flaw(&self) -> Option<&'static str> {
        let has_site = self
            .site
            .as_ref()
            .is_some_and(|site| !site.trim().is_empty());
        let is_invariant = self.symptom == SymptomKind::BrokenInvariant;
        Some(match self.symptom {
            _ if self.reason.trim().is_empty() => {
                "`reason` is empty: say why it is accepted, or give a link"
            }
            kind if self.at.is_some() && kind != SymptomKind::StaleRead => {
                "only a stale-read has `at`"
            }
            kind if kind.is_known_by_site() && !has_site => {
                "`site` is missing: give a part of its message, so that others still fail"
            }
            kind if has_site
                && !kind.is_known_by_site()
                && !matches!(
                    kind,
                    SymptomKind::Isolation
                        | SymptomKind::NodeDown
                        | SymptomKind::StuckReplica
                        | SymptomKind::NoProgress
                ) =>
            {
                "this symptom has no `site`"
            }
            _ if !is_invariant && self.invariant.is_some() => {
                "only a broken-invariant has `invariant`"
            }
            _ if is_invariant
                && matches!(
                    self.invariant,
                    None | Some(Invariant::Asserted(_) | Invariant::OneStatePerPosition)
                ) =>
            {
                "`invariant` must be a rule of Raft, such as monotonic-terms or one-leader-per-term"
            }
            _ => return None,
        })
    }
}

/// A site has lost its numbers and addresses, which a message that was pasted from a log still has.
fn has_part(kind: SymptomKind, site: &str, part: &str) -> bool {
    let pasted = Vec::from_iter(part.split_whitespace()).join(" ");
    let general = match kind {
        SymptomKind::Crash | SymptomKind::NodeDown => {
            // A frame keeps its line number, since that tells two crashes apart.
            let (message, frame) = pasted.split_at(pasted.rfind(", at ").unwrap_or(pasted.len()));
            cluster::crash::without_variables(message) + frame
        }
        SymptomKind::LoggedFailure | SymptomKind::NoProgress => constant_words(&pasted),
        _ => pasted,
    };
    // A bare number would otherwise match every site.
    let has_words = general.contains(|letter: char| letter.is_alphabetic() && letter != 'N');
    site.contains(part) || has_words && site.contains(&general)
}

fn validate(entries: &[Accepted]) -> Result<(), PlanError> {
    (1..)
        .zip(entries)
        .try_for_each(|(number, entry)| match entry.flaw() {
            Some(flaw) => Err(PlanError::new(format!(
                "accepted problem {number} ({}): {flaw}",
                entry.symptom
            ))),
            None => Ok(()),
        })
}

impl Plan {
    /// Returns the accepted problems that apply to the versions of this run.
    pub(crate) fn accepted(&self) -> Vec<Accepted> {
        let running = self.version_names();
        let applies = |entry: &&Accepted| {
            entry.versions.is_empty() || entry.versions.iter().any(|name| running.contains(name))
        };
        self.check
            .accepted
            .iter()
            .filter(applies)
            .chain(&self.check.set_aside)
            .cloned()
            .collect()
    }

    pub(crate) fn accepts_stale_reads(&self) -> bool {
        self.accepted()
            .iter()
            .any(|entry| entry.symptom == SymptomKind::StaleRead)
    }

    /// Returns the names of this run's versions. A program from `--binary FILE` has none.
    fn version_names(&self) -> Vec<String> {
        let system = &self.system;
        match system.definition() {
            Ok(definition) if system.versions.is_empty() && system.binary.is_none() => {
                let is_usual = |version: &ProgramVersion| {
                    version.candidates.is_empty() && version.args.is_empty()
                };
                let usual = definition
                    .versions
                    .iter()
                    .filter(|(_, version)| is_usual(version));
                usual.map(|(name, _)| name.clone()).collect()
            }
            _ => Vec::from_iter(system.versions.iter().map(|version| version.name.clone())),
        }
    }

    /// Returns the documented violations that this run's options leave in force.
    pub(crate) fn documented(&self) -> Vec<Documented> {
        let definition = self
            .system
            .definition()
            .ok()
            .filter(|_| self.maelstrom.is_none());
        let mut all = definition.map_or_else(Vec::new, |definition| definition.documented.clone());
        let set = || {
            self.system
                .options
                .iter()
                .chain(&self.system.client_options)
        };
        all.retain(|entry| {
            set().all(|(name, value)| {
                entry
                    .defaults
                    .get(name)
                    .is_none_or(|default| default == value)
            })
        });
        all
    }

    pub(super) fn validate_symptoms(&self) -> Result<(), PlanError> {
        let mut named = self
            .documented()
            .into_iter()
            .flat_map(|entry| entry.symptoms);
        match named.find(|name| name.parse::<SymptomKind>().is_err()) {
            Some(name) => Err(PlanError::new(format!(
                "`documented.symptoms`: no symptom is named {name:?}"
            ))
            .with_hint(format!("known: {}", SymptomKind::VARIANTS.join(", ")))),
            None => validate(&self.check.accepted),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pasted_message_matches_whatever_its_numbers() {
        let message = cluster::crash::without_variables("index out of range [7] with length 3");
        let site = format!("{message}, at main.step (log.go:7)");
        for (part, expected) in [
            ("index out of range [12]", true),
            ("range [5]  with length 2", true),
            ("with length 2, at main.step (log.go:7)", true),
            ("with length 2, at main.step (log.go:8)", false),
            ("log.go:8", false),
            ("[12]", false),
            ("slice out of range [7]", false),
        ] {
            assert_eq!(
                has_part(SymptomKind::Crash, &site, part),
                expected,
                "{part}"
            );
        }
    }

    #[test]
    fn an_offered_entry_can_be_read_and_names_its_failure() {
        for text in [
            "stale-read at=follower",
            "crash site=\"a\"\\b'",
            "lost-write invariant=monotonic-terms",
            "broken-invariant invariant=monotonic-terms",
        ] {
            let found = crate::symptom::tests::fingerprint(text);
            let offered = Accepted::of(&found, "why").unwrap().to_toml();
            let File { accepted } = parse::toml(&offered).unwrap();
            assert!(
                validate(&accepted).is_ok() && accepted[0].may_name(&found.symptom),
                "{offered}"
            );
        }
    }

    #[test]
    fn a_rule_is_accepted_only_in_the_versions_that_break_it() {
        let system = concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/examples/rafts/canonical-raft/system.toml"
        );
        for (options, is_accepted) in [
            ("", true),
            ("--versions 0.15.0", true),
            ("--versions 0.15.0,0.22.1", true),
            ("--binary 0.15.0=/old --binary next=/new", true),
            ("--versions 0.22.1", false),
            ("--binary /mine", false),
        ] {
            let words = ["--system", system]
                .into_iter()
                .chain(options.split_whitespace());
            let plan = crate::plan::of_options(&Vec::from_iter(words), "", None, 1).unwrap();
            let rules = Vec::from_iter(plan.accepted().iter().filter_map(Accepted::rule));
            let expected = Vec::from_iter(is_accepted.then_some(Rule::CommitOwnTerm));
            assert_eq!(rules, expected, "{options}");
            assert!(plan.stops_at_violation(), "{options}");
        }
    }
}
