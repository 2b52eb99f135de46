//! Positions in the log of the system under test.

/// A log position that the system under test reports with a response, such as an etcd revision, a
/// ZooKeeper `zxid` or a Raft log index. A single log orders all changes, so each position
/// identifies one change.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct Position {
    /// The position of the change that the operation made or read (`position` in files).
    pub change: Option<u64>,
    /// The position of the last change in the state that served the request (`as_of` in files).
    pub as_of: Option<u64>,
    /// Whether the system's guarantees allow this read to see an older state (`stale` in files).
    pub stale: bool,
}

impl Position {
    /// Creates a position with only `change` set.
    pub fn of_change(change: u64) -> Self {
        Position {
            change: Some(change),
            ..Position::default()
        }
    }
}

/// What few events have, and [`Event`](crate::Event) has no field for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Annotation {
    pub position: Position,
    /// Whether the event has Jepsen's mark `:final? true`.
    pub is_final: bool,
}

impl From<Position> for Annotation {
    #[inline]
    fn from(position: Position) -> Self {
        Annotation {
            position,
            is_final: false,
        }
    }
}

impl Annotation {
    /// Returns bit flags for the fields that are set.
    #[inline]
    pub(crate) fn parts(self) -> u8 {
        let flag = |is_set: bool, bit: u8| if is_set { bit } else { 0 };
        flag(self.position.change.is_some(), CHANGE)
            | flag(self.position.as_of.is_some(), AS_OF)
            | flag(self.position.stale, STALE)
            | flag(self.is_final, FINAL)
    }

    /// Rebuilds an annotation from its flags. Returns `None` if `parts` is zero or has unknown bits.
    pub(crate) fn from_parts(parts: u8, change: u64, as_of: u64) -> Option<Self> {
        let known = CHANGE | AS_OF | STALE | FINAL;
        (parts != 0 && parts & !known == 0).then(|| Annotation {
            position: Position {
                change: (parts & CHANGE != 0).then_some(change),
                as_of: (parts & AS_OF != 0).then_some(as_of),
                stale: parts & STALE != 0,
            },
            is_final: parts & FINAL != 0,
        })
    }
}

const CHANGE: u8 = 1;
const AS_OF: u8 = 1 << 1;
const STALE: u8 = 1 << 2;
const FINAL: u8 = 1 << 3;
