//! Moves through a recorded run in both directions.
//!
//! Without hardware counters, an instruction has no number. So a [`Position`] is a slice and the way
//! from its start, such as "to this breakpoint, to it again, and three instructions more".

use std::fs::File;

use basics::{Error, Result};
use serde::de::DeserializeOwned;

use super::protocol::{Halt, Link, Order, Reason, Run, Scope, Thread, Trap};
use crate::record::Stopped;

/// After so many single steps, the user can interrupt.
const STEPS_PER_ORDER: u64 = 5_000;

/// Makes the replays of one run, one at a time.
pub trait Replays {
    /// Starts a replay, once the socket of the last is closed. Returns the socket to its supervisor.
    fn start(&self) -> Result<File>;

    /// Waits for the replay to end. Returns the number of its steps if they are the original's.
    fn finish(&self) -> Result<u64>;

    /// Returns whether the user has asked to end the command.
    fn is_cancelled(&self) -> bool;
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Position {
    slice: u64,
    moves: Vec<Move>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Move {
    To(Trap),
    Instructions(u64),
}

impl Position {
    pub(super) fn before(slice: u64) -> Self {
        Position {
            slice,
            moves: Vec::new(),
        }
    }

    pub(super) fn slice(&self) -> u64 {
        self.slice
    }

    fn follow(&mut self, halt: &Halt) {
        if halt.slice != self.slice {
            *self = Position::before(halt.slice);
        }
        let trap = match &halt.reason {
            Reason::Trapped(traps) => traps.first().filter(|_| halt.stepped == 0),
            Reason::Crash(_) => Some(&Trap::Crash),
            _ => return,
        };
        self.moves
            .extend((halt.stepped > 0).then_some(Move::Instructions(halt.stepped)));
        self.moves.extend(trap.copied().map(Move::To));
    }

    /// Takes back the last instruction, if it was reached by single steps.
    fn undo_last(&mut self) {
        if let Some(Move::Instructions(count @ 2..)) = self.moves.pop() {
            self.moves.push(Move::Instructions(count - 1));
        }
    }
}

impl Halt {
    /// Says its time, for people.
    pub fn when(&self) -> String {
        self.time_ns
            .map_or("before the history begins".to_owned(), |ns| {
                format!("at {:.6} s", ns as f64 / 1e9)
            })
    }

    pub(super) fn traps(&self) -> &[Trap] {
        match &self.reason {
            Reason::Trapped(traps) => traps,
            Reason::Crash(_) => &[Trap::Crash],
            _ => &[],
        }
    }
}

/// Why a movement did not arrive.
#[derive(Debug)]
pub enum Aborted {
    /// The user pressed Ctrl-C in gdb.
    Interrupted,
    /// The run ended first, with so many steps, which were the original's.
    Ended(u64),
    Failed(Error),
}

impl From<Error> for Aborted {
    fn from(error: Error) -> Self {
        Aborted::Failed(error)
    }
}

impl From<Aborted> for Error {
    fn from(aborted: Aborted) -> Self {
        match aborted {
            Aborted::Interrupted => Error::failed("the replay was interrupted"),
            Aborted::Ended(_) => Error::failed("the replay ended too early"),
            Aborted::Failed(error) => error,
        }
    }
}

/// A replay that stands still between calls.
pub struct Timeline<'a> {
    pub scope: Scope,
    pub(super) replays: &'a dyn Replays,
    pub(super) is_interrupted: Box<dyn Fn() -> bool>,
    /// `None` until a replay is started, and after its end.
    link: Option<Link>,
    position: Position,
    halt: Halt,
}

impl<'a> Timeline<'a> {
    /// Halts a replay before its first slice.
    pub fn begin(replays: &'a dyn Replays) -> Result<Self> {
        let halt = Halt {
            slice: 0,
            time_ns: None,
            thread: Thread::default(),
            stepped: 0,
            reason: Reason::Reached,
        };
        let mut timeline = Timeline {
            scope: Scope::default(),
            replays,
            is_interrupted: Box::new(|| false),
            link: None,
            position: Position::default(),
            halt,
        };
        timeline.restart().map(|()| timeline)
    }

    pub fn halt(&self) -> &Halt {
        &self.halt
    }

    pub fn position(&self) -> &Position {
        &self.position
    }

    /// Returns the threads of all programs, the oldest first.
    pub fn threads(&mut self) -> Result<Vec<Thread>> {
        self.ask(&Order::Threads)
    }

    /// Leaves the nodes stopped but untraced, until this is dropped. They cannot run on.
    pub fn leave(&mut self) -> Result<Vec<Stopped>> {
        self.ask(&Order::Leave)
    }

    /// Runs to the end. Returns the number of steps if all were the original's.
    pub fn finish(mut self) -> Result<u64> {
        loop {
            match self.run(&Run::default()) {
                Ok(_) => {}
                Err(Aborted::Ended(steps)) => return Ok(steps),
                Err(other) => return Err(other.into()),
            }
        }
    }

    pub fn run(&mut self, run: &Run) -> Result<&Halt, Aborted> {
        self.run_in(self.scope.clone(), run).map(|()| &self.halt)
    }

    pub fn seek(&mut self, goal: &Position) -> Result<(), Aborted> {
        if self.link.is_none() || goal.slice <= self.position.slice && *goal != self.position {
            self.restart()?;
        }
        match *goal == self.position {
            true => Ok(()),
            false => self.advance(goal, &[], &mut |_| {}),
        }
    }

    /// Goes back to where one of these traps last fired, and returns it. For a watchpoint that is
    /// just before the access. Without any, it goes to the first slice of the scope.
    pub(super) fn continue_backward(&mut self, traps: &[Trap]) -> Result<Option<Trap>, Aborted> {
        // Only the last two halts matter, since the very last may be where the search began.
        let mut hits: Vec<(Position, Vec<Trap>)> = Vec::new();
        let origin = self.position.clone();
        self.restart()?;
        self.advance(&origin, traps, &mut |timeline| {
            let thread = &timeline.halt.thread;
            let mut fired = timeline.halt.traps().to_vec();
            fired.retain(|trap| {
                traps.contains(trap) && timeline.scope.covers(&thread.host, &thread.program)
            });
            if !fired.is_empty() {
                hits.drain(..hits.len().saturating_sub(1));
                hits.push((timeline.position.clone(), fired));
            }
        })?;
        let hits = hits
            .iter()
            .flat_map(|(position, fired)| fired.iter().map(move |trap| (position, *trap)));
        let is_past = |(position, trap): &(&Position, Trap)| {
            **position != self.position || matches!(trap, Trap::Watchpoint { .. })
        };
        let last = hits.rev().find(is_past);
        match last {
            Some((position, Trap::Watchpoint { .. })) => self.seek_before(position.clone())?,
            Some((position, _)) => self.seek(position)?,
            None => {
                self.restart()?;
                self.run(&Run {
                    until_scope: true,
                    ..Run::default()
                })?;
            }
        }
        Ok(last.map(|(_, trap)| trap))
    }

    /// Goes back to before a thread's last instruction. Returns `false` if it has executed none.
    pub(super) fn step_backward(&mut self, id: i32) -> Result<bool, Aborted> {
        if self.halt.thread.id == id && !self.position.moves.is_empty() {
            return self.seek_before(self.position.clone()).map(|()| true);
        }
        let thread = self.threads()?.into_iter().find(|thread| thread.id == id);
        let mut earlier = thread.and_then(|thread| thread.last_slice);
        while let Some(slice) = earlier {
            self.seek(&Position::before(slice))?;
            earlier = self.halt.thread.last_slice;
            let mut count = 0;
            while self.halt.slice == slice {
                self.run_in_slice(Vec::new(), STEPS_PER_ORDER)?;
                count += self.halt.stepped;
            }
            if count > 0 {
                let moves = vec![Move::Instructions(count)];
                return self.seek(&Position { slice, moves }).map(|()| true);
            }
        }
        Ok(false)
    }

    /// Goes to one instruction before a position within a slice.
    fn seek_before(&mut self, mut position: Position) -> Result<(), Aborted> {
        if let Some(Move::To(trap)) = position.moves.pop_if(|last| matches!(last, Move::To(_))) {
            self.seek(&position)?;
            loop {
                self.run_in_slice(vec![trap], STEPS_PER_ORDER)?;
                self.expect_slice(position.slice)?;
                if self.halt.traps().contains(&trap) {
                    break;
                }
            }
            position = self.position.clone();
        }
        position.undo_last();
        self.seek(&position)
    }

    /// Goes forward from an earlier slice. Also halts at the `observed` traps, and tells of each halt.
    fn advance(
        &mut self,
        goal: &Position,
        observed: &[Trap],
        on_halt: &mut dyn FnMut(&Self),
    ) -> Result<(), Aborted> {
        let run = Run {
            traps: observed.to_vec(),
            until_slice: Some(goal.slice),
            ..Run::default()
        };
        while self.halt.slice < goal.slice {
            self.run(&run)?;
            on_halt(self);
        }
        for next in &goal.moves {
            let (trap, mut left) = match *next {
                Move::To(trap) => (Some(trap), 0),
                Move::Instructions(count) => (None, count),
            };
            loop {
                let traps = observed
                    .iter()
                    .copied()
                    .chain(trap.filter(|trap| !observed.contains(trap)));
                self.run_in_slice(traps.collect(), left.min(STEPS_PER_ORDER))?;
                self.expect_slice(goal.slice)?;
                on_halt(self);
                left -= self.halt.stepped;
                if trap.map_or(left == 0, |trap| self.halt.traps().contains(&trap)) {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Runs the current thread at most to the end of its slice, by single steps unless they are 0.
    fn run_in_slice(&mut self, traps: Vec<Trap>, steps: u64) -> Result<(), Aborted> {
        let thread = &self.halt.thread;
        let scope = Scope {
            hosts: vec![thread.host.clone()],
            program: None,
        };
        let step = (steps > 0).then_some((thread.id, steps));
        self.run_in(
            scope,
            &Run {
                traps,
                step,
                until_slice: Some(self.halt.slice + 1),
                ..Run::default()
            },
        )
    }

    fn expect_slice(&self, slice: u64) -> Result<()> {
        match self.halt.slice == slice {
            true => Ok(()),
            false => Err(Error::failed("a thread executed other instructions than in the last replay, so it cannot go back there")
                .with_hint("stop earlier with --until, and go forward")),
        }
    }

    fn run_in(&mut self, scope: Scope, run: &Run) -> Result<(), Aborted> {
        let order = Order::Run(scope, run.clone());
        loop {
            if self.replays.is_cancelled() {
                return Err(Aborted::Failed(Aborted::Interrupted.into()));
            }
            if (self.is_interrupted)() {
                return Err(Aborted::Interrupted);
            }
            self.halt = self.ask(&order)?;
            self.position.follow(&self.halt);
            match self.halt.reason {
                Reason::Pause => {}
                Reason::End => {
                    self.link = None;
                    return Err(Aborted::Ended(self.replays.finish()?));
                }
                _ => return Ok(()),
            }
        }
    }

    fn restart(&mut self) -> Result<()> {
        self.link = None;
        self.link = Some(Link::new(self.replays.start()?));
        self.position = Position::default();
        self.halt = self.exchange(Link::receive)?;
        Ok(())
    }

    pub(super) fn ask<T: DeserializeOwned>(&mut self, order: &Order) -> Result<T> {
        self.exchange(|link| link.send(order).and_then(|()| link.receive()))
    }

    fn exchange<T>(&mut self, talk: impl FnOnce(&mut Link) -> std::io::Result<T>) -> Result<T> {
        if let Some(Ok(answer)) = self.link.as_mut().map(talk) {
            return Ok(answer);
        }
        // A supervisor hangs up when its replay fails or differs, and the record says why.
        self.link = None;
        Err(Aborted::Ended(self.replays.finish()?).into())
    }
}
