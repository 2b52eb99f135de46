//! Released names that the engine no longer uses. They only convert and delegate.

#![allow(missing_docs, reason = "the successors have them")]

pub(crate) mod clients;
pub(crate) mod http;
pub(crate) mod workloads;

pub(crate) mod over_kv {
    use crate::clients::Factory;
    use crate::clients::over_kv::adapt_all;
    use crate::kinds;
    pub use crate::kinds::unique_ids::NUMBERS;

    #[rustfmt::skip]
    pub const WORKLOADS: [&str; 10] = [
        "set", "append", "broadcast", "queue", "lock", "fenced-lock", "counter", "unique-ids",
        "bank", "leader-election",
    ];

    pub fn factory(workload: &str, stores: Box<dyn Factory>) -> Option<Box<dyn Factory>> {
        let workload = kinds::find(workload).filter(|it| it.over_kv.is_some())?;
        Some(adapt_all(workload, stores))
    }
}
