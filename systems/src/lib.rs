//! Systems under test, described as data.
//!
//! - `definition` says how to find, start and monitor a system's nodes, and which client to use.
//!   One is read from a TOML file, or is `built_in`.
//! - `layout` fills in a definition for the nodes of a run.
//!
//! This crate starts no processes and does not use the network. `parse` reads TOML, with errors
//! that give the line, the field and a suggested correction.

pub mod built_in;
mod captured;
pub mod definition;
pub mod layout;
pub mod parse;
mod read;
#[cfg(test)]
mod schema;
mod scope;
pub mod tls;
mod validate;

pub use captured::Captured;
#[doc(hidden, no_inline)]
pub use definition::{
    Extract, File, List, Logs, On, Program, ProgramVersion, RaftKvMembers, Setting,
    Status as Standing, Test, Times, Vary, Version, is_version_name, version_numbers,
};
pub use parse::Problem;
pub use scope::{Place, Scope};
