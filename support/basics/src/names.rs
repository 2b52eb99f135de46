//! Names that users type.

use crate::{Error, Result};

/// An enum with a name for each variant. Derive `strum::VariantArray` and `strum::IntoStaticStr`.
pub trait Named: strum::VariantArray + Copy + Into<&'static str> {
    /// Returns all names, in the order of the variants.
    fn names() -> impl Iterator<Item = &'static str> + Clone {
        Self::VARIANTS.iter().map(|&it| it.into())
    }

    /// Returns the variant with this name.
    fn named(name: &str) -> Option<Self> {
        Self::VARIANTS.iter().copied().find(|&it| it.into() == name)
    }

    /// Returns the variant with a name that a user gave for a `what`, such as a fault.
    ///
    /// # Errors
    /// Fails with the known names, and suggests the nearest.
    fn parse(what: &str, name: &str) -> Result<Self> {
        Self::named(name).ok_or_else(|| Error::unknown(what, name, Self::names()))
    }
}

impl<T: strum::VariantArray + Copy + Into<&'static str>> Named for T {}

impl Error {
    /// Refuses an unknown name. The message lists the known names, and the hint gives the nearest.
    pub fn unknown<'a>(what: &str, name: &str, known: impl IntoIterator<Item = &'a str>) -> Self {
        const LISTED_MAX: usize = 20;
        let known: Vec<&str> = known.into_iter().collect();
        let unknown = format!("unknown {what} `{name}`");
        let listed = format!("{unknown}, expected one of {}", known.join(", "));
        let Some(near) = nearest(name, known.iter().copied()) else {
            return Error::usage(listed);
        };
        // A long list would bury the hint.
        let is_long = known.len() > LISTED_MAX;
        Error::usage(if is_long { unknown } else { listed })
            .with_hint(format!("did you mean `{near}`?"))
    }
}

/// Returns the candidate closest to `name`, if any is similar enough.
pub fn nearest<'a>(name: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    candidates
        .into_iter()
        // The distance takes memory for the product of the lengths, and a longer name is too far.
        .filter(|candidate| name.len() <= 8 * candidate.len())
        .map(|candidate| (strsim::damerau_levenshtein(name, candidate), candidate))
        .filter(|(distance, candidate)| *distance <= candidate.len().max(name.len()) / 2)
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, candidate)| candidate)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, Clone, Copy, PartialEq, strum::VariantArray, strum::IntoStaticStr)]
    #[strum(serialize_all = "kebab-case")]
    enum Fault {
        Kill,
        PowerLoss,
    }

    #[test]
    fn only_a_typo_gets_a_suggestion() {
        assert_eq!(Fault::named("power-loss"), Some(Fault::PowerLoss));
        let refusal = |name| Fault::parse("fault", name).expect_err("is unknown");
        assert_eq!(
            refusal("kil").to_string(),
            "unknown fault `kil`, expected one of kill, power-loss (hint: did you mean `kill`?)"
        );
        assert_eq!(refusal("earthquake").hint(), None);
        assert_eq!(refusal(&"kill".repeat(1 << 20)).hint(), None);
    }
}
