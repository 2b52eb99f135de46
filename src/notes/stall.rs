//! Measures how long the machine stalls its processes while the cluster has a deadline.

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use cluster::switch;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::units::ms;

/// The probe works as well as sleeps, because the scheduler favours a thread that only sleeps.
const WORK: Duration = Duration::from_millis(1);
const SLEEP: Duration = Duration::from_millis(19);
/// Nodes also wait for their disk, so the probe syncs a file once in this many rounds.
const ROUNDS_PER_SYNC: u32 = 10;
/// On a busy machine every round is a little late, and the cluster still serves. Only what a round
/// takes beyond this is time that the nodes have lost.
const ROUND_MAX: Duration = Duration::from_millis(50);
/// The most that a stall adds to a deadline.
const GRANTED_MAX_MS: u64 = 30_000;
/// Shorter stalls are common on shared machines, and default deadlines are far longer.
const SEVERE_MIN_MS: u64 = 1_000;
/// How long a busy thread measures its share of a processor.
const SHARE_TIME: Duration = Duration::from_millis(300);
/// A busy thread that does not see the clock for this long was not running.
const GAP_MIN: Duration = Duration::from_micros(500);

/// Returns whether a thread that needs a whole processor now gets less than a third of one. A
/// [`Stall`] does not show that, since its thread needs little.
pub(crate) fn is_overloaded() -> bool {
    let began = Instant::now();
    let times = std::iter::repeat_with(|| began.elapsed());
    share_percent(times) < 33
}

/// Returns the share of a processor that a busy thread had, from the times that it saw.
fn share_percent(times: impl Iterator<Item = Duration>) -> u128 {
    let (mut last, mut running) = (Duration::ZERO, Duration::ZERO);
    for now in times {
        running += Some(now - last)
            .filter(|it| *it < GAP_MIN)
            .unwrap_or_default();
        last = now;
        if now >= SHARE_TIME {
            break;
        }
    }
    100 * running.as_micros() / last.as_micros().max(1)
}

/// The time by which a thread that needs 5 % of a processor fell behind during a wait, or else the
/// time for which the switch did.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct Stall {
    pub stalled_ms: u64,
    pub waited_ms: u64,
}

/// Such a thread, while it runs.
pub(crate) struct Watch {
    rounds: Mutex<Rounds>,
    /// How long the switch had been behind before the wait.
    switch_before: Duration,
}

struct Rounds {
    count: u32,
    /// When the current one began.
    began: Instant,
    /// What the earlier ones took beyond `ROUND_MAX`.
    lost: Duration,
}

impl Rounds {
    fn lost(&self, now: Instant) -> Duration {
        self.lost + (now - self.began).saturating_sub(ROUND_MAX)
    }

    fn begin_next(&mut self, now: Instant) -> u32 {
        (self.lost, self.began) = (self.lost(now), now);
        self.count += 1;
        self.count
    }
}

impl Watch {
    /// Returns by how much a deadline is later for the time that the nodes have lost so far.
    pub(crate) fn granted_ms(&self) -> u64 {
        match ms(self.rounds.lock().lost(Instant::now())).max(self.switch_ms()) {
            lost_ms @ SEVERE_MIN_MS.. => lost_ms.min(GRANTED_MAX_MS),
            _ => 0,
        }
    }

    fn switch_ms(&self) -> u64 {
        ms(switch::time_behind() - self.switch_before)
    }

    fn probe(&self, folder: Option<&Path>, over: &Receiver<()>) {
        let mut file = None;
        loop {
            let start = Instant::now();
            let round = self.rounds.lock().begin_next(start);
            // Under virtual time nothing stalls, and watching the clock is slow.
            if exact::is_inside() {
                thread::sleep(WORK);
            }
            while start.elapsed() < WORK {}
            if let Some(folder) = folder.filter(|_| round.is_multiple_of(ROUNDS_PER_SYNC))
                && let Err(error) = sync(&mut file, folder)
            {
                tracing::debug!(%error, "cannot measure the disk");
            }
            if over.recv_timeout(SLEEP) != Err(RecvTimeoutError::Timeout) {
                return;
            }
        }
    }
}

/// Appends a byte to a nameless file in this folder, and waits for the disk.
pub(crate) fn sync(file: &mut Option<File>, folder: &Path) -> io::Result<()> {
    let file = match file {
        Some(file) => file,
        None => file.insert(tempfile::tempfile_in(folder)?),
    };
    file.write_all(b".")?;
    file.sync_data()
}

impl Stall {
    /// Runs `wait` beside such a thread.
    pub(crate) fn during<T>(wait: impl FnOnce() -> T) -> (T, Self) {
        Stall::watching(None, |_| wait())
    }

    /// Like `during`. The thread also uses the disk of `folder`, and `wait` can ask for the stall.
    pub(crate) fn watching<T>(folder: Option<&Path>, wait: impl FnOnce(&Watch) -> T) -> (T, Self) {
        let began = Instant::now();
        let watch = &Watch {
            rounds: Mutex::new(Rounds {
                count: 0,
                began,
                lost: Duration::ZERO,
            }),
            switch_before: switch::time_behind(),
        };
        let result = thread::scope(|scope| {
            let (_waiting, over) = mpsc::channel();
            scope.spawn(move || watch.probe(folder, &over));
            wait(watch)
        });
        let waited_ms = ms(began.elapsed());
        let stalled_ms = waited_ms.saturating_sub(ms((WORK + SLEEP) * watch.rounds.lock().count));
        let stall = Stall {
            stalled_ms: stalled_ms.max(watch.switch_ms().min(waited_ms)),
            waited_ms,
        };
        (result, stall)
    }

    /// Whether a correct node could have missed its deadline. A node needs more of a processor than
    /// the probe, and so loses more time.
    pub(crate) fn is_severe(self) -> bool {
        self.stalled_ms >= SEVERE_MIN_MS.max(self.waited_ms / 3)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_third_of_a_wait_excuses_a_node() {
        let is_severe = |stalled_ms, waited_ms| {
            Stall {
                stalled_ms,
                waited_ms,
            }
            .is_severe()
        };
        assert!(is_severe(4_905, 10_025));
        assert!(!is_severe(3_000, 10_025) && !is_severe(900, 1_000));
    }

    #[test]
    fn the_share_of_a_processor_leaves_out_the_gaps() {
        for (running_ms, expected) in [(10, 100), (2, 19)] {
            let times = (1..).map(|step| Duration::from_micros(step * 10));
            let seen = times.filter(|it| it.as_millis() % 10 < running_ms);
            assert_eq!(share_percent(seen), expected);
        }
    }

    #[test]
    fn only_long_rounds_are_lost_even_before_they_end() {
        let began = Instant::now();
        let at = |time_ms| began + Duration::from_millis(time_ms);
        let (count, lost) = (0, Duration::ZERO);
        let mut rounds = Rounds { count, began, lost };
        for time_ms in [20, 65, 1_115, 1_140] {
            rounds.begin_next(at(time_ms));
        }
        assert_eq!(ms(rounds.lost(at(1_150))), 1_000);
        assert_eq!(ms(rounds.lost(at(3_190))), 3_000);
    }
}
