//! Maps processes to dense slot numbers, so that per-process state can live in a vector.

use std::collections::HashMap;

use crate::event::Process;

/// The slot of the nemesis.
pub(crate) const NEMESIS: u32 = u32::MAX;

/// Client IDs below this are looked up in a vector, the rest in a hash map.
const DIRECT_MAX: u64 = 1 << 16;

/// The client processes, with slots numbered from 0.
#[derive(Debug, Clone, Default)]
pub(crate) struct Processes {
    clients: Vec<u64>,
    /// The slot plus one, indexed by client ID; 0 for none.
    direct: Vec<u32>,
    others: HashMap<u64, u32>,
}

impl Processes {
    /// Returns the slot of `process`, assigning one if it is new.
    #[inline]
    pub(crate) fn slot(&mut self, process: Process) -> u32 {
        match process {
            Process::Nemesis => NEMESIS,
            Process::Client(client) => self.client_slot(client),
        }
    }

    #[inline]
    pub(crate) fn client_slot(&mut self, client: u64) -> u32 {
        if client < DIRECT_MAX {
            match self.direct.get(client as usize) {
                Some(slot) if *slot != 0 => slot - 1,
                _ => self.add_direct(client as usize),
            }
        } else {
            let next = self.clients.len() as u32;
            let slot = *self.others.entry(client).or_insert(next);
            if slot == next {
                self.clients.push(client);
            }
            slot
        }
    }

    #[inline]
    pub(crate) fn process(&self, slot: u32) -> Process {
        if slot == NEMESIS {
            Process::Nemesis
        } else {
            Process::Client(self.clients[slot as usize])
        }
    }

    /// Returns the client ID in `slot`, which must not be `NEMESIS`.
    #[inline]
    pub(crate) fn client(&self, slot: u32) -> u64 {
        self.clients[slot as usize]
    }

    /// Returns all client IDs, indexed by slot.
    pub(crate) fn clients(&self) -> &[u64] {
        &self.clients
    }

    /// Returns the number of client processes.
    pub(crate) fn len(&self) -> usize {
        self.clients.len()
    }

    fn add_direct(&mut self, client: usize) -> u32 {
        if self.direct.len() <= client {
            self.direct.resize(client + 1, 0);
        }
        let slot = self.clients.len() as u32;
        self.clients.push(client as u64);
        self.direct[client] = slot + 1;
        slot
    }
}
