//! The names and addresses of the cluster in memory.

use std::net::Ipv4Addr;

use super::Fake;
use crate::target::{Names, TargetError, Unavailable};

impl Fake {
    /// Every node looks another up.
    pub(crate) fn look_up(&self) {
        let mut state = self.lock();
        state.failed_lookups.values_mut().for_each(|it| *it += 1);
    }
}

impl Names for Fake {
    fn fail_lookups(&self, node: &str, fault: u64) -> Result<(), TargetError> {
        let mut state = self.call(format!("fail the lookups of {node}"))?;
        state.failed_lookups.insert((node.into(), fault), 0);
        Ok(())
    }

    fn restore_lookups(&self, node: &str, fault: u64) -> Result<u64, TargetError> {
        let mut state = self.call(format!("restore the lookups of {node}"))?;
        let failed = state.failed_lookups.remove(&(node.into(), fault));
        Ok(failed.unwrap_or_default())
    }

    fn can_move(&self) -> Result<(), Unavailable> {
        Ok(())
    }

    fn move_node(&self, node: &str) -> Result<(Ipv4Addr, Ipv4Addr), TargetError> {
        drop(self.call(format!("move {node}"))?);
        Ok((Ipv4Addr::new(10, 0, 0, 1), Ipv4Addr::new(10, 0, 0, 9)))
    }
}
