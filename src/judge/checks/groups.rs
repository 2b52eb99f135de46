//! Makes one result of a check that judges each group of nodes apart.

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
