//! Checks that all nodes hold the same state in the end.

use super::{Checker, Method, Scope};
use crate::notes::ending::Replicas;

pub(crate) const NAME: &str = "replicas";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Replicas>(),
    concern: None,
    scope: Scope::Part,
    method: Method::Read(|record| {
        checkers::analyses::replicas(&record.operations, &record.nemesis, &record.faults)
    }),
};
