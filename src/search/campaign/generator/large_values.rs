//! Finds out whether a system can be given large values, and whether they have had an effect.
//!
//! Those are texts, and a definition without the workload `kv` promises only to store numbers. So one short
//! run tries short texts. If none comes back, they may be the cause of whatever else went wrong.

use histories::History;

use super::PlanGenerator;
use super::simple::RUNS_MIN;
use crate::notes::Note;
use crate::notes::ending::LargeValues;
use crate::plan::format::Plan;
use crate::search::campaign::Doubt;
use crate::search::campaign::settings::LARGE_VALUE_BYTES;

/// The longest padding in that run. No limit on sizes refuses it.
const PADDING_BYTES: u64 = 64;
/// So many updates leave some hundred keys, and with large values several megabytes. That doubles the cost of a run.
const PRELOADS: [u64; 6] = [0, 0, 0, 0, 0, 600];

impl PlanGenerator {
    /// Returns the plan of that run, if the campaign needs one and has room for it.
    pub(crate) fn text_trial(&mut self, runs_max: u64, left_ms: u64) -> Option<Plan> {
        let is_open = !self.stores_text
            && !Doubt::settled(&self.base, &self.typed).contains(&Doubt::Text)
            && self.base.takes_large_values()
            && self.base.tests.is_none();
        if !is_open || runs_max < RUNS_MIN {
            return None;
        }
        let made = self.simple_plan(self.base.seed, None, left_ms);
        let remark = |error| self.remarks.push(format!("no large values: {error}"));
        let mut plan = made.map_err(remark).ok()??;
        (plan.workload.large_value_bytes, plan.check.keep_going) = (PADDING_BYTES, true);
        Some(plan)
    }

    /// Learns from that run whether the system stores text, and returns that. One text that has come back
    /// intact is proof enough.
    pub(crate) fn learn_text(&mut self, history: Option<&History>) -> bool {
        self.stores_text = has_read_back(history) == Some(true);
        self.remarks.extend((!self.stores_text).then(|| {
            format!(
                "no large values: no text that was written in place of a number came back \
                 (hint: whitewater run --faults none --large-values {PADDING_BYTES})"
            )
        }));
        self.stores_text
    }

    /// Learns from any other run.
    pub(crate) fn learn_large_values(&mut self, history: Option<&History>) {
        self.has_read_large = self.has_read_large.max(has_read_back(history));
    }

    /// Lets some runs begin on much data. Large values make most of its bytes, where the system takes them.
    pub(super) fn vary_preload(&mut self, plan: &mut Plan) {
        if self.typed.preload.is_some() || plan.has_only_tests() {
            return;
        }
        plan.workload.preload_updates = self.bags.deal("preload", &PRELOADS).unwrap_or(0);
        if plan.workload.preload_updates > 0
            && self.stores_text
            && self.typed.large_values.is_none()
            && plan.takes_large_values()
            && plan.workload.values == "unique"
        {
            plan.workload.large_value_bytes = LARGE_VALUE_BYTES;
        }
    }

    pub(super) fn remark_on_large_values(&self) -> Option<String> {
        (self.has_read_large == Some(false))
            .then(|| "no large value was read back: the system may refuse their sizes".to_owned())
    }
}

/// Returns whether a run has read a large value back, or `None` if it had none.
fn has_read_back(history: Option<&History>) -> Option<bool> {
    Some(LargeValues::last(history?.events.nemesis())?.ok()?.read > 0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::search::campaign::generator::tests::generator;

    const ONLY_REGISTERS: &str =
        "--system examples/python-kv/replicated.toml --election-timeout 300ms";

    fn history(read: u64) -> History {
        let mut history = History::default();
        LargeValues {
            read,
            bytes_max: 64,
        }
        .append_to(&mut history);
        history
    }

    #[test]
    fn a_campaign_says_if_it_has_sent_large_values_and_read_none_back() {
        for (reads, is_said) in [(&[][..], false), (&[0, 0], true), (&[0, 3, 0], false)] {
            let mut generator = generator("").unwrap();
            for history in reads
                .iter()
                .copied()
                .map(history)
                .chain([History::default()])
            {
                generator.learn_large_values(Some(&history));
            }
            assert_eq!(
                generator.remarks().concat().contains("no large value"),
                is_said
            );
        }
    }

    #[test]
    fn text_is_tried_only_if_nothing_else_decides_and_there_is_room() {
        for (options, runs, left_ms, is_tried) in [
            (ONLY_REGISTERS, 20, 60_000, true),
            (&format!("{ONLY_REGISTERS} --faults kill"), 20, 60_000, true),
            (
                &format!("{ONLY_REGISTERS} --large-values 0"),
                20,
                60_000,
                false,
            ),
            (ONLY_REGISTERS, 19, 60_000, false),
            (ONLY_REGISTERS, 20, 50_000, false),
            ("--system etcd", 20, 60_000, false),
        ] {
            let trial = generator(options).unwrap().text_trial(runs, left_ms);
            assert_eq!(trial.is_some(), is_tried, "{options} {runs} {left_ms}");
            assert!(trial.is_none_or(|plan| plan.schedule.faults.is_empty()));
        }
    }

    #[test]
    fn large_values_are_drawn_once_a_text_has_come_back_and_change_no_other_draw() {
        let [mut with, without] = [1, 0].map(|read| {
            let mut generator = generator(ONLY_REGISTERS).unwrap();
            generator.learn_text(Some(&history(read)));
            let has_remark = generator.remarks().concat().contains("no large values");
            assert_eq!(has_remark, read == 0);
            Vec::from_iter((0..12).map(|seed| generator.next(seed, u64::MAX).unwrap().plan))
        });
        assert_ne!(with, without);
        with.iter_mut()
            .for_each(|plan| plan.workload.large_value_bytes = 0);
        assert_eq!(with, without);
    }
}
