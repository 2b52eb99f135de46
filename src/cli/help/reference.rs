//! Writes the manual's page of all options from their definitions.

use std::path::Path;
use std::{env, fs};

use clap::{Arg, Command};

use super::{CAMPAIGN_DEFAULTS, COMMANDS, command};

const HEAD: &str = "\
# Commands and options

<!-- Generated from the help: RENEW_OPTIONS=1 cargo test --lib reference -->

This page lists the options of every command, as `--help` prints them. An option that several commands share is
described once, under the first command that has it.

Times take a unit, as in `30s`, `1500ms` or `15m`. So do sizes: `2G` is 2,000,000,000 bytes, and `2GiB` is 2³¹ bytes.

All commands accept these options:
";

#[test]
fn the_manual_has_every_option() {
    let (whole, mut seen) = (command(), Vec::new());
    let mut text = HEAD.to_owned() + &options(&whole, &mut seen);
    for name in COMMANDS.iter().flat_map(|it| it.1.split(' ')) {
        let command = whole.find_subcommand(name).unwrap();
        text += &format!("\n## `{name}`\n\n{}.\n", command.get_about().unwrap());
        text += &options(command, &mut seen);
    }
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/options.md");
    if env::var_os("RENEW_OPTIONS").is_some() {
        fs::write(&file, &text).unwrap();
    }
    assert!(
        fs::read_to_string(&file).is_ok_and(|published| published == text),
        "docs/options.md is stale: run `RENEW_OPTIONS=1 cargo test --lib reference`"
    );
}

/// Renders a list of the options that no earlier command has, and names the others.
fn options(command: &Command, seen: &mut Vec<String>) -> String {
    let is_campaign = command.get_name() == "campaign";
    let (mut rows, mut shared) = (String::new(), Vec::new());
    for option in command.get_arguments().filter(|it| !it.is_hide_set()) {
        let (name, row) = (option.get_long().unwrap_or_default(), row(option));
        if !name.is_empty() && seen.contains(&row) {
            shared.push(format!("`--{name}`"));
        } else if !(is_campaign
            && CAMPAIGN_DEFAULTS
                .iter()
                .any(|it| it.0.split(' ').any(|it| it == name)))
        {
            rows += &row;
            seen.push(row);
        }
    }
    let mut text = format!("\n{rows}");
    if is_campaign {
        text += "\nIt also accepts the other options of [`run`](#run). Unless you \
                 pass `--fixed`, these defaults differ:\n\n";
        for (names, default) in CAMPAIGN_DEFAULTS {
            text += &format!("- `--{}`: {default}\n", names.replace(' ', "`, `--"));
        }
    } else if !shared.is_empty() {
        text += &format!(
            "\nShared options, described above: {}.\n",
            shared.join(", ")
        );
    }
    text
}

fn row(option: &Arg) -> String {
    let takes_values = option.get_action().takes_values();
    let value = option.get_value_names().filter(|_| takes_values);
    let names = [
        option.get_short().map(|it| format!("-{it},")),
        option.get_long().map(|it| format!("--{it}")),
        value.map(|it| it[0].to_string()),
    ];
    let names = Vec::from_iter(names.into_iter().flatten()).join(" ");
    let help = option.get_long_help().or(option.get_help()).unwrap();
    let mut help = help.to_string().replace("\n\n", ". ");
    // Markdown would take `put:*refused*=fail` for emphasis.
    help = help.replace('*', "\\*");
    let values = option.get_possible_values();
    let values = Vec::from_iter(values.iter().map(|it| it.get_name()));
    if takes_values && !values.iter().all(|it| help.contains(it)) {
        help += &format!(" ({})", values.join(", "));
    }
    let shows_default = takes_values && !option.is_hide_default_value_set();
    if let ([default], true) = (option.get_default_values(), shows_default) {
        help += &format!(" [default: {}]", default.display());
    }
    for alias in option.get_visible_aliases().unwrap_or_default() {
        help += &format!(" [also `--{alias}`]");
    }
    format!("- `{names}`: {help}\n")
}
