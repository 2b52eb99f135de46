//! Tables of built-in things that users choose by name.

/// Declares an enum with one variant for each descriptor. The variants are read and written by the
/// `name` of their descriptors, and an unknown name gives the error after `or`.
macro_rules! registry {
    (
        $(#[$meta:meta])*
        pub enum $name:ident: $descriptor:ty, or $unknown:ident {
            $($(#[$about:meta])* $variant:ident = $entry:path,)+
        }
    ) => {
        $(#[$meta])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, strum::VariantArray)]
        #[non_exhaustive]
        pub enum $name {
            $($(#[$about])* $variant),+
        }

        impl $name {
            /// All variants.
            pub const ALL: &[Self] = <Self as strum::VariantArray>::VARIANTS;

            pub(crate) const fn descriptor(self) -> &'static $descriptor {
                match self {
                    $(Self::$variant => &$entry),+
                }
            }

            /// Returns the name on the command line and in reports.
            pub const fn as_str(self) -> &'static str {
                self.descriptor().name
            }
        }

        impl From<$name> for &'static str {
            fn from(variant: $name) -> Self {
                variant.as_str()
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.pad(self.as_str())
            }
        }

        impl std::str::FromStr for $name {
            type Err = $unknown;

            fn from_str(name: &str) -> Result<Self, $unknown> {
                basics::Named::named(name).ok_or_else(|| $unknown { name: name.to_owned() })
            }
        }
    };
}

pub(crate) use registry;

/// Lists all names of an enum, for the error about an unknown one.
pub(crate) fn known<T: basics::Named>() -> String {
    Vec::from_iter(T::names()).join(", ")
}
