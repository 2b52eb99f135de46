//! The HTTP transport that clients and probes share: [`Line`] and `Stream`.

mod line;
mod stream;

pub use line::{Line, Reply, Request};
pub(crate) use stream::{Next, Stream};
