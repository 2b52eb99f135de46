// A key-value server on go.etcd.io/etcd/raft, with etcd's own log (wal) and snapshots (snap).
//
//	GET  /kv/KEY                              200 {"value": V}, null where there is nothing
//	PUT  /kv/KEY      {"value": V}            200 {}
//	POST /kv/KEY/cas  {"old": V, "new": V}    200 {"swapped": true or false}
//	GET  /status                              200 {"role": …, "term": …, "leader": …}, 503 without a leader
//	GET  /digest                              200, a hash of all keys and values
//	GET  /applied                             200 {"applied": INDEX, "digest": …, "recent": ["INDEX=DIGEST", …]}
//	GET  /members                             200 {"voters": [ID, …], "learners": [ID, …]}
//	POST /add/ID, /learner/ID, /remove/ID     200 once the change of members is applied; only at the leader
//	POST /transfer/ID                         200 once a transfer of leadership has begun; only at the leader
//	POST /snapshot                            200 once a snapshot is asked for
//	POST /raft        messages of another node
//
// Every node serves all keys: the library forwards changes and reads to the leader. A 503 means
// that the request had no effect. After any other error the change may still take effect.
package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/gob"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand"
	"net"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"go.etcd.io/etcd/etcdserver/api/snap"
	"go.etcd.io/etcd/pkg/fileutil"
	"go.etcd.io/etcd/raft"
	"go.etcd.io/etcd/raft/quorum"
	"go.etcd.io/etcd/raft/raftpb"
	"go.etcd.io/etcd/wal"
	"go.etcd.io/etcd/wal/walpb"
	"go.uber.org/zap"
)

var (
	id      = flag.Uint64("id", 1, "which node of the cluster this is, from 1")
	cluster = flag.String("cluster", "127.0.0.1:8080", "the addresses of all nodes, with commas between")
	data    = flag.String("data", ".", "the folder of log and snapshots")
	reads   = choice("reads", "how a node makes sure that a read is not stale", "index", "repeat", "lease", "local")
	fsync   = choice("fsync", "what is synced (library: not the names of new files)", "all", "library", "none")
	tracing = choice("trace", "write a Raft trace to the file that WHITEWATER_RAFT_TRACE names", "off", "on")

	join          = flag.Bool("join", false, "without data, wait for a leader instead of founding the cluster")
	electionMs    = flag.Int("election-ms", 1000, "the shortest election timeout")
	snapshotEvery = flag.Uint64("snapshot-entries", 1000, "entries between two snapshots")
	entriesKept   = flag.Uint64("trailing-entries", 500, "entries kept after a snapshot, for nodes a little behind")
	messageBytes  = flag.Uint64("message-bytes", 1<<20, "the size of the entries in a message; one always fits")
	inFlight      = flag.Int("in-flight", 256, "unanswered messages with entries to each node")
	preVote       = flag.Bool("pre-vote", true, "a node asks before it begins an election")
	checkQuorum   = flag.Bool("check-quorum", true, "a leader that hears of no majority steps down")
)

const (
	electionTicks  = 10
	requestTime    = 2 * time.Second
	readRetry      = 200 * time.Millisecond
	filesKept      = 5    // old files of the log, and snapshots
	messagesQueued = 1000 // for each node; more are dropped, and the library sends them again
	digestsKept    = 256
	tcpUserTimeout = 0x12 // an option of Linux's sockets
)

func tick() time.Duration { return time.Duration(*electionMs) * time.Millisecond / electionTicks }

// A change is the payload of a log entry. Without Old it is unconditional.
type change struct {
	ID  uint64 // lets the proposing node recognize the entry
	Key string
	Old json.RawMessage `json:",omitempty"`
	New json.RawMessage
}

// The store is the state machine: all keys with their values as JSON.
type store struct {
	sync.RWMutex
	values  map[string]json.RawMessage
	applied uint64 // the index of the last entry; only the loop writes it
	digest  uint64
	recent  []string // the digests at the last indexes
}

// The digest is the sum of these over all keys, so that a change updates it cheaply.
func hash(key string, value json.RawMessage) uint64 {
	sum := sha256.Sum256([]byte(key + "=" + string(value)))
	return binary.BigEndian.Uint64(sum[:])
}

func (s *store) get(key string) json.RawMessage {
	s.RLock()
	defer s.RUnlock()
	return s.value(key)
}

func (s *store) value(key string) json.RawMessage {
	if value, found := s.values[key]; found {
		return value
	}
	return json.RawMessage("null")
}

// Applies the entry at an index, and reports whether it was a change whose old value matched.
func (s *store) apply(index uint64, c change) bool {
	s.Lock()
	defer s.Unlock()
	s.applied = index
	fits := c.New != nil && (c.Old == nil || bytes.Equal(c.Old, s.value(c.Key)))
	if fits {
		if old, found := s.values[c.Key]; found {
			s.digest -= hash(c.Key, old)
		}
		s.values[c.Key] = c.New
		s.digest += hash(c.Key, c.New)
	}
	if s.recent = append(s.recent, fmt.Sprintf("%d=%x", index, s.digest)); len(s.recent) > digestsKept {
		s.recent = s.recent[1:]
	}
	return fits
}

func (s *store) encoded() []byte {
	s.RLock()
	defer s.RUnlock()
	state, err := json.Marshal(s.values)
	must("encode the state", err)
	return state
}

func (s *store) restore(index uint64, state []byte) {
	s.Lock()
	defer s.Unlock()
	s.applied, s.values = index, make(map[string]json.RawMessage)
	must("decode a snapshot", json.Unmarshal(state, &s.values))
	s.digest, s.recent = 0, nil
	for key, value := range s.values {
		s.digest += hash(key, value)
	}
}

// waiting holds the requests that the loop answers, by change ID or read-index request ID.
type waiting struct {
	sync.Mutex
	requests map[uint64]chan bool
}

func (w *waiting) add(done chan bool) uint64 {
	w.Lock()
	defer w.Unlock()
	id := rand.Uint64()
	w.requests[id] = done
	return id
}

func (w *waiting) answer(id uint64, result bool) {
	w.Lock()
	defer w.Unlock()
	select {
	case w.requests[id] <- result:
	default: // Nobody waits, or an answer is there already.
	}
}

func (w *waiting) has(id uint64) bool {
	w.Lock()
	defer w.Unlock()
	return w.requests[id] != nil
}

func (w *waiting) forget(id uint64) {
	w.Lock()
	defer w.Unlock()
	delete(w.requests, id)
}

type peer struct {
	address  string
	messages chan []byte
}

type server struct {
	store       store
	waiting     waiting
	peers       map[uint64]peer
	memory      *raft.MemoryStorage
	status      atomic.Value  // a raft.BasicStatus whose term is on disk
	snapshotDue atomic.Bool   // whatever the number of entries since the last one
	wake        chan struct{} // tells the loop that the node may have work
	trace       *Trace        // nil without a trace

	// A raft.Node would block proposals after it was removed and added again.
	node     *raft.RawNode
	nodeLock sync.Mutex

	// Only the loop uses the fields below.
	log         TracedWAL
	snapshots   *snap.Snapshotter
	members     raftpb.ConfState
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
	s.trace.Stepped(s.node)
	if s.node.HasReady() {
		select {
		case s.wake <- struct{}{}:
		default:
		}
	}
}

func (s *server) loop() {
	ticker := time.NewTicker(tick())
	for {
		select {
		case <-ticker.C:
			s.with((*raft.RawNode).Tick)
		case <-s.wake:
			s.work()
		}
		s.compact()
	}
}

// Follows the order in the library's documentation: write, send, apply, advance.
func (s *server) work() {
	var ready raft.Ready
	var status raft.BasicStatus
	s.with(func(node *raft.RawNode) {
		ready, status = node.Ready(), node.BasicStatus()
		s.trace.Ready(ready)
	})
	if !raft.IsEmptySnap(ready.Snapshot) {
		s.install(ready.Snapshot, ready.HardState)
		log.Printf("installed a snapshot at index %d", ready.Snapshot.Metadata.Index)
	}
	must("write the log", s.log.Save(ready.HardState, ready.Entries))
	must("append to the log in memory", s.memory.Append(ready.Entries))
	// The library logs candidacies and votes before they are on disk, when a crash may still undo them.
	before := s.status.Swap(status).(raft.BasicStatus)
	if status.Term > before.Term && status.RaftState == raft.StateCandidate {
		log.Printf("standing in term %d", status.Term)
	}
	s.send(ready.Messages)
	for _, entry := range ready.CommittedEntries {
		s.apply(entry)
	}
	s.reads = append(s.reads, ready.ReadStates...)
	s.answerReads()
	s.with(func(node *raft.RawNode) { node.Advance(ready) })
}

func (s *server) apply(entry raftpb.Entry) {
	s.trace.Apply(entry)
	var c change
	switch {
	case entry.Type == raftpb.EntryConfChange:
		var members raftpb.ConfChange
		must("decode a change of members", members.Unmarshal(entry.Data))
		s.waiting.answer(members.ID, s.applyMembers(members))
	case len(entry.Data) > 0: // A new leader begins with an empty entry.
		must("decode a change", json.Unmarshal(entry.Data, &c))
	}
	if s.trace != nil && s.waiting.has(c.ID) {
		s.trace.ServeWrite(entry.Index)
	}
	s.waiting.answer(c.ID, s.store.apply(entry.Index, c))
}

// Applies a change of members, unless it would leave no voter.
func (s *server) applyMembers(c raftpb.ConfChange) bool {
	loses := c.Type != raftpb.ConfChangeAddNode
	if loses && len(s.members.Voters) == 1 && s.members.Voters[0] == c.NodeID {
		return false
	}
	s.with(func(node *raft.RawNode) {
		s.members = *node.ApplyConfChange(c)
		s.trace.Members(s.members)
		// The library lets a leader without a vote go on leading. News of a later term deposes it.
		if now := node.BasicStatus(); loses && c.NodeID == *id && now.RaftState == raft.StateLeader {
			node.Step(raftpb.Message{Type: raftpb.MsgAppResp, From: s.members.Voters[0], Term: now.Term + 1})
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

func (s *server) compact() {
	due, fresh := s.snapshotDue.Swap(false), s.store.applied-s.snapshotted
	if fresh == 0 || (fresh < *snapshotEvery && !due) {
		return
	}
	applied := s.store.applied
	snapshot, err := s.memory.CreateSnapshot(applied, &s.members, s.store.encoded())
	must("make a snapshot", err)
	s.saveSnapshot(snapshot)
	s.snapshotted = applied
	if first, _ := s.memory.FirstIndex(); applied >= first+*entriesKept {
		s.with(func(*raft.RawNode) { must("compact the log in memory", s.memory.Compact(applied-*entriesKept)) })
	}
	must("let go of old files of the log", s.log.ReleaseLockTo(applied))
	log.Printf("took a snapshot at index %d", applied)
}

// Write the file first: the log must not refer to a missing snapshot.
func (s *server) saveSnapshot(snapshot raftpb.Snapshot) {
	must("write a snapshot", s.snapshots.SaveSnap(snapshot))
	must("sync the folder of snapshots", syncFolder(*data))
	at := walpb.Snapshot{Index: snapshot.Metadata.Index, Term: snapshot.Metadata.Term}
	must("write to the log that there is a snapshot", s.log.SaveSnapshot(at))
}

// A start ignores a snapshot beyond the commit index on disk, and Save does not sync that index.
func (s *server) install(snapshot raftpb.Snapshot, state raftpb.HardState) {
	s.saveSnapshot(snapshot)
	state.Commit = snapshot.Metadata.Index
	must("write the commit index", s.log.Save(state, nil))
	must("sync the log", s.log.Sync())
	s.restore(snapshot)
}

func (s *server) restore(snapshot raftpb.Snapshot) {
	must("take over a snapshot", s.memory.ApplySnapshot(snapshot))
	s.trace.Restore(snapshot)
	s.store.restore(snapshot.Metadata.Index, snapshot.Data)
	s.members, s.snapshotted = snapshot.Metadata.ConfState, snapshot.Metadata.Index
}

// Messages are encoded here, in the loop, because the data they refer to may change later.
func (s *server) send(messages []raftpb.Message) {
	s.trace.Send(messages)
	for _, m := range messages {
		body, err := m.Marshal()
		must("encode a message", err)
		if m.Type == raftpb.MsgSnap {
			go s.sendSnapshot(m.To, body)
			continue
		}
		if m.Type == raftpb.MsgVoteResp && !m.Reject {
			log.Printf("voted for %d in term %d", m.To, m.Term)
		}
		select {
		case s.peers[m.To].messages <- body:
		default:
			s.with(func(node *raft.RawNode) { node.ReportUnreachable(m.To) })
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

// Keeps a connection to a node. What is sent while there is none is dropped.
func (s *server) deliver(to uint64, p peer) {
	for {
		p.stream()
		s.with(func(node *raft.RawNode) { node.ReportUnreachable(to) })
		for len(p.messages) > 0 {
			<-p.messages
		}
		time.Sleep(tick())
	}
}

// Sends messages as the body of one endless request, without waiting for answers, until it fails.
func (p peer) stream() {
	dialer := net.Dialer{Timeout: 2 * electionTicks * tick(), Control: giveUpEarly}
	connection, err := dialer.Dial("tcp", p.address)
	if err != nil {
		return
	}
	defer connection.Close()
	closed := make(chan struct{})
	go func() {
		connection.Read(make([]byte, 1))
		close(closed)
	}()
	out := bufio.NewWriter(connection)
	fmt.Fprintf(out, "POST /raft HTTP/1.0\r\nContent-Length: %d\r\n\r\n", int64(1)<<62)
	for encoder := gob.NewEncoder(out); err == nil; {
		select {
		case body := <-p.messages:
			if err = encoder.Encode(body); err == nil && len(p.messages) == 0 {
				err = out.Flush()
			}
		case <-closed:
			return
		}
	}
}

// TCP retries ever more rarely, and would stay silent long after a partition has healed.
func giveUpEarly(_, _ string, socket syscall.RawConn) error {
	return socket.Control(func(fd uintptr) {
		syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpUserTimeout, int(requestTime.Milliseconds()))
	})
}

func (s *server) serveRaft(w http.ResponseWriter, r *http.Request) {
	for decoder := gob.NewDecoder(r.Body); ; {
		var body []byte
		var m raftpb.Message
		if decoder.Decode(&body) != nil || m.Unmarshal(body) != nil {
			return
		}
		// An emptied node keeps its ID, so a deposed leader may count on entries that it had before.
		if last, _ := s.memory.LastIndex(); *join && m.Type == raftpb.MsgHeartbeat && m.Commit > last {
			continue
		}
		s.with(func(node *raft.RawNode) {
			s.trace.Receive(m)
			node.Step(m)
		})
	}
}

// Waits until this node has applied all that was committed when the read began.
func (s *server) beforeRead(ctx context.Context) error {
	if *reads == "local" {
		return nil
	}
	done := make(chan bool, 1)
	id := s.waiting.add(done)
	defer s.waiting.forget(id)
	for {
		question := make([]byte, 8)
		binary.BigEndian.PutUint64(question, id)
		s.with(func(node *raft.RawNode) { node.ReadIndex(question) })
		select {
		case <-done:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(readRetry): // The library drops read requests while there is no leader.
		}
		// A retry needs a new ID. Other nodes may have confirmed this request before they had a new
		// leader, and those stale confirmations would count for a retry with the same ID.
		if *reads != "repeat" {
			id = s.waiting.add(done) // A slow answer to an earlier ID still counts.
			defer s.waiting.forget(id)
		}
	}
}

// Proposes an entry with a new ID, and waits for its result.
func (s *server) commit(ctx context.Context, propose func(node *raft.RawNode, id uint64) error) (_ bool, err error) {
	done := make(chan bool, 1)
	id := s.waiting.add(done)
	defer s.waiting.forget(id)
	s.with(func(node *raft.RawNode) { err = propose(node, id) })
	if err != nil {
		return false, err
	}
	select {
	case result := <-done:
		return result, nil
	case <-ctx.Done():
		return false, ctx.Err()
	}
}

func (s *server) change(ctx context.Context, c change) (bool, error) {
	return s.commit(ctx, func(node *raft.RawNode, id uint64) error {
		c.ID = id
		entry, err := json.Marshal(c)
		must("encode a change", err)
		return node.Propose(entry)
	})
}

func (s *server) serveKey(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), requestTime)
	defer cancel()
	key := strings.TrimSuffix(strings.TrimPrefix(r.URL.Path, "/kv/"), "/cas")
	var body struct{ Value, Old, New json.RawMessage }
	if r.Method != http.MethodGet {
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			http.Error(w, "the body is no JSON: "+err.Error(), http.StatusBadRequest)
			return
		}
	}
	var result map[string]interface{}
	var err error
	switch r.Method {
	case http.MethodGet:
		read := s.trace.Read(*reads == "index" || *reads == "repeat")
		err = s.beforeRead(ctx)
		result = map[string]interface{}{"value": s.store.get(key)}
		if err == nil {
			s.trace.ServeRead(read)
		}
	case http.MethodPut:
		_, err = s.change(ctx, change{Key: key, New: body.Value})
		result = map[string]interface{}{}
	case http.MethodPost:
		var swapped bool
		swapped, err = s.change(ctx, change{Key: key, Old: body.Old, New: body.New})
		result = map[string]interface{}{"swapped": swapped}
	default:
		http.Error(w, "expected GET, PUT or POST", http.StatusMethodNotAllowed)
		return
	}
	reply(w, result, err)
}

// Serves a request about the node whose ID ends the path.
func (s *server) aboutNode(serve func(ctx context.Context, node uint64) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		node, _ := strconv.ParseUint(path.Base(r.URL.Path), 10, 64)
		if _, known := s.peers[node]; !known {
			http.Error(w, "there is no such node", http.StatusNotFound)
			return
		}
		ctx, cancel := context.WithTimeout(r.Context(), requestTime)
		defer cancel()
		reply(w, struct{}{}, serve(ctx, node))
	}
}

func (s *server) changeMembers(kind raftpb.ConfChangeType) http.HandlerFunc {
	return s.aboutNode(func(ctx context.Context, member uint64) error {
		applied, err := s.commit(ctx, func(node *raft.RawNode, id uint64) error {
			if node.BasicStatus().RaftState != raft.StateLeader { // If forwarded, it could overtake a later change.
				return raft.ErrProposalDropped
			}
			return node.ProposeConfChange(raftpb.ConfChange{ID: id, Type: kind, NodeID: member})
		})
		if err == nil && !applied {
			return fmt.Errorf("%d is the last voter", member)
		}
		return err
	})
}

func (s *server) transfer(_ context.Context, to uint64) (err error) {
	s.with(func(node *raft.RawNode) {
		if node.BasicStatus().RaftState == raft.StateLeader {
			node.TransferLeader(to)
		} else {
			err = raft.ErrProposalDropped
		}
	})
	return err
}

func (s *server) serveMembers(w http.ResponseWriter, r *http.Request) {
	var now raft.Status
	s.with(func(node *raft.RawNode) { now = node.Status() })
	learners := quorum.MajorityConfig(now.Config.Learners)
	reply(w, map[string][]uint64{"voters": now.Config.Voters[0].Slice(), "learners": learners.Slice()}, nil)
}

func (s *server) serveStatus(w http.ResponseWriter, r *http.Request) {
	now := s.status.Load().(raft.BasicStatus)
	status := http.StatusOK
	if now.Lead == raft.None {
		status = http.StatusServiceUnavailable
	}
	answer(w, status, map[string]interface{}{
		"role": now.RaftState.String(), "term": now.Term, "leader": now.Lead,
	})
}

func (s *store) serveDigest(w http.ResponseWriter, r *http.Request) {
	s.RLock()
	digest := fmt.Sprintf("%x", s.digest)
	var body interface{} = digest
	if r.URL.Path == "/applied" {
		body = map[string]interface{}{"applied": s.applied, "digest": digest, "recent": s.recent}
	}
	s.RUnlock()
	answer(w, http.StatusOK, body)
}

func reply(w http.ResponseWriter, result interface{}, err error) {
	switch err {
	case nil:
		answer(w, http.StatusOK, result)
	case raft.ErrProposalDropped: // It never was in the log.
		http.Error(w, "no leader took the request", http.StatusServiceUnavailable)
	default:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

func answer(w http.ResponseWriter, status int, body interface{}) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	json.NewEncoder(w).Encode(body)
}

// Loads the newest snapshot and the log entries after it.
func (s *server) recover() (state raftpb.HardState) {
	folder := filepath.Join(*data, "wal")
	if !wal.Exist(folder) {
		created, err := wal.Create(zap.NewNop(), folder, nil)
		must("create the log", err)
		must("close the log", created.Close())
	}
	must("sync the folder of the log", syncFolder(folder))
	must("write the log again", rewrite(folder))
	known, err := wal.ValidSnapshotEntries(zap.NewNop(), folder)
	must("look for snapshots in the log", err)
	var from walpb.Snapshot
	snapshot, err := s.snapshots.LoadNewestAvailable(known)
	if err != snap.ErrNoSnapshot {
		must("load a snapshot", err)
		from = walpb.Snapshot{Index: snapshot.Metadata.Index, Term: snapshot.Metadata.Term}
		s.restore(*snapshot)
	}
	for repaired := false; ; repaired = true {
		s.log.WAL, err = wal.Open(zap.NewNop(), folder, from)
		must("open the log", err)
		var entries []raftpb.Entry
		_, state, entries, err = s.log.ReadAll()
		if err == nil {
			must("append to the log in memory", s.memory.Append(entries))
			break
		}
		// The last record may be torn by a crash. It was never acknowledged.
		s.log.Close()
		if !errors.Is(err, io.ErrUnexpectedEOF) || repaired || !wal.Repair(zap.NewNop(), folder) {
			must("read the log", err)
		}
	}
	if *fsync == "none" {
		s.log.SetUnsafeNoFsync()
	}
	must("sync what a killed process left unsynced", s.log.Sync())
	return state
}

// The first members come as a snapshot. As entries, they would show a node that joins later a cluster of one.
func (s *server) found() raftpb.HardState {
	first := raftpb.Snapshot{Data: []byte("{}"), Metadata: raftpb.SnapshotMetadata{Index: 1, Term: 1}}
	for member := uint64(1); member <= uint64(len(s.peers)); member++ {
		first.Metadata.ConfState.Voters = append(first.Metadata.ConfState.Voters, member)
	}
	state := raftpb.HardState{Term: 1, Commit: 1}
	s.install(first, state)
	return state
}

func (s *server) start() {
	state := s.recover()
	if raft.IsEmptyHardState(state) && !*join {
		state = s.found()
	}
	must("take over the state", s.memory.SetHardState(state))
	config := &raft.Config{
		ID:              *id,
		ElectionTick:    electionTicks,
		HeartbeatTick:   1,
		Storage:         s.memory,
		Applied:         s.store.applied,
		MaxSizePerMsg:   *messageBytes,
		MaxInflightMsgs: *inFlight,
		CheckQuorum:     *checkQuorum,
		PreVote:         *preVote,
	}
	if *reads == "lease" {
		config.ReadOnlyOption, config.CheckQuorum = raft.ReadOnlyLeaseBased, true
	}
	must("trace the start", s.trace.Boot(config))
	var err error
	s.node, err = raft.NewRawNode(config)
	must("start the node", err)
	s.status.Store(s.node.BasicStatus())
	fileutil.PurgeFile(zap.NewNop(), filepath.Join(*data, "wal"), "wal", filesKept, time.Minute, nil)
	fileutil.PurgeFile(zap.NewNop(), *data, "snap", filesKept, time.Minute, nil)
	for to, p := range s.peers {
		if to != *id {
			go s.deliver(to, p)
		}
	}
	go s.loop()
}

// Makes the names in a folder durable. The library syncs a new log and a snapshot, but not their names:
// after a power loss they could be gone.
func syncFolder(path string) error {
	if *fsync != "all" {
		return nil
	}
	folder, err := os.Open(path)
	if err != nil {
		return err
	}
	defer folder.Close()
	return folder.Sync()
}

// After a failed fsync, the page cache holds a part of the log that no later fsync saves.
func rewrite(folder string) error {
	paths, err := filepath.Glob(filepath.Join(folder, "*.wal"))
	if err != nil || len(paths) == 0 || *fsync != "all" {
		return err
	}
	file, err := os.OpenFile(paths[len(paths)-1], os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	// The file is preallocated, and ends in zeros.
	for block, at := make([]byte, 1<<16), int64(0); ; at += int64(len(block)) {
		count, err := file.ReadAt(block, at)
		if err != nil && err != io.EOF {
			return err
		}
		written := bytes.TrimRight(block[:count], "\x00")
		if len(written) == 0 {
			return file.Sync()
		}
		if _, err := file.WriteAt(written, at); err != nil {
			return err
		}
	}
}

// Exits on an error. A node that continued could give wrong answers.
func must(what string, err error) {
	if err != nil {
		log.Fatalf("failed to %s: %v", what, err)
	}
}

// Defines a flag that accepts only these values. The first is the default.
func choice(name, usage string, values ...string) *string {
	chosen := values[0]
	flag.Func(name, usage+": "+strings.Join(values, ", "), func(typed string) error {
		for _, value := range values {
			if typed == value {
				chosen = typed
				return nil
			}
		}
		return fmt.Errorf("expected one of %s", strings.Join(values, ", "))
	})
	return &chosen
}

func main() {
	flag.Parse()
	rand.Seed(time.Now().UnixNano() + int64(*id))
	addresses := strings.Split(*cluster, ",")
	s := &server{
		store:     store{values: make(map[string]json.RawMessage)},
		waiting:   waiting{requests: make(map[uint64]chan bool)},
		peers:     make(map[uint64]peer),
		wake:      make(chan struct{}, 1),
		memory:    raft.NewMemoryStorage(),
		snapshots: snap.New(zap.NewNop(), *data),
	}
	for i, address := range addresses {
		s.peers[uint64(i+1)] = peer{address, make(chan []byte, messagesQueued)}
	}
	if *tracing == "on" {
		trace, err := OpenTrace(*id)
		must("open the trace", err)
		s.trace, s.log.Trace = trace, trace
	}
	s.start()
	http.HandleFunc("/kv/", s.serveKey)
	http.HandleFunc("/raft", s.serveRaft)
	http.HandleFunc("/status", s.serveStatus)
	http.HandleFunc("/digest", s.store.serveDigest)
	http.HandleFunc("/applied", s.store.serveDigest)
	http.HandleFunc("/members", s.serveMembers)
	http.HandleFunc("/add/", s.changeMembers(raftpb.ConfChangeAddNode))
	http.HandleFunc("/learner/", s.changeMembers(raftpb.ConfChangeAddLearnerNode))
	http.HandleFunc("/remove/", s.changeMembers(raftpb.ConfChangeRemoveNode))
	http.HandleFunc("/transfer/", s.aboutNode(s.transfer))
	http.HandleFunc("/snapshot", func(http.ResponseWriter, *http.Request) { s.snapshotDue.Store(true) })
	log.Fatal(http.ListenAndServe(addresses[*id-1], nil))
}
