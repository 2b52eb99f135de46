//! Puts probes to a client program, for systems whose protocol only that program speaks.
//!
//! ```text
//! > {"type":"probe","id":2,"node":"n1","ask":["status"],"timeout_ms":500}
//! < {"type":"ok","id":2,"value":{"leads":true}}
//! ```
//!
//! Probes have their own copies of the program, one for each probe in flight.

use std::sync::{Arc, OnceLock};
use std::thread::{self, JoinHandle};

use basics::{Context, Error, Result};
use parking_lot::Mutex;
use serde_json::{Value as Json, json};
use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;

use super::answer::{Ability, Answer, Kind};
use super::running::RequestError;
use super::{GRACE_MS, Program, ProgramOptions};
use crate::clients::Complaints;
use crate::clients::protocol::Setting;

/// The copies of a client program that answer probes.
#[derive(Debug)]
pub struct Probers {
    setting: Setting,
    /// A probe may come from any runtime, but a child's pipes belong to one.
    worker: OnceLock<Result<Worker>>,
    idle: Arc<Mutex<Vec<Program>>>,
}

#[derive(Debug)]
struct Worker {
    runtime: Handle,
    stop: oneshot::Sender<()>,
    thread: JoinHandle<()>,
}

impl Probers {
    /// Starts nothing yet. The programs will run in the network of the first probe's thread.
    pub fn new(setting: Setting) -> Self {
        Probers {
            setting,
            worker: OnceLock::new(),
            idle: Arc::default(),
        }
    }

    /// Returns the list that gets the errors in the programs themselves.
    pub fn complaints(&self) -> Complaints {
        self.setting.complaints.clone()
    }

    /// Asks about a node. Returns the answer's value: a string as it is, and all else as JSON.
    ///
    /// # Errors
    /// Fails if the program answers `fail` or not in time. A broken one also gets a complaint.
    pub async fn ask(
        &self,
        options: &ProgramOptions,
        node: &str,
        words: &[String],
        limit_ms: u64,
    ) -> Result<String> {
        let worker = self.worker.get_or_init(|| self.start_worker());
        let runtime = &worker.as_ref().map_err(Error::clone)?.runtime;
        let idle = Arc::clone(&self.idle);
        let waiting = idle.lock().pop();
        let mut program = waiting.unwrap_or_else(|| options.program(0, "probes", &self.setting));
        let line = json!({ "type": "probe", "node": node, "ask": words, "timeout_ms": limit_ms });
        let asked = runtime.spawn(async move {
            let answer = program.probe(line, limit_ms).await;
            idle.lock().push(program);
            answer
        });
        asked.await.or_failed("the probe was cut short")?
    }

    fn start_worker(&self) -> Result<Worker> {
        let folder = &self.setting.log_folder;
        std::fs::create_dir_all(folder)
            .or_failed(format!("failed to create {}", folder.display()))?;
        let (stop, stopped) = oneshot::channel();
        let runtime = Builder::new_current_thread().enable_all().build();
        let runtime = runtime.or_failed("failed to start a runtime")?;
        let (handle, idle) = (runtime.handle().clone(), Arc::clone(&self.idle));
        let work = move || {
            let _ = runtime.block_on(stopped);
            idle.lock().clear();
        };
        let thread = thread::Builder::new().name("probes".into()).spawn(work);
        Ok(Worker {
            runtime: handle,
            stop,
            thread: thread.or_failed("failed to start a thread")?,
        })
    }
}

impl Drop for Probers {
    fn drop(&mut self) {
        if let Some(Ok(Worker { stop, thread, .. })) = self.worker.take() {
            drop(stop);
            // The thread has already printed any panic.
            let _ = thread.join();
        }
    }
}

impl Program {
    async fn probe(&mut self, line: Json, limit_ms: u64) -> Result<String> {
        if let Err(failure) = self.ready().await {
            return Err(Error::failed(self.kill_and_report(&failure, "open", true)));
        }
        let Some(running) = self
            .running
            .as_mut()
            .filter(|_| self.can.contains(&Ability::Probe))
        else {
            let why = format!("the client program {} takes no probes", self.name());
            return Err(
                Error::failed(why).with_hint("it must answer `open` with \"can\":[\"probe\"]")
            );
        };
        match running.ask(line, limit_ms.saturating_add(GRACE_MS)).await {
            Ok(Answer {
                kind: Kind::Ok,
                value,
                ..
            }) => Ok(match value.unwrap_or_default() {
                Json::String(text) => text,
                value => value.to_string(),
            }),
            Ok(Answer { error, .. }) => Err(Error::failed(error.unwrap_or("it failed".into()))),
            Err(failure) => {
                // The node may have caused a timeout.
                let is_broken = !matches!(failure, RequestError::Timeout(_));
                Err(Error::failed(
                    self.kill_and_report(&failure, "a probe", is_broken),
                ))
            }
        }
    }
}
