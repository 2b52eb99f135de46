//! Arranges the help: commands in groups, a short `-h` with examples, and `--help` under headings.

use clap::{Arg, Command, CommandFactory};

use super::command::Cli;

/// A heading, and the names under it, separated by blanks.
type Group = (&'static str, &'static str);

/// Every command, in the order of the help.
const COMMANDS: &[Group] = &[
    ("Test a system", "run init systems maelstrom"),
    ("Run nightly campaigns", "campaign merge"),
    ("Check a history", "check convert"),
    (
        "Study a failure",
        "runs serve explain replay rewind shrink bisect regress",
    ),
    ("See what Whitewater finds", "zoo known demo raft-kv"),
    ("Set up and look up", "doctor heal docs man completions"),
];

const START: &str = "\
Where to start:
  whitewater run                          test the built-in Raft store for 30 s
  whitewater docs raft                    validate your own Raft
  whitewater docs nightly                 set up the nightly job
  whitewater docs judging                 check a history that you recorded
  whitewater COMMAND -h                   the main options; --help lists all

Exit codes: 0 valid, 1 violation found, 2 usage or unreadable input,
3 undecided, 4 the run could not be made.";

/// The help of a command with many options.
struct Guide {
    command: &'static str,
    /// The options that `-h` shows.
    main: &'static str,
    headings: &'static [&'static [Group]],
    examples: [&'static str; 2],
}

/// The options that define a run.
const PLAN: &[Group] = &[
    (
        "System",
        "system nodes binary system-option versions group bug plan",
    ),
    (
        "Workload",
        "workload clients rate timeout keys ops-per-key values reads value-bytes large-values \
         preload txn-steps txn-read-only txn-keys client-option tests test-limit",
    ),
    (
        "Faults",
        "faults profile scenarios schedule require exclude election-timeout fault-interval \
         fault-duration fault-overlap disk-faults disk",
    ),
    (
        "Checks",
        "consistency-model model-program availability liveness-limit recovery-limit settle \
         keep-going check-time check-memory",
    ),
    (
        "Where nodes run",
        "hosts data-dir keep-data docker plain network deterministic",
    ),
    ("Output", "store json history-format log-limit pcap stacks"),
];

const GUIDES: &[Guide] = &[
    Guide {
        command: "run",
        main: "time seed system nodes binary bug workload rate faults scenarios store json",
        headings: &[PLAN],
        examples: [
            "--system ./mine.toml --faults kill,partition --time 1m",
            "--bug stale-read --scenarios deposed-leader",
        ],
    },
    Guide {
        command: "campaign",
        main: "time seed shard against junit label system binary workload store",
        headings: &[
            &[
                ("Shards", "shard shards emit self-hosted"),
                (
                    "Results",
                    "against junit summary label replays undecided untried upload keep-all keep \
                     keep-size",
                ),
            ],
            PLAN,
        ],
        examples: [
            "--system ./mine.toml --time 15m --junit junit.xml",
            "nightly.toml --shard 1/4 --seed 7 --against last-night",
        ],
    },
    Guide {
        command: "check",
        main: "model workload model-program raft-trace format field check-time check-memory report json",
        headings: &[&[
            (
                "Models and checks",
                "model workload model-program check consistency-model initial linearizable \
                 negative-balances total-amount accounts ww-deps",
            ),
            (
                "Reading the history",
                "format keys nil-reads failed-cas numbers-by-value field op status no-return whole",
            ),
            ("Raft traces", "raft-trace waive raft-changes shared-clock"),
            ("Limits", "check-time check-memory"),
            ("Output", "report json all certificate verify"),
        ]],
        examples: [
            "history.edn --model cas-register --report report.html",
            "store/latest --workload list-append",
        ],
    },
    Guide {
        command: "maelstrom",
        main: "workload bin node-count time-limit rate concurrency nemesis latency json",
        headings: &[&[
            (
                "Nodes",
                "bin node-count nodes topology init-timeout deterministic",
            ),
            (
                "Workload",
                "workload time-limit rate concurrency timeout key-count max-txn-length \
                 max-writes-per-key",
            ),
            (
                "Faults",
                "nemesis nemesis-interval latency latency-dist p-loss",
            ),
            (
                "Checks",
                "consistency-models availability recovery-limit settle keep-going check-time \
                 check-memory",
            ),
            ("Output", "store json log-stderr log-net-send log-net-recv"),
        ]],
        examples: [
            "-w echo --bin ./node --node-count 1 --time-limit 10",
            "-w lin-kv --bin ./node --rate 100 --nemesis partition",
        ],
    },
];

/// The defaults of `run` that a campaign replaces, unless it has `--fixed`.
const CAMPAIGN_DEFAULTS: &[(&str, &str)] = &[
    (
        "clients rate timeout keys ops-per-key values reads value-bytes large-values preload",
        "varies from run to run",
    ),
    (
        "nodes",
        "varies by the definition's `[vary]`; walks also try one, four and five nodes",
    ),
    ("profile", "explore, unless --faults or --fault-… is given"),
    (
        "faults",
        "those of the profile, varying from run to run; walks draw nearly every type",
    ),
    (
        "fault-interval fault-duration fault-overlap",
        "scenarios time the faults",
    ),
    ("scenarios", "all"),
    ("election-timeout", "the definition's, otherwise measured"),
    (
        "disk",
        "the definition's, otherwise ext4; strict in walks, and with --disk-faults or --faults",
    ),
];

/// Returns the command line with its help arranged.
pub(super) fn command() -> Command {
    let mut whole = Cli::command().mut_subcommand("campaign", with_campaign_defaults);
    for guide in GUIDES {
        whole = whole.mut_subcommand(guide.command, |command| guide.arrange(command));
    }
    let (list, bold) = (list(&whole), *whole.get_styles().get_header());
    whole.after_help(START).help_template(format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n{list}\n\
         {bold}Options:{bold:#}\n{{options}}{{after-help}}"
    ))
}

/// Lists the commands by group, which clap cannot do.
fn list(whole: &Command) -> String {
    let (styles, mut text) = (whole.get_styles(), String::new());
    let (bold, literal) = (styles.get_header(), styles.get_literal());
    for (heading, names) in COMMANDS {
        text += &format!("\n{bold}{heading}:{bold:#}\n");
        for command in names.split(' ').filter_map(|it| whole.find_subcommand(it)) {
            let (name, about) = (command.get_name(), command.get_about());
            let about = about.cloned().unwrap_or_default();
            text += &format!("  {literal}{name:<12}{literal:#} {about}\n");
        }
    }
    text
}

impl Guide {
    fn arrange(&self, mut command: Command) -> Command {
        let (name, [first, second]) = (self.command, self.examples);
        let bold = *command.get_styles().get_header();
        let examples = format!(
            "{bold}Examples:{bold:#}\n  whitewater {name} {first}\n  whitewater {name} {second}"
        );
        let groups = self.headings.iter().copied().flatten();
        let places =
            groups.flat_map(|(heading, names)| names.split(' ').map(move |it| (heading, it)));
        for (order, (heading, name)) in places.enumerate() {
            command = change(command, name, |option| {
                option.help_heading(*heading).display_order(order)
            });
        }
        let is_main = |name: &str| self.main.split(' ').any(|it| it == name);
        command.after_help(examples).mut_args(|option| {
            let is_hidden = option.get_long().is_some_and(|name| !is_main(name));
            option.hide_short_help(is_hidden)
        })
    }
}

fn with_campaign_defaults(mut command: Command) -> Command {
    for (names, default) in CAMPAIGN_DEFAULTS {
        let replaced = |help: &clap::builder::StyledStr| {
            let help = help.to_string();
            match help.split_once("[default: ") {
                Some((before, _)) => format!("{before}[default: {default}]"),
                None => help,
            }
        };
        for name in names.split(' ') {
            command = change(command, name, |option| {
                let (short, long) = (option.get_help(), option.get_long_help());
                let (short, long) = (short.map(replaced), long.map(replaced));
                let short = short.unwrap_or_default();
                option.long_help(long.unwrap_or(short.clone())).help(short)
            });
        }
    }
    command
}

/// Changes the option with this long name, and moves it to the end.
fn change(command: Command, name: &str, how: impl FnOnce(Arg) -> Arg) -> Command {
    let option = command
        .get_arguments()
        .find(|it| it.get_long() == Some(name));
    match option.map(|it| it.get_id().clone()) {
        Some(id) => command.mut_arg(id, how),
        None => command,
    }
}

#[cfg(test)]
mod reference;
#[cfg(test)]
mod tests;
