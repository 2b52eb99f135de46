//! Released names of reports.

pub use super::search::junit;
pub use crate::report::write;

pub mod context {
    pub use crate::judge::words::describe_operation;
    pub use crate::report::context::{describe_fault, faults_between};

    #[deprecated(note = "use `roles::Roles::of`")]
    pub fn leaders(history: &histories::History) -> Vec<(u64, String, i64)> {
        let leaders = crate::notes::roles::Roles::of(history).leaders.into_iter();
        leaders
            .filter_map(|it| Some((it.at_ns, it.node?, it.term?.cast_signed())))
            .collect()
    }

    #[deprecated(note = "use `roles::Roles::leader_at`")]
    pub fn leader_at(leaders: &[(u64, String, i64)], time_ns: u64) -> Option<(&str, i64)> {
        let (_, leader, term) = leaders.iter().rfind(|it| it.0 <= time_ns)?;
        Some((leader, *term))
    }
}

pub mod html {
    pub use crate::report::html::{Input, render};
}

pub mod json {
    pub use crate::report::json::{Document, RunDocument, to_text};
}

pub mod lamport {
    pub use crate::report::lamport::Diagram;
}

pub mod messages {
    pub use crate::report::messages::{json, lines};
}

pub mod operations {
    pub use crate::report::operations::{OperationType, by_type, table};
}

pub mod progress {
    pub use crate::report::progress::{Display, say};
}

pub mod text {
    pub use crate::report::proof::still_holds;
    pub use crate::report::text::{Context, headline, not_tried, render};
}

pub mod transactions {
    pub use crate::report::transactions::{Transaction, Violation};
}

pub mod terminal {
    pub use crate::terminal::{
        COLUMNS, hanging, harmless, harmless_json, one_line, one_message, shortened, width,
    };
}
