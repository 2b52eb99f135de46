//! A history seen as that of one register, which the hint `Model::register_view` gives.

/// An access to a register that holds values of type `V`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Access<V> {
    /// Reads this value.
    Read(V),
    /// Writes this value unconditionally.
    Write(V),
    /// Reads the first value and writes the second.
    Cas(V, V),
    /// Observes any value other than this one, and changes nothing.
    Not(V),
}

impl<V> Access<V> {
    /// Returns the value that the register must hold before the access.
    #[inline]
    pub(crate) fn finds(self) -> Option<V> {
        match self {
            Access::Read(value) | Access::Cas(value, _) => Some(value),
            Access::Write(_) | Access::Not(_) => None,
        }
    }

    /// Returns the value that the access writes.
    #[inline]
    pub(crate) fn leaves(self) -> Option<V> {
        match self {
            Access::Write(value) | Access::Cas(_, value) => Some(value),
            Access::Read(_) | Access::Not(_) => None,
        }
    }

    /// Replaces each value, the expected one first.
    pub(crate) fn map<W>(self, mut replace: impl FnMut(V) -> W) -> Access<W> {
        match self {
            Access::Read(value) => Access::Read(replace(value)),
            Access::Write(value) => Access::Write(replace(value)),
            Access::Cas(old, new) => Access::Cas(replace(old), replace(new)),
            Access::Not(value) => Access::Not(replace(value)),
        }
    }
}

impl Access<u32> {
    /// Returns the value that the register is known to hold after the access.
    #[inline]
    pub(crate) fn shows(self) -> Option<u32> {
        self.leaves().or(self.finds())
    }

    /// Returns whether the access is legal when the register holds `value`.
    #[inline]
    pub(crate) fn accepts(self, value: u32) -> bool {
        match self {
            Access::Read(found) | Access::Cas(found, _) => found == value,
            Access::Not(other) => other != value,
            Access::Write(_) => true,
        }
    }

    /// Turns a compare-and-set that changes nothing into a read.
    #[inline]
    pub(crate) fn plain(self) -> Self {
        match self {
            Access::Cas(old, new) if old == new => Access::Read(old),
            other => other,
        }
    }
}

/// A part of a history, translated operation by operation into equivalent register accesses.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RegisterView {
    /// The access of each operation, in input order. Values are numbered, and 0 is the initial one.
    pub(crate) accesses: Vec<Access<u32>>,
    /// How many values there are; every number in `accesses` is below it.
    pub(crate) values: u32,
    /// Whether some accesses were inferred from later observations.
    ///
    /// If so, the view is valid only for the whole history. The model must build a new view for a
    /// prefix, or after operations are given an unknown outcome. Otherwise the view can be
    /// truncated or weakened along with the history.
    pub(crate) looks_ahead: bool,
    /// Whether the view may be linearizable when the history is not, because it omits constraints
    /// that a register cannot express. If so, a linearization of the view is verified against the
    /// model. A linearization of the history is always one of the view.
    pub(crate) allows_more: bool,
}

impl RegisterView {
    /// Builds a view with the initial value `start` by mapping each operation through `access`.
    /// Returns `None` if `access` returns `None` for any operation.
    pub fn of<'a, Op: 'a, V: Eq + std::hash::Hash + 'a>(
        start: V,
        operations: impl IntoIterator<Item = &'a Op>,
        access: impl Fn(&'a Op) -> Option<Access<V>>,
    ) -> Option<Self> {
        let mut numbers = rustc_hash::FxHashMap::default();
        numbers.insert(start, 0);
        let mut number = |value: V| {
            let next = numbers.len() as u32;
            *numbers.entry(value).or_insert(next)
        };
        let mut accesses = Vec::new();
        for operation in operations {
            accesses.push(access(operation)?.map(&mut number));
        }
        Some(RegisterView {
            accesses,
            values: numbers.len() as u32,
            looks_ahead: false,
            allows_more: false,
        })
    }
}
