//! A campaign file. Its keys are the options of `campaign`, so both are parsed and checked alike.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use clap::{Arg, Args, Command, FromArgMatches};
use systems::parse;
use toml::{Table, Value};

use super::options::CampaignArgs;
use super::{Cell, Planner};
use crate::plan::PlanError;
use crate::plan::options::PlanArgs;
use crate::plan::secrets::spotting::starred;

const CELLS_MAX: usize = 1_000;
/// The options of a cell besides those of a plan.
const CELL_OPTIONS: [&str; 3] = ["run-time", "fixed", "label"];
/// The options that every cell's name shows.
const NAME_OPTIONS: [&str; 3] = ["system", "workload", "profile"];
/// The options whose values may differ from machine to machine.
const LOCAL_OPTIONS: [&str; 7] = [
    "accepted", "system", "binary", "plan", "schedule", "hosts", "data-dir",
];

/// The values of each option in one cell.
type Choice = BTreeMap<String, Vec<String>>;

/// The options of one requested cell.
#[derive(Debug)]
pub(crate) struct Request {
    pub args: CampaignArgs,
    options: Vec<String>,
    weight: u64,
    /// The name suffix: the options that distinguish this cell from the others.
    suffix: String,
}

impl Request {
    /// Plans the cell. `fresh_seed` applies unless a seed was given.
    pub(crate) fn cell(&self, fresh_seed: u64) -> Result<Cell, PlanError> {
        let args = &self.args;
        let planned = Planner::or_fixed(&args.plan, args.run_time, fresh_seed, args.fixed);
        let (plan, planner) = planned.map_err(|error| match &args.file {
            Some(file) if error.file.is_none() => error.in_file(file, None),
            _ => error,
        })?;
        // The summary is stored, so it gets no secret.
        plan.hide_credentials();
        let mut options: Vec<String> = Vec::new();
        for word in &self.options {
            match plan.system.is_secret_word(word) {
                true => drop(options.pop_if(|it| it == "--system-option")),
                false => options.push(starred(word)),
            }
        }
        let mut cell = Cell::new(plan, planner);
        cell.scope.blame_options(args, fresh_seed);
        let summary = &mut cell.summary;
        summary.name += &starred(&self.suffix);
        summary.settled = super::Doubt::settled(&cell.plan, &args.plan);
        summary.version = args.label.clone().unwrap_or(summary.version.clone());
        (summary.weight, summary.options) = (self.weight, options);
        Ok(cell)
    }
}

/// Returns the cells that the command line asks for, at least one. `typed` holds its words.
pub(crate) fn requests(args: &CampaignArgs, typed: &[String]) -> Result<Vec<Request>, PlanError> {
    let Some(path) = &args.file else {
        return Ok(vec![Request {
            args: args.clone(),
            options: typed.to_vec(),
            weight: 1,
            suffix: String::new(),
        }]);
    };
    let read = basics::read_text(path)
        .map_err(|error| PlanError::new(format!("failed to read the campaign: {error}")));
    let made = read.and_then(|text| {
        File {
            text: &text,
            folder: path.parent().unwrap_or(path),
            typed,
        }
        .requests()
    });
    made.map_err(|error| {
        let line = error.line;
        error.in_file(path, line)
    })
}

struct File<'a> {
    text: &'a str,
    folder: &'a Path,
    typed: &'a [String],
}

impl File<'_> {
    fn requests(&self) -> Result<Vec<Request>, PlanError> {
        let mut shared: Table = parse::toml(self.text)?;
        let tables = match shared.remove("cell") {
            Some(value) => value
                .try_into()
                .ok()
                .filter(|it: &Vec<Table>| !it.is_empty())
                .ok_or_else(|| self.key_error("cell", "expected [[cell]] tables"))?,
            None => vec![Table::new()],
        };
        let mut command = CampaignArgs::augment_args(Command::new("campaign")).no_binary_name(true);
        let mut requests: Vec<Request> = Vec::new();
        for mut own in tables {
            let weight = own
                .remove("weight")
                .map_or(Some(1), |it| it.try_into().ok())
                .filter(|it| (1..=100).contains(it));
            let weight = weight.ok_or_else(|| self.key_error("weight", "expected 1 to 100"))?;
            let mut table = shared.clone();
            table.extend(own.clone());
            let differs = |key: &str| {
                own.contains_key(key) || table[key].as_array().is_some_and(|it| it.len() > 1)
            };
            self.validate(&table, &command, &differs)?;
            for choice in self.choices(&table)? {
                let options = [self.words(&choice, &command), self.typed.to_vec()].concat();
                let parsed = command
                    .try_get_matches_from_mut(&options)
                    .and_then(|it| CampaignArgs::from_arg_matches(&it));
                let args = parsed.map_err(|error| {
                    PlanError::new(
                        crate::options::reworded(error)
                            .to_string()
                            .lines()
                            .next()
                            .unwrap_or_default()
                            .trim_start_matches("error: "),
                    )
                })?;
                let suffix = choice.iter().filter(|(key, values)| {
                    differs(key)
                        && !NAME_OPTIONS.contains(&key.as_str())
                        && *key != "label"
                        && !values.is_empty()
                });
                let suffix = suffix.map(|(key, values)| match key.as_str() {
                    "system-option" => format!(" {}", values.join(" ")),
                    _ => format!(" {key}={}", values.join(",")),
                });
                // A typed option may have made two cells the same.
                if requests.iter().all(|it| it.options != options) {
                    requests.push(Request {
                        args,
                        options,
                        weight,
                        suffix: suffix.collect(),
                    });
                }
            }
        }
        Ok(requests)
    }

    fn validate(
        &self,
        table: &Table,
        command: &Command,
        differs: &dyn Fn(&str) -> bool,
    ) -> Result<(), PlanError> {
        let plan_options = PlanArgs::augment_args(Command::new("run"));
        for key in table.keys() {
            if option(command, key).is_none() || key == "emit" || key == "self-hosted" {
                let near = basics::nearest(
                    key,
                    command
                        .get_arguments()
                        .filter_map(Arg::get_long)
                        .filter(|it| it != key),
                );
                let hint = near.map_or(
                    "the keys are the options of `whitewater campaign --help`".to_owned(),
                    |it| format!("did you mean `{it}`?"),
                );
                return Err(self.key_error(key, "unknown key").with_hint(hint));
            }
            let is_cell_option = key != "seed"
                && (option(&plan_options, key).is_some() || CELL_OPTIONS.contains(&key.as_str()));
            if differs(key) && !is_cell_option {
                return Err(self.key_error(key, "it applies to the whole campaign").with_hint("give one value, above the first [[cell]]; `run-time` is the length of a run"));
            }
        }
        Ok(())
    }

    /// Returns every combination of the table's lists. A list within a list repeats the option.
    fn choices(&self, table: &Table) -> Result<Vec<Choice>, PlanError> {
        let list = |value: &Value| {
            value
                .as_array()
                .cloned()
                .unwrap_or_else(|| vec![value.clone()])
        };
        let mut choices = vec![Choice::new()];
        for (key, value) in table.iter().filter(|(key, _)| !self.is_overridden(key)) {
            let word = |value| match value {
                Value::String(text) => Ok(text),
                Value::Integer(_) | Value::Float(_) | Value::Boolean(_) => Ok(value.to_string()),
                _ => Err(self.key_error(
                    key,
                    "expected a text, a number, true, false or a list of them",
                )),
            };
            let mut next = Vec::new();
            for alternative in list(value) {
                let words: Vec<String> = list(&alternative)
                    .into_iter()
                    .map(word)
                    .collect::<Result<_, _>>()?;
                next.extend(choices.iter().map(|it| {
                    it.clone()
                        .into_iter()
                        .chain([(key.clone(), words.clone())])
                        .collect()
                }));
            }
            if !(1..=CELLS_MAX).contains(&next.len()) {
                return Err(self.key_error(
                    key,
                    &format!("this makes {} cells, expected 1 to {CELLS_MAX}", next.len()),
                ));
            }
            choices = next;
        }
        Ok(choices)
    }

    /// Typed options replace those of the file. `NAME=VALUE` options add to them.
    fn is_overridden(&self, key: &str) -> bool {
        !key.ends_with("-option")
            && self.typed.iter().any(|word| {
                word.strip_prefix("--").and_then(|it| it.split('=').next()) == Some(key)
            })
    }

    fn words(&self, choice: &Choice, command: &Command) -> Vec<String> {
        let pairs = choice
            .iter()
            .flat_map(|(key, values)| values.iter().map(move |value| (key, value)));
        let words = pairs.filter_map(|(key, value)| {
            match (
                option(command, key)?.get_action().takes_values(),
                value.as_str(),
            ) {
                (false, "true") => Some(format!("--{key}")),
                (false, "false") => None,
                _ => Some(format!("--{key}={}", self.resolve(key, value))),
            }
        });
        words.collect()
    }

    /// Makes the path of an input relative to the campaign file.
    fn resolve(&self, key: &str, value: &str) -> String {
        if let ("scenarios", Some((first, rest))) = (key, value.split_once(',')) {
            return [first, rest]
                .map(|words| self.resolve(key, words.trim()))
                .join(",");
        }
        let (version, path) = match (key, value.find('=')) {
            ("binary", Some(at)) => value.split_at(at + 1),
            _ => ("", value),
        };
        let is_path = matches!(key, "plan" | "schedule" | "accepted")
            || matches!(key, "system" | "binary" | "scenarios")
                && (path.contains('/') || path.ends_with(".toml"));
        format!(
            "{version}{}",
            if is_path {
                self.folder.join(path)
            } else {
                PathBuf::from(path)
            }
            .display()
        )
    }

    fn key_error(&self, key: &str, why: &str) -> PlanError {
        let mut error = PlanError::new(format!("`{key}`: {why}"));
        let lines: Vec<usize> = (1..)
            .zip(self.text.lines())
            .filter(|(_, line)| line.split('=').next().map(str::trim) == Some(key))
            .map(|(number, _)| number)
            .collect();
        error.line = lines.first().copied().filter(|_| lines.len() == 1);
        error
    }
}

/// Returns the values of the options that say what these cells test, wherever they run.
pub(super) fn tested<'a>(
    cells: impl Iterator<Item = &'a [String]>,
) -> BTreeMap<String, BTreeSet<String>> {
    let command = CampaignArgs::augment_args(Command::new("campaign"));
    let plan_options = PlanArgs::augment_args(Command::new("run"));
    let mut tested: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let mut words = cells.flatten();
    while let Some(word) = words.next() {
        let Some(word) = word.strip_prefix("--") else {
            continue;
        };
        let has_value = option(&command, word).is_some_and(|it| it.get_action().takes_values());
        let (key, value) = word.split_once('=').unwrap_or_else(|| match has_value {
            true => (word, words.next().map_or("", String::as_str)),
            false => (word, "true"),
        });
        if (option(&plan_options, key).is_some() || CELL_OPTIONS.contains(&key))
            && !LOCAL_OPTIONS.contains(&key)
        {
            let values = tested.entry(key.to_owned()).or_default();
            // A scenario file may lie elsewhere on each machine.
            let names = value.split(',').filter_map(|word| word.rsplit('/').next());
            values.insert(match key {
                "scenarios" => Vec::from_iter(names).join(","),
                _ => value.to_owned(),
            });
        }
    }
    tested
}

fn option<'a>(command: &'a Command, key: &str) -> Option<&'a Arg> {
    command
        .get_arguments()
        .find(|it| it.get_long() == Some(key))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str, typed: &str) -> Result<Vec<Request>, PlanError> {
        let typed: Vec<String> = typed.split_whitespace().map(str::to_owned).collect();
        File {
            text,
            folder: Path::new("ci"),
            typed: &typed,
        }
        .requests()
    }

    #[test]
    fn lists_multiply_and_typed_options_win() {
        let text = "time = '4h'\nfail-fast = true\nprofile = 'default'\n\
                    [[cell]]\nworkload = ['kv', 'set']\nsystem-option = [[], ['reads=lease', 'transport=udp']]\nweight = 3\n\
                    [[cell]]\nprofile = 'clock'\nnodes = 3";
        let names = |typed| {
            Vec::from_iter(
                read(text, typed)
                    .unwrap()
                    .iter()
                    .map(|it| format!("{} {}", it.weight, it.cell(1).unwrap().summary.name)),
            )
        };
        assert_eq!(
            names(""),
            [
                "3 raft-kv/kv/default",
                "3 raft-kv/kv/default reads=lease transport=udp",
                "3 raft-kv/set/default",
                "3 raft-kv/set/default reads=lease transport=udp",
                "1 raft-kv/register/clock nodes=3",
            ]
        );
        assert_eq!(names("--workload=bank").len(), 3);
        let args = &read(text, "--time 1m").unwrap()[0].args;
        assert_eq!(
            (args.total_time, args.fail_fast, args.runs),
            (60_000, true, crate::search::campaign::RUNS_UNLIMITED)
        );
    }

    #[test]
    fn the_manuals_example_makes_six_cells() {
        let page = include_str!("../../../docs/campaigns.md");
        let cells = read(
            page.split("```")
                .find_map(|it| it.strip_prefix("toml"))
                .unwrap(),
            "",
        )
        .unwrap();
        assert_eq!(cells.iter().filter(|it| it.cell(1).is_ok()).count(), 6);
    }

    #[test]
    fn input_paths_are_relative_to_the_file() {
        let found = read(
            "system = 'db.toml'\nbinary = [['1=old/db', '2=/bin/db']]\nstore = 'out'",
            "",
        )
        .unwrap();
        assert_eq!(
            found[0].options,
            [
                "--binary=1=ci/old/db",
                "--binary=2=/bin/db",
                "--store=out",
                "--system=ci/db.toml"
            ]
        );
    }

    #[test]
    fn mistakes_are_named() {
        for (text, expected) in [
            ("workloads = ['kv']", "did you mean `workload`?"),
            ("run_time = '3s'", "did you mean `run-time`?"),
            ("[[cell]]\ntime = '1h'", "the whole campaign"),
            ("seed = [1, 2]", "the whole campaign"),
            ("[cell]\nnodes = 3", "expected [[cell]]"),
            ("[[cell]]\nweight = 0", "1 to 100"),
            ("workload = []", "makes 0 cells"),
            ("time = 4", "a number with a unit"),
            ("system-option = { a = 1 }", "expected a text"),
        ] {
            let error = read(text, "").unwrap_err().to_string();
            assert!(error.contains(expected), "{text}: {error}");
        }
    }
}
