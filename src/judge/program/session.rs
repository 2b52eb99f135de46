//! Asks a model program in batches, within the limits of a check.

use std::sync::OnceLock;
use std::time::{Duration, Instant};

use basics::{Error, Result};
use checkers::{Cancel, Interval, Limits, Proposal};
use histories::{Operation, Value};
use parking_lot::{Condvar, Mutex, MutexGuard};

use super::answers::{Answers, CallId, Question, sorted};
use super::process::Process;
use super::protocol::brief;
use super::search::Search;
use crate::plan::model_program::{HOW_TO_NAME, ModelProgram};

/// How many keys are searched at once. They mostly wait, and their questions travel together.
pub(super) const SEARCHES_AT_ONCE: usize = 32;

/// Questions are written out in pieces of about this size.
const PIECE_BYTES: usize = 1 << 20;
/// How many questions of a whole check are asked again.
const SAMPLE_QUESTIONS: usize = 1_000;
/// The fractions of the time limit that an answer may take. A slow one includes the program's start,
/// or its search.
const ANSWER_PARTS: u32 = 6;
const SLOW_ANSWER_PARTS: u32 = 2;
const ANSWER_TIME_MIN: Duration = Duration::from_secs(1);
/// How often the limits are checked while the program is silent.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Why a session asks no more.
#[derive(Debug)]
pub(in crate::judge) enum Stop {
    Failed(Error),
    Time,
    Memory,
    Cancelled,
}

impl Stop {
    pub(crate) fn to_error(&self) -> Error {
        let reached = |limit: &str| {
            Error::failed(format!(
                "the {limit} limit was reached while asking the model program"
            ))
            .with_hint(format!(
                "try a higher --check-{limit}, or let the program name keys and reads"
            ))
        };
        match self {
            Stop::Failed(error) => error.clone(),
            Stop::Time => reached("time"),
            Stop::Memory => reached("memory"),
            Stop::Cancelled => Error::failed("the check was cancelled"),
        }
    }
}

/// One process of a program, and its answers.
#[derive(Debug)]
pub(in crate::judge) struct Session {
    command: String,
    process: Mutex<Process>,
    answers: Mutex<Answers>,
    queue: Mutex<Queue>,
    batch_ended: Condvar,
    limits: Limits,
    deadline: OnceLock<Instant>,
    stop: OnceLock<Stop>,
    /// The caller's handle. It hears of a violation only once the answers are confirmed.
    caller: Cancel,
    searches: Cancel,
}

/// The questions that wait for the batch under way.
#[derive(Debug, Default)]
struct Queue {
    waiting: Vec<Question>,
    begun: u64,
    ended: u64,
    questions: usize,
}

impl Session {
    /// Starts the program. The first question will be for its initial state.
    pub(crate) fn start(program: &ModelProgram, limits: &Limits, cancel: &Cancel) -> Result<Self> {
        let process = Process::start(program).map_err(|why| {
            Error::usage(format!("the model program `{program}` does not start"))
                .with_source(why)
                .with_hint(HOW_TO_NAME)
        })?;
        Ok(Session {
            command: program.to_string(),
            process: Mutex::new(process),
            answers: Mutex::default(),
            queue: Mutex::new(Queue {
                waiting: vec![Question::Init],
                ..Queue::default()
            }),
            batch_ended: Condvar::new(),
            limits: *limits,
            deadline: OnceLock::new(),
            stop: OnceLock::new(),
            caller: cancel.clone(),
            searches: Cancel::new(),
        })
    }

    /// Sets the time after which the session stops.
    pub(crate) fn end_within(&self, time: Duration) {
        if let Some(deadline) = Instant::now().checked_add(time) {
            let _ = self.deadline.set(deadline);
        }
    }

    /// Returns why the session has stopped. From then on, its model says nothing true.
    pub(crate) fn stopped(&self) -> Option<&Stop> {
        self.stop.get()
    }

    /// Returns the error of a program that has failed, as opposed to reaching a limit.
    pub(crate) fn failure(&self) -> Option<Error> {
        let stop = self.stopped().filter(|it| matches!(it, Stop::Failed(_)));
        stop.map(Stop::to_error)
    }

    /// Returns the handle that is cancelled when the session stops.
    pub(super) fn searches(&self) -> &Cancel {
        &self.searches
    }

    pub(super) fn answers(&self) -> MutexGuard<'_, Answers> {
        self.answers.lock()
    }

    /// Asks about the operations that the program has not seen. The model knows no others.
    pub(super) fn describe(&self, operations: impl Iterator<Item = Operation>) {
        let operations = operations.take_while(|_| self.goes_on());
        let questions = operations.filter_map(|it| self.answers().add(&it));
        self.ask(questions.collect());
    }

    /// Returns what the program's own search makes of each part, if it has one.
    pub(super) fn search(&self, parts: &[Vec<Interval<CallId>>]) -> Vec<Proposal> {
        let Some(search) = Search::new(&self.answers(), parts, &self.limits) else {
            return Vec::new();
        };
        self.answers().search = search;
        self.ask(vec![Question::Search]);
        self.answers().search.proposals.clone()
    }

    /// Repeats all questions about a part that has no linearization, and then counts it as refuted.
    pub(super) fn confirm(&self, part: Option<&Value>) {
        let answers = self.answers();
        if answers.refuted.iter().any(|it| it.as_ref() == part) {
            return;
        }
        let calls = answers.calls().enumerate();
        let calls = calls.filter(|(_, call)| part.is_none() || call.about.key.as_ref() == part);
        let questions = calls.flat_map(|(id, _)| answers.asked_about(id)).collect();
        drop(answers);
        self.repeat(questions);
        if self.stopped().is_none() {
            self.answers().refuted.push(part.cloned());
            self.caller.note_violation();
        }
    }

    /// Repeats an even sample of all questions, and every one about these operations.
    pub(super) fn repeat_sample_and<'a>(&self, operations: impl Iterator<Item = &'a Operation>) {
        let mut answers = self.answers();
        let calls = sorted(operations.filter_map(|it| answers.call_of(it)).collect());
        let all = || (0..answers.calls().count()).flat_map(|id| answers.asked_about(id));
        let sample = all().step_by(all().count().div_ceil(SAMPLE_QUESTIONS).max(1));
        let own = calls.iter().flat_map(|id| answers.asked_about(*id));
        let questions = sample.chain(own).collect();
        drop(answers);
        self.repeat(questions);
    }

    /// Asks in reverse, which exposes a program that keeps a state of its own. The last question
    /// has an answer of another form, and so exposes a surplus line.
    fn repeat(&self, mut questions: Vec<Question>) {
        questions.reverse();
        questions.push(Question::Init);
        self.ask(questions);
    }

    /// Returns once the questions are answered or the session has stopped. What other threads ask
    /// during one batch goes into the next.
    pub(super) fn ask(&self, questions: Vec<Question>) {
        let mut queue = self.queue.lock();
        queue.waiting.extend(questions);
        let own = queue.begun + u64::from(!queue.waiting.is_empty());
        while queue.ended < own {
            if queue.ended < queue.begun {
                self.batch_ended.wait(&mut queue);
                continue;
            }
            let batch = std::mem::take(&mut queue.waiting);
            queue.begun += 1;
            queue.questions += batch.len();
            MutexGuard::unlocked(&mut queue, || self.exchange(&batch));
            queue.ended += 1;
            self.batch_ended.notify_all();
        }
    }

    fn exchange(&self, batch: &[Question]) {
        let (process, mut sent) = (&mut *self.process.lock(), 0);
        for (number, &question) in batch.iter().enumerate() {
            if sent == number {
                let (answers, mut piece) = (self.answers(), String::new());
                while sent < batch.len() && piece.len() < PIECE_BYTES {
                    answers.write(batch[sent], &mut piece);
                    sent += 1;
                }
                process.send(piece);
            }
            let line = match self.await_line(process, question) {
                Ok(Some(line)) => line,
                Ok(None) => return,
                Err(why) => return self.fail(process, &why, question, None),
            };
            let mut taken = self.answers().take(question, &line);
            if taken.is_ok() && number + 1 == sent && process.is_ahead() {
                taken = Err(Error::failed("it wrote more lines than it was asked for"));
            }
            if let Err(why) = taken {
                return self.fail(process, &why, question, Some(&line));
            }
        }
    }

    /// Returns the next line, or `None` if the session has stopped.
    fn await_line(&self, process: &mut Process, question: Question) -> Result<Option<Vec<u8>>> {
        if self.stopped().is_none()
            && let Some(line) = process.buffered_line()
        {
            return Ok(Some(line));
        }
        let parts = match self.answers().initial.is_empty() || matches!(question, Question::Search)
        {
            true => SLOW_ANSWER_PARTS,
            false => ANSWER_PARTS,
        };
        let patience = (Duration::from_millis(self.limits.time_ms) / parts).max(ANSWER_TIME_MIN);
        let begin = Instant::now();
        while self.goes_on() {
            if let Some(line) = process.next_line(POLL_INTERVAL)? {
                return Ok(Some(line));
            }
            if begin.elapsed() > patience {
                let seconds = patience.as_secs_f64();
                return Err(
                    Error::failed(format!("it gave no answer within {seconds:.1} s")).with_hint(
                        "end each answer with a newline, and flush it; \
                         a slow program needs a higher --check-time",
                    ),
                );
            }
        }
        Ok(None)
    }

    /// Stops the session if it has reached a limit. Returns whether it goes on.
    pub(super) fn goes_on(&self) -> bool {
        if self.caller.is_cancelled() {
            self.stop(Stop::Cancelled);
        } else if self.deadline.get().is_some_and(|it| Instant::now() > *it) {
            self.stop(Stop::Time);
        } else if self.answers().bytes as u64 > self.limits.memory_bytes {
            self.stop(Stop::Memory);
        }
        self.stopped().is_none()
    }

    fn stop(&self, why: Stop) {
        let _ = self.stop.set(why);
        self.searches.cancel();
    }

    fn fail(&self, process: &mut Process, why: &Error, question: Question, line: Option<&[u8]>) {
        let mut asked = String::new();
        self.answers().write(question, &mut asked);
        let mut text = format!("the model program `{}` failed: {why}", self.command);
        let mut quote = |label: &str, line: &str| text += &format!("\n  {label}: {}", brief(line));
        quote("question", &asked);
        if let Some(operation) = self.answers().operation_behind(question) {
            quote("operation", &operation);
        }
        if let Some(line) = line {
            quote("answer", &String::from_utf8_lossy(line));
        }
        (process.last_words().iter()).for_each(|line| quote("stderr", line));
        self.stop(Stop::Failed(Error::failed(text)));
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        let Queue {
            questions, ended, ..
        } = self.queue.get_mut();
        let bytes = self.process.get_mut().bytes_sent;
        tracing::info!(
            questions,
            bytes,
            round_trips = ended,
            "asked the model program"
        );
    }
}
