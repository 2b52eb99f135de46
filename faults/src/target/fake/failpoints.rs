//! The failpoints of the cluster in memory.

use std::sync::LazyLock;

use super::Fake;
use crate::evidence::FailpointHit;
use crate::target::{Arming, Failpoints, TargetError};

impl Fake {
    /// The node passes all its points.
    pub(crate) fn pass_failpoints(&self, node: &str) {
        let mut state = self.lock();
        let own = state.failpoints.iter_mut().filter(|it| *it.0.0 == *node);
        own.for_each(|(_, (_, has_fired))| *has_fired = true);
    }
}

impl Failpoints for Fake {
    fn points(&self) -> &[String] {
        static POINTS: LazyLock<[String; 2]> = LazyLock::new(|| ["a", "b"].map(String::from));
        &*POINTS
    }

    /// Only a start can arm n3.
    fn variable(&self, node: &str) -> Option<(&'static str, String)> {
        (node == "n3").then(|| ("POINTS", String::new()))
    }

    fn arm(&self, node: &str, fault: u64, arming: &Arming) -> Result<(), TargetError> {
        let mut state = self.call(format!("arm {} on {node}", arming.point))?;
        (state.failpoints).insert((node.into(), fault), (arming.clone(), false));
        Ok(())
    }

    fn has_fired(&self, node: &str, fault: u64) -> bool {
        let state = self.lock();
        (state.failpoints.get(&(node.into(), fault))).is_some_and(|it| it.1)
    }

    fn disarm(&self, node: &str, fault: u64, can_answer: bool) -> bool {
        let is_armed = self.lock().failpoints.contains_key(&(node.into(), fault));
        !is_armed || can_answer && self.variable(node).is_none()
    }

    fn take_hit(&self, node: &str, fault: u64) -> Option<FailpointHit> {
        let (arming, has_fired) = self.lock().failpoints.remove(&(node.into(), fault))?;
        Some(FailpointHit::new(arming, has_fired, None))
    }
}
