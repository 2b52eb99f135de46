//! Derives the faulty variants. Each macro marks a site in the reference, and lists the ways in
//! which any site of its kind can go wrong. A variant is one site that goes wrong in one way.
//!
//! For example, `holds!(votes, >= majority)` gives four: always true, never true, and off by one
//! either way. Other variants run a second handler between a test and its action.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::fmt;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Variant {
    line: u32,
    column: u32,
    code: &'static str,
    way: &'static str,
}

impl Variant {
    pub(crate) fn is_interrupted(self) -> bool {
        self.way == "follows an interruption"
    }
}

impl fmt::Display for Variant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let code = Vec::from_iter(self.code.split_whitespace()).join(" ");
        write!(f, "node.rs:{} `{code}` {}", self.line, self.way)
    }
}

#[derive(Clone, Copy)]
enum Mode {
    Correct,
    Listing,
    Faulty(Variant),
}

thread_local! {
    static MODE: Cell<Mode> = const { Cell::new(Mode::Correct) };
    static LISTED: RefCell<BTreeSet<Variant>> = const { RefCell::new(BTreeSet::new()) };
}

/// Returns the variants of all sites that `run` reaches.
pub(crate) fn list(run: impl FnOnce()) -> Vec<Variant> {
    MODE.set(Mode::Listing);
    run();
    MODE.set(Mode::Correct);
    Vec::from_iter(LISTED.take())
}

pub(crate) fn with(variant: Variant, run: impl FnOnce()) {
    MODE.set(Mode::Faulty(variant));
    run();
    MODE.set(Mode::Correct);
}

pub(crate) fn way_at(
    line: u32,
    column: u32,
    code: &'static str,
    ways: &[&'static str],
) -> Option<&'static str> {
    match MODE.get() {
        Mode::Faulty(variant) if variant.line == line && variant.column == column => {
            Some(variant.way)
        }
        Mode::Listing => {
            let variants = ways.iter().map(|way| Variant {
                line,
                column,
                code,
                way,
            });
            LISTED.with_borrow_mut(|listed| listed.extend(variants));
            None
        }
        _ => None,
    }
}

macro_rules! site {
    ($right:expr, $($way:literal => $wrong:expr),+) => {
        match $crate::mutation::way_at(line!(), column!(), stringify!($right), &[$($way),+]) {
            $(Some($way) => $wrong,)+
            _ => $right,
        }
    };
}

/// A condition is dropped either way. A comparison is also weakened.
macro_rules! holds {
    ($left:expr, == $right:expr) => {
        site!($left == $right, "always holds" => true, "never holds" => false,
            "allows less" => $left <= $right, "allows more" => $left >= $right)
    };
    ($left:expr, $is:tt $right:expr) => {
        site!($left $is $right, "always holds" => true, "never holds" => false,
            "adds 1 on the left" => $left.saturating_add(1) $is $right,
            "adds 1 on the right" => $left $is $right.saturating_add(1))
    };
    ($condition:expr) => {
        site!($condition, "always holds" => true, "never holds" => false)
    };
}

/// An assignment, or a call that makes some.
macro_rules! act {
    ($action:expr) => {
        site!($action, "is omitted" => ())
    };
}

/// A field of a message or of the stored state.
macro_rules! number {
    ($right:expr $(, $way:literal => $wrong:expr)*) => {
        site!($right, "is 1 more" => $right + 1, "is 1 less" => $right.saturating_sub(1), "is 0" => 0 $(, $way => $wrong)*)
    };
}

/// A field can also be confused with another variable of its type.
macro_rules! index {
    ($node:ident, $right:expr) => {
        number!($right, "is the last index" => $node.state.last().index, "is the commit index" => $node.commit)
    };
}

macro_rules! term {
    ($node:ident, $right:expr) => {
        number!($right, "is the current term" => $node.state.term, "is the last entry's term" => $node.state.last().term)
    };
}

macro_rules! voters {
    ($node:ident, $right:expr) => {
        site!($right, "are the founders" => $node.founders, "are the newest" => $node.voters(), "are only itself" => 1 << $node.id)
    };
}

/// A handler releases its lock between a test and this action, and another handler runs.
macro_rules! then {
    ($node:ident, $action:expr) => {
        site!($action, "is omitted" => (), "follows an interruption" => {
            $node.interrupt();
            $action
        })
    };
}
