//! The client that `[client.http]` configures.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use checkers::analyses::Consistency;
use histories::{Position, Value};
use tokio::time::Instant;

use super::answer::{Expected, Reading, Response};
use super::line::{Line, Request};
use super::options::{Answer, HttpOptions, Meaning, NodeChoice, Operation, ResultKind};
use super::position::{is_read, position};
use super::request::request;
use super::steps;
use crate::client::Client;
use crate::clients::protocol::{Invalid, Protocol, Setting};
use crate::clients::route::{Route, pause_if_failed};
use crate::clients::{Complaints, Data, Login, Node};
use crate::kinds::WorkloadKind;
use crate::operation::{Completion, Invocation, Outcome};

impl Protocol for HttpOptions {
    fn name() -> &'static str {
        "http"
    }

    fn performs(&self, workload: &WorkloadKind, f: &str) -> bool {
        let can_encode = || f != "txn" || self.encodes_transactions_of(workload.data);
        self.operations.contains_key(f) && can_encode()
    }

    fn promise(&self) -> Option<Consistency> {
        None
    }

    fn validate(&self) -> Result<(), Invalid> {
        self.check()
    }

    fn takes(&self, _login: &Login) -> bool {
        true
    }

    fn client(&self, number: u32, setting: &Setting) -> Box<dyn Client> {
        Box::new(Http::of(number, setting, Arc::new(self.clone())))
    }
}

/// The last rule of a client that logs in. HTTP says that such a request was not applied.
const REFUSED_LOGIN: Answer = Answer {
    status: 401,
    has: None,
    lacks: None,
    matches: None,
    ok: None,
    is: Some(Meaning::Fail),
    to: None,
};

/// A generic HTTP client. An operation is one request, optionally preceded by a read. A request is
/// resent only after a redirect.
#[derive(Debug)]
pub struct Http {
    options: Arc<HttpOptions>,
    headers: Vec<(String, String)>,
    data: Data,
    /// Receives a complaint if the definition does not match the server's transaction responses.
    complaints: Complaints,
    /// Whether the client has ever parsed a read result in a transaction.
    has_read: bool,
    timeout: Duration,
    route: Route,
    line: Line,
    position: Position,
}

impl Http {
    /// Creates client number `client` of a run.
    pub(crate) fn of(client: u32, setting: &Setting, mut options: Arc<HttpOptions>) -> Self {
        let (seed, nodes) = (setting.seed, setting.nodes.clone());
        if setting.login.is_some() {
            Arc::make_mut(&mut options).answers.push(REFUSED_LOGIN);
        }
        let login = setting.login.as_ref();
        let login = login.map(|it| ("authorization".to_owned(), it.authorization()));
        Http {
            route: Route::new(seed, client, nodes, options.fail_pause_ms),
            headers: options.headers.clone().into_iter().chain(login).collect(),
            options,
            complaints: setting.complaints.clone(),
            has_read: false,
            data: setting.data(),
            timeout: Duration::from_millis(setting.timeout_ms),
            line: Line::new(setting.connector.clone()),
            position: Position::default(),
        }
    }

    async fn operate(&mut self, invocation: &Invocation) -> Completion {
        self.position = Position::default();
        let options = self.options.clone();
        let until = Instant::now() + self.timeout;
        let Some(operation) = operation_of(&options, invocation) else {
            let why = format!("the client has no operation {}", invocation.f);
            return completion(Outcome::Fail, Some(why), Vec::new());
        };
        let Some(first) = &operation.after else {
            return self.ask(operation, invocation, &[], until).await.0;
        };
        let read = Invocation {
            f: first.as_str().into(),
            key: invocation.key.clone(),
            value: Value::Nil,
        };
        let (read_completion, response) = self
            .ask(&options.operations[first], &read, &[], until)
            .await;
        let (Outcome::Ok(found), Some(response)) = (&read_completion.outcome, response) else {
            // Only the read was sent, so nothing changed.
            let outcome = Outcome::Fail;
            return Completion {
                outcome,
                ..read_completion
            };
        };
        let old = invocation.value.as_list().and_then(|pair| pair.first());
        if Some(found) != old {
            // This position belongs to the value that was read. A cas without effect has none.
            self.position.change = None;
            let outcome = Outcome::Ok(false.into());
            return Completion {
                outcome,
                ..read_completion
            };
        }
        let kept = operation.keep.iter();
        let kept: Vec<(String, Value)> = kept
            .map(|(name, source)| (name.clone(), response.piece(source)))
            .collect();
        self.ask(operation, invocation, &kept, until).await.0
    }

    /// Sends one operation, and returns its completion and the response.
    async fn ask(
        &mut self,
        operation: &Operation,
        invocation: &Invocation,
        kept: &[(String, Value)],
        until: Instant,
    ) -> (Completion, Option<Response>) {
        let options = self.options.clone();
        let refused = |why: String| (completion(Outcome::Fail, Some(why), Vec::new()), None);
        let stale = match self.route.is_stale() {
            true => operation.in_stale_form(),
            false => None,
        };
        let (operation, is_stale) = (stale.as_ref().unwrap_or(operation), stale.is_some());
        // If the request cannot be built, nothing is sent.
        let request = match request(operation, &self.headers, invocation, kept) {
            Ok(request) if !self.route.nodes().is_empty() => request,
            Ok(_) => return refused("no nodes".to_owned()),
            Err(why) => return refused(why.into()),
        };
        let first = self.first_node(operation.node.unwrap_or(options.node));
        let mut tried = Vec::new();
        let kind = operation.result;
        let expected = match (&*invocation.f, invocation.value.as_list()) {
            ("txn", Some(steps)) => Expected::Steps(steps, self.data),
            (f, _) => Expected::One(kind.unwrap_or_else(|| default_kind(f))),
        };
        let sent = self.send(operation, (&request, expected), (first, until), &mut tried);
        let (reading, response) = sent.await;
        if let (Reading::Done(result), Some(response)) = (&reading, &response) {
            let header = |name: &str| self.line.header(name);
            let answered = (response, result);
            self.position = position(&options, operation, invocation, answered, header, is_stale);
        }
        if let Expected::Steps(steps, _) = expected {
            self.report_format_mismatch(steps, &reading);
        }
        let nodes = self.route.nodes();
        let path: Vec<Arc<str>> = tried.iter().map(|&at| nodes[at].name.clone()).collect();
        let last = tried.last().copied().unwrap_or(first);
        let node = nodes[last].name.clone();
        self.route
            .record_result(last, matches!(reading, Reading::Done(_)));
        let (outcome, why) = match reading {
            Reading::Done(value) => (Outcome::Ok(value), None),
            Reading::NotDone(why) => (Outcome::Fail, Some(why)),
            Reading::Unknown(why) | Reading::Mismatch(why) => (Outcome::Info, Some(why)),
            Reading::Redirect(_) => (Outcome::Fail, Some("redirected too often".to_owned())),
        };
        // A server that refuses credentials may give its reason in this header alone.
        let challenge = response.as_ref().and(self.line.header("www-authenticate"));
        let why = why.map(|why| match challenge {
            Some(challenge) => format!("{node}: {why}, with WWW-Authenticate: {challenge:.200}"),
            None => format!("{node}: {why}"),
        });
        (completion(outcome, why, path), response)
    }

    /// Reports a response format that has never parsed. The definition is at fault, not the system.
    fn report_format_mismatch(&mut self, steps: &[Value], reading: &Reading) {
        match reading {
            Reading::Done(_) => self.has_read |= steps.iter().any(steps::is_read),
            Reading::Mismatch(why) if !self.has_read => {
                let complaint = format!("the definition does not fit the answers to `txn`: {why}");
                self.complaints.add(complaint);
            }
            _ => {}
        }
    }

    /// Sends the request to node `first`, and follows redirects unless the client is pinned.
    /// Returns the outcome and the response.
    async fn send(
        &mut self,
        operation: &Operation,
        (request, expected): (&Request, Expected<'_>),
        (first, until): (usize, Instant),
        tried: &mut Vec<usize>,
    ) -> (Reading, Option<Response>) {
        let options = self.options.clone();
        let mut place = first;
        for _ in 0..=options.redirects_max {
            tried.push(place);
            let address = self.route.nodes()[place].address;
            let reply = self.line.exchange(address, request, until).await;
            let response = match Response::of(&reply) {
                Ok(response) => response,
                Err(reading) => return (reading, None),
            };
            let answers = operation.answers.iter().chain(&options.answers);
            let reading = response.classify(answers, expected);
            let Reading::Redirect(location) = &reading else {
                return (reading, Some(response));
            };
            let location = location.as_deref().unwrap_or("nowhere");
            let why = match self.place_of(location) {
                Some(next) if !self.route.is_pinned() => {
                    place = next;
                    continue;
                }
                Some(_) => format!("redirected to {location}, which is not to be asked"),
                None => format!("redirected to {location}, which is not a node"),
            };
            return (Reading::NotDone(why), None);
        }
        (Reading::Redirect(None), None)
    }

    /// Returns the index of the node that `location` gives by address, name or one-based number.
    fn place_of(&self, location: &str) -> Option<usize> {
        let rest = location.split_once("://").map_or(location, |it| it.1);
        let host = rest.split('/').next()?;
        let nodes = self.route.nodes();
        let is_named = |node: &Node| {
            let named = format!("{}:{}", node.name, node.address.port());
            host == named || host == &*node.name || host.parse() == Ok(node.address)
        };
        let by_number = || {
            host.parse()
                .ok()
                .and_then(|number: usize| number.checked_sub(1))
        };
        let place = nodes.iter().position(is_named).or_else(by_number);
        place.filter(|place| *place < nodes.len())
    }

    fn first_node(&mut self, choice: NodeChoice) -> usize {
        match choice {
            _ if self.route.is_pinned() => self.route.preferred(),
            NodeChoice::First => 0,
            NodeChoice::Own => self.route.home(),
            NodeChoice::Any => self.route.next().map_or(0, |(place, _)| place),
        }
    }
}

impl Client for Http {
    fn open(&mut self, _process: u64) {
        self.line.close();
    }

    fn invoke<'a>(
        &'a mut self,
        invocation: &'a Invocation,
    ) -> Pin<Box<dyn Future<Output = Completion> + Send + 'a>> {
        Box::pin(async move {
            let completion = self.operate(invocation).await;
            pause_if_failed(completion, self.options.fail_pause_ms).await
        })
    }

    fn position(&self) -> Position {
        self.position
    }

    fn keep_to(&mut self, node: Option<&str>, stale: bool) -> bool {
        let mut reads = self.options.operations.iter().filter(|(f, _)| is_read(f));
        let can = node.is_none() || !stale || reads.all(|(_, read)| read.stale.is_some());
        can && self.route.keep_to(node, stale)
    }
}

/// Looks up an invocation's operation. A `cas` that expects nil uses `cas-missing` if it exists.
fn operation_of<'a>(options: &'a HttpOptions, invocation: &Invocation) -> Option<&'a Operation> {
    let expects_nothing = matches!(invocation.value.as_list(), Some([Value::Nil, _]));
    if &*invocation.f == "cas"
        && expects_nothing
        && let Some(operation) = options.operations.get("cas-missing")
    {
        return Some(operation);
    }
    options.operations.get(&*invocation.f)
}

fn default_kind(f: &str) -> ResultKind {
    match f {
        "get" => ResultKind::Text,
        "cas" | "delete" => ResultKind::Truth,
        _ => ResultKind::Number,
    }
}

fn completion(outcome: Outcome, error: Option<String>, path: Vec<Arc<str>>) -> Completion {
    let node = path.last().cloned();
    let path = if path.len() > 1 { path } else { Vec::new() };
    Completion {
        outcome,
        node,
        path,
        error: error.map(Arc::from),
    }
}
