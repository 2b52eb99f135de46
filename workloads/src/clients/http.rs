//! The shared HTTP transport ([`Line`], [`Stream`]) and a generic HTTP client ([`Http`]). A
//! system's definition describes that client's requests and responses ([`HttpOptions`]).

mod answer;
mod client;
mod line;
mod options;
mod position;
mod request;
mod steps;
mod stream;
#[cfg(test)]
mod tests;
mod validate;

pub use client::Http;
pub use line::{Line, Reply, Request};
pub use options::{
    Answer, HttpOptions, Meaning, NodeChoice, Operation, ResultKind, Source, StaleForm,
};
pub use position::PositionSource;
pub use stream::{Next, Stream};
