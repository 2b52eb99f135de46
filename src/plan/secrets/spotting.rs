//! Recognises passwords and tokens that are not declared, by the names and the syntax around them.

use std::ops::Range;
use std::path::Path;
use std::sync::LazyLock;

use basics::secrets::is_credential;
use regex::Regex;

/// Values that choose a way to log in, as in `--auth trust`.
const SWITCHES: &str = "true false yes no on off none null nil enabled disabled required optional \
    trust md5 scram-sha-256 simple jwt basic bearer digest plain sasl ldap tls cert";
/// Passwords that everyone knows, and that logs have as ordinary words.
const COMMON: &str = "password secret token test testing tester example admin root user guest default \
    postgres mysql mariadb redis localhost whitewater";
/// Any text has shorter values by chance.
const DISTINCTIVE_BYTES_MIN: usize = 4;
/// The extensions of files that hold settings and no code.
const SETTINGS: &str = "cfg cnf conf env hcl ini json properties toml txt xml yaml yml";

/// A credential in a text.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Spot {
    /// What the text calls it.
    pub name: String,
    pub place: Range<usize>,
}

fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the pattern is valid")
}

fn is_among(list: &str, word: &str) -> bool {
    (list.split_whitespace()).any(|it| it.eq_ignore_ascii_case(word))
}

/// Returns whether hiding this value would only garble other texts.
pub(crate) fn is_common(value: &str) -> bool {
    is_among(COMMON, value)
}

/// Returns whether a text that has this value has it from the credential.
pub(crate) fn is_distinctive(value: &str) -> bool {
    let is_number = value.parse::<u16>().is_ok();
    value.len() >= DISTINCTIVE_BYTES_MIN && !is_number && !is_common(value)
}

/// Returns whether a value can be a credential itself, and is no switch, path or reference to one.
fn is_literal(value: &str) -> bool {
    static REFERENCE: LazyLock<Regex> = LazyLock::new(|| {
        regex(
            r"\{[a-z_]+(\.[\w.-]+(\}|$)|\})|<secret:|^\$([({]|[A-Z_0-9]+$)|^[.~]{0,2}/[a-z0-9_./-]*$|^[0-9]{0,2}$|^\*+$",
        )
    });
    let is_file = value.starts_with('/') && Path::new(value).exists();
    !REFERENCE.is_match(value) && !is_among(SWITCHES, value) && !is_file
}

/// Returns the credentials in the value of a field, an option or a variable of this name.
pub(crate) fn spot(name: &str, text: &str) -> Vec<Spot> {
    static WHOLE: LazyLock<Regex> =
        LazyLock::new(|| regex(r#"(?si)^(?:(?:bearer|basic|token) +)?(?:"(.*)"|'(.*)'|(.*))$"#));
    let whole = WHOLE.captures(text).filter(|_| is_credential(name));
    let whole = whole.and_then(|it| it.iter().skip(1).flatten().next());
    match whole.filter(|it| is_literal(it.as_str())) {
        Some(value) => vec![Spot {
            name: name.to_owned(),
            place: value.range(),
        }],
        None => {
            let mut spots = [by_syntax(text), by_name(text)].into_iter().flatten();
            let spots = spots.by_ref();
            Vec::from_iter(spots.filter(|it| is_literal(&text[it.place.clone()])))
        }
    }
}

/// Like [`spot`], for a word of a command that follows the word `before`.
pub(crate) fn spot_argument(before: &str, word: &str) -> Vec<Spot> {
    let is_flag = before.starts_with('-') && !before.contains(['=', ' ']);
    let (name, start) = match word.split_once('=') {
        Some((flag, _)) if is_credential(flag) && !flag.contains(' ') => (flag, flag.len() + 1),
        _ if word.starts_with('-') => ("", 0),
        _ if ["-u", "--user"].contains(&before) && word.contains(':') => {
            ("password", word.find(':').map_or(0, |at| at + 1))
        }
        _ if is_flag => (before, 0),
        _ => ("", 0),
    };
    let mut spots = spot(name, &word[start..]);
    for Spot { place, .. } in &mut spots {
        *place = place.start + start..place.end + start;
    }
    spots
}

/// Finds the credentials that a protocol marks, as in a URL.
fn by_syntax(text: &str) -> Vec<Spot> {
    static FORMS: LazyLock<Regex> = LazyLock::new(|| {
        regex(
            r#"(?xs) ://[^\s/:@]*:([^\s/]+)@
            | \w:([^\s/:@]+)@tcp\(
            | \b(?:Bearer|Basic)\ ([\w.~+/=-]{8,})
            | \s(?:-u|--user)[\ =]["']?[\w.@-]+:([^\s"']+)
            | \bAUTH\ (?:\S+\ )?"?([^\s"]+)"?\r?\n
            | (?i:\bidentified\ (?:with\ \w+\ )?by)\ '([^']+)'
            | \bauth-pass\ \S+\ [\\"']*([^\s"'\\]+)
            | \buser\ \S+\ on\ >(\S+)
            | -----BEGIN\ [A-Z\ ]*PRIVATE\ KEY-----\s*(.+?)\s*-----END"#,
        )
    });
    let values = FORMS.captures_iter(text);
    let values = values.filter_map(|it| it.iter().skip(1).flatten().next());
    Vec::from_iter(values.map(|value| Spot {
        name: "password".to_owned(),
        place: value.range(),
    }))
}

/// Finds the values that follow the name of a credential, as in `password=x` or `--token x`.
fn by_name(text: &str) -> Vec<Spot> {
    static NAME: LazyLock<Regex> = LazyLock::new(|| regex(r"[\w.-]+"));
    static VALUE: LazyLock<Regex> = LazyLock::new(|| {
        regex(
            r#"(?xi) ^ (?: (?<sign> \\?["']? [\ \t]* [=:] [\ \t]* ) | [\ \t]+ ) (?:(?:bearer|basic|token)\ )?
            (?: \\?"(?<double>[^"\n]*?)\\?" | '(?<single>[^'\n]*)'
              | (?<bare>[^\s"'\[{-][^\s"']*?) (?: [&,;][\w.-]+= | [,;}]*(?:[\s"']|$) ) )"#,
        )
    });
    let names = NAME.find_iter(text).filter(|it| is_credential(it.as_str()));
    Vec::from_iter(names.filter_map(|name| {
        let (before, after) = (&text[..name.start()], &text[name.end()..]);
        let found = VALUE.captures(after)?;
        let quoted = found.name("double").or(found.name("single"));
        let value = quoted.or(found.name("bare"))?;
        let is_alone_on_its_line = before.rsplit('\n').next()?.trim().is_empty()
            && after[value.end()..].split('\n').next()?.trim().is_empty();
        // Prose has the word too, and so has a variable or a host.
        let is_setting = found.name("sign").is_some()
            || name.as_str().starts_with('-')
            || quoted.is_some()
            || is_alone_on_its_line;
        let is_reference = ["$", "${", "{option.", "<", "://"]
            .iter()
            .any(|it| before.ends_with(it));
        (is_setting && !is_reference).then(|| Spot {
            name: name.as_str().to_owned(),
            place: name.end() + value.start()..name.end() + value.end(),
        })
    }))
}

/// Returns a word of a command line without its credentials, such as `password=***`.
pub(crate) fn starred(word: &str) -> String {
    let options = ["--system-option=", "--client-option="].into_iter();
    let setting = options.fold(word, |word, option| word.trim_start_matches(option));
    let mut places = Vec::from_iter(spot_argument("", setting).into_iter().map(|it| it.place));
    places.retain(|it| !is_common(&setting[it.clone()]));
    let hidden = replaced(setting, places.into_iter().map(|it| (it, "***".to_owned())));
    word[..word.len() - setting.len()].to_owned() + &basics::secrets::hide(&hidden)
}

/// Replaces parts of a text. Of two that overlap, the one that begins first or is longer counts.
pub(super) fn replaced(text: &str, parts: impl Iterator<Item = (Range<usize>, String)>) -> String {
    let mut parts = Vec::from_iter(parts);
    parts.sort_by_key(|(place, _)| (place.start, std::cmp::Reverse(place.end)));
    let (mut result, mut done) = (String::new(), 0);
    for (place, new) in parts {
        if place.start >= done {
            result.extend([&text[done..place.start], &new]);
            done = place.end;
        }
    }
    result + &text[done..]
}

/// Returns whether a file only sets variables, as `.env` does.
pub(crate) fn has_variables(file: &Path, text: &str) -> bool {
    static VARIABLE: LazyLock<Regex> = LazyLock::new(|| regex(r"^(export +)?[A-Z_][A-Z0-9_]*="));
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    let lines = text.lines().map(str::trim);
    let mut lines = (lines.filter(|it| !it.is_empty() && !it.starts_with('#'))).peekable();
    name.ends_with(".env")
        || name.starts_with(".env")
        || lines.peek().is_some() && lines.all(|it| VARIABLE.is_match(it))
}

/// Returns the credentials in a file of settings. In code, `token = next()` is none.
pub(crate) fn in_file<'a>(file: &Path, text: &'a str) -> Vec<&'a str> {
    let extension = file.extension().map(|it| it.to_string_lossy());
    let is_settings = extension.is_none_or(|it| is_among(SETTINGS, &it)) && !text.starts_with("#!");
    if !is_settings && !has_variables(file, text) {
        return Vec::new();
    }
    // A file such as `token.txt` has nothing else.
    let (stem, text) = (file.file_stem().unwrap_or_default(), text.trim());
    let stem = stem.to_str().filter(|_| !text.contains(['\n', ' ']));
    let spots = [spot(stem.unwrap_or_default(), text), spot("", text)];
    Vec::from_iter(spots.into_iter().flatten().map(|it| &text[it.place]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_are_found_in_every_usual_place() {
        for (name, text) in [
            ("password", "S3s@me"),
            ("PGPASSWORD", "S3s@me"),
            ("headers.X-Api-Key", "S3s@me"),
            ("Authorization", "Bearer S3s@me"),
            ("clientSecret", "\"S3s@me\""),
            ("url", "postgres://me:S3s@me@{node.ip}/db"),
            ("dsn", "me:other@host password=S3s@me dbname=a"),
            ("path", "/{key}?token=S3s@me&raw=1"),
            ("body", r#"{{"user": "me", "password": "S3s@me"}}"#),
            ("text", "port 1\nrequirepass S3s@me\n"),
            ("text", "auth:\n  password: S3s@me\n"),
            ("send", "AUTH me S3s@me\r\nPING\r\n"),
            ("sql", "create user me password 'S3s@me'"),
            ("sql", "CREATE USER me IDENTIFIED BY 'S3s@me';"),
            ("", "curl -H 'Authorization: Bearer S3s@me' a"),
            ("", "curl -u me:S3s@me a"),
            ("", "exec db --admin-token S3s@me --fast"),
            ("JVMFLAGS", "-Dssl.keyStorePassword=S3s@me -Xmx1g"),
        ] {
            let found = Vec::from_iter(spot(name, text).into_iter().map(|it| &text[it.place]));
            assert_eq!(found, ["S3s@me"], "{name}: {text}");
        }
        for (before, word) in [("--password", "a b"), ("", "--token=a b"), ("-u", "me:a b")] {
            assert_eq!(&word[spot_argument(before, word)[0].place.clone()], "a b");
        }
    }

    #[test]
    fn references_switches_and_prose_are_none() {
        for (name, text) in [
            ("password", "{option.password}"),
            ("password", ""),
            ("Authorization", "Bearer {captured.token}"),
            ("token", "/result/token"),
            ("password_file", "/run/secrets/db"),
            ("ALLOW_EMPTY_PASSWORD", "yes"),
            ("key", "k1"),
            (
                "",
                "--initial-cluster-token etcd-1 --auth trust --token-ttl 300",
            ),
            ("", "--no-password host"),
            ("", "PGPASSWORD=$PASSWORD psql ${DB_PASSWORD:+-W}"),
            ("", "redis://me:{option.password}@host http://auth:8080/a"),
            ("", "echo the password is wrong"),
            ("", "password: {option.password}"),
            ("", "PASSWORD=ww{option.password} exec"),
        ] {
            assert_eq!(spot(name, text), [], "{name}: {text}");
        }
    }

    #[test]
    fn a_typed_word_loses_only_its_credential() {
        for (word, expected) in [
            (
                "--client-option=password=a b",
                "--client-option=password=***",
            ),
            ("url=http://me:pw@host", "url=http://me:***@host"),
            ("attempts=1", "attempts=1"),
        ] {
            assert_eq!(starred(word), expected);
        }
    }

    #[test]
    fn files_of_settings_are_searched_and_code_is_not() {
        for (file, text, expected) in [
            ("app.env", "A=1\nDB_PASSWORD=sesame\n", true),
            ("db.yaml", "password: sesame\n", true),
            ("token.txt", "sesame\n", true),
            ("server.py", "token = sesame\n", false),
            ("server", "#!/bin/sh\ntoken=sesame; exec db\n", false),
        ] {
            let found = in_file(Path::new(file), text);
            assert_eq!(found.contains(&"sesame"), expected, "{file}");
        }
        assert!(has_variables(Path::new("vars"), "# a\nexport A=1\nB=\n"));
        assert!(!has_variables(Path::new("start"), "A=1\nexec db\n"));
    }
}
