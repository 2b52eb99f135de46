//! Whitewater with a workload and a client of its own, and a small server for them to test.
//!
//! ```sh
//! cargo run --example plug-in -- run --system examples/plug-in/stacks.toml --faults pause --rate 200
//! ```

mod server;

use std::io;
use std::pin::Pin;
use std::process::ExitCode;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::time::timeout;
use whitewater::client::{
    self, Client, Completion, Consistency, Invocation, Node, Outcome, Protocol, Setting,
};
use whitewater::history::Value;
use whitewater::workload::{self, Draws, ModelKind, Reads, WorkloadKind};

/// Pushes unique numbers and pops them. The history must be linearizable as a stack for each key.
const STACK: WorkloadKind = WorkloadKind::new(
    "stack",
    Draws::ByWeight {
        weights: &[("push", 1), ("pop", 1)],
        argument: |f, draw| match f {
            "push" => draw.unique().into(),
            _ => Value::Nil,
        },
        has_keys: true,
    },
    Reads::Draining("pop"),
    Some(ModelKind::Stack),
    &[],
);

/// The table `[client.lines]` of a definition. Its fields would be the client's options.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Lines {}

impl Protocol for Lines {
    fn name() -> &'static str {
        "lines"
    }

    fn performs(&self, workload: &WorkloadKind, _f: &str) -> bool {
        workload.name == STACK.name
    }

    fn promise(&self) -> Option<Consistency> {
        None
    }

    fn client(&self, _number: u32, setting: &Setting) -> Box<dyn Client> {
        Box::new(LinesClient {
            node: setting.nodes[0].clone(),
            limit: Duration::from_millis(setting.timeout_ms),
            stream: None,
        })
    }
}

/// Sends one line for each operation, and reads one back.
struct LinesClient {
    node: Node,
    limit: Duration,
    stream: Option<BufReader<TcpStream>>,
}

impl LinesClient {
    async fn connect(&mut self) -> io::Result<BufReader<TcpStream>> {
        match self.stream.take() {
            Some(stream) => Ok(stream),
            None => timeout(self.limit, TcpStream::connect(self.node.address))
                .await?
                .map(BufReader::new),
        }
    }

    async fn ask(&mut self, mut stream: BufReader<TcpStream>, line: String) -> io::Result<Value> {
        stream.write_all(line.as_bytes()).await?;
        let mut answer = String::new();
        stream.read_line(&mut answer).await?;
        let value = match answer.strip_suffix('\n') {
            Some("nil") => Value::Nil,
            Some(number) => Value::Int(number.parse().map_err(io::Error::other)?),
            None => return Err(io::ErrorKind::UnexpectedEof.into()),
        };
        self.stream = Some(stream);
        Ok(value)
    }

    async fn perform(&mut self, invocation: &Invocation) -> Result<Value, (Outcome, io::Error)> {
        // Nothing was sent yet, so the operation never takes effect.
        let stream = self.connect().await.map_err(|why| (Outcome::Fail, why))?;
        let key = invocation.key.clone().unwrap_or_default();
        let line = format!("{} {key} {}\n", invocation.f, invocation.value);
        // From here on it may take effect, whatever goes wrong.
        let answer = timeout(self.limit, self.ask(stream, line)).await;
        answer
            .unwrap_or_else(|late| Err(late.into()))
            .map_err(|why| (Outcome::Info, why))
    }
}

impl Client for LinesClient {
    fn open(&mut self, _process: u64) {
        self.stream = None;
    }

    fn invoke<'a>(
        &'a mut self,
        invocation: &'a Invocation,
    ) -> Pin<Box<dyn Future<Output = Completion> + Send + 'a>> {
        Box::pin(async {
            let (outcome, error) = match self.perform(invocation).await {
                Ok(value) => (Outcome::Ok(value), None),
                Err((outcome, why)) => (outcome, Some(why.to_string().into())),
            };
            let node = self.node.name.clone();
            Completion {
                outcome,
                node: Some(node.clone()),
                path: vec![node],
                error,
            }
        })
    }
}

fn main() -> Result<ExitCode, Box<dyn std::error::Error>> {
    if let [_, command, address] = &Vec::from_iter(std::env::args())[..]
        && command == "stacks"
    {
        server::serve(address)?;
    }
    workload::register(STACK)?;
    client::register::<Lines>()?;
    Ok(whitewater::main())
}
