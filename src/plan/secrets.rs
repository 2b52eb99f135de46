//! The secrets of a plan, which it holds but never stores in the clear.
//!
//! The values of secret options are not stored at all. Other credentials are found by `spotting`, and
//! `undeclared` takes them out of a plan's text.

mod seal;
pub(crate) mod spotting;
mod undeclared;

use std::collections::{BTreeMap, BTreeSet};
use std::{env, fmt, fs};

use base64::Engine;
use base64::engine::general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use basics::{Context, Error, Result};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use systems::Scope;
use systems::definition::SystemOption;
use toml::Table;

use super::format::{Plan, SystemPlan};
use super::relocate;
use undeclared::{Credentials, Reach};

/// Any text has shorter values by chance. That rules out the variables that the definition does not name, and
/// the encoded forms of a secret.
const UNMISTAKABLE_BYTES_MIN: usize = 8;
/// A larger file has no settings.
const SETTINGS_BYTES_MAX: u64 = 1 << 20;

/// The values that were typed, by option.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Secrets(BTreeMap<String, String>);

impl fmt::Debug for Secrets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}

/// Returns the environment variable that any secret option can be given by.
fn variable(option: &str) -> String {
    let name = option.replace(|it: char| !it.is_ascii_alphanumeric(), "_");
    format!("WHITEWATER_SECRET_{}", name.to_uppercase())
}

/// A CI system gives an empty variable for a secret that it lacks.
fn of_variable(name: &str) -> Option<String> {
    env::var(name).ok().filter(|it| !it.is_empty())
}

/// Returns the credentials in the environment, with the names of their variables.
fn of_environment() -> Vec<(String, String)> {
    let mut found = Vec::new();
    for (name, value) in env::vars_os() {
        let (name, value) = (name.to_string_lossy(), value.to_string_lossy());
        let is_ours = name.starts_with(&variable("")) || name == "AWS_ACCESS_KEY_ID";
        for spot in spotting::spot(if is_ours { "secret" } else { &name }, &value) {
            let value = &value[spot.place];
            if value.len() >= UNMISTAKABLE_BYTES_MIN && spotting::is_distinctive(value) {
                found.push((name.replace(&variable(""), ""), value.to_owned()));
            }
        }
    }
    found
}

/// Returns the value that a file such as `.env` gives a variable.
pub(crate) fn value_in<'a>(text: &'a str, variable: &str) -> Option<&'a str> {
    let lines = text
        .lines()
        .map(|it| it.trim().trim_start_matches("export "));
    let mut values = lines.filter_map(|it| it.strip_prefix(variable)?.strip_prefix('='));
    let value = values.next_back()?;
    let unquoted = |quote| value.strip_prefix(quote)?.strip_suffix(quote);
    unquoted('"').or(unquoted('\'')).or(Some(value))
}

/// Hides a value from now on, also as part of a URL or of a text in Base64.
pub(crate) fn hide(value: &str) {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC
        .remove(b'-')
        .remove(b'.')
        .remove(b'_')
        .remove(b'~');
    basics::secrets::add(value);
    basics::secrets::add(&utf8_percent_encode(value, RESERVED).to_string());
    basics::secrets::add(&percent_encoding::percent_decode_str(value).decode_utf8_lossy());
    for offset in 0..3 {
        let bytes = [&[0; 2][..offset], value.as_bytes()].concat();
        // The other characters depend on the bytes around the value.
        let own = (offset * 4).div_ceil(3)..bytes.len() * 4 / 3;
        if own.len() >= UNMISTAKABLE_BYTES_MIN {
            for engine in [STANDARD_NO_PAD, URL_SAFE_NO_PAD] {
                basics::secrets::add(&engine.encode(&bytes)[own.clone()]);
            }
        }
    }
}

fn random_bytes<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    let filled = ring::rand::SecureRandom::fill(&ring::rand::SystemRandom::new(), &mut bytes);
    filled.expect("the kernel has random numbers");
    bytes
}

/// Returns 24 random hexadecimal digits.
pub(crate) fn random_password() -> String {
    String::from_iter(random_bytes::<12>().map(|byte| format!("{byte:02x}")))
}

impl SystemPlan {
    fn secret_options(&self) -> Vec<(String, SystemOption)> {
        let options = self.definition.iter().flat_map(|it| it.options.clone());
        options.filter(|(_, it)| it.is_secret()).collect()
    }

    /// Moves the values of secret options out of what is stored.
    pub(crate) fn set_secrets_apart(&mut self) {
        for (name, _) in self.secret_options() {
            if let Some(value) = self.options.remove(&name) {
                hide(&value);
                self.secrets.0.insert(name, value);
            }
        }
    }

    /// Returns whether a word of a command line, such as `password=x`, sets a secret option.
    pub(crate) fn is_secret_word(&self, word: &str) -> bool {
        let word = word.strip_prefix("--system-option=").unwrap_or(word);
        (word.split_once('=')).is_some_and(|(name, _)| self.secrets.0.contains_key(name))
    }

    /// Finds the value of each secret option. `ask` is the last resort.
    ///
    /// # Errors
    /// Fails if one has no value, and says how to give it.
    pub(crate) fn find_secrets(&mut self, ask: &dyn Fn(&str) -> Option<String>) -> Result<()> {
        if !self.sealed.is_empty() {
            let names = Vec::from_iter(self.sealed.keys().cloned());
            let variables = Vec::from_iter(names.iter().map(|it| variable(it))).join(" and ");
            let names = names.join(" and ");
            let why = format!("the plan lacks the secret {names}, which only its author can read");
            let hint = format!("set {variables}, or pass --system-option NAME=VALUE to replay");
            return Err(Error::usage(why).with_hint(hint));
        }
        self.set_secrets_apart();
        for (name, option) in self.secret_options() {
            let variables = Vec::from_iter([variable(&name)].into_iter().chain(option.env.clone()));
            let given = self.secrets.0.get(&name).cloned();
            let given = given.or_else(|| variables.iter().find_map(|it| of_variable(it)));
            let found = given.map_or_else(|| self.read_secret(&name, &option), Ok);
            let found = found.or_else(|why| ask(&name).ok_or(why));
            let found = found.and_then(|value| match value.is_empty() {
                true => Err(Error::usage(format!("the secret option {name} is empty"))),
                false => Ok(value),
            });
            let variables = variables.join(" or ");
            let hint =
                format!("no plan stores it: set {variables}, or pass --system-option {name}=VALUE");
            let value = found.map_err(|why| why.with_hint(hint))?;
            hide(&value);
            self.secrets.0.insert(name, value);
        }
        Ok(())
    }

    fn read_secret(&self, name: &str, option: &SystemOption) -> Result<String> {
        let missing = format!("the secret option {name} has no value");
        let file = option.file.as_ref().ok_or_else(|| Error::usage(&missing))?;
        let file = Scope::of_folder(self.here()).fill_text(file)?;
        let text =
            fs::read_to_string(&file).or_usage(format!("{missing}: failed to read {file}"))?;
        let of_line = option.env.as_ref().and_then(|it| value_in(&text, it));
        Ok(of_line
            .unwrap_or(text.trim_end_matches(['\r', '\n']))
            .to_owned())
    }

    #[cfg(target_os = "linux")]
    fn random_options(&self) -> Vec<(String, SystemOption)> {
        let options = self
            .definition()
            .into_iter()
            .flat_map(|it| it.options.clone());
        options.filter(|(_, it)| it.random).collect()
    }

    /// Gives the random options their values. They open nothing after the run, and so are not masked.
    #[cfg(target_os = "linux")]
    pub(crate) fn draw_passwords(&mut self) {
        for (name, _) in self.random_options() {
            self.options.entry(name).or_insert_with(random_password);
        }
    }

    /// Returns the variables that hand the random options to a command. Every user can read its arguments.
    #[cfg(target_os = "linux")]
    pub(crate) fn password_variables(&self) -> Vec<(String, String)> {
        Vec::from_iter(self.random_options().into_iter().map(|(name, option)| {
            let value = self.options.get(&name).cloned();
            (variable(&name), value.unwrap_or(option.default))
        }))
    }

    /// Returns whether the definition or an option has the name of this variable as a word.
    #[cfg(target_os = "linux")]
    pub(crate) fn names(&self, variable: &str) -> bool {
        let all = (&self.definition, &self.options, &self.client_options);
        let text = serde_json::to_string(&all)
            .unwrap_or_default()
            .replace("\\n", " ");
        let mut words = text.split(|it: char| !it.is_ascii_alphanumeric() && it != '_');
        words.any(|it| it == variable)
    }
}

impl Plan {
    /// Returns the plan after a change to the texts of those parts that can have a credential.
    fn edited<T>(&self, edit: impl FnOnce(&mut Table) -> T) -> Result<(Plan, T)> {
        let copy = |from: &Plan, to: Plan| Plan {
            system: from.system.clone(),
            maelstrom: from.maelstrom.clone(),
            check: from.check.clone(),
            deterministic: from.deterministic.clone(),
            ..to
        };
        let mut table = Table::try_from(copy(self, Plan::default())).map_err(Error::usage)?;
        let before = table.clone();
        let result = edit(&mut table);
        if table == before {
            // Reading a definition anew would compile its patterns.
            return Ok((self.clone(), result));
        }
        let mut plan = copy(&table.try_into().map_err(Error::usage)?, self.clone());
        plan.system.secrets = self.system.secrets.clone();
        Ok((plan, result))
    }

    /// Returns the plan with its credentials sealed, and those. They are hidden from now on.
    pub(super) fn sealed(&self) -> (Plan, Credentials) {
        let options = self.system.secret_options().into_iter().map(|it| it.0);
        let taken = BTreeSet::from_iter(options.chain(self.system.sealed.keys().cloned()));
        let sealed = |reach| self.edited(|table| Credentials::take_from(table, &taken, reach));
        // A password may be a word of the format too, such as `serializable`.
        match sealed(Reach::Everywhere).or_else(|_| sealed(Reach::OwnPlace)) {
            Ok((plan, credentials)) if !credentials.0.is_empty() => (plan, credentials),
            _ => (self.clone(), Credentials::default()),
        }
    }

    /// Puts back each sealed credential that is `given`, is in its variable or was sealed by this user.
    pub(crate) fn unseal(&mut self, given: &dyn Fn(&str) -> Option<String>) -> Result<()> {
        if !self.system.sealed.is_empty() {
            (*self, ()) = self.edited(|table| undeclared::restore(table, given))?;
        }
        Ok(())
    }

    /// Hides from now on the credentials in the plan, in the files that it names and in the environment.
    pub(crate) fn hide_credentials(&self) {
        self.sealed();
        of_environment().iter().for_each(|(_, it)| hide(it));
        for name in relocate::named_files(&self.system) {
            let file = self.system.here().join(name);
            if (file.metadata()).is_ok_and(|it| it.is_file() && it.len() <= SETTINGS_BYTES_MAX) {
                let text = fs::read_to_string(&file).unwrap_or_default();
                let values = spotting::in_file(&file, &text).into_iter();
                (values.filter(|it| spotting::is_distinctive(it))).for_each(hide);
            }
        }
    }

    /// Returns the variables that hand the secrets to a process that reads the stored plan.
    #[cfg(target_os = "linux")]
    pub(crate) fn secret_variables(&self) -> Vec<(String, String)> {
        let (_, Credentials(undeclared)) = self.sealed();
        let secrets = self.system.secrets.0.iter().chain(&undeclared);
        Vec::from_iter(secrets.map(|(name, it)| (variable(name), it.clone())))
    }

    /// Returns the plan with the secrets among its options, to fill in placeholders. Never store it.
    #[cfg(target_os = "linux")]
    pub(crate) fn revealed(&self) -> Result<Plan> {
        self.hide_credentials();
        let mut plan = self.clone();
        plan.system.find_secrets(&|_| None)?;
        plan.system.options.extend(plan.system.secrets.0.clone());
        Ok(plan)
    }
}

#[cfg(test)]
mod tests {
    use base64::engine::general_purpose::STANDARD;

    use super::*;

    #[test]
    fn a_secret_is_hidden_in_its_encoded_forms() {
        hide("open/sesame!");
        assert_eq!(basics::secrets::hide("?p=open%2Fsesame%21"), "?p=***");
        for user in ["", "a:", "ab:", "abc:"] {
            let encoded = STANDARD.encode(format!("{user}open/sesame!"));
            assert!(basics::secrets::hide(&encoded).contains("***"), "{user}");
        }
    }
}
