// Package etcdraft writes Whitewater's Raft trace for etcd's Raft library, from 3.4 on. README.md shows the wiring.
//
// It works with a RawNode or a Node, with or without AsyncStorageWrites. It only reads what it is given, and never
// calls the node. A parameter of type any takes the library's type, by value or by pointer.
package etcdraft

import (
	"errors"
	"math"
	"reflect"
	"sync"

	"whitewater/adapters/internal/trace"
)

// A Trace follows one start of one node. It is safe for concurrent use. The methods of a nil Trace do nothing.
type Trace struct {
	lock   sync.Mutex
	writer *trace.Writer

	role      trace.Role // as traced
	state     hardState  // as of the last Ready
	committed uint64     // as traced
	applied   uint64
	unsynced  []pending // oldest first
}

// A pending holds the writes of one Ready.
type pending struct {
	batch  batch
	writes []trace.ID
}

// Open takes the *raft.Config, once its Storage holds what the node has recovered, and before the node starts.
// It returns nil unless WHITEWATER_RAFT_TRACE names a file.
func Open(config any) (*Trace, error) { return OpenGroup(config, "") }

// OpenGroup is Open for one of several Raft groups in a process.
func OpenGroup(raftConfig any, group string) (*Trace, error) {
	given := read[config](raftConfig)
	writer, err := trace.Open(trace.Name(given.ID), group)
	if writer == nil {
		return nil, err
	}
	t := &Trace{writer: writer, applied: given.Applied}
	if err := t.boot(given.Storage); err != nil {
		writer.Close()
		return nil, err
	}
	return t, nil
}

func (t *Trace) boot(raftStorage any) error {
	if raftStorage == nil {
		return errors.New("failed to trace the start, since the Config has no Storage yet")
	}
	disk := &storage{value: raftStorage}
	t.state = ask[hardState](disk, 0, "InitialState")
	boot := trace.Boot{Term: new(t.state.Term), Vote: t.state.vote(), Commit: t.state.Commit}
	boot.Members = ask[confState](disk, 1, "InitialState").traced()
	// These are the calls that the library makes at a start. Snapshot may have effects, such as taking one.
	first, last := ask[uint64](disk, 0, "FirstIndex"), ask[uint64](disk, 0, "LastIndex")
	if first > 1 {
		boot.Snapshot = &trace.Entry{Index: first - 1, Term: ask[uint64](disk, 0, "Term", first-1)}
		if t.applied < first-1 {
			t.applied = first - 1
		}
	}
	if first <= last {
		boot.Entries = tracedEntries(ask[[]entry](disk, 0, "Entries", first, last+1, math.MaxUint64))
	}
	if disk.err != nil {
		return disk.err
	}
	t.committed = t.state.Commit
	t.writer.Emit(boot)
	t.takeRole(trace.Follower, t.state.Term)
	return nil
}

// Close ends the trace. Call it when you stop a node in a process that goes on.
func (t *Trace) Close() error {
	if t == nil {
		return nil
	}
	return t.writer.Close()
}

// Receive takes a message of another node, before Step.
func (t *Trace) Receive(raftMessage any) {
	t.locked(func() {
		m := read[message](raftMessage)
		if traced, isTraced := m.traced(m.From); isTraced {
			t.writer.Emit(trace.Receive(traced))
		}
	})
}

// Ready takes each Ready, before anything else is done with it.
func (t *Trace) Ready(raftReady any) {
	t.locked(func() {
		r := read[ready](raftReady)
		before := t.state
		if r.HardState != (hardState{}) {
			t.state = r.HardState
		}
		t.takeRoles(r)
		waiting := pending{batch: batchOf(raftReady)}
		if t.state.Term != before.Term || t.state.Vote != before.Vote {
			waiting.writes = append(waiting.writes, t.write(trace.Write{Term: &t.state.Term, Vote: t.state.vote()}))
		}
		if r.Snapshot.Metadata.Index > 0 {
			waiting.writes = append(waiting.writes, t.write(trace.Write{Snapshot: r.Snapshot.traced()}))
		}
		if len(r.Entries) > 0 {
			waiting.writes = append(waiting.writes, t.write(trace.Write{Entries: tracedEntries(r.Entries)}))
		}
		if waiting.batch != (batch{}) {
			t.unsynced = append(t.unsynced, waiting)
		}
	})
}

// A Ready may cover several steps, and tells only the last role. Its requests show the roles in between.
func (t *Trace) takeRoles(r ready) {
	last := t.role.Role
	if r.SoftState != nil {
		last = roles[r.SoftState.RaftState]
	}
	for _, m := range r.Messages {
		switch m.Type {
		case msgVote:
			t.takeRole(trace.Candidate, m.Term)
		case msgApp, msgHeartbeat, msgSnap:
			t.takeRole(trace.Leader, m.Term)
		}
	}
	t.takeRole(last, t.state.Term)
}

// Synced takes a Ready, or a MsgStorageAppend, once its writes and all earlier ones are durable.
func (t *Trace) Synced(readyOrMessage any) {
	t.locked(func() {
		synced := batchOf(readyOrMessage)
		for i, waiting := range t.unsynced {
			if waiting.batch == synced {
				t.sync(t.unsynced[:i+1])
				t.unsynced = t.unsynced[i+1:]
				return
			}
		}
	})
}

func (t *Trace) sync(batches []pending) {
	for _, waiting := range batches {
		for _, id := range waiting.writes {
			t.writer.Emit(trace.Synced{ID: id})
		}
	}
}

// Send takes a message or a slice of messages, just before they leave. It skips those that stay in the node.
func (t *Trace) Send(raftMessages any) {
	t.locked(func() {
		var messages []message
		if reflect.ValueOf(raftMessages).Kind() == reflect.Slice {
			messages = read[[]message](raftMessages)
		} else {
			messages = append(messages, read[message](raftMessages))
		}
		for _, m := range messages {
			if traced, isTraced := m.traced(m.To); isTraced {
				t.writer.Emit(trace.Send(traced))
			}
		}
		t.commit()
	})
}

// Apply takes each committed entry, also an empty one, just before it is applied.
func (t *Trace) Apply(raftEntry any) {
	t.locked(func() {
		e := read[entry](raftEntry)
		t.commit()
		t.applied = e.Index
		t.writer.Emit(trace.Apply{Index: e.Index, Term: e.Term, Hash: trace.HashOf(e.Data)})
	})
}

// Members takes the result of ApplyConfChange.
func (t *Trace) Members(raftConfState any) {
	t.locked(func() { t.writer.Emit(trace.NewMembers{Members: *read[confState](raftConfState).traced()}) })
}

// Restore takes the snapshot of a Ready, just before the state machine loads it.
func (t *Trace) Restore(raftSnapshot any) {
	t.locked(func() {
		last := read[snapshot](raftSnapshot).traced()
		t.applied = last.Index
		t.writer.Emit(trace.Restore{Snapshot: *last})
	})
}

// Snapshot takes a snapshot that the node has made itself, once it is durable.
func (t *Trace) Snapshot(raftSnapshot any) {
	t.locked(func() {
		t.writer.Emit(trace.Synced{ID: t.write(trace.Write{Snapshot: read[snapshot](raftSnapshot).traced()})})
	})
}

// Compact is called before the entries up to an index are removed from the disk.
func (t *Trace) Compact(index uint64) {
	// No rule rests on the sync of a compaction, but a write without one would wait forever.
	t.locked(func() { t.writer.Emit(trace.Synced{ID: t.write(trace.Write{Compact: &index})}) })
}

// Read is called when a linearizable read arrives, and returns an ID for ServeRead.
// usesReadIndex is false for a read that relies on a lease.
func (t *Trace) Read(usesReadIndex bool) (id uint64) {
	t.locked(func() {
		id = uint64(t.writer.NewID())
		t.writer.Emit(trace.Read{ID: trace.ID(id), ReadIndex: usesReadIndex})
	})
	return id
}

// ServeRead is called when a read has got its value from the state machine, before the client is answered.
func (t *Trace) ServeRead(id uint64) {
	t.locked(func() { t.writer.Emit(trace.Serve{ID: trace.ID(id), Index: t.applied}) })
}

// ServeWrite takes the entry that was made for a client's write, before the client is told that it has succeeded.
func (t *Trace) ServeWrite(raftEntry any) {
	t.locked(func() {
		e := read[entry](raftEntry)
		t.commit()
		t.writer.Emit(trace.Serve{Index: e.Index, Term: e.Term, Hash: trace.HashOf(e.Data)})
	})
}

func (t *Trace) locked(do func()) {
	if t == nil {
		return
	}
	t.lock.Lock()
	defer t.lock.Unlock()
	do()
}

func (t *Trace) takeRole(name trace.RoleName, term uint64) {
	if role := (trace.Role{Role: name, Term: term}); role != t.role {
		t.role = role
		t.writer.Emit(role)
	}
}

func (t *Trace) write(write trace.Write) trace.ID {
	write.ID = t.writer.NewID()
	t.writer.Emit(write)
	return write.ID
}

// A commit counts from when the server acts on its Ready. Before 3.6, a sole voter's Ready commits the very entries
// that it asks to save, which is a mistake only if the server does not save them first.
func (t *Trace) commit() {
	if t.state.Commit > t.committed {
		t.committed = t.state.Commit
		t.writer.Emit(trace.Commit{Index: t.committed})
	}
}
