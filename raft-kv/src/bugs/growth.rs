//! Bugs in which something grows without bound. No client notices them for a long time.

use super::{Bug, Facts, Property, Recipe};

pub(super) const FACTS: &[Facts] = &[
    Facts {
        bug: Bug::NeverCompact,
        name: "never-compact",
        summary: "snapshots are taken, but the log keeps the entries that they cover",
        needs: "writes",
        symptom: "the log, and with it memory and data, grow with the operations",
        source: "P 7, D 5",
        breaks: Property::BoundedResources,
        recipe: Recipe {
            options: "--scenarios growth --time 3s",
            schedule: "",
        },
    },
    Facts {
        bug: Bug::LeakSocket,
        name: "leak-socket",
        summary: "a broken connection to a peer is replaced, but its socket is not closed",
        needs: "many reconnections without a restart",
        symptom: "the descriptors grow with the connections",
        source: "no rule of Raft",
        breaks: Property::BoundedResources,
        recipe: Recipe {
            options: "--scenarios growth --time 6s --nodes 9",
            schedule: "",
        },
    },
    Facts {
        bug: Bug::SessionsNeverExpire,
        name: "sessions-never-expire",
        summary: "sessions are neither expired nor evicted",
        needs: "many clients that come and go",
        symptom: "the table of sessions grows with the connections",
        source: "D 6.3",
        breaks: Property::BoundedResources,
        recipe: Recipe {
            options: "--scenarios growth --time 10s",
            schedule: "",
        },
    },
];
