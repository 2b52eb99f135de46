// Writes Whitewater's Raft trace for a RawNode of go.etcd.io/etcd/raft. Copy this file, and add these calls:
//
//	trace, err := OpenTrace(id)                     // nil without WHITEWATER_RAFT_TRACE; then no call does anything
//	log := &TracedWAL{WAL: opened, Trace: trace}    // in place of the WAL, before ReadAll
//	err = trace.Boot(config)                        // before NewRawNode
//
// Under the lock that guards the node:
//
//	trace.Receive(message)     // before Step
//	trace.Ready(ready)         // after Ready
//	trace.Members(confState)   // after ApplyConfChange
//	trace.Stepped(node)        // last, after any call of the node
//
// Just before the server does it:
//
//	trace.Send(messages), trace.Apply(entry), trace.Restore(snapshot)
//	read := trace.Read(usesReadIndex), trace.ServeRead(read), trace.ServeWrite(index)   // optional
//
// The definition needs `changes = "on-apply"`. With another storage, wrap that as TracedWAL does.

package main

import (
	"fmt"
	"hash/crc32"
	"math"
	"os"
	"strings"
	"sync"

	"go.etcd.io/etcd/raft"
	"go.etcd.io/etcd/raft/raftpb"
	"go.etcd.io/etcd/wal"
	"go.etcd.io/etcd/wal/walpb"
)

// A Trace collects lines, and writes them before the node touches its disk or the network, or goes idle.
type Trace struct {
	lock  sync.Mutex
	file  *os.File
	lines []byte
	node  uint64
	seq   uint64 // 0 before the boot

	role         raft.StateType
	roleTerm     uint64
	state        raftpb.HardState // as of the last Ready
	tracedCommit uint64
	applied      uint64
	unsynced     map[traceWrite]uint64 // the ID of each write
}

// A traceWrite names a write by its content, so that only what reaches the disk counts as synced.
type traceWrite struct{ term, vote, lastEntry, snapshot uint64 }

func ballotWrite(state raftpb.HardState) traceWrite {
	return traceWrite{term: state.Term, vote: state.Vote}
}

func entriesWrite(entries []raftpb.Entry) traceWrite {
	last := entries[len(entries)-1]
	return traceWrite{term: last.Term, lastEntry: last.Index}
}

var traceRoles = map[raft.StateType]string{
	raft.StateFollower:     "follower",
	raft.StatePreCandidate: "pre_candidate",
	raft.StateCandidate:    "candidate",
	raft.StateLeader:       "leader",
}

// OpenTrace returns nil if no trace is asked for.
func OpenTrace(node uint64) (*Trace, error) {
	path := os.Getenv("WHITEWATER_RAFT_TRACE")
	if path == "" {
		return nil, nil
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return nil, err
	}
	return &Trace{file: file, node: node, unsynced: make(map[traceWrite]uint64)}, nil
}

// Boot traces what the storage holds. Earlier calls are part of the recovery, and are ignored.
func (t *Trace) Boot(config *raft.Config) error {
	if t == nil {
		return nil
	}
	state, members, err := config.Storage.InitialState()
	if err != nil {
		return err
	}
	snapshot, err := config.Storage.Snapshot()
	if err != nil {
		return err
	}
	entries, err := storedEntries(config.Storage)
	if err != nil {
		return err
	}
	t.lock.Lock()
	defer t.lock.Unlock()
	t.state, t.tracedCommit, t.applied = state, state.Commit, config.Applied
	t.add("boot", `%s,"commit":%d,"members":%s,"snapshot":%s,"entries":[%s]`,
		ballotJSON(state), state.Commit, membersJSON(members), snapshotJSON(snapshot), entriesJSON(entries))
	t.addRole(raft.StateFollower, state.Term)
	return nil
}

func storedEntries(storage raft.Storage) ([]raftpb.Entry, error) {
	first, err := storage.FirstIndex()
	if err != nil {
		return nil, err
	}
	last, err := storage.LastIndex()
	if err != nil || last < first {
		return nil, err
	}
	return storage.Entries(first, last+1, math.MaxUint64)
}

// Receive traces a message that the node is about to handle.
func (t *Trace) Receive(message raftpb.Message) {
	t.locked(func() { t.addMessage("receive", message.From, &message) })
}

// Stepped traces a new role or term. A Ready would show only the last of several.
func (t *Trace) Stepped(node *raft.RawNode) {
	t.locked(func() {
		if status := node.BasicStatus(); status.RaftState != t.role || status.Term != t.roleTerm {
			t.addRole(status.RaftState, status.Term)
		} else if !node.HasReady() {
			t.flush()
		}
	})
}

// Ready traces what has changed in the node's memory.
func (t *Trace) Ready(ready raft.Ready) {
	t.locked(func() {
		if state := ready.HardState; !raft.IsEmptyHardState(state) {
			if ballotWrite(state) != ballotWrite(t.state) {
				t.addWrite(ballotWrite(state), "%s", ballotJSON(state))
			}
			t.state = state
		}
		if !raft.IsEmptySnap(ready.Snapshot) {
			t.addWrite(traceWrite{snapshot: ready.Snapshot.Metadata.Index}, `"snapshot":%s`, snapshotJSON(ready.Snapshot))
		}
		if len(ready.Entries) > 0 {
			t.addWrite(entriesWrite(ready.Entries), `"entries":[%s]`, entriesJSON(ready.Entries))
		}
		if len(t.unsynced) > 0 {
			t.flush()
		}
	})
}

// Members traces the result of ApplyConfChange.
func (t *Trace) Members(members raftpb.ConfState) {
	t.locked(func() { t.add("members", `"members":%s`, membersJSON(members)) })
}

// Send traces messages that are about to leave.
func (t *Trace) Send(messages []raftpb.Message) {
	if len(messages) == 0 {
		return
	}
	t.locked(func() {
		for i := range messages {
			t.addMessage("send", messages[i].To, &messages[i])
		}
		t.addCommit()
		t.flush()
	})
}

// Apply traces an entry that is about to reach the state machine.
func (t *Trace) Apply(entry raftpb.Entry) {
	t.locked(func() {
		t.addCommit()
		t.applied = entry.Index
		t.add("apply", `"index":%d,"term":%d,"hash":%d`, entry.Index, entry.Term, crc32.ChecksumIEEE(entry.Data))
	})
}

// Restore traces a snapshot that the state machine is about to load.
func (t *Trace) Restore(snapshot raftpb.Snapshot) {
	t.locked(func() {
		t.applied = snapshot.Metadata.Index
		t.add("restore", `"snapshot":%s`, snapshotJSON(snapshot))
		t.flush()
	})
}

// Read traces the arrival of a linearizable read, and returns its ID.
func (t *Trace) Read(usesReadIndex bool) (read uint64) {
	t.locked(func() {
		read = t.seq + 1
		t.add("read", `"id":%d,"read_index":%t`, read, usesReadIndex)
		t.flush() // A late line would hold the read to writes that came after it.
	})
	return read
}

// ServeRead traces that a read has got its value from the state machine.
func (t *Trace) ServeRead(read uint64) {
	t.locked(func() { t.add("serve", `"id":%d,"index":%d`, read, t.applied) })
}

// ServeWrite traces that the client of the entry at an index is answered.
func (t *Trace) ServeWrite(index uint64) {
	t.locked(func() {
		t.addCommit()
		t.add("serve", `"index":%d`, index)
	})
}

func (t *Trace) locked(trace func()) {
	if t == nil {
		return
	}
	t.lock.Lock()
	defer t.lock.Unlock()
	if t.seq > 0 {
		trace()
	}
}

func (t *Trace) add(event, fields string, values ...any) {
	t.seq++
	t.lines = fmt.Appendf(t.lines, `{"node":"%d","seq":%d,"event":"%s",`, t.node, t.seq, event)
	t.lines = append(fmt.Appendf(t.lines, fields, values...), "}\n"...)
}

func (t *Trace) flush() {
	if len(t.lines) > 0 {
		_, _ = t.file.Write(t.lines) // A loss shows as a gap in seq.
		t.lines = t.lines[:0]
	}
}

func (t *Trace) addRole(role raft.StateType, term uint64) {
	t.role, t.roleTerm = role, term
	t.add("role", `"role":"%s","term":%d`, traceRoles[role], term)
	t.flush()
}

func (t *Trace) addWrite(write traceWrite, fields string, values ...any) {
	t.unsynced[write] = t.seq + 1
	t.add("write", fields+`,"id":%d`, append(values, t.seq+1)...)
}

// A commit counts from when the server acts on its Ready. A sole voter's Ready commits the very entries that it
// asks to save, which is a mistake only if the server does not save them first.
func (t *Trace) addCommit() {
	if t.state.Commit > t.tracedCommit {
		t.tracedCommit = t.state.Commit
		t.add("commit", `"index":%d`, t.tracedCommit)
	}
}

func (t *Trace) addMessage(event string, peer uint64, message *raftpb.Message) {
	const head = `"peer":"%d","term":%d,"kind":`
	switch term := message.Term; message.Type {
	case raftpb.MsgVote:
		t.add(event, head+`"vote","last":{"index":%d,"term":%d}`, peer, term, message.Index, message.LogTerm)
	case raftpb.MsgVoteResp:
		t.add(event, head+`"vote_reply","granted":%t`, peer, term, !message.Reject)
	case raftpb.MsgApp:
		t.add(event, head+`"append","previous":{"index":%d,"term":%d},"entries":[%s],"commit":%d`,
			peer, term, message.Index, message.LogTerm, termBoundsJSON(message.Entries), message.Commit)
	case raftpb.MsgHeartbeat:
		t.add(event, head+`"append","commit":%d`, peer, term, message.Commit)
	case raftpb.MsgAppResp, raftpb.MsgHeartbeatResp:
		if message.Reject || message.Index == 0 {
			t.add(event, head+`"append_reply"`, peer, term)
		} else {
			t.add(event, head+`"append_reply","matched":%d`, peer, term, message.Index)
		}
	case raftpb.MsgSnap:
		t.add(event, head+`"snapshot","last":%s`, peer, term, snapshotJSON(message.Snapshot))
	}
}

func ballotJSON(state raftpb.HardState) string {
	if state.Vote == raft.None {
		return fmt.Sprintf(`"term":%d`, state.Term)
	}
	return fmt.Sprintf(`"term":%d,"vote":"%d"`, state.Term, state.Vote)
}

func membersJSON(members raftpb.ConfState) string {
	list := func(nodes []uint64) string {
		names := make([]string, len(nodes))
		for i, node := range nodes {
			names[i] = fmt.Sprintf(`"%d"`, node)
		}
		return strings.Join(names, ",")
	}
	return fmt.Sprintf(`{"voters":[%s],"outgoing":[%s],"learners":[%s]}`,
		list(members.Voters), list(members.VotersOutgoing), list(members.Learners))
}

func snapshotJSON(snapshot raftpb.Snapshot) string {
	if raft.IsEmptySnap(snapshot) {
		return "null"
	}
	last := snapshot.Metadata
	return fmt.Sprintf(`{"index":%d,"term":%d,"members":%s}`, last.Index, last.Term, membersJSON(last.ConfState))
}

func entriesJSON(entries []raftpb.Entry) (list []byte) {
	for i, entry := range entries {
		if i > 0 {
			list = append(list, ',')
		}
		list = fmt.Appendf(list, `{"index":%d,"term":%d,"hash":%d`, entry.Index, entry.Term, crc32.ChecksumIEEE(entry.Data))
		if entry.Type != raftpb.EntryNormal {
			list = append(list, `,"change":true`...)
		}
		list = append(list, '}')
	}
	return list
}

// Lists the first and last entry of each term.
func termBoundsJSON(entries []raftpb.Entry) (list []byte) {
	for i, entry := range entries {
		if i > 0 {
			if i+1 < len(entries) && entries[i-1].Term == entries[i+1].Term {
				continue
			}
			list = append(list, ',')
		}
		list = fmt.Appendf(list, `{"index":%d,"term":%d}`, entry.Index, entry.Term)
	}
	return list
}

// A TracedWAL traces which writes the WAL has synced.
type TracedWAL struct {
	*wal.WAL
	Trace *Trace

	// The lock of the trace guards these.
	state raftpb.HardState
	saved []traceWrite // not yet durable
}

func (w *TracedWAL) ReadAll() (metadata []byte, state raftpb.HardState, entries []raftpb.Entry, err error) {
	metadata, w.state, entries, err = w.WAL.ReadAll()
	return metadata, w.state, entries, err
}

func (w *TracedWAL) Save(state raftpb.HardState, entries []raftpb.Entry) error {
	if err := w.WAL.Save(state, entries); err != nil || raft.IsEmptyHardState(state) && len(entries) == 0 {
		return err
	}
	w.Trace.locked(func() {
		hasSynced := raft.MustSync(state, w.state, len(entries)) // The WAL decides by the same call.
		if !raft.IsEmptyHardState(state) {
			w.state, w.saved = state, append(w.saved, ballotWrite(state))
		}
		if len(entries) > 0 {
			w.saved = append(w.saved, entriesWrite(entries))
		}
		if hasSynced {
			w.addSynced()
		}
	})
	return nil
}

func (w *TracedWAL) SaveSnapshot(last walpb.Snapshot) error {
	write := traceWrite{snapshot: last.Index}
	w.Trace.locked(func() {
		if _, isFromLeader := w.Trace.unsynced[write]; !isFromLeader {
			w.Trace.addWrite(write, `"snapshot":{"index":%d,"term":%d}`, last.Index, last.Term)
			w.Trace.flush()
		}
	})
	if err := w.WAL.SaveSnapshot(last); err != nil {
		return err
	}
	w.Trace.locked(func() {
		w.saved = append(w.saved, write)
		w.addSynced()
	})
	return nil
}

func (w *TracedWAL) Sync() error {
	if err := w.WAL.Sync(); err != nil {
		return err
	}
	w.Trace.locked(w.addSynced)
	return nil
}

// ReleaseLockTo is the compaction on disk: the files before the index may be purged from then on.
func (w *TracedWAL) ReleaseLockTo(index uint64) error {
	w.Trace.locked(func() {
		w.Trace.add("write", `"compact":%d,"id":"compact"`, index)
		w.Trace.add("synced", `"id":"compact"`) // No sync follows, and no rule rests on one.
		w.Trace.flush()
	})
	return w.WAL.ReleaseLockTo(index)
}

func (w *TracedWAL) addSynced() {
	pending := w.saved[:0]
	for _, write := range w.saved {
		if write.snapshot > w.state.Commit { // A start ignores a snapshot beyond the commit index on disk.
			pending = append(pending, write)
		} else if id, found := w.Trace.unsynced[write]; found {
			delete(w.Trace.unsynced, write)
			w.Trace.add("synced", `"id":%d`, id)
		}
	}
	w.saved = pending
}
