//! The workloads as types and statics of their own.

use crate::kinds::{self, Described, WorkloadKind};
use crate::workload::Workload;

macro_rules! described {
    ($($name:ident $(($field:ty))? => |$it:pat_param| $kind:expr;)+) => {$(
        #[derive(Debug)]
        pub struct $name $(($field))?;

        impl Described for $name {
            fn kind(&self) -> &WorkloadKind {
                let $it = self;
                $kind
            }
        }
    )+};
}

described! {
    Register => |_| &kinds::register::REGISTER;
    Kv => |_| &kinds::kv::KV;
    Watch => |_| &kinds::watch::WATCH;
    ByWeight(&'static WorkloadKind) => |it| it.0;
    Locks(&'static WorkloadKind) => |it| it.0;
    Transactions(&'static WorkloadKind) => |it| it.0;
}

pub static APPEND: ByWeight = ByWeight(&kinds::append::APPEND);
pub static BANK: ByWeight = ByWeight(&kinds::bank::BANK);
pub static BROADCAST: ByWeight = ByWeight(&kinds::broadcast::BROADCAST);
pub static COUNTER: ByWeight = ByWeight(&kinds::counter::COUNTER);
pub static LEADER_ELECTION: ByWeight = ByWeight(&kinds::leader_election::LEADER_ELECTION);
pub static QUEUE: ByWeight = ByWeight(&kinds::queue::QUEUE);
pub static SET: ByWeight = ByWeight(&kinds::set::SET);
pub static UNIQUE_IDS: ByWeight = ByWeight(&kinds::unique_ids::UNIQUE_IDS);
pub static LOCK: Locks = Locks(&kinds::lock::LOCK);
pub static FENCED_LOCK: Locks = Locks(&kinds::lock::FENCED_LOCK);
pub static LIST_APPEND: Transactions = Transactions(&kinds::LIST_APPEND);
pub static RW_REGISTER: Transactions = Transactions(&kinds::RW_REGISTER);

#[rustfmt::skip]
pub const ALL: [&dyn Workload; 15] = [
    &Register, &Kv, &SET, &APPEND, &QUEUE, &LOCK, &FENCED_LOCK, &LEADER_ELECTION, &COUNTER,
    &UNIQUE_IDS, &BROADCAST, &Watch, &BANK, &LIST_APPEND, &RW_REGISTER,
];

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("unknown workload {name:?} (known: {})", kinds::names().join(", "))]
pub struct UnknownWorkload {
    pub name: String,
}

pub fn by_name(name: &str) -> Result<&'static dyn Workload, UnknownWorkload> {
    match kinds::find(name) {
        Some(workload) => Ok(workload),
        None => Err(UnknownWorkload { name: name.into() }),
    }
}
