//! Released names of the command line.

pub mod exit {
    pub use crate::exit::Exit;
}
