//! The released injector and ledger.

use std::io::{self, Write};

use basics::Released;
use histories::Fault;

use super::{Kind, Planned, Undo, newer, older};
use crate::injector::{self, LedgerError};
use crate::kinds;
use crate::target::{Name, Target};

/// [`injector::Ledger`] for released undos.
pub struct Ledger {
    ledger: injector::Ledger,
    /// A converted copy, because `open` lends it.
    open: Vec<(u64, Undo)>,
}

impl Ledger {
    pub fn new(lines: impl Write + Send + 'static) -> Self {
        let (ledger, open) = (injector::Ledger::new(lines), Vec::new());
        Ledger { ledger, open }
    }

    pub fn note(&mut self, id: u64, undo: Undo) -> Result<(), LedgerError> {
        let noted = self.ledger.note(id, undo.into());
        self.open = open_in(&self.ledger);
        noted
    }

    pub fn done(&mut self, id: u64) -> Result<(), LedgerError> {
        let noted = self.ledger.done(id);
        self.open = open_in(&self.ledger);
        noted
    }

    pub fn open(&self) -> &[(u64, Undo)] {
        &self.open
    }
}

fn open_in(ledger: &injector::Ledger) -> Vec<(u64, Undo)> {
    let open = ledger.open().iter().cloned();
    open.map(|(id, undo)| (id, older(undo))).collect()
}

/// [`injector::open_undos`] for released undos. A newer one is an error, in line 0.
pub fn open_undos(text: &str) -> Result<Vec<(u64, Undo)>, LedgerError> {
    let convert = |(id, undo): (u64, kinds::Undo)| match Undo::from_successor(undo) {
        Ok(undo) => Ok((id, undo)),
        Err(why) => Err(LedgerError::Read {
            line: 0,
            why: why.to_string(),
        }),
    };
    injector::open_undos(text)?
        .into_iter()
        .map(convert)
        .collect()
}

/// [`injector::Injector`] for released faults.
pub struct Injector {
    injector: injector::Injector,
    /// What `ledger` lends. It writes nowhere.
    view: Ledger,
}

impl Injector {
    pub fn new(mut view: Ledger) -> Self {
        let ledger = std::mem::replace(&mut view.ledger, injector::Ledger::new(io::sink()));
        let injector = injector::Injector::new(ledger);
        Injector { injector, view }
    }

    pub fn begin(&mut self, planned: &Planned, leader: Option<&str>) -> Fault {
        self.change(|it| it.begin(&newer(planned), leader))
    }

    pub fn inject(&mut self, id: u64, target: &dyn Target) -> Option<Fault> {
        self.injector.inject(id, target)
    }

    pub fn beat(&mut self, id: u64, target: &dyn Target) -> Option<Fault> {
        self.injector.beat(id, target)
    }

    pub fn heal(&mut self, id: u64, target: &dyn Target) -> Option<Fault> {
        self.change(|it| it.heal(id, target))
    }

    pub fn heal_all(&mut self, target: &dyn Target) -> Vec<Fault> {
        self.change(|it| it.heal_all(target))
    }

    pub fn active(&self) -> impl Iterator<Item = (u64, Kind, &[Name])> {
        let active = self.injector.active();
        active.map(|(id, kind, nodes)| (id, older(kind), nodes))
    }

    pub fn ledger(&self) -> &Ledger {
        &self.view
    }

    fn change<T>(&mut self, act: impl FnOnce(&mut injector::Injector) -> T) -> T {
        let result = act(&mut self.injector);
        self.view.open = open_in(self.injector.ledger());
        result
    }
}
