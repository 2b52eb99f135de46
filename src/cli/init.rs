//! `whitewater init`: creates a commented system definition and, optionally, a client program.

mod compose;
mod procfile;
mod requests;

use std::io::{BufRead, IsTerminal};
use std::path::{Path, PathBuf};

use basics::{Context, Error, Result};
use clap::Args;
use systems::definition::Definition;

use super::print;
use crate::exit::Exit;
use crate::report::progress::say;
use crate::store::output::Outputs;
use crate::terminal::{hanging, harmless};

/// The options of `init`. On a terminal, it prompts for missing options.
#[derive(Debug, Clone, Args)]
pub(crate) struct InitArgs {
    /// The system's name [default: mine]
    #[arg(value_name = "NAME")]
    pub name: Option<String>,
    /// The command that starts a node, e.g. "python3 server.py --listen {node.ip}:{port.client}"
    #[arg(long, value_name = "COMMAND")]
    pub command: Option<String>,
    /// The port where clients are served [default: 8080]
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..))]
    pub port: Option<u16>,
    /// The system's usual number of nodes [default: 3]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=31))]
    pub nodes: Option<u64>,
    /// The workload
    #[arg(long, value_name = "NAME", default_value = "register")]
    pub workload: String,
    /// The client: requests that the definition describes (see `whitewater docs http`), or your own
    /// program, starting from a generated Python skeleton [default: http]
    #[arg(long, visible_alias = "transport", value_name = "CLIENT")]
    pub client: Option<Client>,
    /// The directory to write into
    #[arg(long, value_name = "DIR", default_value = ".")]
    pub dir: PathBuf,
    /// Overwrite existing files
    #[arg(long)]
    pub force: bool,
    /// Generate the definition from this Compose file, with its services as groups of containers
    /// (see `whitewater docs compose`)
    #[arg(long, value_name = "FILE", conflicts_with_all = ["command", "nodes"])]
    pub compose: Option<PathBuf>,
    /// Generate the definition from this Procfile, whose nodes talk over localhost (see
    /// `whitewater docs localhost`)
    #[arg(long, value_name = "FILE", conflicts_with_all = ["command", "nodes", "compose"])]
    pub procfile: Option<PathBuf>,
    /// The command that starts one node on localhost; give it once for each node
    #[arg(long, value_name = "COMMAND", conflicts_with_all = ["command", "nodes", "compose", "procfile"])]
    pub node: Vec<String>,
}

/// The clients that `init` can generate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum, strum::Display, strum::EnumString)]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum Client {
    /// HTTP requests described in the definition
    Http,
    /// A program in any language that exchanges JSON lines
    Program,
    /// gRPC, using a .proto file or server reflection
    Grpc,
    /// Lines of text over TCP
    Lines,
    /// Plain commands in the Redis protocol
    Resp,
    /// The system's own command-line client
    Command,
}

const HEAD: &str = include_str!("init/head.toml");
const START: &str = include_str!("init/start.toml");
const MONITORING: &str = include_str!("init/monitoring.toml");
const SINGLE_NODE: &str = "\
[faults.exclude]
partition = \"there is one node, so there is no link to cut\"

";
const CLIENT: &str = include_str!("init/client.py");

/// The placeholder command used if the user gives none.
const DEFAULT_COMMAND: &str = "./server --listen {node.ip}:{port.client} --data {data}";

/// The values for the templates.
struct Answers {
    name: String,
    command: String,
    port: u16,
    nodes: u64,
    workload: String,
    client: Client,
}

impl Answers {
    /// Returns the answers for nodes that a file or their own commands describe.
    fn unasked(args: &InitArgs, name: Option<String>) -> Self {
        Answers {
            name: args
                .name
                .clone()
                .or(name)
                .unwrap_or_else(|| "mine".to_owned()),
            command: String::new(),
            port: args.port.unwrap_or_default(),
            nodes: 0,
            workload: args.workload.clone(),
            client: args
                .client
                .unwrap_or(match requests::needs_program(&args.workload) {
                    true => Client::Program,
                    false => Client::Http,
                }),
        }
    }

    fn client_table(&self) -> String {
        let workload = workloads::kinds::find(&self.workload);
        if let Some(workload) = workload.filter(|workload| workload.name != "register")
            && self.client != Client::Program
        {
            return requests::tables(workload, self.client);
        }
        let template = match self.client {
            Client::Grpc => include_str!("init/grpc.toml"),
            Client::Lines => include_str!("init/lines.toml"),
            Client::Resp => include_str!("init/resp.toml"),
            Client::Command => include_str!("init/command.toml"),
            Client::Http => include_str!("init/http.toml"),
            Client::Program => include_str!("init/program.toml"),
        };
        template.to_owned()
    }

    /// Returns the whole definition, given the tables that start the nodes.
    fn around(&self, start: &str) -> String {
        let single_node = if self.nodes == 1 { SINGLE_NODE } else { "" };
        let rest = [MONITORING, single_node, &self.client_table()].concat();
        filled(HEAD, self) + start + &filled(&rest, self)
    }
}

/// Writes the files. On a terminal, prompts for missing options.
pub(crate) fn init(args: &InitArgs) -> Result<Exit> {
    if let Some(client) = args.client {
        requests::check(&args.workload, client)?;
    }
    if let Some(file) = &args.compose {
        return from_compose(args, file);
    }
    if args.procfile.is_some() || !args.node.is_empty() {
        return from_commands(args);
    }
    let answers = ask(args).or_usage("failed to read an answer")?;
    let Some(words) = shlex::split(&answers.command).filter(|words| !words.is_empty()) else {
        let command = &answers.command;
        let why = format!("the command {command:?} is empty, or a quote in it is not closed");
        return Err(Error::usage(why));
    };
    let text = definition(&answers, &words, &args.dir);
    finish(args, &answers, text)
}

fn from_commands(args: &InitArgs) -> Result<Exit> {
    let commands = match &args.procfile {
        Some(file) => procfile::Commands::read(file, &args.dir)?,
        None => procfile::Commands::of(&args.node, Path::new("."), &args.dir)?,
    };
    let converted = commands.convert(args.port);
    let answers = Answers {
        nodes: converted.nodes as u64,
        port: converted.client_port,
        ..Answers::unasked(args, None)
    };
    remark(&converted.remarks);
    finish(args, &answers, answers.around(&converted.text))
}

fn remark(remarks: &[String]) {
    if !remarks.is_empty() {
        print("Not carried over, or worth a look:\n");
    }
    for remark in remarks {
        print(&hanging("  - ", &harmless(remark)));
    }
}

fn from_compose(args: &InitArgs, file: &Path) -> Result<Exit> {
    let read = compose::Compose::read(file)?;
    let project = String::from_iter(read.project.replace('_', "-").chars().take(32));
    let project = Some(project).filter(|it| !it.is_empty());
    let answers = Answers::unasked(args, project);
    let converted = compose::convert(
        &read,
        &answers.name,
        &args.dir,
        args.port,
        args.client.is_some(),
    );
    let mut converted =
        converted.map_err(|why| why.within(format_args!("cannot convert {}", file.display())))?;
    if !converted.has_client {
        converted
            .text
            .push_str(&filled(&answers.client_table(), &answers));
    }
    remark(&Vec::from_iter(converted.remarks));
    finish(args, &answers, converted.text)
}

/// Checks a definition, and writes it with its client.
fn finish(args: &InitArgs, answers: &Answers, text: String) -> Result<Exit> {
    Definition::parse(&text).map_err(Error::usage)?;
    let path = args.dir.join(format!("{}.toml", answers.name));
    let mut files = vec![(path.clone(), text)];
    if answers.client == Client::Program {
        let client = args.dir.join(format!("{}-client.py", answers.name));
        files.push((client, filled(CLIENT, answers)));
    }
    std::fs::create_dir_all(&args.dir)
        .or_usage(format!("failed to create {}", args.dir.display()))?;
    let inputs = || Vec::from_iter(args.compose.iter().chain(&args.procfile).cloned());
    let mut outputs = Outputs::new(inputs).with_force(args.force);
    // None is written if one is refused.
    let claimed = files.iter().map(|(path, _)| outputs.claim("init", path));
    for (output, (_, text)) in claimed.collect::<Result<Vec<_>>>()?.iter().zip(&files) {
        output.write(text)?;
        print(&format!("wrote {output}\n"));
    }
    let shown = match path.has_root() || path.components().count() > 1 {
        true => path.display().to_string(),
        false => format!("./{}", path.display()),
    };
    let shown = basics::shell_word(shown);
    print(&format!(
        "Look through what the comments say, then:\n  whitewater doctor --system {shown}\n  whitewater run --system {shown}\n"
    ));
    Ok(Exit::Valid)
}

fn ask(args: &InitArgs) -> std::io::Result<Answers> {
    let name = args.name.clone();
    let name = name.map_or_else(|| prompt("What is the system's name?", "mine"), Ok)?;
    let command = args.command.clone();
    let command = command.map_or_else(
        || prompt("How is a node started? ({node.ip}, {node.id}, {data}, {port.client} and {list.peers} are filled in)", DEFAULT_COMMAND),
        Ok,
    )?;
    let port = match args.port {
        Some(port) => port,
        None => prompt_parsed("On which port are clients served?", 8080)?,
    };
    let nodes = match args.nodes {
        Some(nodes) => nodes,
        None => prompt_parsed("How many nodes?", 3)?,
    };
    let client = match args.client {
        Some(client) => client,
        None if requests::needs_program(&args.workload) => Client::Program,
        None => prompt_parsed(
            "What do clients speak? (http, grpc, lines, resp, command, or program: one in any language)",
            Client::Http,
        )?,
    };
    Ok(Answers {
        name,
        command,
        port,
        nodes,
        workload: args.workload.clone(),
        client,
    })
}

/// Prompts for a line. Returns `default` if the line is empty or there is no terminal.
fn prompt(text: &str, default: &str) -> std::io::Result<String> {
    if !std::io::stdin().is_terminal() {
        return Ok(default.to_owned());
    }
    say(format_args!("{text} [{default}]"));
    let mut line = String::new();
    std::io::stdin().lock().read_line(&mut line)?;
    Ok(match line.trim() {
        "" => default.to_owned(),
        line => line.to_owned(),
    })
}

/// Prompts until the answer parses as `T`.
fn prompt_parsed<T: std::str::FromStr + ToString + Copy>(
    text: &str,
    default: T,
) -> std::io::Result<T> {
    loop {
        match prompt(text, &default.to_string())?.parse() {
            Ok(answer) => return Ok(answer),
            Err(_) => say(format_args!("invalid answer")),
        }
    }
}

fn definition(answers: &Answers, words: &[String], dir: &Path) -> String {
    let start = filled(&START.replace("MORE_PORTS", &more_ports(answers)), answers)
        .replace("PROGRAM", &quoted(words[..1].iter(), dir))
        .replace("ARGS", &quoted(words[1..].iter(), dir));
    answers.around(&start)
}

/// Returns a TOML line for each non-client port in the command, or an example if there are none.
fn more_ports(answers: &Answers) -> String {
    let pieces = answers.command.split("{port.").skip(1);
    let named = pieces.filter_map(|piece| Some(piece.split_once('}')?.0));
    let mut names: Vec<&str> = named.filter(|name| *name != "client").collect();
    names.sort_unstable();
    names.dedup();
    if names.is_empty() {
        return "# peer = 8081".to_owned();
    }
    let ports = (1..).map(|more| answers.port.wrapping_add(more).max(1024));
    let lines = names.iter().zip(ports);
    let lines = lines.map(|(name, port)| format!("{name} = {port}"));
    lines.collect::<Vec<_>>().join("\n")
}

fn filled(text: &str, answers: &Answers) -> String {
    text.replace("NAME", &answers.name)
        .replace("WORKLOAD", &answers.workload)
        .replace("NODES", &answers.nodes.to_string())
        .replace("PORT", &answers.port.to_string())
}

/// Formats words as comma-separated TOML strings.
fn quoted<'a>(words: impl Iterator<Item = &'a String>, dir: &Path) -> String {
    let quoted = words.map(|word| toml::Value::String(with_here_prefix(word, dir)).to_string());
    quoted.collect::<Vec<_>>().join(", ")
}

/// Prefixes a file next to the definition with `{here}`, so that any working directory works.
fn with_here_prefix(word: &str, dir: &Path) -> String {
    let path = word.strip_prefix("./").unwrap_or(word);
    let is_local_file = !word.starts_with(['/', '-', '{']) && dir.join(path).is_file();
    match is_local_file || word.starts_with("./") {
        true => format!("{{here}}/{path}"),
        false => word.to_owned(),
    }
}
