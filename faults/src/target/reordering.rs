//! The ways in which a power failure keeps later changes without earlier ones.

use strum::{IntoStaticStr, VariantArray};

use crate::names::by_name;

/// Which unsynced changes survive a power failure. A seed decides what the pattern leaves open.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, VariantArray, IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum Reordering {
    /// The last change, and no earlier write.
    OnlyLast,
    /// All but one change.
    AllButOne,
    /// The changes of one file but not of the others, or the reverse.
    OneFile,
    /// The lengths of the files, but not the data that was appended to them.
    LengthOnly,
    /// All but one sector of a write.
    AllButOneSector,
    /// A random set of changes and sectors.
    Random,
}
by_name!(Reordering, "reordering");
