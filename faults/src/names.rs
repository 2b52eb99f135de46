//! Enums that are parsed by name from plans and command lines.

/// The error for an unrecognized name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}", basics::Error::from(self.clone()))]
pub struct UnknownName {
    /// The category of the name, such as `fault`, `target` or `shape`.
    pub(crate) what: &'static str,
    /// The name as it was given.
    pub(crate) name: String,
    /// All valid names.
    pub(crate) known: Vec<&'static str>,
}

impl From<UnknownName> for basics::Error {
    fn from(UnknownName { what, name, known }: UnknownName) -> Self {
        let near = basics::nearest(&name, known.iter().copied());
        let near = near.map_or_else(String::new, |near| format!("did you mean {near}? "));
        basics::Error::usage(format!("unknown {what} {name:?}"))
            .with_hint(format!("{near}known: {}", known.join(", ")))
    }
}

/// Makes an enum that is [`basics::Named`] print, parse and serialize as its name.
macro_rules! by_name {
    ($type:ident, $what:literal) => {
        impl $type {
            /// All variants.
            pub const ALL: &[$type] = <$type as strum::VariantArray>::VARIANTS;

            /// Returns the variant's name.
            pub fn name(self) -> &'static str {
                self.into()
            }
        }

        impl std::fmt::Display for $type {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.pad(self.name())
            }
        }

        impl std::str::FromStr for $type {
            type Err = $crate::names::UnknownName;

            fn from_str(name: &str) -> Result<Self, Self::Err> {
                basics::Named::named(name).ok_or_else(|| $crate::names::UnknownName {
                    what: $what,
                    name: name.to_owned(),
                    known: <$type as basics::Named>::names().collect(),
                })
            }
        }

        impl TryFrom<String> for $type {
            type Error = $crate::names::UnknownName;

            fn try_from(name: String) -> Result<Self, Self::Error> {
                name.parse()
            }
        }

        impl From<$type> for String {
            fn from(named: $type) -> String {
                named.name().to_owned()
            }
        }

        impl serde::Serialize for $type {
            fn serialize<S: serde::Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                to.serialize_str(self.name())
            }
        }

        impl<'de> serde::Deserialize<'de> for $type {
            fn deserialize<D: serde::Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
                let name = <String as serde::Deserialize>::deserialize(from)?;
                name.parse().map_err(serde::de::Error::custom)
            }
        }
    };
}
pub(crate) use by_name;
