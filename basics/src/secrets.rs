//! The texts that this process must neither store nor show.
//!
//! A server may quote a password in any error or log line. So the list belongs to the process, and
//! each way out consults it: the history, the notices, the trace and the files of a run.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::sync::{PoisonError, RwLock};

/// The longest comes first, because it may contain another.
static SECRETS: RwLock<Vec<String>> = RwLock::new(Vec::new());

/// Makes a text secret, also in the form that it has between the quotes of JSON or a message.
pub fn add(secret: &str) {
    let quoted = format!("{secret:?}");
    let mut all = SECRETS.write().unwrap_or_else(PoisonError::into_inner);
    for form in [secret, &quoted[1..quoted.len() - 1]] {
        if !form.is_empty() && !all.iter().any(|known| known == form) {
            all.push(form.to_owned());
        }
    }
    all.sort_by_key(|it| Reverse(it.len()));
}

/// Returns all secrets, the longest first.
pub fn all() -> Vec<String> {
    SECRETS
        .read()
        .unwrap_or_else(PoisonError::into_inner)
        .clone()
}

/// Replaces each secret in a text by `***`. The result is borrowed if there was none.
pub fn hide(text: &str) -> Cow<'_, str> {
    let all = SECRETS.read().unwrap_or_else(PoisonError::into_inner);
    all.iter()
        .fold(text.into(), |text, secret| match text.contains(secret) {
            true => text.replace(secret, "***").into(),
            false => text,
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_hidden_whole_and_when_quoted() {
        for secret in ["", "sesame", "open sesame", "a\"b"] {
            add(secret);
        }
        assert_eq!(hide("say open sesame, or sesame"), "say ***, or ***");
        assert_eq!(hide(&format!("{:?}", "a\"b")), "\"***\"");
        assert!(matches!(hide("nothing"), Cow::Borrowed("nothing")));
    }
}
