//! Keeps secrets out of a recorded history, without changing what the checks read.

use std::borrow::Cow;
use std::sync::Arc;

use crate::event::{Event, Process};
use crate::value::Value;

/// The limit for the name of a node, a fault or a role.
const NAME_BYTES_MAX: usize = 32;

impl Event {
    /// Hides secrets in the error, and in the texts of a note or a fault. The keys and values of
    /// operations stay as they are.
    pub(super) fn hide_secrets(&mut self) {
        self.error.iter_mut().for_each(hide);
        if self.process == Process::Nemesis {
            hide_in(&mut self.value);
        }
    }
}

fn hide_in(value: &mut Value) {
    match value {
        Value::Text(text) if !is_name(text) => hide(text),
        Value::List(items) => items.iter_mut().for_each(hide_in),
        Value::Map(entries) => entries.iter_mut().for_each(|(_, it)| hide_in(it)),
        _ => {}
    }
}

/// Checks find nodes and faults by names such as `etcd-1`, which a weak password may be part of.
fn is_name(text: &str) -> bool {
    let letters = text.trim_end_matches(|it: char| it.is_ascii_digit());
    let is_plain = |it: u8| it.is_ascii_lowercase() || it == b'-' || it == b'_';
    text.len() <= NAME_BYTES_MAX.min(letters.len() + 2) && letters.bytes().all(is_plain)
}

fn hide(text: &mut Arc<str>) {
    if let Cow::Owned(hidden) = basics::secrets::hide(text) {
        *text = hidden.into();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_weak_password_is_hidden_in_a_line_but_not_in_a_name() {
        basics::secrets::add("vault");
        let list = |line: &str| Value::List(vec!["vault-1".into(), line.into()]);
        let mut note = list("wrong password vault");
        hide_in(&mut note);
        assert_eq!(note, list("wrong password ***"));
    }
}
