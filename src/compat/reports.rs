//! Released names of reports.

pub use super::search::junit;
pub use crate::report::write;

pub mod context {
    pub use crate::report::context::{
        describe_fault, describe_operation, faults_between, leader_at, leaders,
    };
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
    pub use crate::report::text::{Context, headline, not_tried, render, still_holds};
}

pub mod transactions {
    pub use crate::report::transactions::{Transaction, Violation};
}

pub mod terminal {
    pub use crate::terminal::{
        COLUMNS, hanging, harmless, harmless_json, one_line, one_message, shortened, width,
    };
}
