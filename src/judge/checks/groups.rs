//! Makes one result of a check that judges each group of nodes, and each Raft group, apart.

use checkers::results::Check;

/// Returns the first of the worst results, with the details of all. Each text names its group.
pub(super) fn join(results: impl IntoIterator<Item = (Option<String>, Check)>) -> Option<Check> {
    let mut checks = Vec::new();
    for (group, mut check) in results {
        if let Some(group) = group {
            let texts = check.reason.iter_mut().chain(&mut check.details);
            texts.for_each(|text| *text = format!("{group}: {text}"));
        }
        checks.push(check);
    }
    // A valid result with a reason has a reservation, which must stay.
    let rank = |check: &Check| (check.verdict, check.reason.is_some());
    let worst = checks.iter().map(rank).max()?;
    let mut joined = checks.remove(checks.iter().position(|check| rank(check) == worst)?);
    for check in checks {
        joined
            .details
            .extend(check.reason.into_iter().chain(check.details));
        joined.findings = joined.findings.or(check.findings);
    }
    Some(joined)
}

#[cfg(test)]
mod tests {
    use checkers::Verdict::{Invalid, Unknown, Valid};

    use crate::judge::tests::verdict;

    const GROUPS: &str = "groups [{:name :a :nodes [:a1 :a2] :is_main false :has_clients false} \
                          {:name :b :nodes [:n1 :n2] :is_main true :has_clients true}]";

    #[test]
    fn each_declared_raft_group_is_judged_on_its_own() {
        let leads = |node, group, term| {
            format!(
                "role {{:node :{node} :raft_group :{group} :leads true :term {term} :term_is_kept true}}"
            )
        };
        let logs = |node, group| {
            format!(
                "logged {{:node :{node} :raft_group :{group} :event :leader :term 1 :age_ms 1}}"
            )
        };
        let rest = |of_b| {
            format!(
                "recovery {{:limit_ms 9 :took_ms 1}}; replicas {{:raft_group :a :digests {{:n1 :x :n2 :x}}}}; \
                 replicas {{:raft_group :b {of_b}}}; replicas {{:keys 1}}"
            )
        };
        let outage = |failed: &str| {
            let step = format!(
                "wait 900; outage {{:raft_group :b :since_ms 0 :failed {{{failed}}} :lost_ms 0}}; "
            );
            format!("liveness {{:limit_ms 2000}}; {}wait 1", step.repeat(5))
        };
        let two = |first: String, second: String| format!("{first}; wait 300; {second}");
        for (check, steps, expected) in [
            (
                "terms",
                two(leads("n1", "a", 1), leads("n2", "b", 1)),
                Valid,
            ),
            (
                "terms",
                two(leads("n1", "a", 7), leads("n1", "b", 3)),
                Valid,
            ),
            (
                "terms",
                two(leads("n1", "b", 7), leads("n1", "b", 3)),
                Invalid,
            ),
            ("terms", two(leads("n1", "b", 1), logs("n2", "a")), Valid),
            ("terms", two(leads("n1", "b", 1), logs("n2", "b")), Invalid),
            // The logs may show more groups than the definition lists.
            ("terms", two(logs("n1", "c"), logs("n2", "d")), Valid),
            ("terms", two(logs("n1", "c"), logs("n2", "c")), Invalid),
            ("replicas", rest(":digests {:n1 :y :n2 :y}"), Valid),
            ("replicas", rest(":digests {:n1 :y :n2 :z}"), Invalid),
            ("replicas", rest(":digests {} :behind [:n2]"), Invalid),
            ("liveness", outage(":n1 2 :n2 2 :n3 2"), Invalid),
            ("liveness", outage(":n1 2 :n2 2"), Valid),
        ] {
            let declared = "raft-groups {:raft_groups {:names [:a :b] :aimed :a}}";
            let all = format!("{declared}; {steps}").replace("; ", "\n");
            assert_eq!(verdict(check, &all), Some(expected), "{steps}");
        }
    }

    #[test]
    fn nodes_are_compared_only_within_their_group() {
        let leads = |node| format!("role {{:node :{node} :leads true :term 1 :term_is_kept true}}");
        let (a1, a2, n1) = (leads("a1"), leads("a2"), leads("n1"));
        let logs = |node| format!("logged {{:node :{node} :event :leader :term 1 :age_ms 1}}");
        let damage = |node| format!("bit-flip {{:id 1 :phase :inject :targets [:{node}]}}");
        let follows = "role {:node :a1 :leads false :follows :a2}";
        let nodes = "role {:node :n2 :leads false}; nodes {:problems {:n2 nil}}";
        let rest = |of_a| {
            format!(
                "recovery {{:limit_ms 9 :took_ms 1}}; replicas {{:group :a :digests {{{of_a}}}}}; \
             replicas {{:group :b :digests {{:n1 :y :n2 :y}}}}"
            )
        };
        let sampled = "digests {:group :b :samples 9 :compared 2}";
        for (check, steps, expected) in [
            ("terms", format!("{a1}; {n1}"), Valid),
            ("terms", format!("{}; {}", logs("a1"), logs("n1")), Valid),
            ("terms", format!("{a1}; {a2}; {n1}"), Invalid),
            ("terms", format!("{}; {a1}; {a2}", damage("n1")), Invalid),
            // A group may rest on one that starts before it.
            (
                "terms",
                format!("{}; {n1}; {}", damage("a1"), leads("n2")),
                Valid,
            ),
            ("terms", format!("{a1}; {n1}; groups 7"), Unknown),
            ("membership", format!("{follows}; {nodes}"), Valid),
            (
                "membership",
                format!("{follows}; role {{:node :a2 :leads false}}; {nodes}"),
                Unknown,
            ),
            ("replicas", rest(":a1 :x :a2 :x"), Valid),
            ("replicas", rest(":a1 :x :a2 :y"), Invalid),
            (
                "digests",
                format!("digests {{:group :a :samples 9 :compared 0}}; {sampled}"),
                Unknown,
            ),
        ] {
            let all = format!("{GROUPS}; {steps}").replace("; ", "\n");
            assert_eq!(verdict(check, &all), Some(expected), "{steps}");
        }
    }
}
