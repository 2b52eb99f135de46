//! What all of Whitewater's crates share.
//!
//! - [`Error`] says what failed, why, and what to do. Its [`ErrorKind`] gives the exit code.
//! - [`Named`] reads and writes an enum by name, and [`nearest`] suggests a name after a typo.
//! - [`quoted`] puts what another program said into a message, and [`shell_word`] a word into a command.
//! - [`read_text`] reads a file of settings.
//! - [`secrets`] keeps passwords and tokens out of what is stored or shown.

mod error;
mod names;
mod quote;
pub mod secrets;
mod text;

pub use error::{Context, Error, ErrorKind, Result};
pub use names::{Named, nearest};
pub use quote::{quoted, shell_word};
pub use text::read_text;
