//! Released names of the command line.

pub mod args {
    pub use crate::compat::args::*;
}

pub mod maelstrom {
    pub use crate::plan::for_maelstrom::options::MaelstromArgs;

    pub fn maelstrom(args: &MaelstromArgs) -> crate::exit::Exit {
        let command = basics::Released::into_successor(Box::new(args.clone()));
        crate::cli::run::maelstrom(&command).unwrap_or_else(crate::cli::complain)
    }
}

pub mod exit {
    pub use crate::exit::Exit;
}
