//! The values of secret options, which a plan holds but never stores.

use std::collections::BTreeMap;
use std::{env, fmt, fs};

use basics::{Context, Error, Result};
use systems::Scope;
use systems::definition::SystemOption;

#[cfg(target_os = "linux")]
use super::format::Plan;
use super::format::SystemPlan;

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

impl SystemPlan {
    fn secret_options(&self) -> Vec<(String, SystemOption)> {
        let options = self.definition.iter().flat_map(|it| it.options.clone());
        options.filter(|(_, it)| it.is_secret()).collect()
    }

    /// Moves the values of secret options out of what is stored.
    pub(crate) fn set_secrets_apart(&mut self) {
        for (name, _) in self.secret_options() {
            if let Some(value) = self.options.remove(&name) {
                basics::secrets::add(&value);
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
        self.set_secrets_apart();
        for (name, option) in self.secret_options() {
            let variables = Vec::from_iter([variable(&name)].into_iter().chain(option.env));
            // A CI system gives an empty variable for a secret that it lacks.
            let of_variable = |it| env::var(it).ok().filter(|it| !it.is_empty());
            let given = self.secrets.0.get(&name).cloned();
            let given = given.or_else(|| variables.iter().find_map(of_variable));
            let found = given.map_or_else(|| self.read_secret(&name, option.file.as_deref()), Ok);
            let found = found.or_else(|why| ask(&name).ok_or(why));
            let found = found.and_then(|value| match value.is_empty() {
                true => Err(Error::usage(format!("the secret option {name} is empty"))),
                false => Ok(value),
            });
            let variables = variables.join(" or ");
            let hint =
                format!("no plan stores it: set {variables}, or pass --system-option {name}=VALUE");
            let value = found.map_err(|why| why.with_hint(hint))?;
            basics::secrets::add(&value);
            self.secrets.0.insert(name, value);
        }
        Ok(())
    }

    fn read_secret(&self, name: &str, file: Option<&str>) -> Result<String> {
        let missing = format!("the secret option {name} has no value");
        let file = file.ok_or_else(|| Error::usage(&missing))?;
        let file = Scope::of_folder(self.here()).fill_text(file)?;
        let text =
            fs::read_to_string(&file).or_usage(format!("{missing}: failed to read {file}"))?;
        Ok(text.trim_end_matches(['\r', '\n']).to_owned())
    }

    /// Returns the variables that hand the secrets to a process that reads the stored plan.
    #[cfg(target_os = "linux")]
    pub(crate) fn secret_variables(&self) -> Vec<(String, String)> {
        let secrets = self.secrets.0.iter();
        secrets
            .map(|(name, it)| (variable(name), it.clone()))
            .collect()
    }
}

#[cfg(target_os = "linux")]
impl Plan {
    /// Returns the plan with the secrets among its options, to fill in placeholders. Never store it.
    pub(crate) fn revealed(&self) -> Result<Plan> {
        let mut plan = self.clone();
        plan.system.find_secrets(&|_| None)?;
        plan.system.options.extend(plan.system.secrets.0.clone());
        Ok(plan)
    }
}
