//! The nodes: programs that read messages on standard input and write them on standard output.

use std::collections::{BTreeMap, VecDeque};
use std::ffi::OsString;
use std::fs::{File, OpenOptions};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::path::PathBuf;
use std::process::{ChildStdin, ChildStdout, ExitStatus};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread;
use std::time::{Duration, Instant};

use basics::{Error, Result};
use cluster::{Program, ProgramSpec};
use faults::Name;
use parking_lot::{Condvar, Mutex};
use serde_json::json;

use crate::errors::ErrorReply;
use crate::message::{Message, body};
use crate::net::Net;
use crate::print::Print;

/// The maximum number of messages queued for a node that is not reading.
const INBOX_MESSAGES_MAX: usize = 100_000;
/// The line length limit. A longer line indicates a broken node.
const LINE_BYTES_MAX: u64 = 16 << 20;
/// Error messages quote at most this many characters of a line.
const QUOTED_CHARS_MAX: usize = 200;
/// The number of log lines quoted when a node exits unexpectedly.
const LOG_LINES_QUOTED: usize = 20;
/// How long to wait for a node to exit after it closes its standard output.
const EXIT_LIMIT: Duration = Duration::from_secs(2);

/// The configuration of the node processes.
#[derive(Debug, Clone)]
pub struct NodesSpec {
    /// The nodes' names, in order.
    pub names: Vec<Name>,
    /// The program: a path, or a name to be searched for in PATH.
    pub program: PathBuf,
    /// Its arguments.
    pub args: Vec<OsString>,
    /// The log directory. Each node writes to `NAME/stderr.log` inside it.
    pub logs: PathBuf,
    /// An optional callback for each line of the nodes' standard error.
    pub show: Option<Print>,
    /// The timeout for a node's reply to `init`, in milliseconds.
    pub init_limit_ms: u64,
}

/// The nodes of a run.
pub struct Nodes {
    spec: NodesSpec,
    net: Net,
    incarnations: BTreeMap<Name, Mutex<Option<Incarnation>>>,
    inits: Arc<Inits>,
}

/// One incarnation of a node's process.
struct Incarnation {
    program: Arc<Program>,
    is_exit_expected: Arc<AtomicBool>,
}

/// Tracks the nodes' replies to `init`.
struct Inits {
    client: Name,
    state: Mutex<InitState>,
    changed: Condvar,
}

#[derive(Default)]
struct InitState {
    /// The `msg_id` of the last `init`.
    last: i64,
    /// The `msg_id` and send time of each unanswered `init`, by node.
    open: BTreeMap<Name, (i64, Instant)>,
}

/// Why a node could not be started.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The process cannot be spawned.
    #[error(transparent)]
    Cluster(#[from] cluster::ClusterError),
    /// Its log cannot be written.
    #[error("failed to open the log {}: {error}", path.display())]
    Log {
        /// The log's path.
        path: PathBuf,
        /// The cause.
        error: io::Error,
    },
    /// A thread cannot be spawned.
    #[error("failed to start a thread: {0}")]
    Thread(io::Error),
}

impl From<StartError> for Error {
    fn from(error: StartError) -> Self {
        match error {
            StartError::Cluster(error) => error.into(),
            _ => Error::failed(error),
        }
    }
}

impl Nodes {
    /// Creates the nodes without starting them.
    ///
    /// # Errors
    /// Fails if the thread that receives `init` replies cannot be spawned.
    pub(crate) fn new(spec: NodesSpec, net: Net) -> Result<Self, StartError> {
        let (client, answers) = net.new_client();
        net.set_init_client(client.clone());
        let inits = Arc::new(Inits {
            client,
            state: Mutex::default(),
            changed: Condvar::new(),
        });
        let (listener, of) = (inits.clone(), net.clone());
        spawn("inits".to_owned(), move || listener.listen(&of, &answers))?;
        let incarnations = spec
            .names
            .iter()
            .map(|name| (name.clone(), Mutex::new(None)));
        Ok(Nodes {
            incarnations: incarnations.collect(),
            spec,
            net,
            inits,
        })
    }

    /// Starts every node and waits until each has answered `init`.
    ///
    /// # Errors
    /// Says which node failed to start or reply.
    pub fn launch_all(&self) -> Result<()> {
        for name in &self.spec.names {
            self.start(name)?;
        }
        self.await_ready()
    }

    /// Waits until every node that was started has answered `init`.
    ///
    /// # Errors
    /// Names the node that timed out, or gives the reason the run failed.
    pub fn await_ready(&self) -> Result<()> {
        const POLL_INTERVAL: Duration = Duration::from_millis(20);
        let limit = Duration::from_millis(self.spec.init_limit_ms);
        let mut state = self.inits.state.lock();
        loop {
            if let Some(failure) = self.net.failure() {
                return Err(Error::failed(failure));
            }
            let Some((node, (_, sent))) = state.open.iter().min_by_key(|(_, (_, sent))| *sent)
            else {
                return Ok(());
            };
            if sent.elapsed() >= limit {
                let (limit_ms, client) = (limit.as_millis(), &self.inits.client);
                let late = format!("node {node} did not answer `init` within {limit_ms} ms");
                return Err(Error::failed(late).with_hint(format!(
                    "it must write {{\"src\": \"{node}\", \"dest\": \"{client}\", \"body\": \
                     {{\"type\": \"init_ok\", \"in_reply_to\": …}}}} as one line, and flush its \
                     standard output; its log is nodes/{node}/stderr.log in the run directory"
                )));
            }
            self.inits.changed.wait_for(&mut state, POLL_INTERVAL);
        }
    }

    /// Starts a node unless it is running. Does not wait for its reply to `init`.
    pub(crate) fn start(&self, name: &str) -> Result<(), StartError> {
        let Some((name, incarnation)) = self.incarnations.get_key_value(name) else {
            return Err(cluster::ClusterError::NoSuchNode(name.to_owned()).into());
        };
        let mut incarnation = incarnation.lock();
        if let Some(incarnation) = &*incarnation
            && incarnation.program.exit().is_none()
        {
            return Ok(());
        }
        *incarnation = Some(self.launch(name)?);
        Ok(())
    }

    fn launch(&self, name: &Name) -> Result<Incarnation, StartError> {
        tracing::debug!(node = %name, "starting");
        let log = self.open_log(name)?;
        let (program, pipes) = Program::start(ProgramSpec {
            name: name.clone(),
            program: self.spec.program.clone(),
            args: self.spec.args.clone(),
            folder: PathBuf::from("."),
        })?;
        let program = Arc::new(program);
        let is_exit_expected = Arc::new(AtomicBool::new(false));
        let (sender, inbox) = sync_channel(INBOX_MESSAGES_MAX);
        let stdin = pipes.stdin;
        spawn(format!("{name} stdin"), move || feed(stdin, &inbox))?;
        let tail = Arc::new(Mutex::new(VecDeque::new()));
        let show = self.spec.show.clone().map(|show| (name.clone(), show));
        let lines = tail.clone();
        let stderr = pipes.stderr;
        let logger = spawn(format!("{name} stderr"), move || {
            copy_log(stderr, log, &lines, show.as_ref());
        })?;
        let reader = Reader {
            name: name.clone(),
            net: self.net.clone(),
            program: program.clone(),
            is_exit_expected: is_exit_expected.clone(),
            lines: 0,
        };
        let stdout = pipes.stdout;
        spawn(format!("{name} stdout"), move || {
            reader.read(stdout, move || {
                let _ = logger.join();
                let tail: Vec<String> = tail.lock().iter().cloned().collect();
                tail
            });
        })?;
        self.send_init(name, sender);
        Ok(Incarnation {
            program,
            is_exit_expected,
        })
    }

    fn open_log(&self, name: &Name) -> Result<File, StartError> {
        let folder = self.spec.logs.join(&**name);
        let path = folder.join("stderr.log");
        std::fs::create_dir_all(&folder)
            .and_then(|()| OpenOptions::new().append(true).create(true).open(&path))
            .map_err(|error| StartError::Log { path, error })
    }

    /// Sends `init` ahead of any other message for the node.
    fn send_init(&self, name: &Name, inbox: SyncSender<String>) {
        let mut state = self.inits.state.lock();
        state.last += 1;
        let number = state.last;
        state.open.insert(name.clone(), (number, Instant::now()));
        drop(state);
        let names: Vec<&str> = self.spec.names.iter().map(|name| &**name).collect();
        let init = body(json!({
            "type": "init", "msg_id": number, "node_id": &**name, "node_ids": names,
        }));
        self.net
            .open_inbox(name, inbox, self.inits.client.clone(), init);
    }

    /// Calls `act` on the node's program, if it was ever started. If `ends` is set, first marks the
    /// node as down and its exit as expected.
    pub(crate) fn with_program<T>(
        &self,
        name: &str,
        ends: bool,
        act: impl FnOnce(&Program) -> T,
    ) -> Option<T> {
        let (name, incarnation) = self.incarnations.get_key_value(name)?;
        let incarnation = incarnation.lock();
        let incarnation = incarnation.as_ref()?;
        // At the end of its input, a program would exit cleanly before the signal reaches it.
        let _input = ends.then(|| {
            incarnation.is_exit_expected.store(true, Ordering::SeqCst);
            let input = self.net.close_inbox(name);
            self.inits.state.lock().open.remove(name);
            input
        });
        Some(act(&incarnation.program))
    }

    /// Kills all nodes.
    pub(crate) fn stop(&self) -> Result<(), cluster::ClusterError> {
        let mut outcome = Ok(());
        for name in &self.spec.names {
            let killed = self.with_program(name, true, |program| program.kill().map(drop));
            outcome = outcome.and(killed.unwrap_or(Ok(())));
        }
        outcome
    }

    /// Returns the node names in order.
    pub(crate) fn names(&self) -> &[Name] {
        &self.spec.names
    }
}

impl Inits {
    /// Handles replies to `init` until the channel closes.
    fn listen(&self, net: &Net, answers: &Receiver<Message>) {
        for answer in answers {
            if let Some(error) = ErrorReply::of(&answer.body) {
                net.fail(format!("node {} refused `init`: {error}", answer.src));
            }
            let mut state = self.state.lock();
            let open = state.open.get(&answer.src);
            match open
                .filter(|_| answer.kind() == "init_ok")
                .map(|(number, _)| *number)
            {
                Some(number) if answer.in_reply_to() == Some(number) => {
                    state.open.remove(&answer.src);
                }
                // Ignore a reply from an earlier process that has since been killed.
                Some(number)
                    if answer
                        .in_reply_to()
                        .is_some_and(|id| (1..number).contains(&id)) => {}
                Some(number) => net.fail(crate::client::unmatched(&answer, number)),
                None => {}
            }
            self.changed.notify_all();
        }
    }
}

/// Writes queued messages to a node's standard input until the pipe or the inbox closes.
fn feed(mut stdin: ChildStdin, inbox: &Receiver<String>) {
    for line in inbox {
        if stdin.write_all(line.as_bytes()).is_err() {
            return;
        }
    }
}

/// Copies a node's standard error to its log, and keeps the last lines in `tail`.
fn copy_log(
    stderr: impl Read,
    mut log: File,
    tail: &Mutex<VecDeque<String>>,
    show: Option<&(Name, Print)>,
) {
    let mut stderr = BufReader::new(stderr);
    let mut line = Vec::new();
    loop {
        line.clear();
        let read = (&mut stderr)
            .take(LINE_BYTES_MAX)
            .read_until(b'\n', &mut line);
        if !matches!(read, Ok(read) if read > 0) {
            return;
        }
        // A full disk truncates the log but must not stop the run.
        let _ = log.write_all(&line);
        let text = String::from_utf8_lossy(&line).trim_end().to_owned();
        if let Some((name, show)) = show {
            show.line(&format!("{name}: {text}"));
        }
        let mut tail = tail.lock();
        tail.push_back(text);
        if tail.len() > LOG_LINES_QUOTED {
            tail.pop_front();
        }
    }
}

/// Parses a node's standard output into messages.
struct Reader {
    name: Name,
    net: Net,
    program: Arc<Program>,
    is_exit_expected: Arc<AtomicBool>,
    /// How many lines this process has written.
    lines: u64,
}

impl Reader {
    fn read(mut self, stdout: ChildStdout, last_lines: impl FnOnce() -> Vec<String>) {
        let mut stdout = BufReader::new(stdout);
        let mut line = Vec::new();
        loop {
            line.clear();
            let read = (&mut stdout)
                .take(LINE_BYTES_MAX)
                .read_until(b'\n', &mut line);
            let is_whole = line.last() == Some(&b'\n');
            if !matches!(read, Ok(read) if read > 0)
                || !is_whole && (line.len() as u64) < LINE_BYTES_MAX
            {
                break;
            }
            self.lines += 1;
            let routed = match is_whole {
                true => self.take(&String::from_utf8_lossy(&line)),
                false => Err(Error::failed(format!(
                    "is longer than {LINE_BYTES_MAX} bytes"
                ))),
            };
            if let Err(why) = routed {
                let text = quoted(&String::from_utf8_lossy(&line));
                self.net.fail(format!(
                    "line {} that node {} wrote on standard output {why}: {text}",
                    self.lines, self.name
                ));
                // Drain further output, so that the node does not block.
                let _ = io::copy(&mut stdout, &mut io::sink());
                return;
            }
        }
        if !self.is_exit_expected.load(Ordering::SeqCst) {
            let exit = self.program.exit_within(EXIT_LIMIT);
            let torn = String::from_utf8_lossy(&line).into_owned();
            if !self.is_exit_expected.load(Ordering::SeqCst) {
                self.report_exit(exit, &torn, last_lines);
            }
        }
    }

    /// Parses a line and sends it as a message.
    fn take(&self, line: &str) -> Result<()> {
        let message = Message::parse(line.trim_end()).map_err(Error::failed)?;
        let message = Message {
            sender: self.name.clone(),
            ..message
        };
        self.net.send(message).map_err(Error::failed)
    }

    fn report_exit(
        &self,
        exit: Option<ExitStatus>,
        torn: &str,
        last_lines: impl FnOnce() -> Vec<String>,
    ) {
        let mut text = match exit {
            Some(exit) => {
                let how = match exit.code() {
                    Some(code) if code > 128 => format!("signal {}", code - 128),
                    Some(code) => format!("exit status {code}"),
                    None => exit.to_string(),
                };
                format!("node {} ended by itself with {how}", self.name)
            }
            None => {
                let name = &self.name;
                return self.net.fail(format!(
                    "node {name} closed its standard output but is still running"
                ));
            }
        };
        text.push_str(&format!(", after {} lines of messages", self.lines));
        if !torn.is_empty() {
            text.push_str(&format!(" and a line without an end: {}", quoted(torn)));
        }
        let lines = last_lines();
        if lines.is_empty() {
            text.push_str("; it wrote nothing on standard error");
        } else {
            text.push_str("; its last lines on standard error:");
        }
        text.push_str(&cluster::crash::quoted(&lines));
        if let Some(status) = exit {
            self.net.report_exit(cluster::NodeExit {
                node: self.name.clone(),
                status,
                last_lines: lines,
            });
        }
        self.net.fail(text);
    }
}

/// Truncates a line for an error message.
fn quoted(line: &str) -> String {
    let line = line.trim_end();
    match line.char_indices().nth(QUOTED_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line.to_owned(),
    }
}

fn spawn(
    name: String,
    work: impl FnOnce() + Send + 'static,
) -> Result<thread::JoinHandle<()>, StartError> {
    thread::Builder::new()
        .name(name)
        .spawn(work)
        .map_err(StartError::Thread)
}
