// Drives the node: its clock, its writes, its messages and its committed entries.

package main

import (
	"bytes"
	"encoding/binary"
	"encoding/gob"
	"encoding/json"
	"log"
	"net/http"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/server/v3/etcdserver/api/snap"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"whitewater/adapters/etcdraft"
)

type server struct {
	store       store
	waiting     waiting
	peers       map[uint64]peer
	memory      *raft.MemoryStorage
	status      atomic.Value    // a raft.BasicStatus whose term is on disk
	snapshotDue atomic.Bool     // whatever the number of entries since the last one
	wake        chan struct{}   // tells the loop that the node may have work
	trace       *etcdraft.Trace // nil without a trace

	// A raft.Node would block proposals after it was removed and added again.
	node     *raft.RawNode
	nodeLock sync.Mutex

	// Only the goroutine that writes to the disk uses these.
	log       *wal.WAL
	snapshots *snap.Snapshotter

	// The lock is held while entries are applied, and guards the fields below. Take it before nodeLock.
	applying    sync.Mutex
	members     *raftpb.ConfState
	snapshotted uint64
	reads       []raft.ReadState
}

// Gives one goroutine at a time the node. No call of the node blocks.
func (s *server) with(use func(node *raft.RawNode)) {
	s.nodeLock.Lock()
	defer s.nodeLock.Unlock()
	defer func() { // net/http would recover from a panic of the library, and go on with a broken node.
		if why := recover(); why != nil {
			log.Fatalf("panic: %v\n%s", why, debug.Stack())
		}
	}()
	use(s.node)
	if s.node.HasReady() {
		select {
		case s.wake <- struct{}{}:
		default:
		}
	}
}

func (s *server) loop(handle func(raft.Ready, raft.BasicStatus)) {
	ticker := time.NewTicker(tick())
	for {
		select {
		case <-ticker.C:
			s.with((*raft.RawNode).Tick)
		case <-s.wake:
			time.Sleep(time.Duration(*batchMs) * time.Millisecond)
		}
		var ready raft.Ready
		var status raft.BasicStatus
		s.with(func(node *raft.RawNode) {
			ready, status = node.Ready(), node.BasicStatus()
			s.trace.Ready(ready)
		})
		handle(ready, status)
	}
}

// Follows the order in the library's documentation: write, send, apply, advance.
func (s *server) work(ready raft.Ready, status raft.BasicStatus) {
	if !raft.IsEmptySnap(ready.Snapshot) {
		s.install(ready.Snapshot, ready.HardState)
		log.Printf("installed a snapshot at index %d", get(ready.Snapshot.Metadata.Index))
	}
	must("write the log", s.log.Save(ready.HardState, ready.Entries))
	if ready.MustSync || !raft.IsEmptySnap(ready.Snapshot) { // Otherwise the log has not synced.
		s.trace.Synced(ready)
	}
	must("append to the log in memory", s.memory.Append(ready.Entries))
	s.publish(status)
	s.send(ready.Messages)
	due := s.applyAll(ready.CommittedEntries, ready.ReadStates)
	s.with(func(node *raft.RawNode) { node.Advance(ready) })
	if due != nil {
		s.compact(due)
	}
}

// The library logs candidacies and votes before they are on disk, when a crash may still undo them.
func (s *server) publish(status raft.BasicStatus) {
	before := s.status.Swap(status).(raft.BasicStatus)
	if get(status.Term) > get(before.Term) && status.RaftState == raft.StateCandidate {
		log.Printf("standing in term %d", get(status.Term))
	}
}

// A capture is the content of a snapshot that is not on disk yet.
type capture struct {
	index   uint64
	members *raftpb.ConfState
	state   []byte
}

// Applies entries and answers reads. Returns the state if a snapshot is due.
func (s *server) applyAll(entries []Entry, reads []raft.ReadState) *capture {
	s.applying.Lock()
	defer s.applying.Unlock()
	for _, entry := range entries {
		s.apply(entry)
	}
	s.reads = append(s.reads, reads...)
	s.answerReads()
	due, fresh := s.snapshotDue.Swap(false), s.store.applied-s.snapshotted
	if fresh == 0 || (fresh < *snapshotEvery && !due) {
		return nil
	}
	s.snapshotted = s.store.applied
	return &capture{s.store.applied, s.members, s.store.encoded()}
}

func (s *server) apply(entry Entry) {
	s.trace.Apply(entry)
	var c change
	switch {
	case get(entry.Type) == raftpb.EntryConfChange:
		var members raftpb.ConfChange
		must("decode a change of members", unmarshal(entry.Data, &members))
		s.waiting.answer(changeID(&members), s.applyMembers(&members))
	case len(entry.Data) > 0: // A new leader begins with an empty entry.
		must("decode a change", json.Unmarshal(entry.Data, &c))
	}
	if s.trace != nil && s.waiting.has(c.ID) {
		s.trace.ServeWrite(entry)
	}
	s.waiting.answer(c.ID, s.store.apply(get(entry.Index), c))
}

// Applies a change of members, unless it would leave no voter.
func (s *server) applyMembers(c *raftpb.ConfChange) bool {
	member, loses := changedNode(c), get(c.Type) != raftpb.ConfChangeAddNode
	if loses && len(s.members.Voters) == 1 && s.members.Voters[0] == member {
		return false
	}
	s.with(func(node *raft.RawNode) {
		s.members = node.ApplyConfChange(pass(c))
		s.trace.Members(s.members)
		// The library lets a leader without a vote go on leading. News of a later term deposes it.
		if now := node.BasicStatus(); loses && member == *id && now.RaftState == raft.StateLeader {
			later := set(get(now.Term) + 1)
			node.Step(pass(&raftpb.Message{Type: set(raftpb.MsgAppResp), From: set(s.members.Voters[0]), Term: later}))
		}
	})
	s.snapshotDue.Store(true) // A node refuses a snapshot that does not list it.
	return true
}

// Answers the reads whose read index has been applied.
func (s *server) answerReads() {
	var early []raft.ReadState
	for _, read := range s.reads {
		if read.Index <= s.store.applied {
			s.waiting.answer(binary.BigEndian.Uint64(read.RequestCtx), true)
		} else {
			early = append(early, read)
		}
	}
	s.reads = early
}

func (s *server) compact(due *capture) {
	snapshot, err := s.memory.CreateSnapshot(due.index, due.members, due.state)
	if err == raft.ErrSnapOutOfDate { // The leader has sent a newer one meanwhile.
		return
	}
	must("make a snapshot", err)
	s.saveSnapshot(snapshot)
	s.trace.Snapshot(snapshot)
	if first, _ := s.memory.FirstIndex(); due.index >= first+*entriesKept {
		s.with(func(*raft.RawNode) { must("compact the log in memory", s.memory.Compact(due.index-*entriesKept)) })
	}
	s.trace.Compact(due.index)
	must("let go of old files of the log", s.log.ReleaseLockTo(due.index))
	log.Printf("took a snapshot at index %d", due.index)
}

// Write the file first: the log must not refer to a missing snapshot.
func (s *server) saveSnapshot(snapshot Snapshot) {
	must("write a snapshot", s.snapshots.SaveSnap(snapshot))
	must("sync the folder of snapshots", syncFolder(*data))
	must("write to the log that there is a snapshot", s.log.SaveSnapshot(inLog(snapshot)))
}

// A start ignores a snapshot beyond the commit index on disk, and Save does not sync that index.
func (s *server) install(snapshot Snapshot, state HardState) {
	s.saveSnapshot(snapshot)
	state = pass(&raftpb.HardState{Term: state.Term, Vote: state.Vote, Commit: snapshot.Metadata.Index})
	must("write the commit index", s.log.Save(state, nil))
	must("sync the log", s.log.Sync())
	s.restore(snapshot)
}

func (s *server) restore(snapshot Snapshot) {
	s.applying.Lock()
	defer s.applying.Unlock()
	must("take over a snapshot", s.memory.ApplySnapshot(snapshot))
	s.trace.Restore(snapshot)
	s.store.restore(get(snapshot.Metadata.Index), snapshot.Data)
	s.members, s.snapshotted = membersOf(snapshot), s.store.applied
}

// Messages are encoded here, before they are queued, because the data they refer to may change later.
func (s *server) send(messages []Message) {
	s.trace.Send(messages)
	for _, m := range messages {
		to, kind := get(m.To), get(m.Type)
		body, err := marshal(m)
		must("encode a message", err)
		if kind == raftpb.MsgSnap {
			go s.sendSnapshot(to, body)
			continue
		}
		if kind == raftpb.MsgVoteResp && !get(m.Reject) {
			log.Printf("voted for %d in term %d", to, get(m.Term))
		}
		select {
		case s.peers[to].messages <- body:
		default:
			s.with(func(node *raft.RawNode) { node.ReportUnreachable(to) })
		}
	}
}

// A snapshot has a request of its own. The library sends the node no entries until it learns the result.
func (s *server) sendSnapshot(to uint64, body []byte) {
	log.Printf("sending a snapshot to %d", to)
	var request bytes.Buffer
	must("encode a snapshot", gob.NewEncoder(&request).Encode(body))
	client, result := http.Client{Timeout: requestTime}, raft.SnapshotFailure
	if answer, err := client.Post("http://"+s.peers[to].address+"/raft", "", &request); err == nil {
		answer.Body.Close()
		result = raft.SnapshotFinish
	}
	s.with(func(node *raft.RawNode) { node.ReportSnapshot(to, result) })
}
