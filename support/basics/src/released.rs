//! Released types that are exhaustive, and so cannot grow.
//!
//! The engine uses a `non_exhaustive` successor. The released type stays in its crate's `compat`
//! module, where it only converts.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::fmt;
use std::sync::Arc;

/// A released type, or a collection of one.
pub trait Released: Sized {
    /// The type that the engine uses.
    type Successor;
    /// [`TooNew`] if the successor can have variants that this type lacks, else [`Infallible`].
    type Error;

    /// Converts to the successor.
    fn into_successor(self) -> Self::Successor;

    /// Converts from the successor, without its newer fields.
    fn from_successor(successor: Self::Successor) -> Result<Self, Self::Error>;
}

/// A value has a variant that was added after the release of this type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TooNew(pub &'static str);

impl fmt::Display for TooNew {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = self.0;
        write!(f, "a value is newer than `{name}`; use its successor")
    }
}

impl std::error::Error for TooNew {}

impl From<Infallible> for TooNew {
    fn from(never: Infallible) -> Self {
        match never {}
    }
}

impl From<TooNew> for crate::Error {
    fn from(error: TooNew) -> Self {
        crate::Error::usage(error)
    }
}

/// Declares a released type, and converts it to and from its successor.
///
/// A field that is itself [`Released`] has `as _` after its type, and a map to such values has
/// `as values`. The successor's other fields follow `and`.
/// Write `try struct` if the way back can fail, as it can for every enum.
///
/// ```
/// mod engine {
///     #[derive(Debug, PartialEq)]
///     pub enum Kind { Kill, Failpoint }
///     #[derive(Debug, Default, PartialEq)]
///     pub struct Plan { pub seed: u64, pub kinds: Vec<Kind>, pub is_exact: bool }
/// }
/// basics::released! { pub enum Kind => engine::Kind { Kill } }
/// basics::released! {
///     pub try struct Plan => engine::Plan { seed: u64, kinds: Vec<Kind> as _ }
///     and { ..Default::default() }
/// }
///
/// let mut plan = engine::Plan::from(Plan { seed: 7, kinds: vec![Kind::Kill] });
/// assert_eq!((plan.seed, &plan.kinds[..]), (7, &[engine::Kind::Kill][..]));
/// plan.kinds.push(engine::Kind::Failpoint);
/// assert_eq!(Plan::try_from(plan).err(), Some(basics::TooNew("Kind")));
/// ```
#[macro_export]
macro_rules! released {
    ($(#[$meta:meta])* pub struct $name:ident => $new:ty { $($fields:tt)* } $($and:tt)*) => {
        $crate::released!(@struct ::std::convert::Infallible;
            $(#[$meta])* $name => $new { $($fields)* } $($and)*);
        impl From<$new> for $name {
            fn from(new: $new) -> Self {
                let Ok(old) = $crate::Released::from_successor(new);
                old
            }
        }
    };
    ($(#[$meta:meta])* pub try struct $name:ident => $new:ty { $($fields:tt)* } $($and:tt)*) => {
        $crate::released!(@struct $crate::TooNew;
            $(#[$meta])* $name => $new { $($fields)* } $($and)*);
        $crate::released!(@try $name => $new);
    };
    ($(#[$meta:meta])* pub enum $name:ident => $new:ty {
        $($(#[$about:meta])* $variant:ident $(($($part:ident: $type:ty $(as $deep:tt)?),+))?),+ $(,)?
    }) => {
        $(#[$meta])*
        #[allow(missing_docs, reason = "the successor has them")]
        pub enum $name { $($(#[$about])* $variant $(($($type),+))?),+ }
        impl $crate::Released for $name {
            type Successor = $new;
            type Error = $crate::TooNew;
            fn into_successor(self) -> $new {
                match self {
                    $($name::$variant $(($($part),+))? =>
                        <$new>::$variant $(($($crate::released!(@to $part $(, $deep)?)),+))?),+
                }
            }
            fn from_successor(new: $new) -> ::std::result::Result<Self, $crate::TooNew> {
                type New = $new;
                #[allow(unreachable_patterns, reason = "the successor may grow")]
                match new {
                    $(New::$variant $(($($part),+))? =>
                        Ok($name::$variant $(($($crate::released!(@from $part $(, $deep)?)),+))?),)+
                    _ => Err($crate::TooNew(stringify!($name))),
                }
            }
        }
        $crate::released!(@into $name => $new);
        $crate::released!(@try $name => $new);
    };
    (@struct $error:ty; $(#[$meta:meta])* $name:ident => $new:ty {
        $($(#[$about:meta])* $field:ident: $type:ty $(as $deep:tt)?),+ $(,)?
    } $(and { $($others:tt)* })?) => {
        $(#[$meta])*
        #[allow(missing_docs, reason = "the successor has them")]
        pub struct $name { $($(#[$about])* pub $field: $type),+ }
        impl $crate::Released for $name {
            type Successor = $new;
            type Error = $error;
            #[allow(clippy::needless_update, reason = "the successor may grow")]
            fn into_successor(self) -> $new {
                type New = $new;
                New { $($field: $crate::released!(@to self.$field $(, $deep)?),)+ $($($others)*)? }
            }
            fn from_successor(new: $new) -> ::std::result::Result<Self, $error> {
                Ok($name { $($field: $crate::released!(@from new.$field $(, $deep)?)),+ })
            }
        }
        $crate::released!(@into $name => $new);
    };
    (@into $name:ident => $new:ty) => {
        impl From<$name> for $new {
            fn from(old: $name) -> Self {
                $crate::Released::into_successor(old)
            }
        }
    };
    (@try $name:ident => $new:ty) => {
        impl TryFrom<$new> for $name {
            type Error = $crate::TooNew;
            fn try_from(new: $new) -> ::std::result::Result<Self, $crate::TooNew> {
                $crate::Released::from_successor(new)
            }
        }
    };
    (@to $value:expr) => { $value };
    (@to $value:expr, _) => { $crate::Released::into_successor($value) };
    (@to $value:expr, values) => {
        $value.into_iter().map(|(key, it)| (key, $crate::Released::into_successor(it))).collect()
    };
    (@from $value:expr, values) => {
        $value.into_iter()
            .map(|(key, it)| $crate::Released::from_successor(it).map(|it| (key, it)))
            .collect::<::std::result::Result<_, _>>()?
    };
    (@from $value:expr) => { $value };
    (@from $value:expr, _) => { $crate::Released::from_successor($value)? };
}

impl<T: Released> Released for Option<T> {
    type Successor = Option<T::Successor>;
    type Error = T::Error;

    fn into_successor(self) -> Self::Successor {
        self.map(T::into_successor)
    }

    fn from_successor(successor: Self::Successor) -> Result<Self, T::Error> {
        successor.map(T::from_successor).transpose()
    }
}

impl<T: Released> Released for Vec<T> {
    type Successor = Vec<T::Successor>;
    type Error = T::Error;

    fn into_successor(self) -> Self::Successor {
        self.into_iter().map(T::into_successor).collect()
    }

    fn from_successor(successor: Self::Successor) -> Result<Self, T::Error> {
        successor.into_iter().map(T::from_successor).collect()
    }
}

impl<T: Released<Successor: Clone> + Clone> Released for Arc<T> {
    type Successor = Arc<T::Successor>;
    type Error = T::Error;

    fn into_successor(self) -> Self::Successor {
        Arc::new(Arc::unwrap_or_clone(self).into_successor())
    }

    fn from_successor(successor: Self::Successor) -> Result<Self, T::Error> {
        T::from_successor(Arc::unwrap_or_clone(successor)).map(Arc::new)
    }
}

impl<T: Released<Successor: Ord> + Ord> Released for BTreeSet<T> {
    type Successor = BTreeSet<T::Successor>;
    type Error = T::Error;

    fn into_successor(self) -> Self::Successor {
        self.into_iter().map(T::into_successor).collect()
    }

    fn from_successor(successor: Self::Successor) -> Result<Self, T::Error> {
        successor.into_iter().map(T::from_successor).collect()
    }
}

impl<K: Released<Successor: Ord> + Ord, V> Released for BTreeMap<K, V> {
    type Successor = BTreeMap<K::Successor, V>;
    type Error = K::Error;

    fn into_successor(self) -> Self::Successor {
        let convert = |(key, value)| (K::into_successor(key), value);
        self.into_iter().map(convert).collect()
    }

    fn from_successor(successor: Self::Successor) -> Result<Self, K::Error> {
        let convert = |(key, value)| Ok((K::from_successor(key)?, value));
        successor.into_iter().map(convert).collect()
    }
}
