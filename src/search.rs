//! Searches that repeat runs. All of them make their runs with a [`runner::Runner`].
//!
//! A [`campaign`] draws its plans. [`nightly`] keeps one in a store, and [`merge`] joins its shards.
//! The [`zoo`] and [`known`] behaviours follow a [`recipe`]. [`replay`], [`shrink`], [`explain`] and
//! [`bisect`] start from a run that failed, and a [`retest`] from its minimal plan. Any of their runs
//! may go on to boot its crash [`images`].

mod attempts;
pub(crate) mod bisect;
pub(crate) mod campaign;
pub(crate) mod capture;
pub(crate) mod explain;
pub(crate) mod goal;
pub(crate) mod images;
pub(crate) mod instrumentation;
pub(crate) mod junit;
pub(crate) mod known;
pub(crate) mod load;
pub(crate) mod merge;
pub(crate) mod nightly;
pub(crate) mod preloads;
pub(crate) mod rate;
pub(crate) mod recipe;
pub(crate) mod replay;
pub(crate) mod retest;
pub(crate) mod rewind;
pub(crate) mod run_summary;
pub(crate) mod runner;
pub(crate) mod shrink;
pub(crate) mod signature;
pub(crate) mod stage;
pub(crate) mod trials;
pub(crate) mod zoo;
