//! `whitewater replay`: runs a stored plan again without regenerating any of it.

use super::args::ReplayArgs;
use super::exit::Exit;
use super::{fail, run};
use crate::store::RunFolder;

/// Replays the run in a new folder.
pub fn replay(args: &ReplayArgs) -> Exit {
    match RunFolder::open(&args.run).and_then(|folder| folder.plan()) {
        Ok(plan) => run::make_each([Ok(plan)], &args.store.store, &args.output),
        Err(error) => fail(Exit::Usage, error),
    }
}
