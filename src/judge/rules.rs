//! Rules that amend the results of checks, mostly where they would blame the system unfairly.

use checkers::Verdict;
use checkers::models::ModelKind;
use checkers::results::{Check, Concern, Report};
use histories::{Outcome, Value};

use super::checks::{
    assumptions, availability, emulation, failover, joins, linearizability, liveness, protocol,
    recovery, replicas,
};
use super::record::Record;
use crate::notes::ending::{ReadBack, Recovery, Settled};
use crate::notes::incidents::CutShort;
use crate::notes::stall::Stall;
use crate::plan::limits::Basis;

/// The hint for a deadline that the machine may have broken.
pub(super) const RUN_LESS: &str = "run less at the same time, such as with a lower --jobs";

/// Returns what replaces a result that is not valid, or `None` if it stands.
type Rule = fn(&Record<'_>, &Check) -> Option<Check>;

/// The rules, in order. Each sees what the earlier ones made of a result.
const RULES: &[Rule] = &[
    a_gap_of_the_emulation_may_explain_anything,
    a_lost_host_may_have_held_the_majority,
    replicas_may_lag_without_recovery,
    a_node_that_is_no_member_may_lag,
    a_cluster_that_never_served_cannot_fail_to_recover,
    mistaken_replies_explain_missing_answers,
    unsettled_nodes_need_not_agree,
    a_placeholder_may_stand_for_a_missing_key,
    a_protocol_may_trim_or_wrap_each_text,
];

/// Applies the rules to the result of one check.
pub(super) fn amend(record: &Record<'_>, check: Check) -> Check {
    RULES.iter().fold(check, |check, rule| match check.verdict {
        Verdict::Valid => check,
        _ => rule(record, &check).unwrap_or(check),
    })
}

/// Amends the report of a run. Its verdict stays.
pub(super) fn conclude(record: &Record<'_>, report: &mut Report) {
    if record.has_only_tests() {
        report
            .reason
            .get_or_insert_with(|| assumptions::NO_HISTORY.to_owned());
    }
    if report.verdict != Verdict::Invalid || !record.is_run() {
        return;
    }
    let leading = report.leading().map(|check| check.name);
    for check in &mut report.checks {
        if check.name == assumptions::NAME && Some(check.name) != leading {
            // A violation does not need full fault coverage, especially if it stopped the run.
            *check = assumptions::demanding(record, |_| false);
        }
    }
}

fn a_gap_of_the_emulation_may_explain_anything(
    record: &Record<'_>,
    check: &Check,
) -> Option<Check> {
    emulation::excuse(record, violated(check)?).map(|why| withdrawn(check, &why))
}

/// A wait that ended without what it was for.
pub(super) struct Missed {
    pub stall: Option<Stall>,
    pub basis: Basis,
    /// How to declare its limit.
    pub setting: &'static str,
}

impl Missed {
    pub(crate) fn recovery(stall: Option<Stall>, basis: Basis) -> Self {
        let setting = "`recovery_limit_ms` under [ready], or --recovery-limit";
        Missed {
            stall,
            basis,
            setting,
        }
    }

    pub(crate) fn settling(stall: Option<Stall>, basis: Basis) -> Self {
        let setting = "`settle_ms` under [replicas], or --recovery-limit";
        Missed {
            stall,
            basis,
            setting,
        }
    }

    /// Decides whether a violation stands that more time could have avoided. It does if the machine gave
    /// the nodes that time, and the limit was declared or follows from an election timeout. The run
    /// itself may have measured one.
    pub(crate) fn judge(self, record: &Record<'_>, check: Check) -> Check {
        let Some(reason) = violated(&check).and(check.reason.as_ref()) else {
            return check;
        };
        if let Some(stall) = self.stall.filter(|stall| stall.is_severe()) {
            return stalled(check.name, stall).with_details(found(&check));
        }
        if self.basis > Basis::Assumed || failover::was_quick(record) {
            return check;
        }
        let hint = match record.conventions.has_client_settings {
            true => format!(
                "to make this a violation or to wait longer, declare one: {}; `election_ms` under \
                 [timing] implies one",
                self.setting
            ),
            false => "to make this a violation or to wait longer, pass --recovery-limit".to_owned(),
        };
        Check::unknown(check.name, format!("no limit is declared, but {reason}"))
            .with_concern(Concern::Liveness)
            .with_details(check.details.clone())
            .with_hint(hint)
    }
}

/// Returns the result of a check whose deadline a stall may have broken.
pub(super) fn stalled(name: &'static str, stall: Stall) -> Check {
    let why = format!(
        "the machine was stalled for {} of the {} ms that the nodes had",
        stall.stalled_ms, stall.waited_ms
    );
    Check::unknown(name, why).with_hint(RUN_LESS)
}

fn a_lost_host_may_have_held_the_majority(record: &Record<'_>, check: &Check) -> Option<Check> {
    (violated(check)? == liveness::NAME && record.has::<CutShort>()).then(|| {
        withdrawn(
            check,
            "a host was lost, so the majority may not have been up",
        )
    })
}

fn replicas_may_lag_without_recovery(record: &Record<'_>, check: &Check) -> Option<Check> {
    let why = "the cluster did not recover, so a node that differs may only lag";
    (violated(check)? == replicas::NAME && record.note::<Recovery>()?.took_ms.is_none())
        .then(|| withdrawn(check, why))
}

fn a_node_that_is_no_member_may_lag(record: &Record<'_>, check: &Check) -> Option<Check> {
    let why = "a node never joined the cluster again, so it may only lag";
    (violated(check)? == replicas::NAME && joins::is_undecided(record))
        .then(|| withdrawn(check, why))
}

/// A run stops before it comes to that, but a stored one may not have.
fn a_cluster_that_never_served_cannot_fail_to_recover(
    record: &Record<'_>,
    check: &Check,
) -> Option<Check> {
    let applies = violated(check)? == recovery::NAME
        && record.conventions.has_client_settings
        && !record.has_only_tests()
        && record.operations.iter().all(|it| it.outcome != Outcome::Ok);
    applies.then(|| {
        Check::unknown(check.name, "the cluster never served").with_details(check.details.clone())
    })
}

fn mistaken_replies_explain_missing_answers(record: &Record<'_>, check: &Check) -> Option<Check> {
    if ![assumptions::NAME, availability::NAME].contains(&check.name) {
        return None;
    }
    let (reason, why) = (check.reason.as_ref()?, protocol::unanswered(record)?);
    let mut check = check.clone();
    (check.reason, check.hint) = (Some(format!("{reason}; {why}")), None);
    Some(check)
}

fn unsettled_nodes_need_not_agree(record: &Record<'_>, check: &Check) -> Option<Check> {
    let name = violated(check).filter(|_| check.findings.is_some())?;
    let has_settled = record.has::<Settled>() && !record.has::<CutShort>();
    (record.conventions.must_settle && !has_settled).then(|| {
        Check::unknown(name, "the run ended before the nodes had time to agree")
            .with_details(Vec::from_iter(check.reason.clone()))
    })
}

fn a_placeholder_may_stand_for_a_missing_key(record: &Record<'_>, check: &Check) -> Option<Check> {
    violated(check).filter(|name| *name == linearizability::NAME)?;
    let value = record.note::<ReadBack>()?.absent_key_value?;
    let is_placeholder = match (record.criteria.model.as_ref()?.kind, &value) {
        (ModelKind::Register | ModelKind::CasRegister, Value::Int(0 | -1)) => true,
        // Each text that a client writes has digits.
        (ModelKind::Kv, Value::Text(text)) => !text.contains(char::is_numeric),
        _ => false,
    };
    (is_placeholder && record.criteria.initial.is_none()).then(|| {
        let why = format!("a key that was never written reads as {value}, which the client takes for a value");
        withdrawn(check, &why).with_concern(Concern::ClientData).with_hint(format!(
            "if that means \"not found\", the client must report nil; begin the read's answers with a \
             rule such as {{ equals.\"/value\" = {value}, ok = \"nil\" }}"
        ))
    })
}

/// The texts of the workload `kv` end with a space. If none ever came back so, the client misreads them.
fn a_protocol_may_trim_or_wrap_each_text(record: &Record<'_>, check: &Check) -> Option<Check> {
    violated(check).filter(|name| *name == linearizability::NAME && record.has::<ReadBack>())?;
    record.run.filter(|run| run.workload == "kv")?;
    let mut example = None;
    for operation in record.operations.iter() {
        match operation.output.as_text() {
            Some(text) if text.ends_with(' ') => return None,
            Some(text) if example.is_none() && !text.is_empty() => {
                example = Some(basics::quoted(text))
            }
            _ => {}
        }
    }
    let why = format!(
        "each text was written with a final space, but none was read with one, such as {}",
        example?
    );
    let hint = "the client must return texts exactly: extract them with `ok.pattern` or `ok.pointer`, \
                or use --workload register if the protocol drops spaces";
    Some(
        withdrawn(check, &why)
            .with_concern(Concern::ClientData)
            .with_hint(hint),
    )
}

/// Returns the name of a check that found a violation.
fn violated(check: &Check) -> Option<&'static str> {
    (check.verdict == Verdict::Invalid).then_some(check.name)
}

/// Turns a violation into `unknown`, and keeps what was found in the details.
fn withdrawn(check: &Check, why: &str) -> Check {
    Check::unknown(check.name, why).with_details(found(check))
}

fn found(check: &Check) -> Vec<String> {
    check.reason.iter().chain(&check.details).cloned().collect()
}

#[cfg(test)]
mod tests {
    use checkers::Verdict::{Invalid, Unknown};

    use crate::judge::tests::verdict;

    #[test]
    fn a_cluster_that_never_served_cannot_fail_to_recover() {
        for (write, expected) in [("write 1 ! refused", Unknown), ("write 1", Invalid)] {
            let steps = format!("n1 {write}\nrecovery {{:limit_ms 9 :took_ms nil}}");
            assert_eq!(verdict("recovery", &steps), Some(expected));
        }
    }

    #[test]
    fn a_gap_of_the_emulation_is_never_a_violation() {
        let gap = "{:semop {:step 1 :thread :a :thread_id 2 :call :semop}}";
        for (gaps, expected) in [("{}", Invalid), (gap, Unknown), ("7", Unknown)] {
            let steps = format!(
                "n1 write 1\nrecovery {{:limit_ms 9 :took_ms nil}}\nemulation {{:gaps {gaps}}}"
            );
            assert_eq!(verdict("recovery", &steps), Some(expected), "{gaps}");
        }
    }

    #[test]
    fn a_missed_limit_counts_unless_it_is_only_assumed() {
        let failover = "leader {:leader :n3}\npause {:id 1 :phase :inject :targets [:n3] :effective true}\n\
                        leader {:leader :n1}\n";
        let recovered = "recovery {:limit_ms 9 :took_ms 1}\n";
        let rejoined = "member-change {:id 2 :phase :inject :targets [:n2]}\n";
        for (name, before, note) in [
            ("recovery", "", "recovery {:limit_ms 9 :took_ms nil"),
            (
                "recovery",
                &format!("n1 read nil -> nil\nn1 read nil -> 1\n{recovered}"),
                "read-back {:keys 3 :unread 3 :answers 0 :limit_ms 9",
            ),
            ("nodes", "", "nodes {:problems {:n1 :refused}"),
            ("replicas", recovered, "replicas {:digests {:n1 :a :n2 :b}"),
            (
                "replicas",
                recovered,
                "replicas {:digests {:n1 :a :n2 :b} :positions {:n1 9 :n2 3}",
            ),
            (
                "replicas",
                recovered,
                "replicas {:digests {} :positions {:n1 9 :n2 3} :behind [:n2]",
            ),
            (
                "idle",
                "",
                "idle {:lag {:leader :n1 :position 5 :behind {:n2 3}}",
            ),
            (
                "joins",
                rejoined,
                "unjoined {:nodes [:n2] :rejoined [:member-change]",
            ),
            ("first-start", "", "unformed {:why :x :logs {}"),
            ("crash-image", "crash-image 7\n", "unserved {:nodes [:n1]"),
        ] {
            for (measured, basis, expected) in [
                ("", "", Invalid),
                ("", ":basis :elections", Invalid),
                ("", ":basis :assumed", Unknown),
                (failover, ":basis :assumed", Invalid),
            ] {
                let steps = format!(
                    "n1 write 1\n{measured}{before}{note} {basis} :stalled_ms 0 :waited_ms 9}}"
                );
                assert_eq!(verdict(name, &steps), Some(expected), "{steps}");
            }
        }
    }

    #[test]
    fn what_no_wait_could_mend_needs_no_limit() {
        let recovered = "recovery {:limit_ms 9 :took_ms 1 :stalled_ms 0 :waited_ms 1}\n";
        for (name, note) in [
            (
                "nodes",
                "node-exit {:node :n1 :text :gone}\nnodes {:problems {:n1 :refused}",
            ),
            (
                "replicas",
                "replicas {:digests {:n1 :a :n2 :b} :positions {:n1 9 :n2 9}",
            ),
            ("first-start", "unformed {:why :x :logs {} :has_exited true"),
        ] {
            let steps = format!("{recovered}{note} :basis :assumed :stalled_ms 0 :waited_ms 9}}");
            assert_eq!(verdict(name, &steps), Some(Invalid), "{steps}");
        }
    }

    #[test]
    fn a_stall_does_not_excuse_a_node_that_exited_after_its_last_start() {
        let exit = "node-exit {:node :n1 :text :gone}\n";
        let recovery = "recovery {:limit_ms 9 :took_ms 1 :stalled_ms 0 :waited_ms 1}\n";
        let nodes = "nodes {:problems {:n1 :refused} :stalled_ms 9000 :waited_ms 9000}";
        for (steps, expected) in [
            (&[exit, recovery, nodes][..], Unknown),
            (&[exit, exit, recovery, nodes], Invalid),
            (&[recovery, exit, nodes], Invalid),
        ] {
            assert_eq!(verdict("nodes", &steps.concat()), Some(expected));
        }
    }

    #[test]
    fn only_a_severe_stall_during_its_own_wait_excuses_a_check() {
        for (name, stalled, stalled_ms, waited_ms, expected) in [
            ("recovery", "recovery", 5_000, 10_000, Unknown),
            ("recovery", "recovery", 3_332, 10_000, Invalid),
            ("recovery", "recovery", 400, 500, Invalid),
            ("recovery", "nodes", 9_000, 10_000, Invalid),
            ("nodes", "nodes", 9_000, 10_000, Unknown),
            ("nodes", "replicas", 9_000, 10_000, Invalid),
            ("replicas", "replicas", 4_000, 5_000, Unknown),
            ("replicas", "recovery", 4_000, 5_000, Invalid),
            ("terms", "recovery", 9_000, 10_000, Invalid),
        ] {
            let [recovery, nodes, replicas] = ["recovery", "nodes", "replicas"].map(|wait| {
                let stalled_ms = if wait == stalled { stalled_ms } else { 0 };
                format!(":stalled_ms {stalled_ms} :waited_ms {waited_ms}")
            });
            let steps = format!(
                "
                n1 write 1
                role {{:node :n1 :leads true :term 1 :term_is_kept true}}
                role {{:node :n2 :leads true :term 1 :term_is_kept true}}
                recovery {{:limit_ms 9 :took_ms 10 {recovery}}}
                nodes {{:problems {{:n1 :refused}} {nodes}}}
                replicas {{:digests {{:n1 :a :n2 :b}} {replicas}}}"
            );
            assert_eq!(verdict(name, &steps), Some(expected), "{name}: {steps}");
        }
    }
}
