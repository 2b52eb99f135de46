//! The checks that a definition leaves off, and what turns each on.

use std::collections::BTreeMap;

use faults::schedule::Event;
use serde::{Deserialize, Serialize};
use systems::definition::{Definition, Roles};

use super::may_elect;
use crate::plan::format::Plan;
use crate::plan::liveness::promises_liveness;

/// A check, or a part of one, that a definition leaves off.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct OffCheck {
    pub name: String,
    /// What turns it on.
    pub needs: String,
    /// Set if the system has several groups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
}

/// A definition as one run uses it.
struct Used<'a> {
    definition: &'a Definition,
    options: &'a BTreeMap<String, String>,
    nodes: u64,
}

struct Switch {
    name: &'static str,
    needs: &'static str,
    is_off: fn(&Used<'_>) -> bool,
}

const LIVENESS: &str = "liveness";

const SWITCHES: &[Switch] = &[
    Switch {
        name: "logs",
        needs: "`failures` under [logs]",
        is_off: |used| used.definition.logs.failures.is_empty(),
    },
    Switch {
        name: "raft",
        needs: "nodes that write a Raft trace: `whitewater docs raft-trace`",
        is_off: |used| used.elects() && used.definition.raft.is_none(),
    },
    Switch {
        name: "raft",
        needs: "the setting that makes the nodes write their trace, which [raft] calls `optional`",
        is_off: |used| used.definition.raft.is_some() && !used.definition.is_traced(),
    },
    Switch {
        name: "terms",
        needs: "`term` under [roles], or `(?<term>…)` under [events]",
        is_off: |used| used.elects() && !used.has_terms(),
    },
    Switch {
        name: "forgotten terms",
        needs: "`term_is_kept = true` under [roles], if `term` is Raft's current term",
        is_off: |used| {
            let is_kept = used.has_roles(|roles| roles.term_is_kept) || used.definition.is_traced();
            used.elects() && used.has_terms() && !is_kept
        },
    },
    Switch {
        name: "second votes",
        needs: "`vote` under [events]",
        is_off: |used| used.elects() && used.has_terms() && !used.definition.shows(Event::Vote),
    },
    Switch {
        name: "final digests",
        needs: "[replicas]; without it, `replicas` compares only reads",
        is_off: |used| used.nodes > 1 && used.definition.replicas.is_none(),
    },
    Switch {
        name: "stuck replicas",
        needs: "`commit` under [roles], or [replicas]",
        is_off: |used| {
            let has_commit = used.has_roles(|roles| roles.commit.is_some());
            used.nodes > 1 && used.definition.replicas.is_none() && !has_commit
        },
    },
    Switch {
        name: "idle followers",
        needs: "`commit` under [roles], or `position` under [replicas]",
        is_off: |used| {
            // Without [roles] or [replicas], other rows say more.
            let replicas = used.definition.replicas.as_ref();
            used.elects()
                && used.has_roles(|roles| roles.commit.is_none())
                && replicas.is_some_and(|replicas| replicas.position.is_none())
        },
    },
    Switch {
        name: "digests",
        needs: "`digest` and `position` under [replicas]",
        is_off: |used| {
            let replicas = used.definition.replicas.as_ref();
            used.nodes > 1 && replicas.is_none_or(|replicas| replicas.position.is_none())
        },
    },
    Switch {
        name: LIVENESS,
        needs: "`term_is_kept = true`, or `term` and `commit`, under [roles]; or --liveness-limit",
        is_off: |used| {
            let is_promised = promises_liveness(used.definition, used.options);
            used.elects() && used.definition.has_clients() && !is_promised
        },
    },
    Switch {
        name: LIVENESS,
        needs: "--liveness-limit, since the nodes that clients talk to elect no leader",
        is_off: |used| {
            let is_promised = promises_liveness(used.definition, used.options);
            !used.elects() && used.definition.has_clients() && !is_promised
        },
    },
    Switch {
        name: "failover",
        needs: "[roles]; an inferred leader cannot show that a failover is missing",
        is_off: |used| used.elects() && used.definition.roles.is_none(),
    },
];

impl Used<'_> {
    fn elects(&self) -> bool {
        may_elect(self.definition, self.nodes)
    }

    fn has_roles(&self, test: fn(&Roles) -> bool) -> bool {
        self.definition.roles.as_ref().is_some_and(test)
    }

    fn has_terms(&self) -> bool {
        self.has_roles(|roles| roles.term.is_some())
            || self.definition.events.captures_terms()
            || self.definition.is_traced()
    }

    fn off_checks(&self) -> Vec<OffCheck> {
        let group = (self.definition.group.as_ref()).filter(|_| self.definition.groups.len() > 1);
        let off = SWITCHES.iter().filter(|switch| (switch.is_off)(self));
        Vec::from_iter(off.map(|switch| OffCheck {
            name: switch.name.to_owned(),
            needs: switch.needs.to_owned(),
            group: group.cloned(),
        }))
    }
}

impl OffCheck {
    /// Returns those of a definition with its usual nodes and options.
    pub(crate) fn all_of(definition: &Definition) -> Vec<Self> {
        let (groups, options) = (definition.each_group(), &BTreeMap::new());
        Vec::from_iter(groups.iter().flat_map(|definition| {
            let nodes = definition.nodes;
            Used {
                definition,
                options,
                nodes,
            }
            .off_checks()
        }))
    }

    /// Returns those of a run. A check that the user has switched off is not among them.
    pub(crate) fn of_plan(plan: &Plan) -> Vec<Self> {
        let groups = plan
            .system
            .groups()
            .ok()
            .filter(|_| plan.maelstrom.is_none());
        let mut all = Vec::new();
        for group in groups.unwrap_or_default() {
            if let Ok(definition) = &group.definition() {
                let (options, nodes) = (&group.options, group.nodes.len() as u64);
                all.extend(
                    Used {
                        definition,
                        options,
                        nodes,
                    }
                    .off_checks(),
                );
            }
        }
        let is_decided = plan.faults.liveness_limit_ms.is_some() || plan.has_only_tests();
        all.retain(|check| !(check.name == LIVENESS && is_decided));
        all
    }

    /// Says what turns it on.
    pub(crate) fn remedy(&self) -> String {
        let group = self
            .group
            .iter()
            .map(|group| format!("in group {group}, it "));
        format!("{}needs {}", String::from_iter(group), self.needs)
    }
}

impl std::fmt::Display for OffCheck {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "the check of {} is off: {}", self.name, self.remedy())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(checks: Vec<OffCheck>) -> Vec<String> {
        checks.into_iter().map(|check| check.name).collect()
    }

    #[test]
    fn what_a_check_needs_turns_it_on() {
        const ROLES: &str = "roles.ask.http.path = '/'\nroles.leads.pointer = '/a'\n";
        const REPLICAS: &str = "replicas.ask.http.path = '/'\nreplicas.digest.pointer = '/d'\n";
        let term = &format!("{ROLES}roles.term.pointer = '/t'\n");
        let off = |tables: &str| {
            let head = "name = 'a'\nports.client = 1\nprogram.candidates = ['a']";
            let text = format!("{head}\nclient.raft-kv = {{}}\n{tables}\n[node]");
            names(OffCheck::all_of(&Definition::parse(&text).expect(tables)))
        };
        for (name, before, added) in [
            ("logs", "", "logs.failures = ['panic']"),
            ("raft", "", "raft = {}"),
            ("terms", ROLES, "roles.term.pointer = '/t'"),
            ("terms", "", "events.leader = '(?<term>1)'"),
            ("forgotten terms", term, "roles.term_is_kept = true"),
            (
                "second votes",
                term,
                "events.vote = '(?<candidate>a)(?<term>1)'",
            ),
            ("final digests", "", REPLICAS),
            ("stuck replicas", "", REPLICAS),
            ("stuck replicas", ROLES, "roles.commit.pointer = '/c'"),
            ("digests", REPLICAS, "replicas.position.pointer = '/p'"),
            ("liveness", term, "roles.term_is_kept = true"),
            ("liveness", term, "roles.commit.pointer = '/c'"),
            ("liveness", "", "raft = {}"),
            ("failover", "", ROLES),
        ] {
            let name = name.to_owned();
            assert!(off(before).contains(&name), "{name} with {before}");
            assert!(
                !off(&format!("{before}{added}")).contains(&name),
                "{name} with {added}"
            );
        }
        assert_eq!(off("nodes = 1"), ["logs", "liveness"]);
    }

    #[test]
    fn a_run_names_liveness_unless_it_is_checked_or_switched_off() {
        for system in systems::built_in::names() {
            for limit in [&[][..], &["--liveness-limit", "9s"]] {
                let plan = Plan::from_options(&[&["--system", system], limit].concat(), 1).unwrap();
                let is_named = names(OffCheck::of_plan(&plan)).contains(&LIVENESS.to_owned());
                assert_ne!(is_named, plan.judges_liveness(), "{system} {limit:?}");
            }
        }
    }
}
