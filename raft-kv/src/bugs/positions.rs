//! Bugs in the log positions reported to clients. The values written and read are correct.

use super::{Bug, Facts, Property, Recipe};

pub(super) const FACTS: &[Facts] = &[
    Facts {
        bug: Bug::PositionOfBatch,
        name: "position-of-batch",
        summary: "the answer to a change names the last entry committed by then instead of its \
                  own, so that changes committed together have one position",
        needs: "several clients that change something at once",
        symptom: "two changes have one position",
        source: "etcd-io/etcd #6941 (a revision that is looked up after the change)",
        breaks: Property::StateMachineSafety,
        recipe: Recipe {
            options: "--workload set --time 5s --faults none",
            schedule: "",
        },
    },
    Facts {
        bug: Bug::PositionInOwnTerm,
        name: "position-in-own-term",
        summary: "positions have the term before the index, and it is the term in which the node \
                  applied the entry, not that of the entry",
        needs: "a change of leader under load, so that some nodes apply the last entries before \
                it and others after",
        symptom: "one change has two positions, depending on the node that is asked",
        source: "etcd-io/etcd #14685 (one change has another revision on every member)",
        breaks: Property::Determinism,
        recipe: Recipe {
            options: "--workload register --time 8s --system-option snapshot-entries=100000",
            schedule: include_str!("../../schedules/leaders-killed.toml"),
        },
    },
    Facts {
        bug: Bug::PositionOfKey,
        name: "position-of-key",
        summary: "a read reports the position of the key's last change, though the state has \
                  later changes of other keys",
        needs: "a read after a change of another key",
        symptom: "positions go back: the state is said to be older than what clients know of",
        source: "k3s-io/kine #595 (a list names an older revision than that of its state)",
        breaks: Property::Linearizability,
        recipe: Recipe {
            options: "--workload register --time 5s --faults none",
            schedule: "",
        },
    },
];
