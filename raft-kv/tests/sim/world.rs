//! The simulated cluster, network, clients and faults.

mod checks;
mod requests;
mod trouble;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};
use std::net::{IpAddr, Ipv4Addr};

use raft_kv::Bugs;
use raft_kv::raft::{Chance, Config, Members, Message, Name, Raft, Reads, Time, Write};
use raft_kv::replica::{Replica, Retention};
use raft_kv::storage::{LogFormat, Storage, StorageError};

use crate::clients::{self, Client, Operation};
use crate::disk::Disk;
use crate::invariants::Invariants;
use crate::traces::Trace;
use crate::{positions, store, transactions};

/// All times are in microseconds.
const MS: u64 = 1_000;
const TICK: u64 = 10 * MS;
const FAULTS_END: u64 = 8_000 * MS;
const CLIENTS_END: u64 = 9_000 * MS;
const END: u64 = 16_000 * MS;
const NODES: usize = 5;
const CLIENTS: u64 = 5;
const ATTEMPTS_MAX: u32 = 12;

#[derive(Debug, Default, Clone, Copy)]
pub(crate) struct Stats {
    pub acknowledged: u64,
    pub retried: u64,
    pub leaders: u64,
    pub crashes: u64,
    pub pauses: u64,
    pub cuts: u64,
    pub installs: u64,
    pub changes: u64,
    pub jumps: u64,
    pub broken_disks: u64,
    pub torn: u64,
}

impl std::ops::AddAssign for Stats {
    fn add_assign(&mut self, other: Stats) {
        self.acknowledged += other.acknowledged;
        self.retried += other.retried;
        self.leaders += other.leaders;
        self.crashes += other.crashes;
        self.pauses += other.pauses;
        self.cuts += other.cuts;
        self.installs += other.installs;
        self.changes += other.changes;
        self.jumps += other.jumps;
        self.broken_disks += other.broken_disks;
        self.torn += other.torn;
    }
}

/// Simulation settings that do not come from the seed.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Setting {
    pub bugs: Bugs,
    /// The read mode. If `None`, the seed chooses it.
    pub reads: Option<Reads>,
    /// Flips bits on the disks of at most two nodes while they are down.
    pub flips: bool,
    /// Makes the network too slow for candidates to hear of each other in time. Crashes are then
    /// the only faults.
    pub slow: bool,
    /// The number of entries between snapshots. If `None`, the seed chooses it.
    pub snapshot_entries: Option<u64>,
    /// Restarts every crashed node with the newer log format.
    pub upgrades: bool,
    /// The clients do transactions on several keys.
    pub transactions: bool,
    /// The clients do scans, conditional writes and leases.
    pub store: bool,
    /// The nodes trace their steps.
    pub traces: bool,
}

#[derive(Debug)]
enum Event {
    Tick(usize),
    Deliver(Message),
    Act(usize),
    TimeOut(usize, u64),
    Fault,
    Restart(usize),
    Resume(usize),
    Heal,
    RepairDisk(usize),
    ChangeMembers,
    Compare,
}

struct Node {
    name: Name,
    replica: Option<Replica>,
    storage: Option<Storage<Disk>>,
    /// The disk of a node that is down.
    disk: Option<Disk>,
    /// The initial membership.
    members: Members,
    /// The offset of the wall clock. `frozen_ms` is the time at which it stopped, if it did.
    ahead_ms: i64,
    frozen_ms: Option<u64>,
    /// Whether its disk was corrupted, in which case it is expected to stay down.
    flipped: bool,
    format: LogFormat,
    paused: bool,
    /// Messages that arrived during a pause.
    inbox: Vec<Message>,
}

pub(crate) struct World {
    chance: Chance,
    setting: Setting,
    reads: Reads,
    now: u64,
    sequence: u64,
    events: BinaryHeap<Reverse<(u64, u64)>>,
    by_sequence: BTreeMap<u64, Event>,
    nodes: Vec<Node>,
    clients: Vec<Client>,
    history: Vec<Operation>,
    tokens: u64,
    cut: BTreeSet<(Name, Name)>,
    /// This and the next two are rates per thousand messages during the fault phase.
    lost: u64,
    doubled: u64,
    late: u64,
    /// Crashes per ten thousand write batches.
    crashes_while_writing: u64,
    snapshot_entries: u64,
    changes_members: bool,
    invariants: Invariants,
    stats: Stats,
    trace: Trace,
}

fn address(number: usize) -> IpAddr {
    IpAddr::V4(Ipv4Addr::new(10, 0, 0, number as u8))
}

impl World {
    pub(crate) fn new(seed: u64, setting: Setting) -> World {
        let mut chance = Chance::new(seed);
        let all: Members = (1..=NODES)
            .map(|number| (format!("n{number}").into(), address(number).into()))
            .collect();
        let node = |number: usize| {
            let name: Name = format!("n{number}").into();
            let members = all.get(&name).map(|_| all.clone()).unwrap_or_default();
            Node {
                name,
                replica: None,
                storage: None,
                disk: Some(Disk::default()),
                members,
                ahead_ms: 0,
                frozen_ms: None,
                flipped: false,
                format: LogFormat::One,
                paused: false,
                inbox: Vec::new(),
            }
        };
        let nodes = (1..=NODES + 1).map(node).collect();

        let mut world = World {
            setting,
            reads: setting.reads.unwrap_or(match chance.below(2) {
                0 => Reads::ReadIndex,
                _ => Reads::Lease,
            }),
            now: 0,
            sequence: 0,
            events: BinaryHeap::new(),
            by_sequence: BTreeMap::new(),
            nodes,
            clients: (0..CLIENTS).map(Client::new).collect(),
            history: Vec::new(),
            tokens: 0,
            cut: BTreeSet::new(),
            lost: [0, 5, 50, 150][chance.below(4) as usize],
            doubled: [0, 5, 50, 150][chance.below(4) as usize],
            late: [0, 5, 50, 150][chance.below(4) as usize],
            crashes_while_writing: [0, 5, 20, 150][chance.below(4) as usize],
            snapshot_entries: [10, 40, 10_000][chance.below(3) as usize],
            changes_members: chance.below(2) == 0,
            invariants: Invariants::default(),
            stats: Stats::default(),
            trace: Trace::default(),
            chance,
        };
        if let Some(entries) = setting.snapshot_entries {
            world.snapshot_entries = entries;
        }
        // Bit flips may keep two of five nodes down, so the other three must remain a quorum.
        world.changes_members &= !setting.flips;
        if setting.slow {
            (world.lost, world.doubled, world.late) = (0, 0, 0);
            (world.crashes_while_writing, world.changes_members) = (0, false);
        }
        world
    }

    fn prepare(&mut self) -> Result<(), String> {
        for index in 0..self.nodes.len() {
            self.start(index)?;
            let first = self.chance.below(TICK);
            self.schedule(first, Event::Tick(index));
        }
        for client in 0..self.clients.len() {
            self.schedule(500 * MS, Event::Act(client));
        }
        self.schedule(1_000 * MS, Event::Fault);
        self.schedule(1_000 * MS, Event::Compare);
        if self.changes_members {
            self.schedule(1_500 * MS, Event::ChangeMembers);
        }
        Ok(())
    }

    /// Returns what the nodes trace until the end, or until a property is violated.
    pub(crate) fn trace(mut self) -> Trace {
        self.setting.traces = true;
        drop(self.play());
        self.trace
    }

    fn play(&mut self) -> Result<(), String> {
        self.prepare()?;
        while let Some(Reverse((at, sequence))) = self.events.pop() {
            if at > END {
                break;
            }
            self.now = at;
            let event = self.by_sequence.remove(&sequence);
            if let Some(event) = event {
                self.handle(event)?;
            }
        }
        Ok(())
    }

    /// Runs the simulation. An error describes a violated property.
    pub(crate) fn run(mut self) -> Result<Stats, String> {
        self.play()?;
        self.compare()?;
        self.check_recovery()?;
        if self.setting.transactions {
            transactions::check(&self.history)?;
        }
        if self.setting.store {
            store::check(&self.history)?;
        } else {
            clients::check_history(&self.history)?;
            positions::check(&self.history)?;
        }
        let acknowledged = self
            .history
            .iter()
            .filter(|done| done.is_acknowledged())
            .count();
        self.stats.acknowledged = acknowledged as u64;
        self.stats.leaders = self.invariants.leaders();
        Ok(self.stats)
    }

    fn schedule(&mut self, delay: u64, event: Event) {
        self.sequence += 1;
        self.events.push(Reverse((self.now + delay, self.sequence)));
        self.by_sequence.insert(self.sequence, event);
    }

    fn handle(&mut self, event: Event) -> Result<(), String> {
        match event {
            Event::Tick(index) => {
                self.schedule(TICK, Event::Tick(index));
                self.step(index, |_| {})?;
            }
            Event::Deliver(message) => self.deliver(message)?,
            Event::Act(client) => self.act(client)?,
            Event::TimeOut(client, token) => {
                if self.clients[client].token == Some(token) {
                    self.try_again(client, None);
                }
            }
            Event::Fault => self.inject_fault()?,
            Event::Restart(index) => self.start(index)?,
            Event::Resume(index) => self.resume(index)?,
            Event::Heal => self.cut.clear(),
            Event::RepairDisk(index) => {
                if let Some(storage) = &mut self.nodes[index].storage {
                    storage.files().sync_fails = false;
                }
            }
            Event::ChangeMembers => self.change_members()?,
            Event::Compare => {
                self.schedule(500 * MS, Event::Compare);
                self.compare()?;
            }
        }
        Ok(())
    }

    fn start(&mut self, index: usize) -> Result<(), String> {
        let (seed, message_bytes) = (self.chance.next_u64(), 64 + self.chance.below(512) as usize);
        let (bugs, time) = (self.setting.bugs, self.time(index));
        let node = &mut self.nodes[index];
        let Some(mut disk) = node.disk.take() else {
            return Ok(());
        };
        disk.sync_fails = false;
        let opened = Storage::on(node.format, disk, &node.members, bugs);
        if self.setting.upgrades {
            node.format = LogFormat::Two;
        }
        let (storage, recovered) = match opened {
            Ok(opened) => opened,
            // A node with a corrupt disk is right to stay down.
            Err(StorageError::Damaged { .. }) if node.flipped => return Ok(()),
            Err(error) => return Err(format!("{} does not start: {error}", node.name)),
        };
        let config = Config {
            name: node.name.clone(),
            heartbeat_ms: 50,
            election_ms: 300,
            message_bytes,
            reads: self.reads,
            bugs,
            seed,
        };
        let replica = Replica::new(
            self.setting.traces,
            config,
            recovered,
            Retention {
                snapshot_entries: self.snapshot_entries,
                sessions: Default::default(),
            },
            time,
        );
        node.replica = Some(replica.map_err(|error| format!("{}: {error}", node.name))?);
        node.storage = Some(storage);
        Ok(())
    }

    fn time(&self, index: usize) -> Time {
        /// Some day in 2020.
        const BEGIN_MS: u64 = 1_600_000_000_000;
        let node = &self.nodes[index];
        let ms = self.now / MS;
        let wall_ms = BEGIN_MS + node.frozen_ms.unwrap_or(ms);
        Time {
            ms,
            wall_ms: wall_ms.saturating_add_signed(node.ahead_ms),
        }
    }

    /// Simulates a process exit and schedules a restart. Unsynced data stays readable.
    fn end(&mut self, index: usize) {
        let node = &mut self.nodes[index];
        let Some(storage) = node.storage.take() else {
            return;
        };
        node.replica = None;
        node.inbox.clear();
        node.disk = Some(storage.into_files());
        let delay = 10 * MS + self.chance.below(300 * MS);
        self.schedule(delay, Event::Restart(index));
    }

    /// Simulates a power loss and schedules a restart.
    fn crash(&mut self, index: usize, within: u64) {
        let node = &mut self.nodes[index];
        let Some(storage) = node.storage.take() else {
            return;
        };
        node.replica = None;
        let mut disk = storage.into_files();
        disk.lose_power(&mut self.chance);
        node.inbox.clear();
        node.paused = false;
        let flipped = self.nodes.iter().filter(|node| node.flipped).count();
        let node = &mut self.nodes[index];
        if self.setting.flips && (node.flipped || flipped < 2) && self.chance.below(2) == 0 {
            node.flipped |= disk.flip_bit(&mut self.chance);
        }
        node.disk = Some(disk);
        self.stats.crashes += 1;
        let delay = 10 * MS + self.chance.below(within);
        self.schedule(delay, Event::Restart(index));
    }

    /// Feeds an input to a node and performs its output. The node may crash partway through.
    fn step(&mut self, index: usize, input: impl FnOnce(&mut Replica)) -> Result<(), String> {
        let time = self.time(index);
        let node = &mut self.nodes[index];
        let Some(replica) = node.replica.as_mut().filter(|_| !node.paused) else {
            return Ok(());
        };
        replica.tick(time);
        input(replica);
        while let Some(replica) = self.nodes[index].replica.as_mut() {
            let output = replica.output();
            let (output, indexes) = output.map_err(|error| error.to_string())?;
            self.traced(index, |raft| raft.trace_sends(&output.actions.early));
            if output.is_empty() {
                break;
            }
            let name = self.nodes[index].name.clone();
            for entry in &output.applied {
                self.invariants.check_applied(&name, entry)?;
            }
            let installs = output
                .actions
                .notes
                .iter()
                .filter(|note| note.contains("installs"));
            self.stats.installs += installs.count() as u64;
            self.send_all(output.actions.early);
            if !self.write(index, output.actions.writes)? {
                // This does nothing if the node has already exited.
                self.crash(index, 1_000 * MS);
                break;
            }
            self.traced(index, |raft| {
                raft.trace_sync();
                raft.trace_sends(&output.actions.messages);
            });
            self.send_all(output.actions.messages);
            for (token, answer) in output.answers {
                let indexes = indexes.get(&token).copied().unwrap_or_default();
                self.answer(token, answer, indexes);
            }
            if let Some(replica) = &mut self.nodes[index].replica {
                replica.persisted();
                self.invariants.check_role(replica.raft())?;
            }
        }
        Ok(())
    }

    fn traced(&mut self, index: usize, step: impl FnOnce(&mut Raft)) {
        if let Some(replica) = &mut self.nodes[index].replica {
            step(replica.raft_mut());
            self.trace.collect(index, self.now, replica.raft_mut());
        }
    }

    /// Performs the writes and returns whether the node survives. It may crash before, during or
    /// after them, and it exits on a disk error.
    fn write(&mut self, index: usize, writes: Vec<Write>) -> Result<bool, String> {
        let (empty, dies) = (writes.is_empty(), self.dies_now());
        let when = self.chance.below(3);
        let Some(storage) = &mut self.nodes[index].storage else {
            return Ok(false);
        };
        if dies && !empty && when == 0 {
            return Ok(false);
        }
        if dies && !empty && when == 1 {
            // Simulate a power loss between the write and the end of its sync.
            storage.files().sync_fails = true;
            self.stats.torn += 1;
            drop(storage.write(writes));
            return Ok(false);
        }
        match storage.write(writes) {
            Ok(()) => Ok(!dies),
            Err(StorageError::Io { .. }) => {
                self.end(index);
                Ok(false)
            }
            Err(error) => Err(error.to_string()),
        }
    }

    fn dies_now(&mut self) -> bool {
        self.now < FAULTS_END && self.chance.below(10_000) < self.crashes_while_writing
    }

    fn send_all(&mut self, messages: Vec<Message>) {
        for message in messages {
            let has_faults = self.now < FAULTS_END;
            let link = (message.from.clone(), message.to.clone());
            if self.cut.contains(&link) || (has_faults && self.chance.below(1000) < self.lost) {
                continue;
            }
            if has_faults && self.chance.below(1000) < self.doubled {
                let delay = self.delay();
                self.schedule(delay, Event::Deliver(message.clone()));
            }
            let delay = self.delay();
            self.schedule(delay, Event::Deliver(message));
        }
    }

    fn delay(&mut self) -> u64 {
        if self.setting.slow {
            return 20 * MS + self.chance.below(3 * MS);
        }
        let late = self.now < FAULTS_END && self.chance.below(1000) < self.late;
        200 + self.chance.below(if late { 400 * MS } else { 3 * MS })
    }

    fn deliver(&mut self, message: Message) -> Result<(), String> {
        let Some(index) = self.nodes.iter().position(|node| node.name == message.to) else {
            return Ok(());
        };
        if self.nodes[index].paused {
            self.nodes[index].inbox.push(message);
            return Ok(());
        }
        self.step(index, |replica| replica.receive(message))
    }

    fn resume(&mut self, index: usize) -> Result<(), String> {
        self.nodes[index].paused = false;
        let inbox = std::mem::take(&mut self.nodes[index].inbox);
        self.step(index, |replica| {
            inbox
                .into_iter()
                .for_each(|message| replica.receive(message))
        })
    }
}
