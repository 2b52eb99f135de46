//! Bugs in how transactions validate, write and read.

use super::{Bug, Facts, Property, Recipe};

/// Transactions conflict often enough without any fault.
const LISTS: Recipe = Recipe {
    options: "--workload list-append --time 5s --clients 20 --faults none",
    schedule: "",
};

pub(super) const FACTS: &[Facts] = &[
    Facts {
        bug: Bug::WriteSkew,
        name: "write-skew",
        summary: "a transaction commits if the keys that it writes are unchanged; those that it \
                  only read are not validated",
        needs: "two transactions at once, each of which reads what the other one writes",
        symptom: "write skew: each missed the write of the other (G2-item)",
        source: "berkeleydb/libdb #136",
        breaks: Property::StrictSerializability,
        recipe: LISTS,
    },
    Facts {
        bug: Bug::LostUpdate,
        name: "lost-update",
        summary: "a transaction commits if the keys that it only reads are unchanged; those that it \
                  writes are not validated",
        needs: "two transactions at once that read and write one key",
        symptom: "both wrote there after they had read the same value (lost-update)",
        source: "pingcap/tidb #10075",
        breaks: Property::StrictSerializability,
        recipe: Recipe {
            options: "--workload rw-register --time 5s --clients 20 --faults none",
            schedule: "",
        },
    },
    Facts {
        bug: Bug::FracturedRead,
        name: "fractured-read",
        summary: "a transaction that only reads asks for one key after the other, each time from \
                  the newest state",
        needs: "a transaction that writes several keys, between two reads of another one",
        symptom: "read skew: one read misses the other transaction, and the next one sees it (G-single)",
        source: "yugabyte/yugabyte-db #894",
        breaks: Property::StrictSerializability,
        recipe: LISTS,
    },
    Facts {
        bug: Bug::AbortedRead,
        name: "aborted-read",
        summary: "keys are validated and written one after the other, so that a conflict is found \
                  when the keys before it are written already",
        needs: "a transaction that writes one key, and meets a conflict at the next",
        symptom: "reads of what an aborted transaction wrote (G1a)",
        source: "tursodatabase/turso #5959",
        breaks: Property::StrictSerializability,
        recipe: LISTS,
    },
    Facts {
        bug: Bug::StaleSnapshot,
        name: "stale-snapshot",
        summary: "any node answers transactions that only read from its own state, however old",
        needs: "transactions sent to a follower, or to a leader that was deposed",
        symptom: "a transaction misses one that had ended before it began (G-single-realtime)",
        source: "canonical/go-dqlite #207",
        breaks: Property::StrictSerializability,
        recipe: Recipe {
            options: "--workload list-append --time 10s --clients 20",
            schedule: include_str!("../../schedules/leader-cut-off.toml"),
        },
    },
];
