//! What one client does in each phase of a run.

use std::sync::atomic::Ordering;
use std::time::Duration;

use histories::{Completion, Invocation, Outcome, RecordError};
use tokio::time::Instant;
use workloads::{Client, Context, Generator, Offer};

use super::answers::Reply;
use super::arrivals::Arrivals;
use super::back_off::BackOff;
use super::final_reads::{ATTEMPTS_MAX, Doubt};
use super::rations::Granted;
use super::sides::{Sides, Turns};
use super::{Clients, Milestones};
use crate::run::phase::Phase;

/// How often an idle client checks for final reads.
const IDLE_POLL_MS: u64 = 5;
/// The longest pause of a client after a final read that failed.
const RETRY_PAUSE_MAX_MS: u64 = 500;

/// The maximum number of consecutive draws of unsupported operations.
const DRAWS_MAX: u32 = 10_000;
/// How many operations in a row a client leaves out when it needs one of a certain sort.
const SKIPPED_MAX: usize = 20;

/// One client: its process, its generator, its connection.
pub(super) struct ClientLoop {
    process: u64,
    pub client: Box<dyn Client>,
    generator: Box<dyn Generator>,
    context: Context,
    /// What it may send. It is known once the client is ready.
    offer: Offer,
    /// Whether it has completed its last generated operation.
    is_resting: bool,
    /// Whether it has made its own final reads.
    is_done_reading: bool,
    /// How long it waited after its last final read.
    pause_ms: u64,
    turns: Turns,
    /// Whether its last operation went to a node whose answer is awaited.
    has_called: bool,
}

impl ClientLoop {
    pub(super) fn new(all: &Clients<'_>, number: u32) -> Self {
        let client = all.load.factory.client(number);
        let context = Context {
            client: number,
            clients: all.count,
            keys: all.load.keys.clone(),
        };
        let mut generator = all.load.generator(all.plan.seed, &context);
        generator.set_mix(all.plan.workload.mix);
        ClientLoop {
            process: all.first_process.load(Ordering::Relaxed) + u64::from(number),
            generator,
            client,
            context,
            offer: Offer::default(),
            is_resting: false,
            is_done_reading: false,
            pause_ms: 0,
            turns: Turns::default(),
            has_called: false,
        }
    }

    /// Opens the client and waits until it can take its first operation.
    pub(super) async fn get_ready(&mut self, all: &Clients<'_>) {
        self.client.open(self.process);
        self.client.get_ready().await;
        self.offer = all.load.offer_of(&*self.client);
        self.generator.set_offer(&self.offer);
    }

    pub(super) async fn run(
        mut self,
        all: &Clients<'_>,
        milestones: &Milestones,
    ) -> Result<(), RecordError> {
        let mut arrivals = Arrivals::new(all.plan, all.count, self.context.client);
        let mut back_off = BackOff::new(self.context.client);
        let served = || all.tally.ok_writes.load(Ordering::Relaxed);
        let (mut is_stuck, mut renewed) = (false, 0);
        loop {
            match all.signal.phase() {
                _ if all.are_rationed() => {
                    self.take_ration(all).await?;
                    arrivals.iter_mut().for_each(Arrivals::skip_overdue);
                }
                Phase::Main | Phase::Heal | Phase::Recover => {
                    let reread = all.rereads.lock().pop();
                    if let Some(read) = reread {
                        self.operate(all, &read).await?;
                        continue;
                    }
                    let is_preloading = all.is_preloading.load(Ordering::Relaxed);
                    if is_preloading {
                        arrivals.iter_mut().for_each(Arrivals::skip_overdue);
                    } else if let Some(arrivals) = &mut arrivals
                        && !arrivals.wait(all, &mut *self.client).await
                    {
                        continue;
                    }
                    if !self.sit_out(all, || all.is_held()).await || all.are_rationed() {
                        continue;
                    }
                    let renewals = all.renewals.load(Ordering::Relaxed);
                    if std::mem::replace(&mut renewed, renewals) < renewals {
                        self.retire_process(all);
                    }
                    let drawn = match std::mem::take(&mut is_stuck) || is_preloading {
                        // Operations that time out are few, and the check of liveness needs each node
                        // to be asked for updates.
                        true => {
                            self.draw_fitting(|drawn| !all.load.workload.is_read(drawn))
                                .await
                        }
                        false => self.draw().await,
                    };
                    let Some(invocation) = drawn else {
                        // The final reads must not wait for this client.
                        self.rest(all);
                        all.done_reading.fetch_add(1, Ordering::Relaxed);
                        return Ok(());
                    };
                    let recovering = all.signal.phase() == Phase::Recover;
                    let begun = Instant::now();
                    let outcome = self.operate_on_a_side(all, &invocation).await?;
                    if recovering
                        && matches!(outcome, workloads::Outcome::Ok(_))
                        && !all.load.workload.is_read(&invocation)
                    {
                        // Only the first success is awaited.
                        let _ = milestones.recovered.send(());
                    }
                    let count = served();
                    if let Some(until) = back_off.observe(count, begun, Instant::now())
                        && matches!(outcome, workloads::Outcome::Info)
                        // Maelstrom's clients keep their rate.
                        && all.plan.maelstrom.is_none()
                    {
                        is_stuck = true;
                        self.sit_out(all, || {
                            Instant::now() < until && served() == count && !all.are_rationed()
                        })
                        .await;
                    }
                }
                Phase::Rest if all.final_reads.has_samples() => self.read_shared(all).await?,
                Phase::Rest => {
                    self.rest(all);
                    tokio::time::sleep(Duration::from_millis(IDLE_POLL_MS)).await;
                }
                Phase::FinalReads if !self.is_done_reading => self.read_own(all).await?,
                Phase::FinalReads => self.read_shared(all).await?,
                Phase::Over => return Ok(()),
            }
        }
    }

    /// Makes an operation that a fault asks for, or waits a while for one.
    async fn take_ration(&mut self, all: &Clients<'_>) -> Result<(), RecordError> {
        let Some(Granted { node, is_read }) = all.rations.take() else {
            all.polls.next(&mut *self.client).await;
            return Ok(());
        };
        // An optional one, such as compare-and-set, often changes nothing, so its loss would not show.
        let fits = |drawn: &workloads::Invocation| {
            all.load.workload.is_read(drawn) == is_read
                && !all.load.workload.optional().contains(&&*drawn.f)
        };
        if let Some(invocation) = self.draw_fitting(fits).await {
            let is_kept = node.is_some_and(|node| self.client.keep_to(Some(&node), false));
            self.operate(all, &invocation).await?;
            if is_kept {
                self.client.keep_to(None, false);
            }
        }
        Ok(())
    }

    /// Waits while `is_out`. Returns `false` if generated operations end first.
    async fn sit_out(&mut self, all: &Clients<'_>, is_out: impl Fn() -> bool) -> bool {
        while is_out() {
            if all.signal.phase() >= Phase::Rest {
                return false;
            }
            self.client.idle().await;
            tokio::time::sleep(Duration::from_millis(IDLE_POLL_MS)).await;
        }
        true
    }

    /// Counts this client as idle, once. It generates no more operations.
    fn rest(&mut self, all: &Clients<'_>) {
        if !std::mem::replace(&mut self.is_resting, true) {
            // Relaxed is enough: this counter orders no other memory.
            all.resting.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Makes this client's next own final read. If every attempt fails, skips the rest.
    async fn read_own(&mut self, all: &Clients<'_>) -> Result<(), RecordError> {
        if let Some(read) = self.generator.next_final(&self.context) {
            let mut error = None;
            for _ in (0..ATTEMPTS_MAX).take_while(|_| all.signal.phase() < Phase::Over) {
                let completion = self.operate(all, &read).await?;
                if let workloads::Outcome::Ok(_) = completion.outcome {
                    return Ok(());
                }
                error = completion.error;
            }
            all.own_read_error
                .get_or_init(|| error.unwrap_or_else(|| "no answer".into()));
        }
        self.is_done_reading = true;
        all.done_reading.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }

    /// Makes the next shared final read, or sleeps briefly if none is queued.
    async fn read_shared(&mut self, all: &Clients<'_>) -> Result<(), RecordError> {
        let Some(read) = all.final_reads.take() else {
            tokio::time::sleep(Duration::from_millis(IDLE_POLL_MS)).await;
            return Ok(());
        };
        if !read.prepare(&mut *self.client) {
            all.final_reads.refused();
            return Ok(());
        }
        let completion = match read.is_recorded() {
            true => self.operate(all, read.invocation()).await?,
            false => self.client.invoke(read.invocation()).await,
        };
        if !read.is_recorded() && completion.outcome == workloads::Outcome::Info {
            self.retire_process(all);
        }
        self.client.keep_to(None, false);
        let has_failed =
            read.is_required() && !matches!(completion.outcome, workloads::Outcome::Ok(_));
        all.final_reads.done(read, all.load.workload, &completion);
        // This client's node may refuse all reads. A growing pause gives every other client a turn.
        self.pause_ms = if has_failed {
            (2 * self.pause_ms).clamp(2 * IDLE_POLL_MS, RETRY_PAUSE_MAX_MS)
        } else {
            0
        };
        let until = Instant::now() + Duration::from_millis(self.pause_ms);
        while Instant::now() < until && !all.final_reads.are_over() {
            tokio::time::sleep(Duration::from_millis(IDLE_POLL_MS)).await;
        }
        Ok(())
    }

    /// Draws an operation that fits, unless the workload hardly has any.
    async fn draw_fitting(
        &mut self,
        fits: impl Fn(&workloads::Invocation) -> bool,
    ) -> Option<workloads::Invocation> {
        let mut drawn = self.draw().await?;
        for _ in 0..SKIPPED_MAX {
            if !fits(&drawn) {
                drawn = self.draw().await?;
            }
        }
        Some(drawn)
    }

    /// Draws the next supported operation. Gives up after `DRAWS_MAX` draws.
    async fn draw(&mut self) -> Option<workloads::Invocation> {
        for _ in 0..DRAWS_MAX {
            let drawn =
                workloads::next_operation(&mut *self.generator, &mut *self.client, &self.context)
                    .await?;
            if self.offer.has(&drawn.f) && self.client.has(&drawn.f) {
                return Some(drawn);
            }
        }
        None
    }

    /// Runs a generated operation, at the node that a partition's `targets_get` asks for or whose answer
    /// is awaited, if any.
    async fn operate_on_a_side(
        &mut self,
        all: &Clients<'_>,
        invocation: &workloads::Invocation,
    ) -> Result<workloads::Outcome, RecordError> {
        let choose = |sides: &Sides| {
            self.turns.choose(
                sides,
                self.context.client,
                all.load.workload.is_read(invocation),
            )
        };
        let choice = all.sides.lock().as_ref().and_then(choose);
        let choice = choice.filter(|choice| self.client.keep_to(Some(&choice.node), false));
        // Every other operation is left alone, or a node that hangs would hold up all clients.
        let workload = all.load.workload;
        let is_harmless = workload.is_read(invocation)
            && (workload.has_pure_reads() || invocation.is_read_only_txn());
        self.has_called = choice.is_none()
            && !self.has_called
            && (all.are_steered || is_harmless)
            && (all.answers.take_wanted()).is_some_and(|it| self.client.keep_to(Some(&it), false));
        all.in_flight.fetch_add(1, Ordering::Relaxed);
        let outcome = self.operate(all, invocation).await?.outcome;
        all.in_flight.fetch_sub(1, Ordering::Relaxed);
        if self.has_called {
            self.client.keep_to(None, false);
        }
        if let Some(choice) = choice {
            self.client.keep_to(None, false);
            if !matches!(outcome, workloads::Outcome::Ok(_)) {
                self.turns.move_on(&choice);
            }
        }
        Ok(outcome)
    }

    /// Runs one operation and records its invocation and completion. An unknown outcome retires the
    /// process, and the client continues under a new process number.
    async fn operate(
        &mut self,
        all: &Clients<'_>,
        invocation: &workloads::Invocation,
    ) -> Result<workloads::Completion, RecordError> {
        let process = self.process;
        all.recorder.invoke(Invocation {
            process,
            f: invocation.f.clone(),
            key: invocation.key.clone(),
            value: invocation.value.clone(),
            node: None,
        })?;
        let (round, begun) = (all.answers.round(), Instant::now());
        let mut completion = self.client.invoke(invocation).await;
        let reply = if self.client.was_redirected() {
            Reply::Redirect
        } else if begun.elapsed() < Duration::from_millis(all.plan.workload.timeout_ms) {
            Reply::Prompt
        } else {
            Reply::TimedOut
        };
        all.answers.observe(round, &completion, reply);
        let is_read = all.load.workload.is_read(invocation);
        let (outcome, value, count) = match &completion.outcome {
            workloads::Outcome::Ok(value) => {
                let reads_or_writes = match is_read {
                    true => &all.tally.ok_reads,
                    false => &all.tally.ok_writes,
                };
                (Outcome::Ok, value.clone(), reads_or_writes)
            }
            workloads::Outcome::Fail => (Outcome::Fail, histories::Value::Nil, &all.tally.fail),
            workloads::Outcome::Info => (Outcome::Info, histories::Value::Nil, &all.tally.info),
        };
        if !is_read && outcome != Outcome::Ok {
            all.tally.note_failed(&completion);
        } else if !is_read
            && value != false.into()
            && let Some(node) = &completion.node
        {
            all.tally.note_taken(node);
        }
        let recorded = Completion {
            process,
            f: invocation.f.clone(),
            key: invocation.key.clone(),
            outcome,
            value,
            node: completion.node.take(),
            error: completion.error.clone(),
            path: std::mem::take(&mut completion.path),
        };
        let mut position = self.client.position();
        if !all.load.workload.has_positions() {
            (position.change, position.as_of) = (None, None);
        }
        all.recorder.complete_at(recorded, position)?;
        count.fetch_add(1, Ordering::Relaxed);
        if outcome == Outcome::Ok {
            all.signal.announce_operation();
        }
        if !is_read {
            if !all.tally.has_served() {
                all.tally.note_refusal(completion.error.clone());
            }
            self.note_doubt(all, invocation, outcome);
            if let (workloads::Outcome::Ok(result), Some(key)) =
                (&completion.outcome, &invocation.key)
                && *result != false.into()
            {
                all.first_key.get_or_init(|| key.clone());
            }
        }
        self.generator.observe(invocation, &completion.outcome);
        if let Some(error) = &completion.error {
            self.generator.observe_error(invocation, error);
        }
        if outcome == Outcome::Info {
            self.retire_process(all);
        }
        Ok(completion)
    }

    fn retire_process(&mut self, all: &Clients<'_>) {
        self.process += u64::from(all.count);
        self.client.open(self.process);
    }

    /// Remembers a key whose change may not have reached every node.
    fn note_doubt(&self, all: &Clients<'_>, invocation: &workloads::Invocation, outcome: Outcome) {
        let doubt = match outcome {
            Outcome::Info => Doubt::Unknown,
            Outcome::Ok if all.disturbed.load(Ordering::Relaxed) => Doubt::Disturbed,
            _ => return,
        };
        if let Some(key) = &invocation.key {
            all.doubts.add(key, doubt);
        }
    }
}
