//! Released names of the command line.

pub mod maelstrom {
    pub use crate::plan::of_maelstrom::options::MaelstromArgs;

    pub fn maelstrom(args: &MaelstromArgs) -> crate::exit::Exit {
        crate::cli::run::maelstrom(args).unwrap_or_else(crate::cli::complain)
    }
}

pub mod exit {
    pub use crate::exit::Exit;
}
