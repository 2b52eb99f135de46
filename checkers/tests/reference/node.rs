//! Raft as in figures 2 and 13 of the paper, with the single-server changes, read index and
//! asynchronous writes of the thesis. The macros are those of `mutation.rs`.
//!
//! The functions at the end change the state and trace the change together, so that even a faulty
//! variant's trace is true.

use crate::protocol::*;

/// What a trace shows only once the node acts on it.
#[derive(Debug, Clone, Default)]
struct Bookkeeping {
    votes: Nodes,
    matched: [u64; NODES_MAX],
    round: u64,
    answered_round: [u64; NODES_MAX],
    reads: Vec<Read>,
    writes: Vec<(u64, Entry)>,
}

#[derive(Debug, Clone, Copy)]
struct Read {
    id: u64,
    index: u64,
    round: u64,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Node {
    pub id: usize,
    founders: Nodes,
    pub state: State,
    pub disk: State,
    stored_commit: u64,
    is_dirty: bool,
    pub role: Role,
    pub commit: u64,
    pub applied: u64,
    machine: u64,
    /// The index that the machine has really reached, whatever `applied` says.
    reached: u64,
    books: Bookkeeping,
    /// The messages that wait for a sync.
    pub held: Vec<Message>,
    /// Those of the last step.
    pub events: Vec<Event>,
    step: u64,
    interruptions: Vec<Input>,
}

impl Node {
    pub(crate) fn new(id: usize, founders: Nodes) -> Self {
        let mut node = Node {
            id,
            founders,
            ..Node::default()
        };
        // Term 0 stands for no entry.
        (node.disk.term, node.disk.snapshot.voters) = (1, founders);
        node.restart(true);
        node
    }

    /// A correct node ignores the interruptions.
    pub(crate) fn step(&mut self, step: u64, input: Input, interruptions: Vec<Input>) {
        (self.step, self.interruptions) = (step, interruptions);
        self.events.clear();
        self.handle(input);
    }

    /// Takes over all that a faulty twin's trace has shown. The bookkeeping stays correct, so a
    /// mistake there makes a later step faulty: the one that acts on it.
    pub(crate) fn catch_up_with(&mut self, twin: &Node) {
        let mut books = std::mem::take(&mut self.books);
        books
            .writes
            .retain(|(index, entry)| twin.state.entry(*index) == Some(*entry));
        *self = Node {
            books,
            applied: twin.reached,
            ..twin.clone()
        };
    }

    pub(crate) fn was_interrupted(&self) -> bool {
        self.interruptions.is_empty()
    }

    pub(crate) fn interrupt(&mut self) {
        for input in std::mem::take(&mut self.interruptions) {
            self.handle(input);
        }
    }

    fn handle(&mut self, input: Input) {
        match input {
            Input::Message(message) => self.receive(message),
            Input::Timeout if holds!(self.voters() >> self.id & 1 == 1) => {
                then!(self, self.campaign())
            }
            Input::Replicate { to, back, count } if holds!(self.role == Role::Leader) => {
                let term = self.state.term;
                then!(self, self.replicate(term, to, back, count));
            }
            Input::Write if holds!(self.role == Role::Leader) => {
                then!(self, self.propose(self.step, None))
            }
            Input::Change { toggled } if holds!(self.role == Role::Leader) => self.change(toggled),
            Input::Read if holds!(self.role == Role::Leader) && holds!(self.has_own_commit()) => {
                then!(self, self.begin_read())
            }
            Input::Sync => self.sync(),
            Input::Apply => self.apply(),
            Input::Compact if holds!(self.applied, > self.state.snapshot.last.index) => {
                self.take_snapshot()
            }
            Input::Restart { loses_power } => self.restart(loses_power),
            _ => {}
        }
    }

    fn receive(&mut self, message: Message) {
        self.events.push(Event::Receive(message.clone()));
        let Message { from, term, .. } = message;
        if holds!(term, > self.state.term) {
            then!(self, self.step_down(term));
        }
        match message.body {
            Body::Vote { last } => self.vote(from, term, last),
            Body::VoteReply { granted } => {
                if holds!(term, == self.state.term) && holds!(granted) {
                    then!(self, self.books.votes |= 1 << from);
                    self.count_votes();
                }
            }
            Body::Append(request) if holds!(term, == self.state.term) => {
                then!(self, self.accept(from, term, request))
            }
            Body::Snapshot(snapshot) if holds!(term, == self.state.term) => {
                then!(self, self.install(from, term, snapshot))
            }
            Body::Append(_) | Body::Snapshot(_) => self.acknowledge(from, self.state.term, 0, 0),
            Body::AppendReply { matched, round } => {
                if holds!(term, == self.state.term) {
                    then!(self, self.note_reply(from, matched, round));
                }
            }
        }
    }

    fn step_down(&mut self, term: u64) {
        let (mut role, mut vote) = (self.role, self.state.vote);
        act!(role = Role::Follower);
        act!(vote = None);
        act!(self.set_ballot(term, vote));
        self.set_role(role);
    }

    fn campaign(&mut self) {
        let (mut role, mut term, mut vote) = (self.role, self.state.term, None);
        act!(role = Role::Candidate);
        act!(term += 1);
        act!(vote = Some(self.id));
        act!(self.books.votes = 0);
        self.set_ballot(term, vote);
        self.set_role(role);
        let last = self.state.last();
        let last = Position {
            index: index!(self, last.index),
            term: term!(self, last.term),
        };
        for to in each(self.voters() & !(1 << self.id)) {
            self.send(
                to,
                number!(term),
                Body::Vote { last },
                holds!(self.is_dirty),
            );
        }
    }

    fn vote(&mut self, candidate: usize, term: u64, last: Position) {
        let own = self.state.last();
        let granted = holds!(term, == self.state.term)
            && (holds!(self.state.vote.is_none()) || holds!(self.state.vote == Some(candidate)))
            && (holds!(last.term, > own.term)
                || holds!(last.term, == own.term) && holds!(last.index, >= own.index));
        if granted {
            then!(self, self.set_ballot(self.state.term, Some(candidate)));
        }
        let reply = Body::VoteReply {
            granted: holds!(granted),
        };
        self.send(
            candidate,
            number!(self.state.term),
            reply,
            holds!(self.is_dirty),
        );
    }

    fn count_votes(&mut self) {
        let (votes, majority) = self.count(|node| match node == self.id {
            true => {
                holds!(self.disk.term, == self.state.term) && holds!(self.state.vote == Some(node))
            }
            false => self.books.votes >> node & 1 == 1,
        });
        if holds!(self.role == Role::Candidate) && holds!(votes, >= majority) {
            then!(self, self.lead());
        }
    }

    fn lead(&mut self) {
        act!(self.set_role(Role::Leader));
        act!(self.books.matched = [0; NODES_MAX]);
        act!(self.books.answered_round = [0; NODES_MAX]);
        act!(self.books.reads.clear());
        act!(self.propose(0, None));
    }

    fn propose(&mut self, value: u64, voters: Option<Nodes>) {
        let entry = Entry {
            term: number!(self.state.term),
            value,
            voters,
        };
        let index = self.state.last().index + 1;
        then!(self, self.push(entry));
        if value > 0 {
            act!(self.books.writes.push((index, entry)));
        }
    }

    fn change(&mut self, toggled: Nodes) {
        let (voters, changed_at) = self.state.configuration(self.state.last().index);
        if voters != toggled
            && holds!(toggled.count_ones(), == 1)
            && holds!(changed_at, <= self.commit)
            && holds!(self.has_own_commit())
        {
            then!(self, self.propose(0, Some(voters ^ toggled)));
        }
    }

    fn replicate(&mut self, term: u64, followers: Nodes, back: u64, count: u64) {
        act!(self.books.round += 1);
        let (previous, snapshot) = (
            self.state.last().index.saturating_sub(back),
            self.state.snapshot,
        );
        let body = if holds!(previous, < snapshot.last.index) {
            Body::Snapshot(Snapshot {
                last: Position {
                    index: index!(self, snapshot.last.index),
                    term: term!(self, snapshot.last.term),
                },
                voters: voters!(self, snapshot.voters),
                machine: number!(snapshot.machine),
            })
        } else {
            let entries =
                (previous + 1..=previous + count).map_while(|index| self.state.entry(index));
            let entries = entries.map(|entry| Entry {
                term: term!(self, entry.term),
                value: number!(entry.value),
                voters: entry.voters.map(|voters| voters!(self, voters)),
            });
            Body::Append(Append {
                previous: Position {
                    index: index!(self, previous),
                    term: term!(self, self.state.term_at(previous)),
                },
                entries: entries.collect(),
                commit: index!(self, self.commit),
                round: number!(self.books.round),
            })
        };
        for to in each(followers & !(1 << self.id)) {
            self.send(to, number!(term), body.clone(), false);
        }
    }

    fn accept(&mut self, leader: usize, term: u64, request: Append) {
        act!(self.follow());
        let previous = request.previous;
        if holds!(previous.index, >= self.state.snapshot.last.index)
            && holds!(previous.index, <= self.state.last().index)
            && holds!(previous.term, == self.state.term_at(previous.index))
        {
            then!(self, self.store(leader, term, request));
        } else {
            self.acknowledge(leader, term, 0, request.round);
        }
    }

    fn store(&mut self, leader: usize, term: u64, request: Append) {
        let matched = request.previous.index + request.entries.len() as u64;
        for (index, entry) in (request.previous.index + 1..).zip(request.entries) {
            if !holds!(entry.term, == self.state.term_at(index)) {
                then!(self, self.truncate(index));
            }
            if holds!(index, > self.state.last().index) {
                then!(self, self.push(entry));
            }
        }
        let commit = index!(self, request.commit).min(index!(self, matched));
        if holds!(commit, > self.commit) {
            then!(self, self.set_commit(commit));
        }
        self.acknowledge(leader, term, matched, request.round);
    }

    fn acknowledge(&mut self, leader: usize, term: u64, matched: u64, round: u64) {
        let reply = Body::AppendReply {
            matched: index!(self, matched),
            round: number!(round),
        };
        self.send(leader, term!(self, term), reply, holds!(self.is_dirty));
    }

    fn note_reply(&mut self, follower: usize, matched: u64, round: u64) {
        if holds!(matched, > self.books.matched[follower]) {
            act!(self.books.matched[follower] = index!(self, matched));
        }
        if holds!(round, > self.books.answered_round[follower]) {
            act!(self.books.answered_round[follower] = number!(round));
        }
        self.count_replicas();
    }

    fn count_replicas(&mut self) {
        if !holds!(self.role == Role::Leader) {
            return;
        }
        let committed = (self.commit + 1..=self.state.last().index).rfind(|&index| {
            let (replicas, majority) = self.count(|node| match node == self.id {
                true => holds!(self.disk.last().index, >= index),
                false => holds!(self.books.matched[node], >= index),
            });
            holds!(replicas, >= majority) && holds!(self.state.term_at(index), == self.state.term)
        });
        if let Some(index) = committed {
            then!(self, self.set_commit(index));
        }
    }

    fn sync(&mut self) {
        act!(self.flush());
        then!(self, self.release());
        self.count_votes();
        self.count_replicas();
    }

    fn apply(&mut self) {
        for _ in 0..3 {
            let index = self.applied + 1;
            if let Some(entry) = self
                .state
                .entry(index)
                .filter(|_| holds!(index, <= self.commit))
            {
                then!(self, self.execute(index, entry));
                act!(self.applied = index);
            }
        }
        for (index, entry) in std::mem::take(&mut self.books.writes) {
            if holds!(index, > self.applied) {
                self.books.writes.push((index, entry));
            } else if holds!(entry.term, == self.state.term_at(index)) {
                then!(self, self.events.push(Event::ServeWrite(index, entry)));
            }
        }
        for read in std::mem::take(&mut self.books.reads) {
            let (replies, majority) = self.count(|node| {
                node == self.id || holds!(self.books.answered_round[node], > read.round)
            });
            if holds!(self.role == Role::Leader)
                && holds!(replies, >= majority)
                && holds!(self.applied, >= read.index)
            {
                then!(
                    self,
                    self.events.push(Event::ServeRead {
                        id: read.id,
                        index: self.applied
                    })
                );
            } else {
                self.books.reads.push(read);
            }
        }
    }

    fn begin_read(&mut self) {
        self.events.push(Event::Read(self.step));
        let read = Read {
            id: self.step,
            index: number!(self.commit),
            round: number!(self.books.round),
        };
        act!(self.books.reads.push(read));
    }

    fn take_snapshot(&mut self) {
        let index = index!(self, self.applied);
        let snapshot = Snapshot {
            last: Position {
                index,
                term: term!(self, self.state.term_at(index)),
            },
            voters: voters!(self, self.state.configuration(index).0),
            machine: number!(self.machine),
        };
        then!(self, self.compact(snapshot, true));
    }

    fn install(&mut self, leader: usize, term: u64, snapshot: Snapshot) {
        act!(self.follow());
        let last = snapshot.last;
        if holds!(last.index, > self.commit) {
            let keeps_log = holds!(last.term, == self.state.term_at(last.index));
            then!(self, self.compact(snapshot, keeps_log));
            act!(self.set_commit(last.index));
            then!(self, self.restore(snapshot));
            act!(self.applied = last.index);
        }
        self.acknowledge(leader, term, last.index, 0);
    }

    fn restart(&mut self, loses_power: bool) {
        if loses_power {
            self.state = self.disk.clone();
        }
        let State {
            term,
            vote,
            snapshot,
            ..
        } = self.state;
        let entries = self.state.log.iter().map(|entry| Entry {
            term: term!(self, entry.term),
            value: number!(entry.value),
            voters: entry.voters.map(|voters| voters!(self, voters)),
        });
        let state = State {
            term: term!(self, term),
            vote: vote
                .filter(|_| holds!(vote.is_some()))
                .map(|vote| number!(vote) % NODES_MAX),
            snapshot: match snapshot.last.index {
                0 => snapshot,
                index => Snapshot {
                    last: Position {
                        index: index!(self, index),
                        term: term!(self, snapshot.last.term),
                    },
                    voters: voters!(self, snapshot.voters),
                    machine: number!(snapshot.machine),
                },
            },
            log: entries
                .cycle()
                .take(number!(self.state.log.len()))
                .collect(),
        };
        let (commit, snapshot) = (index!(self, self.stored_commit), state.snapshot);
        *self = Node {
            id: self.id,
            founders: self.founders,
            commit: commit.max(snapshot.last.index),
            disk: state.clone(),
            state: state.clone(),
            events: vec![Event::Boot { state, commit }],
            interruptions: std::mem::take(&mut self.interruptions),
            ..Node::default()
        };
        self.set_role(Role::Follower);
        act!(self.restore(snapshot));
        act!(self.applied = snapshot.last.index);
    }

    fn voters(&self) -> Nodes {
        self.state.configuration(self.state.last().index).0
    }

    /// Returns how many voters agree, and how many are a majority.
    fn count(&self, agrees: impl Fn(usize) -> bool) -> (usize, usize) {
        let voters = voters!(self, self.voters());
        let agreeing =
            (0..NODES_MAX).filter(|&node| holds!(voters >> node & 1 == 1) && agrees(node));
        (agreeing.count(), voters.count_ones() as usize / 2 + 1)
    }

    fn has_own_commit(&self) -> bool {
        holds!(self.state.term_at(self.commit), == self.state.term)
    }

    fn follow(&mut self) {
        if self.role != Role::Follower {
            self.set_role(Role::Follower);
        }
    }

    fn set_role(&mut self, role: Role) {
        self.role = role;
        self.events.push(Event::Role(role, self.state.term));
    }

    fn set_commit(&mut self, index: u64) {
        self.commit = index;
        self.events.push(Event::Commit(index));
    }

    fn set_ballot(&mut self, term: u64, vote: Option<usize>) {
        (self.state.term, self.state.vote) = (term, vote);
        self.write(Event::Ballot(term, vote));
    }

    fn push(&mut self, entry: Entry) {
        self.state.log.push(entry);
        self.write(Event::Append(self.state.last().index, entry));
    }

    fn truncate(&mut self, index: u64) {
        if self.state.entry(index).is_some() {
            self.state
                .log
                .truncate((index - self.state.snapshot.last.index - 1) as usize);
            self.write(Event::Truncate(index));
        }
    }

    fn compact(&mut self, snapshot: Snapshot, keeps_log: bool) {
        let rest = (snapshot.last.index + 1..)
            .map_while(|index| self.state.entry(index).filter(|_| keeps_log));
        (self.state.log, self.state.snapshot) = (rest.collect(), snapshot);
        self.write(Event::Compact(self.state.clone()));
    }

    fn write(&mut self, event: Event) {
        self.is_dirty = true;
        self.events.push(event);
    }

    fn flush(&mut self) {
        if std::mem::take(&mut self.is_dirty) {
            (self.disk, self.stored_commit) = (self.state.clone(), self.commit);
            self.events.push(Event::Synced);
        }
    }

    fn execute(&mut self, index: u64, entry: Entry) {
        (self.machine, self.reached) = (entry.applied_to(self.machine), index);
        self.events.push(Event::Apply {
            index,
            entry,
            machine: self.machine,
        });
    }

    fn restore(&mut self, snapshot: Snapshot) {
        (self.machine, self.reached) = (snapshot.machine, snapshot.last.index);
        self.events.push(Event::Restore(snapshot));
    }

    fn send(&mut self, to: usize, term: u64, body: Body, awaits_sync: bool) {
        let message = Message {
            from: self.id,
            to,
            term,
            body,
            step: self.step,
        };
        match awaits_sync {
            true => self.held.push(message),
            false => self.events.push(Event::Send(message)),
        }
    }

    fn release(&mut self) {
        self.events.extend(self.held.drain(..).map(Event::Send));
    }

    pub(crate) fn wants_sync(&self) -> bool {
        self.is_dirty || !self.held.is_empty()
    }
}
