//! Checks that the final reads find every write of a committed transaction.

use super::{Checker, Method};
use crate::notes::ending::Replicas;

pub(crate) const NAME: &str = "durability";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| {
        let reads_back = record.conventions.reads_transactions_back || record.has::<Replicas>();
        reads_back && record.criteria.has_transactions()
    },
    concern: None,
    discharges: None,
    method: Method::Read(|record| {
        Some(checkers::analyses::durability(
            &record.operations,
            &record.nemesis,
        ))
    }),
};
