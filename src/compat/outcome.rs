//! The released result of a run.

use std::path::Path;

use checkers::Verdict;
use histories::History;

use crate::exit::Exit;
use crate::interrupt::Interrupt;
use crate::judge::violations::Violations;
use crate::judge::{Judged, live, outcome as new};
use crate::notice::{Failure, Notice, UnavailableFault};
use crate::plan::Plan;
use crate::search::signature::Signature;
use crate::store::{RunFolder, StoreError};

#[derive(Debug)]
pub struct Outcome {
    pub folder: RunFolder,
    pub plan: Plan,
    pub judged: Option<(History, Judged)>,
    pub failure: Option<Failure>,
    pub unavailable: Vec<UnavailableFault>,
    pub stopped: bool,
    pub online: live::Findings,
    pub complaints: Vec<String>,
    pub violations: Violations,
}

pub fn run(
    plan: &Plan,
    store: &Path,
    interrupt: &Interrupt,
    watch: &mut dyn FnMut(&Notice),
) -> Result<Outcome, StoreError> {
    let new = crate::run::run(&plan.successor(), store, interrupt, watch)?;
    Ok(Outcome {
        folder: new.folder,
        plan: plan.clone(),
        judged: new.judged.map(|(history, judged)| (history, judged.into())),
        failure: new.failure,
        unavailable: new.unavailable,
        stopped: new.stopped,
        online: new.live,
        complaints: new.complaints,
        violations: new.violations,
    })
}

impl Outcome {
    /// `history` copies the history, or leaves it out where it is not read.
    fn successor_with(&self, history: fn(&History) -> History) -> new::Outcome {
        new::Outcome {
            folder: self.folder.clone(),
            plan: self.plan.successor(),
            judged: (self.judged.as_ref()).map(|it| (history(&it.0), it.1.clone().into())),
            failure: self.failure.clone(),
            unavailable: self.unavailable.clone(),
            stopped: self.stopped,
            live: self.online.clone(),
            complaints: self.complaints.clone(),
            violations: self.violations.clone(),
        }
    }

    pub(super) fn successor(&self) -> new::Outcome {
        self.successor_with(History::clone)
    }

    pub(super) fn without_history(&self) -> new::Outcome {
        self.successor_with(|_| History::default())
    }

    pub fn verdict(&self) -> Verdict {
        self.without_history().verdict()
    }

    pub fn exit(&self) -> Exit {
        self.without_history().exit()
    }

    pub fn name(&self) -> String {
        self.without_history().name()
    }

    pub fn replay_command(&self) -> String {
        self.without_history().replay_command()
    }

    pub fn shown_path(&self) -> String {
        self.without_history().shown_path()
    }

    pub fn text(&self) -> Option<String> {
        self.successor().text()
    }

    pub fn why_not_made(&self) -> Option<&str> {
        self.failure.as_ref().map(|failure| &*failure.text)
    }
}

impl Signature {
    pub fn of_run(outcome: &Outcome) -> Option<Self> {
        (outcome.verdict() == Verdict::Invalid).then(|| Signature::of(&outcome.successor()))?
    }
}
