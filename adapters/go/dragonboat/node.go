package dragonboat

import (
	"sort"
	"sync"

	pb "github.com/lni/dragonboat/v3/raftpb"
	sm "github.com/lni/dragonboat/v3/statemachine"

	"whitewater/adapters/internal/trace"
)

// proposalsMax limits the proposals that are remembered. Nothing tells the adapter that one was lost.
const proposalsMax = 1 << 16

// A node traces one start of one member of one group. After each step of Raft, it writes what has changed.
type node struct {
	out   *trace.Writer
	parts nodeParts

	// The lock is never held during a call of the library's steps or store.
	lock sync.Mutex

	// What the trace has said so far.
	role               trace.Role
	term, vote         uint64
	receivedSnapshot   uint64
	committed, applied uint64
	unapplied          []trace.Entry

	// The newest writes that wait for SaveRaftState, and the first index of those to the log.
	unsyncedTerm, unsyncedLog trace.ID
	firstUnsynced             uint64
	// The library's commit index, which a leader's trace may lag behind.
	commitInMemory uint64
	// The keys of the proposals of this node's clients, in two generations.
	proposals, olderProposals map[uint64]bool
}

func startNode(out *trace.Writer, parts nodeParts, found recovered) *node {
	n := &node{
		out: out, parts: parts,
		term: found.state.Term, vote: found.state.Vote, committed: found.state.Commit,
		unapplied: entriesOf(found.entries), proposals: map[uint64]bool{},
	}
	boot := trace.Boot{Term: &found.state.Term, Vote: voteOf(n.vote), Commit: n.committed, Entries: shortenIfLong(n.unapplied)}
	if !pb.IsEmptySnapshot(found.snapshot) {
		boot.Snapshot = snapshotOf(&found.snapshot)
	}
	out.Emit(boot)
	// A founder has already appended and committed one entry for each member.
	n.traceChanges(true)

	n.parts.wrapSteps(n.step)
	n.parts.setListener(machineListener{applyListener: parts.self, node: n})
	send := *parts.send
	*parts.send = func(message pb.Message) {
		if traced, isTraced := messageOf(&message, message.To); isTraced {
			out.Emit(trace.Send(traced))
		}
		send(message)
	}
	return n
}

// step may be nested, as when a tick starts an election.
func (n *node) step(message pb.Message, handler func(pb.Message)) {
	n.traceInput(&message, handler != nil)
	if handler != nil {
		handler(message)
	}
	n.traceChanges(message.Type == pb.SnapshotReceived || message.Type == pb.ConfigChangeEvent && !message.Reject)
}

func (n *node) traceInput(message *pb.Message, isHandled bool) {
	n.lock.Lock()
	defer n.lock.Unlock()
	switch message.Type {
	case pb.Propose:
		if message.From == n.parts.self.NodeID() {
			n.noteProposals(message.Entries)
		}
	case pb.ConfigChangeEvent:
		n.applyUpTo(*n.parts.applying)
	case pb.SnapshotReceived: // within a node, this says that the state machine has loaded a snapshot
		n.applied = message.Snapshot.Index
		n.unapplied = n.unapplied[n.position(n.applied+1):]
		n.out.Emit(trace.Restore{Snapshot: *snapshotOf(&message.Snapshot)})
	case pb.InstallSnapshot:
		// The sender's term is not transmitted. A follower treats any snapshot as one of its own term.
		if traced, _ := messageOf(message, message.From); isHandled {
			traced.Term = *n.parts.term
			n.out.Emit(trace.Receive(traced))
		}
	default:
		if traced, isTraced := messageOf(message, message.From); isTraced {
			n.out.Emit(trace.Receive(traced))
		}
	}
}

func (n *node) traceChanges(hasNewMembers bool) {
	n.lock.Lock()
	defer n.lock.Unlock()
	if hasNewMembers {
		n.out.Emit(trace.NewMembers{Members: n.parts.members()})
	}
	term, vote := *n.parts.term, *n.parts.vote
	if role := (trace.Role{Role: n.parts.role(), Term: term}); role != n.role {
		n.role = role
		n.out.Emit(role)
	}
	if term != n.term || vote != n.vote {
		n.term, n.vote, n.unsyncedTerm = term, vote, n.out.NewID()
		n.out.Emit(trace.Write{ID: n.unsyncedTerm, Term: &term, Vote: voteOf(vote)})
	}
	if snapshot := *n.parts.receivedSnapshot; snapshot != nil && snapshot.Index != n.receivedSnapshot {
		// It replaces the whole log, but the committed entries may still wait for the state machine.
		n.receivedSnapshot = snapshot.Index
		n.unapplied = n.unapplied[:n.position(n.commitInMemory+1)]
		n.writeLog(snapshot.Index+1, trace.Write{Snapshot: snapshotOf(snapshot), Truncate: new(snapshot.Index + 1)})
	}
	if entries := entriesOf(n.untraced(n.parts.unsaved())); len(entries) > 0 {
		n.unapplied = append(n.unapplied[:n.position(entries[0].Index)], entries...)
		n.writeLog(entries[0].Index, trace.Write{Entries: shortenIfLong(entries)})
	}
	n.commitInMemory = *n.parts.commit
	n.traceCommit()
}

// untraced leaves out the entries that earlier steps of the same batch have appended.
func (n *node) untraced(unsaved []pb.Entry) []pb.Entry {
	return unsaved[sort.Search(len(unsaved), func(i int) bool {
		entry := &unsaved[i]
		position := n.position(entry.Index)
		isTraced := position < len(n.unapplied) && n.unapplied[position].Index == entry.Index && n.unapplied[position].Term == entry.Term
		return entry.Index > n.applied && !isTraced
	}):]
}

// position returns how many unapplied entries come before an index.
func (n *node) position(index uint64) int {
	return sort.Search(len(n.unapplied), func(i int) bool { return n.unapplied[i].Index >= index })
}

func (n *node) writeLog(first uint64, write trace.Write) {
	if n.unsyncedLog == 0 || first < n.firstUnsynced {
		n.firstUnsynced = first
	}
	n.unsyncedLog = n.out.NewID()
	write.ID = n.unsyncedLog
	n.out.Emit(write)
}

// traceCommit holds a leader's commit back until its own sync. A sole voter commits an entry as it appends it, but
// applies it only once it is saved. If a leader acted on such a commit, the trace would show an act without one.
func (n *node) traceCommit() {
	index := n.commitInMemory
	if n.role.Role == trace.Leader && n.unsyncedLog != 0 && index >= n.firstUnsynced {
		index = n.firstUnsynced - 1
	}
	if index > n.committed {
		n.committed = index
		n.out.Emit(trace.Commit{Index: index})
	}
}

// saved follows a sync. The goroutine that stores an update also takes all steps that write, so none came between.
func (n *node) saved(update *pb.Update) {
	n.lock.Lock()
	defer n.lock.Unlock()
	if n.unsyncedTerm != 0 && update.Term == n.term && update.Vote == n.vote {
		n.out.Emit(trace.Synced{ID: n.unsyncedTerm})
		n.unsyncedTerm = 0
	}
	if n.unsyncedLog != 0 && (len(update.EntriesToSave) > 0 || !pb.IsEmptySnapshot(update.Snapshot)) {
		n.out.Emit(trace.Synced{ID: n.unsyncedLog})
		n.unsyncedLog = 0
	}
	n.traceCommit()
}

func (n *node) tookSnapshot(snapshot pb.Snapshot) trace.ID {
	n.lock.Lock()
	defer n.lock.Unlock()
	n.applyUpTo(snapshot.Index)
	id := n.out.NewID()
	n.out.Emit(trace.Write{ID: id, Snapshot: snapshotOf(&snapshot)})
	return id
}

// applyUpTo traces the entries that the state machine has passed without showing them: changes of members, repeated
// proposals of a session, and what an on-disk state machine has kept from before a restart.
func (n *node) applyUpTo(index uint64) {
	passed := n.position(index + 1)
	for _, entry := range n.unapplied[:passed] {
		n.applied = entry.Index
		n.out.Emit(trace.Apply{Index: entry.Index, Term: entry.Term, Hash: entry.Hash})
	}
	n.unapplied = n.unapplied[passed:]
}

// A machineListener hears of each applied entry just before the client that waits for it.
type machineListener struct {
	applyListener
	node *node
}

func (l machineListener) ApplyUpdate(entry pb.Entry, result sm.Result, rejected, ignored, notifyRead bool) {
	l.node.apply(&entry, !rejected && !ignored)
	l.applyListener.ApplyUpdate(entry, result, rejected, ignored, notifyRead)
}

func (n *node) apply(entry *pb.Entry, hasSucceeded bool) {
	n.lock.Lock()
	defer n.lock.Unlock()
	traced := entryOf(entry)
	n.applyUpTo(entry.Index - 1)
	// A concurrent snapshot of this very entry may have reported it first.
	if entry.Index != n.applied {
		n.applied = entry.Index
		n.unapplied = n.unapplied[n.position(entry.Index+1):]
		n.out.Emit(trace.Apply{Index: traced.Index, Term: traced.Term, Hash: traced.Hash})
	}
	if hasSucceeded && (n.proposals[entry.Key] || n.olderProposals[entry.Key]) {
		n.out.Emit(trace.Serve{Index: traced.Index, Term: traced.Term, Hash: traced.Hash})
	}
	delete(n.proposals, entry.Key)
}

func (n *node) noteProposals(entries []pb.Entry) {
	if len(n.proposals) >= proposalsMax {
		n.proposals, n.olderProposals = map[uint64]bool{}, n.proposals
	}
	for i := range entries {
		n.proposals[entries[i].Key] = true
	}
}

func (n *node) read() (served func()) {
	id := n.out.NewID()
	n.out.Emit(trace.Read{ID: id, ReadIndex: true})
	return func() {
		n.lock.Lock()
		defer n.lock.Unlock()
		// The library counts a batch once it is finished, and a snapshot before the adapter hears of it.
		index := max(n.applied, n.parts.machine.GetLastApplied())
		n.out.Emit(trace.Serve{ID: id, Index: index})
	}
}
