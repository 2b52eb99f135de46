//! The released list of consistency models, which cannot grow.

use std::str::FromStr;

use super::models::{IsolationModel, UnknownConsistency};

basics::released! {
    /// A consistency model for transactions. [`IsolationModel`] describes them, and has more.
    #[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
    #[derive(strum::Display, strum::IntoStaticStr, strum::VariantArray)]
    #[strum(serialize_all = "kebab-case")]
    pub enum Consistency => IsolationModel {
        ReadUncommitted, ReadCommitted, SnapshotIsolation, RepeatableRead, Serializable,
        #[default] StrictSerializable, StrongSessionSerializable, StrongSessionSnapshotIsolation,
        StrongSnapshotIsolation, ReadAtomic, Causal, Pram, MonotonicReads, MonotonicWrites,
        ReadYourWrites, WritesFollowReads,
    }
}

impl Consistency {
    /// All variants.
    pub const ALL: [Consistency; 16] = *<Self as strum::VariantArray>::VARIANTS
        .first_chunk()
        .expect("there are 16");

    /// Returns the model's name.
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    /// Returns `model`, or a weaker one if this list lacks it.
    #[doc(hidden)]
    pub fn implied_by(model: IsolationModel) -> Self {
        let is_implied = |other: &Self| {
            model
                .demand()
                .implies(IsolationModel::from(*other).demand())
        };
        let weaker = [Self::Serializable, Self::ReadAtomic, Self::ReadCommitted]
            .into_iter()
            .find(is_implied);
        model
            .try_into()
            .unwrap_or(weaker.unwrap_or(Self::ReadUncommitted))
    }
}

impl FromStr for Consistency {
    type Err = UnknownConsistency;

    fn from_str(name: &str) -> Result<Self, UnknownConsistency> {
        basics::Named::named(name).ok_or_else(|| UnknownConsistency {
            name: name.to_owned(),
        })
    }
}
