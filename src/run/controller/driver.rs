//! Runs the clients concurrently on one thread, each with one operation in flight.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc};
use std::time::Duration;

use histories::{Completion, Invocation, Outcome, Point, RecordError, Recorder};
use seeds::{Purpose, Stream};
use tokio::task::LocalSet;
use tokio::time::{Instant, sleep_until};
use workloads::{Client, Context, Generator, KeyRing, Mix, Options, TransactionOptions, Workload};

use super::clock::Clock;
use super::final_reads::{ATTEMPTS_MAX, Doubt, Doubts, FinalReads};
use super::signal::{Phase, Signal};

/// How often a waiting client checks the phase.
const POLL_MS: u64 = 50;
/// How often an idle client checks for final reads.
const IDLE_POLL_MS: u64 = 5;

/// The longest gap between operations during recovery. Without it, a low rate could leave a
/// recovered cluster without a request until the limit.
const RECOVERY_GAP_MAX: Duration = Duration::from_millis(500);

/// The maximum number of consecutive draws of unsupported operations.
const DRAWS_MAX: u32 = 10_000;

/// The maximum number of different errors that are counted before the first update succeeds.
const REFUSALS_MAX: usize = 100;
const REFUSALS_SHOWN_MAX: usize = 3;

/// The clients' configuration and shared state.
pub struct Drive {
    /// The workload.
    pub workload: &'static dyn Workload,
    /// Its options.
    pub options: Options,
    /// How its operations are mixed.
    pub mix: Mix,
    /// How transactions are generated, if the workload has any.
    pub transactions: TransactionOptions,
    /// The operations that the client does not support. They are skipped.
    pub lacking: Vec<&'static str>,
    /// The seed of every client's streams.
    pub seed: u64,
    /// The number of clients.
    pub clients: u32,
    /// Operations per 1000 seconds across all clients, or 0 for no limit.
    pub rate_per_1000_s: u64,
    /// The keys in use.
    pub keys: Arc<KeyRing>,
    /// The run's current phase.
    pub signal: Signal,
    /// Records the history.
    pub recorder: Arc<Recorder>,
    /// The outcome counts so far.
    pub tally: Arc<Tally>,
    /// How many clients have completed their last generated operation.
    pub done_driving: AtomicU64,
    /// How many clients have made their own final reads.
    pub done_reading: AtomicU64,
    /// Whether a fault is active.
    pub disturbed: Arc<AtomicBool>,
    /// The keys whose state may differ between nodes.
    pub doubts: Doubts,
    /// The reads of the last phase.
    pub final_reads: FinalReads,
    /// Signalled when an update invoked in the `Recover` phase succeeds.
    pub recovered: mpsc::Sender<()>,
    /// Started when every client is ready.
    pub clock: Clock,
    /// Signalled when every client is ready, with the operations that they do not support.
    pub ready: mpsc::Sender<Vec<&'static str>>,
}

impl Drive {
    /// Returns whether all final reads are done, both shared and per client.
    pub fn has_read(&self) -> bool {
        self.done_reading.load(Ordering::Relaxed) >= u64::from(self.clients)
            && self.final_reads.are_over()
    }

    /// Returns whether every client has completed its last generated operation. An earlier final
    /// read could miss that operation's effect.
    pub fn is_quiescent(&self) -> bool {
        self.done_driving.load(Ordering::Relaxed) >= u64::from(self.clients)
    }
}

/// Counts of operations by outcome.
#[derive(Debug, Default)]
pub struct Tally {
    /// Reads that were answered.
    pub ok_reads: AtomicU64,
    /// Updates that took effect.
    pub ok_writes: AtomicU64,
    /// Operations that definitely did not take effect.
    pub fail: AtomicU64,
    /// Operations with an unknown outcome.
    pub info: AtomicU64,
    /// The errors of updates before the first that succeeded, with their counts.
    refusals: Mutex<BTreeMap<Arc<str>, u64>>,
}

impl Tally {
    /// Returns whether an update has succeeded.
    pub fn has_served(&self) -> bool {
        self.ok_writes.load(Ordering::Relaxed) > 0
    }

    /// Lists the most frequent errors of updates before that. One alone may only be a replica's
    /// refusal of all updates.
    pub fn refusal(&self) -> Option<String> {
        let refusals = self.refusals();
        let mut errors = Vec::from_iter(refusals.iter());
        errors.sort_by_key(|(_, count)| std::cmp::Reverse(**count));
        let errors = errors.iter().take(REFUSALS_SHOWN_MAX);
        let errors = Vec::from_iter(errors.map(|(error, _)| &***error));
        (!errors.is_empty()).then(|| errors.join("; "))
    }

    fn note_refusal(&self, error: Option<Arc<str>>) {
        let error = error.unwrap_or_else(|| "the client gave no reason".into());
        let mut refusals = self.refusals();
        if refusals.len() < REFUSALS_MAX || refusals.contains_key(&error) {
            *refusals.entry(error).or_default() += 1;
        }
    }

    fn refusals(&self) -> MutexGuard<'_, BTreeMap<Arc<str>, u64>> {
        self.refusals.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the counts of successful reads, successful updates, failures and unknown outcomes.
    pub fn counts(&self) -> [u64; 4] {
        [&self.ok_reads, &self.ok_writes, &self.fail, &self.info]
            .map(|count| count.load(Ordering::Relaxed))
    }
}

/// Runs every client on the calling thread until the run is over. The inner error is a failure to
/// record the history.
pub fn drive(
    drive: &Drive,
    mut new_client: impl FnMut(u32) -> Box<dyn Client>,
) -> std::io::Result<Result<(), RecordError>> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .max_blocking_threads(drive.clients.max(1) as usize)
        .enable_all()
        .build()?;
    let failure: Rc<RefCell<Result<(), RecordError>>> = Rc::new(RefCell::new(Ok(())));
    let mut clients: Vec<ClientLoop> = (0..drive.clients)
        .map(|number| ClientLoop::new(drive, number, new_client(number)))
        .collect();
    LocalSet::new().block_on(&runtime, async {
        let ready = clients.iter_mut().map(ClientLoop::get_ready);
        futures_util::future::join_all(ready).await;
        drive.clock.start();
        let lacks = |f: &&'static str| clients.iter().any(|client| !client.client.has(f));
        let operations = drive.workload.operations().into_iter();
        // The receiver may have stopped waiting.
        let _ = drive.ready.send(operations.filter(lacks).collect());
        let loops = clients.into_iter().map(|client| {
            let failure = failure.clone();
            async move {
                if let Err(error) = client.run(drive).await {
                    *failure.borrow_mut() = Err(error);
                    drive.signal.advance(Phase::Over);
                }
            }
        });
        futures_util::future::join_all(loops).await;
    });
    Ok(failure.replace(Ok(())))
}

/// One client: its process, its generator, its connection.
struct ClientLoop {
    process: Cell<u64>,
    client: Box<dyn Client>,
    generator: Box<dyn Generator>,
    context: Context,
    arrivals: Option<Arrivals>,
    /// Whether it has completed its last generated operation.
    is_done_driving: bool,
    /// Whether it has made its own final reads.
    is_done_reading: bool,
}

impl ClientLoop {
    fn new(drive: &Drive, number: u32, client: Box<dyn Client>) -> Self {
        let context = Context {
            client: number,
            clients: drive.clients,
            keys: drive.keys.clone(),
        };
        let (workload, seed) = (drive.workload, drive.seed);
        let mut generator = workload
            .transactions(seed, &context, &drive.transactions)
            .unwrap_or_else(|| workload.generator(seed, &context, &drive.options));
        generator.set_mix(drive.mix);
        ClientLoop {
            process: Cell::new(u64::from(number)),
            generator,
            client,
            context,
            arrivals: None,
            is_done_driving: false,
            is_done_reading: false,
        }
    }

    /// Opens the client and waits until it can take its first operation.
    async fn get_ready(&mut self) {
        self.client.open(self.process.get());
        self.client.get_ready().await;
    }

    async fn run(mut self, drive: &Drive) -> Result<(), RecordError> {
        self.arrivals = Arrivals::new(drive, self.context.client);
        loop {
            match drive.signal.phase() {
                Phase::Drive | Phase::Heal | Phase::Recover => {
                    if let Some(arrivals) = &mut self.arrivals
                        && !arrivals.wait(&drive.signal, &mut *self.client).await
                    {
                        continue;
                    }
                    let Some(invocation) = self.draw(drive) else {
                        // The final reads must not wait for this client.
                        self.rest(drive);
                        drive.done_reading.fetch_add(1, Ordering::Relaxed);
                        return Ok(());
                    };
                    let recovering = drive.signal.phase() == Phase::Recover;
                    let outcome = self.operate(drive, &invocation).await?;
                    let update = !drive.workload.is_read(&invocation);
                    if recovering && update && matches!(outcome, workloads::Outcome::Ok(_)) {
                        // Only the first success is awaited.
                        let _ = drive.recovered.send(());
                    }
                }
                Phase::Rest => {
                    self.rest(drive);
                    tokio::time::sleep(Duration::from_millis(IDLE_POLL_MS)).await;
                }
                Phase::FinalReads if !self.is_done_reading => self.read_own(drive).await?,
                Phase::FinalReads => self.read_shared(drive).await?,
                Phase::Over => return Ok(()),
            }
        }
    }

    /// Counts this client as idle, once. It generates no more operations.
    fn rest(&mut self, drive: &Drive) {
        if !std::mem::replace(&mut self.is_done_driving, true) {
            // Relaxed is enough: this counter orders no other memory.
            drive.done_driving.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Makes this client's next own final read. If every attempt fails, skips the rest.
    async fn read_own(&mut self, drive: &Drive) -> Result<(), RecordError> {
        if let Some(read) = self.generator.next_final(&self.context) {
            for _ in (0..ATTEMPTS_MAX).take_while(|_| drive.signal.phase() < Phase::Over) {
                if let workloads::Outcome::Ok(_) = self.operate(drive, &read).await? {
                    return Ok(());
                }
            }
        }
        self.is_done_reading = true;
        drive.done_reading.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }

    /// Makes the next shared final read, or sleeps briefly if none is queued.
    async fn read_shared(&mut self, drive: &Drive) -> Result<(), RecordError> {
        let Some(read) = drive.final_reads.take() else {
            tokio::time::sleep(Duration::from_millis(IDLE_POLL_MS)).await;
            return Ok(());
        };
        if !read.prepare(&mut *self.client) {
            drive.final_reads.refused();
            return Ok(());
        }
        let outcome = self.operate(drive, read.invocation()).await?;
        self.client.keep_to(None, false);
        drive.final_reads.done(read, drive.workload, &outcome);
        Ok(())
    }

    /// Draws the next supported operation. Gives up after `DRAWS_MAX` draws.
    fn draw(&mut self, drive: &Drive) -> Option<workloads::Invocation> {
        let drawn = (0..DRAWS_MAX).map(|_| self.generator.next(&self.context));
        let has = |f: &str| !drive.lacking.contains(&f) && self.client.has(f);
        let mut drawn = drawn.filter(|drawn| has(&drawn.f));
        drawn.next()
    }

    /// Runs one operation and records its invocation and completion. An unknown outcome retires the
    /// process, and the client continues under a new process number.
    async fn operate(
        &mut self,
        drive: &Drive,
        invocation: &workloads::Invocation,
    ) -> Result<workloads::Outcome, RecordError> {
        let process = self.process.get();
        let _begun: Point = drive.recorder.invoke(Invocation {
            process,
            f: invocation.f.clone(),
            key: invocation.key.clone(),
            value: invocation.value.clone(),
            node: None,
        })?;
        let completion = self.client.invoke(invocation).await;
        let (outcome, value, count) = match &completion.outcome {
            workloads::Outcome::Ok(value) => {
                let reads_or_writes = match drive.workload.is_read(invocation) {
                    true => &drive.tally.ok_reads,
                    false => &drive.tally.ok_writes,
                };
                (Outcome::Ok, value.clone(), reads_or_writes)
            }
            workloads::Outcome::Fail => (Outcome::Fail, histories::Value::Nil, &drive.tally.fail),
            workloads::Outcome::Info => (Outcome::Info, histories::Value::Nil, &drive.tally.info),
        };
        let recorded = Completion {
            process,
            f: invocation.f.clone(),
            key: invocation.key.clone(),
            outcome,
            value,
            node: completion.node,
            error: completion.error.clone(),
            path: completion.path,
        };
        let position = self.client.position();
        drive.recorder.complete_at(recorded, position)?;
        count.fetch_add(1, Ordering::Relaxed);
        if !drive.tally.has_served() && !drive.workload.is_read(invocation) {
            drive.tally.note_refusal(completion.error.clone());
        }
        self.note_doubt(drive, invocation, outcome);
        self.generator.observe(invocation, &completion.outcome);
        if let Some(error) = &completion.error {
            self.generator.observe_error(invocation, error);
        }
        if outcome == Outcome::Info {
            self.process.set(process + u64::from(drive.clients));
            self.client.open(self.process.get());
        }
        Ok(completion.outcome)
    }

    /// Remembers a key whose change may not have reached every node.
    fn note_doubt(&self, drive: &Drive, invocation: &workloads::Invocation, outcome: Outcome) {
        let is_change = !drive.workload.is_read(invocation);
        let doubt = match outcome {
            Outcome::Info => Doubt::Unknown,
            Outcome::Ok if drive.disturbed.load(Ordering::Relaxed) => Doubt::Disturbed,
            _ => return,
        };
        if let Some(key) = invocation.key.as_ref().filter(|_| is_change) {
            drive.doubts.add(key, doubt);
        }
    }
}

/// One client's open-loop arrival times, an independent Poisson process.
struct Arrivals {
    stream: Stream,
    next: Instant,
    mean_ns: u64,
}

impl Arrivals {
    fn new(drive: &Drive, number: u32) -> Option<Self> {
        (drive.rate_per_1000_s > 0).then(|| {
            let mean_ns = 1_000_000_000_000 * u64::from(drive.clients) / drive.rate_per_1000_s;
            let mut stream = Stream::new(drive.seed, Purpose::Arrivals, number);
            let first = Duration::from_nanos(stream.exponential(mean_ns));
            Arrivals {
                stream,
                next: Instant::now() + first,
                mean_ns,
            }
        })
    }

    /// Waits for the next arrival, unless it is overdue. Returns `false` if the run reaches a phase
    /// without generated operations first.
    async fn wait(&mut self, signal: &Signal, client: &mut dyn Client) -> bool {
        while Instant::now() < self.next {
            match signal.phase() {
                Phase::Drive | Phase::Heal => {}
                Phase::Recover => self.next = self.next.min(Instant::now() + RECOVERY_GAP_MAX),
                _ => return false,
            }
            client.idle().await;
            let next_poll = Instant::now() + Duration::from_millis(POLL_MS);
            if self.next <= next_poll {
                sleep_until(self.next).await
            } else {
                sleep_until(next_poll).await
            }
        }
        self.next += Duration::from_nanos(self.stream.exponential(self.mean_ns));
        true
    }
}
