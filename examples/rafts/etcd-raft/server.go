// A key-value server on go.etcd.io/etcd/raft, with etcd's own log (wal) and snapshots (snap).
//
//	GET  /kv/KEY                              200 {"value": V}, null where there is nothing
//	PUT  /kv/KEY      {"value": V}            200 {}
//	POST /kv/KEY/cas  {"old": V, "new": V}    200 {"swapped": true or false}
//	GET  /status                              200 {"role": …, "term": …, "leader": …}, 503 without a leader
//	GET  /digest                              200, a hash of all keys and values
//	POST /raft        a message of another node
//
// Every node serves all requests: the library forwards changes and reads to the leader. A 503 means
// that the request had no effect. After any other error the change may still take effect.
package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/etcdserver/api/snap"
	"go.etcd.io/etcd/pkg/fileutil"
	"go.etcd.io/etcd/raft"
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
)

const (
	tick           = 100 * time.Millisecond
	requestTime    = 2 * time.Second
	snapshotEvery  = 1000 // entries
	entriesKept    = 500  // after a snapshot, for nodes that are a little behind
	filesKept      = 5    // old files of the log, and snapshots
	messagesQueued = 1000 // for each node; more are dropped, and the library sends them again
)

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
	values map[string]json.RawMessage
}

func (s *store) get(key string) json.RawMessage {
	s.RLock()
	defer s.RUnlock()
	if value, found := s.values[key]; found {
		return value
	}
	return json.RawMessage("null")
}

// Applies a change, and reports whether the old value matched.
func (s *store) apply(c change) bool {
	fits := c.Old == nil || bytes.Equal(c.Old, s.get(c.Key))
	if fits {
		s.Lock()
		defer s.Unlock()
		s.values[c.Key] = c.New
	}
	return fits
}

// The whole state as JSON, with sorted keys: equal states give equal bytes.
func (s *store) encoded() []byte {
	s.RLock()
	defer s.RUnlock()
	state, err := json.Marshal(s.values)
	must("encode the state", err)
	return state
}

func (s *store) restore(state []byte) {
	s.Lock()
	defer s.Unlock()
	s.values = make(map[string]json.RawMessage)
	must("decode a snapshot", json.Unmarshal(state, &s.values))
}

// waiting holds the requests that the loop answers, by change ID or read-index request ID.
type waiting struct {
	sync.Mutex
	requests map[uint64]chan bool
}

func (w *waiting) add() (uint64, chan bool) {
	w.Lock()
	defer w.Unlock()
	id, done := rand.Uint64(), make(chan bool, 1)
	w.requests[id] = done
	return id, done
}

func (w *waiting) answer(id uint64, result bool) {
	w.Lock()
	defer w.Unlock()
	if done, found := w.requests[id]; found {
		done <- result
		delete(w.requests, id)
	}
}

func (w *waiting) forget(id uint64) {
	w.Lock()
	defer w.Unlock()
	delete(w.requests, id)
}

type message struct {
	to       uint64
	snapshot bool
	body     []byte
}

type server struct {
	node    raft.Node
	store   store
	waiting waiting
	peers   map[uint64]chan message

	// Only the loop uses the fields below.
	memory      *raft.MemoryStorage
	log         *wal.WAL
	snapshots   *snap.Snapshotter
	members     raftpb.ConfState
	applied     uint64
	snapshotted uint64
	reads       []raft.ReadState
}

// The loop follows the order in the library's documentation: write, send, apply, advance.
func (s *server) loop() {
	ticker := time.NewTicker(tick)
	for {
		select {
		case <-ticker.C:
			s.node.Tick()
		case ready := <-s.node.Ready():
			if !raft.IsEmptySnap(ready.Snapshot) {
				s.saveSnapshot(ready.Snapshot)
				must("take over a snapshot", s.memory.ApplySnapshot(ready.Snapshot))
				s.restore(ready.Snapshot)
			}
			must("write the log", s.log.Save(ready.HardState, ready.Entries))
			must("append to the log in memory", s.memory.Append(ready.Entries))
			s.send(ready.Messages)
			for _, entry := range ready.CommittedEntries {
				s.apply(entry)
			}
			s.reads = append(s.reads, ready.ReadStates...)
			s.answerReads()
			s.compact()
			s.node.Advance()
		}
	}
}

func (s *server) apply(entry raftpb.Entry) {
	s.applied = entry.Index
	switch {
	case entry.Type == raftpb.EntryConfChange:
		var c raftpb.ConfChange
		must("decode a change of members", c.Unmarshal(entry.Data))
		s.members = *s.node.ApplyConfChange(c)
	case len(entry.Data) > 0: // A new leader begins with an empty entry.
		var c change
		must("decode a change", json.Unmarshal(entry.Data, &c))
		s.waiting.answer(c.ID, s.store.apply(c))
	}
}

// Answers the reads whose read index has been applied.
func (s *server) answerReads() {
	var early []raft.ReadState
	for _, read := range s.reads {
		if read.Index <= s.applied {
			s.waiting.answer(binary.BigEndian.Uint64(read.RequestCtx), true)
		} else {
			early = append(early, read)
		}
	}
	s.reads = early
}

func (s *server) compact() {
	if s.applied-s.snapshotted < snapshotEvery {
		return
	}
	snapshot, err := s.memory.CreateSnapshot(s.applied, &s.members, s.store.encoded())
	must("make a snapshot", err)
	s.saveSnapshot(snapshot)
	s.snapshotted = s.applied
	must("compact the log in memory", s.memory.Compact(s.applied-entriesKept))
	must("let go of old files of the log", s.log.ReleaseLockTo(s.snapshotted))
}

// Write the file first: the log must not refer to a missing snapshot.
func (s *server) saveSnapshot(snapshot raftpb.Snapshot) {
	must("write a snapshot", s.snapshots.SaveSnap(snapshot))
	must("sync the folder of snapshots", syncFolder(*data))
	at := walpb.Snapshot{Index: snapshot.Metadata.Index, Term: snapshot.Metadata.Term}
	must("write to the log that there is a snapshot", s.log.SaveSnapshot(at))
}

func (s *server) restore(snapshot raftpb.Snapshot) {
	s.store.restore(snapshot.Data)
	s.members = snapshot.Metadata.ConfState
	s.applied, s.snapshotted = snapshot.Metadata.Index, snapshot.Metadata.Index
}

// Messages are encoded here, in the loop, because the data they refer to may change later.
func (s *server) send(messages []raftpb.Message) {
	for _, m := range messages {
		body, err := m.Marshal()
		must("encode a message", err)
		select {
		case s.peers[m.To] <- message{m.To, m.Type == raftpb.MsgSnap, body}:
		default:
			s.sent(message{to: m.To, snapshot: m.Type == raftpb.MsgSnap}, false)
		}
	}
}

func (s *server) deliver(address string, messages chan message) {
	client := http.Client{Timeout: time.Second}
	for m := range messages {
		answer, err := client.Post("http://"+address+"/raft", "application/protobuf", bytes.NewReader(m.body))
		if err == nil {
			io.Copy(io.Discard, answer.Body)
			answer.Body.Close()
		}
		s.sent(m, err == nil)
	}
}

// Reports the delivery result, so that the library does not wait for a lost message.
func (s *server) sent(m message, arrived bool) {
	if !arrived {
		s.node.ReportUnreachable(m.to)
	}
	if m.snapshot && arrived {
		s.node.ReportSnapshot(m.to, raft.SnapshotFinish)
	} else if m.snapshot {
		s.node.ReportSnapshot(m.to, raft.SnapshotFailure)
	}
}

func (s *server) serveRaft(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	var m raftpb.Message
	if err := m.Unmarshal(body); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	s.node.Step(r.Context(), m)
}

// Waits until this node has applied all that was committed when the read began.
func (s *server) beforeRead(ctx context.Context) error {
	if *reads == "local" {
		return nil
	}
	id, done := s.waiting.add()
	defer func() { s.waiting.forget(id) }()
	for {
		question := make([]byte, 8)
		binary.BigEndian.PutUint64(question, id)
		if err := s.node.ReadIndex(ctx, question); err != nil {
			return err
		}
		select {
		case <-done:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(2 * tick): // The library drops read requests while there is no leader.
		}
		// A retry needs a new ID. Other nodes may have confirmed this request before they had a new
		// leader, and those stale confirmations would count for a retry with the same ID.
		if *reads != "repeat" {
			s.waiting.forget(id)
			id, done = s.waiting.add()
		}
	}
}

func (s *server) change(ctx context.Context, c change) (bool, error) {
	id, done := s.waiting.add()
	defer s.waiting.forget(id)
	c.ID = id
	entry, err := json.Marshal(c)
	if err != nil {
		return false, err
	}
	if err := s.node.Propose(ctx, entry); err != nil {
		return false, err
	}
	select {
	case result := <-done:
		return result, nil
	case <-ctx.Done():
		return false, ctx.Err()
	}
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
		err = s.beforeRead(ctx)
		result = map[string]interface{}{"value": s.store.get(key)}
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
	switch err {
	case nil:
		answer(w, http.StatusOK, result)
	case raft.ErrProposalDropped: // It never was in the log.
		http.Error(w, "there is no leader", http.StatusServiceUnavailable)
	default:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

func (s *server) serveStatus(w http.ResponseWriter, r *http.Request) {
	now := s.node.Status()
	status := http.StatusOK
	if now.Lead == raft.None {
		status = http.StatusServiceUnavailable
	}
	answer(w, status, map[string]interface{}{
		"role": now.RaftState.String(), "term": now.Term, "leader": now.Lead,
	})
}

func (s *server) serveDigest(w http.ResponseWriter, r *http.Request) {
	fmt.Fprintf(w, "%x\n", sha256.Sum256(s.store.encoded()))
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
		must("sync the folder of the log", syncFolder(folder))
	}
	known, err := wal.ValidSnapshotEntries(zap.NewNop(), folder)
	must("look for snapshots in the log", err)
	var from walpb.Snapshot
	snapshot, err := s.snapshots.LoadNewestAvailable(known)
	if err != snap.ErrNoSnapshot {
		must("load a snapshot", err)
		from = walpb.Snapshot{Index: snapshot.Metadata.Index, Term: snapshot.Metadata.Term}
		must("take over a snapshot", s.memory.ApplySnapshot(*snapshot))
		s.restore(*snapshot)
	}
	for repaired := false; ; repaired = true {
		s.log, err = wal.Open(zap.NewNop(), folder, from)
		must("open the log", err)
		var entries []raftpb.Entry
		_, state, entries, err = s.log.ReadAll()
		if err == nil {
			must("append to the log in memory", s.memory.Append(entries))
			must("take over the state", s.memory.SetHardState(state))
			break
		}
		// The last record may be torn by a crash. It was never acknowledged.
		s.log.Close()
		if err != io.ErrUnexpectedEOF || repaired || !wal.Repair(zap.NewNop(), folder) {
			must("read the log", err)
		}
	}
	if *fsync == "none" {
		s.log.SetUnsafeNoFsync()
	}
	return state
}

func (s *server) start(addresses []string) {
	config := &raft.Config{
		ID:              *id,
		ElectionTick:    10,
		HeartbeatTick:   1,
		Storage:         s.memory,
		MaxSizePerMsg:   1 << 20,
		MaxInflightMsgs: 256,
		CheckQuorum:     true,
		PreVote:         true,
	}
	if *reads == "lease" {
		config.ReadOnlyOption = raft.ReadOnlyLeaseBased
	}
	state := s.recover()
	config.Applied = s.applied
	if raft.IsEmptyHardState(state) {
		var peers []raft.Peer
		for i := range addresses {
			peers = append(peers, raft.Peer{ID: uint64(i + 1)})
		}
		s.node = raft.StartNode(config, peers)
	} else {
		s.node = raft.RestartNode(config)
	}
	fileutil.PurgeFile(zap.NewNop(), filepath.Join(*data, "wal"), "wal", filesKept, time.Minute, nil)
	fileutil.PurgeFile(zap.NewNop(), *data, "snap", filesKept, time.Minute, nil)
	for i, address := range addresses {
		messages := make(chan message, messagesQueued)
		s.peers[uint64(i+1)] = messages
		go s.deliver(address, messages)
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
		peers:     make(map[uint64]chan message),
		memory:    raft.NewMemoryStorage(),
		snapshots: snap.New(zap.NewNop(), *data),
	}
	s.start(addresses)
	http.HandleFunc("/kv/", s.serveKey)
	http.HandleFunc("/raft", s.serveRaft)
	http.HandleFunc("/status", s.serveStatus)
	http.HandleFunc("/digest", s.serveDigest)
	log.Fatal(http.ListenAndServe(addresses[*id-1], nil))
}
