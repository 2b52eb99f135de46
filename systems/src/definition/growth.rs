//! What is sampled of a node, and how large it may get.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Definition, Extract, Probe, Setting};
use crate::parse::{Invalid, Problem};

/// The `[growth]` table.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Growth {
    /// Numbers that a node reports, by name. They are sampled like its memory.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub numbers: BTreeMap<String, Number>,
    /// The most that a node may have of `memory`, `descriptors`, `threads`, `data` or one of
    /// `numbers`, in any run. More is a violation.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub bounds: BTreeMap<String, Bound>,
    /// Like `bounds`, but only in the scenario `growth`, with its light load on fixed keys.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub quiet_bounds: BTreeMap<String, Bound>,
    /// The system's options in the scenario `growth`. Choose them so that logs, caches and tables
    /// reach their limits within seconds.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub options: BTreeMap<String, String>,
}

/// A number in a node's response.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Number {
    /// The request. Defaults to that of `[roles]`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ask: Option<Probe>,
    /// The part of the response that is the number. Defaults to the whole response.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<Extract>,
}

/// The most that a node may have.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(
    untagged,
    expecting = "expected a whole number, a size such as \"200MiB\", or { option = \"NAME\" }"
)]
pub enum Bound {
    /// A size with its unit, such as `200MiB`.
    Size(String),
    /// A count, or a number of bytes.
    Number(Setting),
}

impl Growth {
    /// The anonymous resident memory of a node's processes, in bytes.
    pub const MEMORY: &str = "memory";
    /// Their open file descriptors.
    pub const DESCRIPTORS: &str = "descriptors";
    /// Their threads.
    pub const THREADS: &str = "threads";
    /// The files in a node's data directory, in bytes.
    pub const DATA: &str = "data";
    /// What is sampled without a probe.
    pub const BUILT_IN: [&str; 4] = [Self::MEMORY, Self::DESCRIPTORS, Self::THREADS, Self::DATA];
}

impl Number {
    /// Reads the number in a response, to the nearest whole. Metrics often look like `1.5e+06`.
    pub fn find(&self, answer: &str) -> Option<i64> {
        let found = self.value.as_ref().map(|value| value.find(answer));
        let text = found.unwrap_or_else(|| Some(answer.to_owned()))?;
        let number: f64 = text.trim().parse().ok()?;
        number.is_finite().then(|| number.round() as i64)
    }
}

impl Definition {
    /// Returns the bounds with these options. `is_quiet` adds those of the scenario `growth`.
    ///
    /// # Errors
    /// Fails if a bound is no size, or names an option that is unknown or not a number.
    pub fn bounds(
        &self,
        options: &BTreeMap<String, String>,
        is_quiet: bool,
    ) -> Result<BTreeMap<String, u64>, Problem> {
        let quiet = self.growth.quiet_bounds.iter().filter(|_| is_quiet);
        let mut all = BTreeMap::new();
        for (name, bound) in self.growth.bounds.iter().chain(quiet) {
            let bound = self.bound(bound, options)?;
            let least = all.entry(name.clone()).or_insert(bound);
            *least = bound.min(*least);
        }
        Ok(all)
    }

    fn bound(&self, bound: &Bound, options: &BTreeMap<String, String>) -> Result<u64, Problem> {
        match bound {
            Bound::Number(setting) => self.number(setting, options),
            Bound::Size(text) => match text.parse::<bytesize::ByteSize>() {
                Ok(size) => Ok(size.as_u64()),
                Err(_) => Err(Problem::new(format!(
                    "found {text:?}, expected a size such as \"200MiB\""
                ))),
            },
        }
    }

    /// A typo in the name of a bound would switch it off without a word.
    pub(crate) fn validate_growth(&self) -> Result<(), Invalid> {
        let growth = &self.growth;
        let invalid = |table: &str, name: &str, problem| Invalid {
            field: format!("growth.{table}.{name}"),
            problem,
        };
        for (name, number) in &growth.numbers {
            let why = if Growth::BUILT_IN.contains(&&**name) {
                "Whitewater samples this itself; choose another name"
            } else if number.ask.is_none() && self.roles.is_none() {
                "expected `ask`, since there is no [roles] whose request it could use"
            } else {
                continue;
            };
            return Err(invalid("numbers", name, Problem::new(why)));
        }
        let declared = growth.numbers.keys().map(String::as_str);
        let known = Vec::from_iter(Growth::BUILT_IN.into_iter().chain(declared));
        for (table, bounds) in [
            ("bounds", &growth.bounds),
            ("quiet_bounds", &growth.quiet_bounds),
        ] {
            for (name, bound) in bounds {
                if !known.contains(&&**name) {
                    let problem = Problem::unknown("measure", name, known.iter().copied());
                    return Err(invalid(table, name, problem));
                }
                (self.bound(bound, &growth.options)).map_err(|it| invalid(table, name, it))?;
            }
        }
        let mut names = growth.options.keys();
        match names.find(|it| self.node.pass_option.is_empty() && !self.options.contains_key(*it)) {
            Some(name) => Err(invalid("options", name, self.unknown_option(name))),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(growth: &str) -> Result<Definition, String> {
        let head = "name = 's'\nprogram.candidates = ['s']\nports.client = 1\noptions.cache = { default = '7', help = 'x' }";
        let text = format!("{head}\nnode.args = ['{{option.cache}}']\n[growth]\n{growth}");
        Definition::parse(&text).map_err(|error| error.to_string())
    }

    #[test]
    fn bounds_are_counts_sizes_or_options_and_the_lower_one_holds() {
        let definition = parse(
            "bounds = { memory = '2MiB', threads = 9, descriptors = 5 }\n\
             quiet_bounds = { threads = { option = 'cache' }, descriptors = 6, data = 1 }",
        );
        let bounds = |is_quiet| definition.as_ref().unwrap().bounds(&[].into(), is_quiet);
        let values = |is_quiet| Vec::from_iter(bounds(is_quiet).unwrap().into_values());
        assert_eq!(values(false), [5, 2 << 20, 9]);
        assert_eq!(values(true), [1, 5, 2 << 20, 7]);
    }

    #[test]
    fn a_mistake_is_refused_with_its_field() {
        for (growth, field) in [
            ("bounds.memroy = 1", "growth.bounds.memroy"),
            ("quiet_bounds.data = 'much'", "growth.quiet_bounds.data"),
            ("bounds.data.option = 'cash'", "growth.bounds.data"),
            ("numbers.threads.ask.command = ['x']", "numbers.threads"),
            ("numbers.n.value.pointer = '/n'", "growth.numbers.n"),
            ("numbers.n.ask.http.path = 'n'", "numbers.n.ask.http.path"),
            ("options.cash = '1'", "growth.options.cash"),
        ] {
            let error = parse(growth).expect_err(growth);
            assert!(error.contains(field), "{error}");
        }
    }

    #[test]
    fn a_number_may_be_written_as_metrics_are() {
        let whole = Number {
            ask: None,
            value: None,
        };
        for (answer, expected) in [
            ("17\n", Some(17)),
            ("1.5e+06", Some(1_500_000)),
            ("-2.6", Some(-3)),
            ("NaN", None),
            ("", None),
        ] {
            assert_eq!(whole.find(answer), expected, "{answer}");
        }
    }
}
