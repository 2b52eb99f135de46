//! Turns one start command for each node into the tables that start them.

mod paths;
mod ports;
mod templates;
#[cfg(test)]
mod tests;

use std::fmt::Write;
use std::path::Path;

use basics::{Context, Error, Result};
use templates::Templates;
use toml::Value;

/// The words of each node's command, as templates.
pub(super) struct Commands {
    nodes: Vec<Vec<String>>,
    remarks: Vec<String>,
}

pub(super) struct Converted {
    pub text: String,
    pub nodes: usize,
    pub client_port: u16,
    pub remarks: Vec<String>,
}

impl Commands {
    /// Reads lines of the form `NAME: COMMAND`, for a definition in the folder `here`.
    pub(crate) fn read(file: &Path, here: &Path) -> Result<Self> {
        let text =
            basics::read_text(file).or_usage(format!("failed to read {}", file.display()))?;
        let mut commands = Vec::new();
        for (line, number) in text
            .trim_start_matches('\u{feff}')
            .lines()
            .map(str::trim)
            .zip(1..)
        {
            match line
                .split_once(':')
                .filter(|(name, _)| !name.trim_end().contains(char::is_whitespace))
            {
                _ if line.is_empty() || line.starts_with('#') => {}
                Some((_, command)) => {
                    // As foreman and goreman number them.
                    let port = (5_000 + 100 * commands.len()).to_string();
                    commands.push(command.replace("${PORT}", &port).replace("$PORT", &port));
                }
                None => {
                    return Err(Error::usage(format!(
                        "{}:{number}: expected `NAME: COMMAND`",
                        file.display()
                    )));
                }
            }
        }
        Commands::of(&commands, &file.with_file_name("."), here)
            .map_err(|why| why.within(file.display()))
    }

    /// Takes commands that are meant to run in `folder`.
    pub(crate) fn of(commands: &[String], folder: &Path, here: &Path) -> Result<Self> {
        let mut nodes: Vec<Vec<String>> = commands
            .iter()
            .map(|command| words(command))
            .collect::<Result<_>>()?;
        let mut remarks = Vec::new();
        // A Procfile may also start a proxy or a client. The first node may differ because it founds the cluster.
        let kinds = Vec::from_iter(nodes.iter().map(|words| kind(words)));
        let count = |kind: &String| kinds.iter().filter(|other| *other == kind).count();
        let most = kinds
            .iter()
            .map(count)
            .max()
            .ok_or_else(|| Error::usage("there is no command"))?;
        let is_stray = |words: &mut Vec<String>| most >= 3 && count(&kind(words)) < most;
        for stray in nodes.extract_if(1.., is_stray) {
            remarks.push(format!(
                "left out, since it is unlike the others: {}",
                stray.join(" ")
            ));
        }
        if nodes[0].iter().any(|word| {
            ["go", "cargo", "mvn", "gradle", "./gradlew", "npm", "make"].contains(&word.as_str())
        }) {
            remarks.push("a node is restarted often, and runs in its own empty directory: build the program first, and name that".to_owned());
        }
        let nodes = paths::placed(&nodes, folder, here, &mut remarks)?;
        Ok(Commands { nodes, remarks })
    }

    /// `client_port` is the first node's, if the user has named it.
    pub(crate) fn convert(mut self, client_port: Option<u16>) -> Converted {
        let ports = ports::find(&self.nodes, client_port, &mut self.remarks);
        let mut templates = Templates::new(&ports);
        let column = |at: usize| {
            self.nodes
                .iter()
                .map(|words| Some(words.get(at)?.as_str()))
                .collect::<Option<Vec<_>>>()
        };
        let shared = Vec::from_iter((0..).map_while(|at| templates.of(&column(at)?)));
        let (variables, command) = shared.split_at(
            shared
                .iter()
                .take_while(|word| variable(word).is_some())
                .count(),
        );
        let (program, args) = match command.split_first() {
            Some((program, args)) if !program.contains("{node.") && !program.contains("{port.") => {
                (program.as_str(), args)
            }
            // It runs whatever differs from node to node.
            _ => ("env", command),
        };
        let mut text = format!("[program]\ncandidates = [{}]\n\n", Value::from(program));
        text += "# Each node's ports on 127.0.0.1: the first node's, after which they count up, or a list. Name them all.\n[localhost]\n";
        for (name, ports) in &ports {
            let _ = match ports.windows(2).all(|pair| pair[0] == pair[1] - 1) {
                true => writeln!(text, "{name} = {}", ports[0]),
                false => writeln!(text, "{name} = {ports:?}"),
            };
        }
        for (name, list) in &templates.lists {
            let _ = write!(
                text,
                "\n[lists.{name}]\n{}",
                toml::to_string(list).unwrap_or_default()
            );
        }
        let _ = writeln!(
            text,
            "\n# A node starts in {{data}}, its own empty directory, and must keep its state there.\n[node]\nargs = {}",
            Value::from(args.to_vec())
        );
        if self.nodes.iter().any(|words| words.len() > shared.len()) {
            let own = self
                .nodes
                .iter()
                .map(|words| format!("  {},\n", Value::from(words[shared.len()..].to_vec())));
            let _ = writeln!(text, "args_of_each = [\n{}]", String::from_iter(own));
        }
        for (name, value) in variables.iter().filter_map(|word| variable(word)) {
            let _ = writeln!(text, "env.{name} = {}", Value::from(value));
        }
        if self
            .nodes
            .iter()
            .flatten()
            .any(|word| word.contains("join"))
        {
            text += "\n[start]\none_by_one = true\n";
        }
        Converted {
            text: text + "\n",
            nodes: self.nodes.len(),
            client_port: ports["client"][0],
            remarks: self.remarks,
        }
    }
}

/// Splits a command, and drops what only tells a terminal where its output goes.
fn words(command: &str) -> Result<Vec<String>> {
    let refuse = |why: &str| Error::usage(format!("the command {:?} {why}", command.trim()));
    let mut words =
        shlex::split(command).ok_or_else(|| refuse("has a quote that is not closed"))?;
    let is_output = |at: &usize| match &words[*at..] {
        [last] if last == "&" => true,
        [pipe, program, ..] if pipe == "|" => program == "tee",
        rest => rest[0].trim_start_matches(['1', '2', '&']).starts_with('>'),
    };
    words.truncate((0..words.len()).find(is_output).unwrap_or(words.len()));
    if words.iter().any(|word| word.contains("127.0.0.2")) {
        return Err(refuse("gives a node its own address")
            .with_hint("use --command, with {node.ip} and {list.peers}"));
    }
    let prefix = match &Vec::from_iter(words.iter().map(String::as_str))[..] {
        ["sleep", _, "&&" | ";", ..] => 3,
        ["sleep", time, ..] if time.ends_with(';') => 2,
        ["env" | "exec" | "nohup", ..] => 1,
        _ => 0,
    };
    words.drain(..prefix);
    let is_script = words.iter().any(|word| word == "-c")
        && crate::plan::programs::is_shell(Path::new(&words[0]));
    let needs_shell = |word: &&String| {
        ["&&", "||", "<", "|", "&"].contains(&word.as_str())
            || word.ends_with(';')
            || word.contains(['$', '`'])
    };
    match words.iter().find(needs_shell).filter(|_| !is_script) {
        Some(word) => Err(refuse(&format!("needs a shell for {word:?}"))
            .with_hint("write out the program and its arguments, or use sh -c '…'")),
        None if words.iter().all(|word| variable(word).is_some()) => Err(refuse("has no program")),
        None => Ok(words),
    }
}

/// Returns what the commands of like nodes have in common: the program and its script or subcommand.
fn kind(words: &[String]) -> String {
    let command = words.iter().skip_while(|word| variable(word).is_some());
    String::from_iter(
        command
            .take(2)
            .take_while(|word| !word.starts_with('-'))
            .flat_map(|word| word.chars())
            .filter(|letter| !letter.is_ascii_digit()),
    )
}

/// Splits `NAME=VALUE`.
fn variable(word: &str) -> Option<(&str, &str)> {
    word.split_once('=').filter(|(name, _)| {
        !name.is_empty()
            && name
                .chars()
                .all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
    })
}

/// Splits `--flag=value` and `NAME=value` after the sign. Any other word is all value.
fn split_value(word: &str) -> (&str, &str) {
    let is_named = word.starts_with('-')
        || variable(word)
            .is_some_and(|(name, _)| name == name.to_uppercase() && name.parse::<u64>().is_err());
    word.split_at(word.find('=').filter(|_| is_named).map_or(0, |at| at + 1))
}

/// Returns the flag or variable whose value is at index `at`, in lower case.
fn label(words: &[String], at: usize) -> Option<String> {
    let before = words[..at]
        .last()
        .filter(|word| word.starts_with('-') && !word.contains('='));
    let own = Some(split_value(&words[at]).0).filter(|name| !name.is_empty());
    Some(
        own.or(before.map(String::as_str))?
            .trim_matches(['-', '='])
            .to_lowercase(),
    )
}
