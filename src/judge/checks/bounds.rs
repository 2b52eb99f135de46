//! Checks that no node used more than its definition allows.

use checkers::Verdict;
use checkers::results::{Check, Concern};

use super::{Checker, Method};
use crate::judge::growth::{by_measure, quantity};
use crate::judge::record::Record;
use crate::notes::usage::{Series, Usage};
use crate::units::seconds;

pub(crate) const NAME: &str = "bounds";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Usage>(),
    concern: Some((Verdict::Invalid, Concern::Liveness)),
    discharges: None,
    method: Method::Read(bounds),
};

/// The first time that a measure was above its bound.
pub(crate) struct Excess<'a> {
    pub series: &'a Series,
    pub at_ns: u64,
    pub text: String,
}

/// Returns one for each measure that has any, the earliest first.
pub(crate) fn excesses(usage: &Usage) -> Vec<Excess<'_>> {
    let first = |(_, all): (_, Vec<_>)| {
        let of_nodes = all.into_iter().filter_map(|it| excess(usage, it));
        of_nodes.min_by_key(|it| it.at_ns)
    };
    let mut all = Vec::from_iter(by_measure(usage).into_iter().filter_map(first));
    all.sort_by_key(|it| it.at_ns);
    all
}

fn excess<'a>(usage: &Usage, series: &'a Series) -> Option<Excess<'a>> {
    let (bound, Series { node, measure, .. }) = (series.bound?, series);
    let is_above = |[_, high]: [i64; 2]| i128::from(high) > i128::from(bound);
    let at = (series.points.iter()).position(|it| it.is_some_and(is_above))?;
    let at_ns = (usage.times_ms.get(at)).map_or(0, |it| it.saturating_mul(1_000_000));
    let text = format!(
        "{node} exceeded the bound of {} on {measure} at {}, and reached {}",
        quantity(measure, bound),
        seconds(at_ns),
        quantity(measure, series.peak()?)
    );
    Some(Excess {
        series,
        at_ns,
        text,
    })
}

fn bounds(record: &Record<'_>) -> Option<Check> {
    let Some(usage) = record.note::<Usage>() else {
        return Some(Check::unknown(NAME, "its note is malformed"));
    };
    if let [first, others @ ..] = &excesses(&usage)[..] {
        let check = Check::invalid(NAME, first.text.clone());
        return Some(check.with_details(others.iter().map(|it| it.text.clone()).collect()));
    }
    let mut details = Vec::new();
    for (measure, all) in by_measure(&usage) {
        // The report says which bounds this kind of run cannot check.
        let Some(bound) = all[0].bound.filter(|_| !all[0].is_out_of_reach) else {
            continue;
        };
        let Some(peak) = all.iter().filter_map(|it| it.peak()).max() else {
            let why = all[0].failure.as_deref().unwrap_or("there was no time");
            let why = format!("{measure} has a bound, but was never sampled: {why}");
            return Some(Check::unknown(NAME, why).with_hint("see [growth] in the definition"));
        };
        let (peak, bound) = (quantity(measure, peak), quantity(measure, bound));
        details.push(format!("{measure}: at most {peak} of {bound}"));
    }
    (!details.is_empty()).then(|| Check::valid(NAME).with_details(details))
}

#[cfg(test)]
mod tests {
    use checkers::Verdict::{Invalid, Unknown, Valid};

    use super::NAME;
    use crate::judge::tests::verdict;

    #[test]
    fn a_value_above_its_bound_is_a_violation_and_a_bound_without_values_is_open() {
        for (fields, expected) in [
            (":points [[9 9]]", None),
            (":bound 5 :points [[-7 5] nil]", Some(Valid)),
            (":bound 5 :points [nil [1 6]]", Some(Invalid)),
            (":bound 5 :failure \"no answer\"", Some(Unknown)),
            (":bound 5 :is_out_of_reach true", None),
            (":bound :x", Some(Unknown)),
        ] {
            let note = format!(
                "usage {{:times_ms [1 2] :series [{{:node :n1 :measure :threads {fields}}}]}}"
            );
            assert_eq!(verdict(NAME, &note), expected, "{note}");
        }
    }
}
