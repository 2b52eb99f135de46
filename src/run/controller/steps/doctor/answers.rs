//! The answers that were seen, with what they meant, and rules for those that have none.

use workloads::clients::generic::{Answer, Meaning, Meant, Response};

use super::session::Tried;
use crate::store::examination::{Finding, Unmatched};

/// What an answer meant. Rules are suggested in this order, since the first that fits decides, and
/// those for a value are the widest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, strum::Display)]
pub(super) enum Occasion {
    #[strum(to_string = "which did not serve it")]
    Refused,
    #[strum(to_string = "for a missing key")]
    Absent,
    #[strum(to_string = "for another value than expected")]
    NotSwapped,
    #[strum(to_string = "for the expected value")]
    Swapped,
    #[strum(to_string = "where it took effect")]
    Written,
    #[strum(to_string = "with the value")]
    Found,
    /// The effects of other operations than reads and writes are not verified.
    #[strum(to_string = "which looks like a success; make sure that it is one")]
    SeemsDone,
    #[strum(
        to_string = "which looks like a success; make sure of that, and of where its result is"
    )]
    SeemsReturned,
    /// A write that took effect only later, or a read that did not return the value.
    #[strum(to_string = "without a majority")]
    WithoutQuorum,
    #[strum(to_string = "while no write could be read back")]
    Unclear,
    #[strum(to_string = "which looks like an error")]
    SeemsRefused,
}

struct Heard {
    tried: Tried,
    response: Response,
    occasion: Occasion,
    /// The value that was written to its key.
    value: String,
}

#[derive(Default)]
pub(super) struct Answers {
    heard: Vec<Heard>,
    /// What the nodes may call each other, apart from words with digits.
    pub names: Vec<String>,
}

impl Answers {
    pub(crate) fn add(&mut self, tried: &Tried, occasion: Occasion, value: &str) {
        self.heard
            .extend(tried.answer.clone().map(|response| Heard {
                tried: tried.clone(),
                response,
                occasion,
                value: value.to_owned(),
            }));
    }

    /// Returns `None` if no answer was read by rules.
    pub(crate) fn finding(mut self) -> Option<Finding> {
        self.heard.first()?;
        self.heard
            .sort_by_key(|heard| (heard.tried.operation, heard.occasion));
        let mut finding = Finding::unless("every answer has a rule", []);
        let mut suggested: Vec<(&Heard, Answer)> = Vec::new();
        for heard in self.heard.iter().filter(|heard| !heard.response.has_rule) {
            let (operation, is_unclear) = (
                heard.tried.operation,
                heard.occasion >= Occasion::WithoutQuorum,
            );
            let covers = |(earlier, rule): &(&Heard, Answer)| {
                earlier.tried.operation == operation
                    && (is_unclear || earlier.occasion == heard.occasion)
                    && heard.response.fits(rule)
            };
            if suggested.iter().any(covers) {
                continue;
            }
            let rule = self.rule_for(heard);
            finding.unmatched.push(Unmatched {
                operation: operation.to_owned(),
                node: heard.tried.node.to_string(),
                occasion: heard.occasion.to_string(),
                answer: heard.response.to_string(),
                rule: Some(rule.clone()).filter(|rule| !self.is_ambiguous(heard, rule)),
            });
            // Without a rule the outcome is unknown, which is right for an unclear answer.
            finding.holds = if is_unclear {
                finding.holds.filter(|holds| !holds)
            } else {
                Some(false)
            };
            suggested.push((heard, rule));
        }
        Some(finding)
    }

    fn rule_for(&self, heard: &Heard) -> Answer {
        let mut found = self
            .heard
            .iter()
            .filter(|other| other.occasion == Occasion::Found);
        let pointer = found.find_map(|other| other.response.pointer_to(&other.value));
        let mut rule = heard.response.rule_among(
            match heard.occasion {
                Occasion::Refused
                | Occasion::WithoutQuorum
                | Occasion::Unclear
                | Occasion::SeemsRefused => Meant::Refused,
                Occasion::Absent => Meant::Absent(pointer.as_deref()),
                Occasion::NotSwapped => Meant::Swapped(false),
                Occasion::Swapped => Meant::Swapped(true),
                Occasion::Written | Occasion::SeemsDone => Meant::Written,
                Occasion::SeemsReturned => Meant::Returned,
                Occasion::Found => Meant::Found(&heard.value),
            },
            &self.names,
        );
        if heard.occasion >= Occasion::WithoutQuorum {
            (rule.is, rule.to) = (Some(Meaning::Info), None);
        }
        rule
    }

    /// Returns whether the rule would give a wrong outcome to another answer.
    fn is_ambiguous(&self, heard: &Heard, rule: &Answer) -> bool {
        let mut fitting = self.heard.iter().filter(|other| {
            other.tried.operation == heard.tried.operation && other.response.fits(rule)
        });
        fitting.any(|other| match (heard.occasion, other.occasion) {
            // An answer without a value cannot be misread as one.
            (Occasion::Found, _) | (_, Occasion::Unclear) => false,
            // A read has no effect, so `fail` is true of any.
            (Occasion::Refused, Occasion::WithoutQuorum) => !heard.tried.is_read(),
            (own, Occasion::WithoutQuorum) => {
                own == Occasion::Absent && !self.is_caught_before(heard, other)
            }
            (own, its) => own != its && !self.is_caught_before(heard, other),
        })
    }

    /// Returns whether a rule that is suggested before that of `heard` takes only the other answer.
    fn is_caught_before(&self, heard: &Heard, other: &Heard) -> bool {
        let earlier = self.heard.iter().filter(|earlier| {
            earlier.tried.operation == heard.tried.operation
                && earlier.occasion < heard.occasion
                && earlier.tried.lacks_rule()
        });
        earlier
            .map(|earlier| self.rule_for(earlier))
            .any(|rule| other.response.fits(&rule) && !heard.response.fits(&rule))
    }
}
