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

/// Returns whether a field, an option or a variable of this name holds a credential, as `DB_PASSWORD`
/// and `X-Api-Key` do. `password-file` and `token_ttl` do not.
pub fn is_credential(name: &str) -> bool {
    const ENDINGS: &str = "password passwd passphrase secret token apikey accesskey secretkey \
        authorization credential credentials requirepass masterauth cookie";
    const KEYS: &str = "api access secret private license encryption signing master auth account";
    const OTHER_TOKENS: &str = "cluster initial fencing fence lock page next continuation";
    let words = words(name);
    let mut from_the_end = words.iter().rev().map(String::as_str);
    let [last, before] = [(); 2].map(|()| from_the_end.next().unwrap_or_default());
    match last {
        _ if words.len() > 1 && is_among("no skip ask allow use enable disable", &words[0]) => {
            false
        }
        "key" => is_among(KEYS, before),
        "token" => !is_among(OTHER_TOKENS, before),
        "pwd" => name != "PWD",
        "pass" | "pw" | "auth" | "jwt" | "pat" => true,
        _ => ENDINGS.split_whitespace().any(|it| last.ends_with(it)),
    }
}

/// Returns whether the name of a variable suggests that it holds a credential or leads to one, as
/// `AWS_ACCESS_KEY_ID` and `SSH_AUTH_SOCK` do.
pub fn suggests_credential(name: &str) -> bool {
    const WORDS: &str = "password passwords passwd secret secrets credential credentials creds \
        askpass pgpassfile netrc";
    const PAIRS: [&str; 6] = [
        "access key",
        "private key",
        "api key",
        "auth sock",
        "auth config",
        "token file",
    ];
    let words = words(name);
    is_credential(name)
        || words.len() > 1 && words.last().is_some_and(|it| it == "key")
        || words.iter().any(|it| is_among(WORDS, it))
        || words.windows(2).any(|it| PAIRS.contains(&&*it.join(" ")))
        || words.iter().rev().skip(1).any(|it| it == "token") && !is_about_amounts(&words)
}

/// Returns whether a name is like `TOKEN_BUCKET_SIZE`.
fn is_about_amounts(words: &[String]) -> bool {
    let amounts = "ttl size count limit bucket rate timeout ms seconds";
    words.iter().any(|it| is_among(amounts, it))
}

fn is_among(list: &str, word: &str) -> bool {
    list.split_whitespace().any(|it| it == word)
}

/// Splits a name into words in lower case. Digits are no part of them.
fn words(name: &str) -> Vec<String> {
    let (mut spaced, mut is_after_lower) = (String::new(), false);
    for letter in name.chars() {
        if !letter.is_alphabetic() || letter.is_uppercase() && is_after_lower {
            spaced.push(' ');
        }
        spaced.extend(letter.to_lowercase().filter(|it| it.is_alphabetic()));
        is_after_lower = letter.is_lowercase();
    }
    spaced.split_whitespace().map(str::to_owned).collect()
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

    #[test]
    fn a_name_holds_a_credential_suggests_one_or_is_harmless() {
        let credentials = "PGPASSWORD MYSQL_PWD GITHUB_TOKEN AWS_SECRET_ACCESS_KEY X-Api-Key \
            clientSecret npm_config__authToken DB_PASS_2 --requirepass";
        let related = "AWS_ACCESS_KEY_ID SSH_AUTH_SOCK GOOGLE_APPLICATION_CREDENTIALS_FILE \
            DEPLOY_KEY WHITEWATER_SECRET_PIN SECRET_KEY_BASE TOKEN_GITHUB";
        let harmless = "PATH PWD OLDPWD GIT_AUTHOR_NAME KEYSPACE MAX_KEYS MONKEY key BYPASS \
            TOKENIZERS_PARALLELISM NUM_TOKENS TOKEN_BUCKET_SIZE ETCD_INITIAL_CLUSTER_TOKEN";
        for (names, expected) in [
            (credentials, (true, true)),
            (related, (false, true)),
            (harmless, (false, false)),
        ] {
            for name in names.split_whitespace() {
                let found = (is_credential(name), suggests_credential(name));
                assert_eq!(found, expected, "{name}");
            }
        }
    }
}
