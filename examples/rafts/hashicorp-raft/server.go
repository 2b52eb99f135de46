// A key-value server on github.com/hashicorp/raft.
//
//	GET  /kv/KEY                              200 {"value": V}, null where there is nothing
//	PUT  /kv/KEY      {"value": V}            200 {}
//	POST /kv/KEY/cas  {"old": V, "new": V}    200 {"swapped": true or false}
//	GET  /status                              200 {"role": …, "term": …, "leader": …}, 503 without a leader
//	GET  /digest                              200, a hash of all keys and values
//	GET  /applied                             200 {"applied": INDEX, "digest": …, "recent": ["INDEX=DIGEST", …]}
//	GET  /members                             200 {"voters": [IP, …], "learners": [IP, …]}
//	POST /add/IP, /learner/IP, /remove/IP     200 once the change of members is committed
//	POST /transfer/IP                         200 once a transfer of leadership has begun
//	POST /snapshot                            200 once this node has taken a snapshot
//
// A node that does not lead redirects to the leader (307), or refuses where there is none (503). In
// both cases it has done nothing. After any other error the change may still take effect.
package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	_ "whitewater/adapters/cover"
	"whitewater/adapters/hashicorpraft"
)

var (
	ip       = flag.String("ip", "127.0.0.1", "the address of this node, which is also its name in the cluster")
	httpPort = flag.String("http", "8080", "the port of clients, the same on every node")
	raftPort = flag.String("raft", "8081", "the port of the other nodes, the same on every node")
	cluster  = flag.String("cluster", "127.0.0.1", "the addresses of all nodes, with commas between")
	data     = flag.String("data", ".", "the folder of log and snapshots")
	reads    = choice("reads", "what comes before a read", "barrier", "verify", "leader", "local")
	lease    = flag.Duration("lease", 500*time.Millisecond, "how long a leader leads that hears of no majority")
	cache    = flag.Int("cache", 0, "how many log entries LogCache keeps in memory; 0 is no LogCache")
	fsync    = choice("fsync", "what is synced (library: not the names of snapshots' files)", "all", "library", "none")
	tracing  = choice("trace", "write a Raft trace to the file that WHITEWATER_RAFT_TRACE names", "off", "on")

	join          = flag.Bool("join", false, "do not found the cluster: wait for a leader, or with -join ADDRESS ask that node to be added")
	electionMs    = flag.Int("election-ms", 1000, "the shortest election timeout")
	snapshotEvery = flag.Uint64("snapshot-entries", 500, "entries between two snapshots, at least")
	entriesKept   = flag.Uint64("trailing-entries", 500, "entries kept after a snapshot, for nodes a little behind")
	batch         = flag.Int("batch", 64, "entries in a message, at most")
	fastPath      = flag.Bool("fast-path", false, "handle heartbeats beside the main loop, as the library's transport does")
	preVote       = flag.Bool("pre-vote", true, "ask for pre-votes; the library has them from 1.7 on")
	batching      = flag.Bool("batching", false, "apply entries in batches, and from 1.7 on buffer new ones with BatchApplyCh")
	monotonic     = flag.Bool("monotonic", false, "declare a log store without gaps, which the library empties from 1.5 on after a leader's snapshot")
)

const digestsKept = 256

func election() time.Duration { return time.Duration(*electionMs) * time.Millisecond }

// A change is the payload of a log entry. Without Old it is unconditional.
type change struct {
	Key string
	Old json.RawMessage `json:",omitempty"`
	New json.RawMessage
}

type state struct {
	Applied uint64                     // the index of the last change
	Values  map[string]json.RawMessage // all keys with their values as JSON
}

// The store is the state machine.
type store struct {
	sync.RWMutex
	state
	digest uint64
	recent []string // the digests at the last indexes
}

// The digest is the sum of these over all keys, so that a change updates it cheaply.
func hash(key string, value json.RawMessage) uint64 {
	sum := sha256.Sum256([]byte(key + "=" + string(value)))
	return binary.BigEndian.Uint64(sum[:])
}

// Apply applies a committed change, and reports whether the old value matched.
func (s *store) Apply(entry *raft.Log) any {
	var c change
	if err := json.Unmarshal(entry.Data, &c); err != nil {
		log.Fatalf("entry %d of the log is no change: %v", entry.Index, err)
	}
	s.Lock()
	defer s.Unlock()
	s.Applied = entry.Index
	fits := c.Old == nil || bytes.Equal(c.Old, s.value(c.Key))
	if fits {
		if old, found := s.Values[c.Key]; found {
			s.digest -= hash(c.Key, old)
		}
		s.Values[c.Key] = c.New
		s.digest += hash(c.Key, c.New)
	}
	if s.recent = append(s.recent, fmt.Sprintf("%d=%x", entry.Index, s.digest)); len(s.recent) > digestsKept {
		s.recent = s.recent[1:]
	}
	return fits
}

// A batchingStore is a raft.BatchingFSM.
type batchingStore struct{ *store }

func (s batchingStore) ApplyBatch(entries []*raft.Log) []any {
	results := make([]any, len(entries))
	for i, entry := range entries {
		if entry.Type == raft.LogCommand {
			results[i] = s.Apply(entry)
		}
	}
	return results
}

func (s *store) get(key string) json.RawMessage {
	s.RLock()
	defer s.RUnlock()
	return s.value(key)
}

func (s *store) value(key string) json.RawMessage {
	if value, found := s.Values[key]; found {
		return value
	}
	return json.RawMessage("null")
}

func (s *store) Snapshot() (raft.FSMSnapshot, error) {
	s.RLock()
	defer s.RUnlock()
	encoded, err := json.Marshal(s.state)
	return snapshot(encoded), err
}

func (s *store) Restore(from io.ReadCloser) error {
	defer from.Close()
	var restored state
	if err := json.NewDecoder(from).Decode(&restored); err != nil {
		return err
	}
	s.Lock()
	defer s.Unlock()
	s.state = restored
	s.digest, s.recent = 0, nil
	for key, value := range s.Values {
		s.digest += hash(key, value)
	}
	return nil
}

// A monotonicLog is a raft.MonotonicLogStore, as raft-wal is.
type monotonicLog struct{ raft.LogStore }

func (monotonicLog) IsMonotonic() bool { return true }

// Snapshots are directories. The library syncs their files but not the directory entries, and then
// compacts the log. A power loss could lose both the snapshot and the compacted entries.
type snapshots struct{ *raft.FileSnapshotStore }

func (s snapshots) Create(version raft.SnapshotVersion, index, term uint64, members raft.Configuration,
	membersIndex uint64, network raft.Transport) (raft.SnapshotSink, error) {
	sink, err := s.FileSnapshotStore.Create(version, index, term, members, membersIndex, network)
	if err != nil || *fsync != "all" {
		return sink, err
	}
	if err := syncFolder(filepath.Join(*data, "snapshots", sink.ID()+".tmp")); err != nil {
		sink.Cancel()
		return nil, err
	}
	return sink, nil
}

type snapshot []byte

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		sink.Cancel()
		return err
	}
	return sink.Close()
}

func (s snapshot) Release() {}

// The library's transport, with shorter pauses after failures, and log lines that the library lacks.
type transport struct {
	*raft.NetworkTransport
	requests chan raft.RPC
	stoodIn  *atomic.Uint64 // the term of the last request for votes
}

func (t transport) Consumer() <-chan raft.RPC { return t.requests }

// Passes on the requests of other nodes.
func (t transport) listen() {
	for rpc := range t.NetworkTransport.Consumer() {
		switch request := rpc.Command.(type) {
		case *raft.InstallSnapshotRequest:
			log.Printf("receiving a snapshot at index %d", request.LastLogIndex)
		case *raft.RequestVoteRequest:
			answers, back := make(chan raft.RPCResponse, 1), rpc.RespChan
			rpc.RespChan = answers
			go func() {
				answer := <-answers
				if vote, ok := answer.Response.(*raft.RequestVoteResponse); ok && vote.Granted {
					log.Printf("voted for %s in term %d", request.Candidate, request.Term)
				}
				back <- answer
			}()
		}
		t.requests <- rpc
	}
}

// From 1.7 on, the library's line "entering candidate state" also stands for a pre-vote.
func (t transport) RequestVote(id raft.ServerID, to raft.ServerAddress, request *raft.RequestVoteRequest,
	response *raft.RequestVoteResponse) error {
	if t.stoodIn.Swap(request.Term) != request.Term {
		log.Printf("standing in term %d", request.Term)
	}
	return t.NetworkTransport.RequestVote(id, to, request, response)
}

// On the fast path, a heartbeat changes term and role without a lock, while the main loop does the same.
func (t transport) SetHeartbeatHandler(handle func(raft.RPC)) {
	if *fastPath {
		t.NetworkTransport.SetHeartbeatHandler(handle)
	}
}

func (t transport) AppendEntries(id raft.ServerID, to raft.ServerAddress, request *raft.AppendEntriesRequest,
	response *raft.AppendEntriesResponse) error {
	return redialing(func() error { return t.NetworkTransport.AppendEntries(id, to, request, response) })
}

// The pipeline sends one message each time it wakes. With one entry in each, it falls ever further behind.
func (t transport) AppendEntriesPipeline(id raft.ServerID, to raft.ServerAddress) (raft.AppendPipeline, error) {
	if *batch == 1 {
		return nil, raft.ErrPipelineReplicationNotSupported
	}
	return t.NetworkTransport.AppendEntriesPipeline(id, to)
}

func (t transport) InstallSnapshot(id raft.ServerID, to raft.ServerAddress, request *raft.InstallSnapshotRequest,
	response *raft.InstallSnapshotResponse, state io.Reader) error {
	return redialing(func() error { return t.NetworkTransport.InstallSnapshot(id, to, request, response, state) })
}

// The library doubles its pause with each failure, up to 10 s. So fail rarely while a node is away.
func redialing(call func() error) error {
	for began := time.Now(); ; time.Sleep(election() / 10) {
		var failed *net.OpError
		if err := call(); !errors.As(err, &failed) || failed.Op != "dial" || time.Since(began) > 3*time.Second {
			return err
		}
	}
}

type server struct {
	raft  *raft.Raft
	store *store
	trace *hashicorpraft.Tracer // nil without a trace
	// A place for each request in the library, which also serves those whose clients have left.
	pending chan struct{}
}

// Runs the check before a read, meant to ensure that the store has every acknowledged change.
func (s *server) beforeRead() error {
	switch *reads {
	case "barrier": // An entry of its own in the log, committed and applied like a change.
		return s.raft.Barrier(0).Error()
	case "verify": // A majority confirms this leader. Its store may still be behind.
		return s.raft.VerifyLeader().Error()
	case "leader": // This node believes that it is the leader.
		if s.raft.State() != raft.Leader {
			return raft.ErrNotLeader
		}
	}
	return nil
}

func (s *server) change(c change) (bool, error) {
	entry, err := json.Marshal(c)
	if err != nil {
		return false, err
	}
	applied := s.raft.Apply(entry, 0)
	if err := applied.Error(); err != nil {
		return false, err
	}
	s.trace.ServeWrite(applied)
	return applied.Response().(bool), nil
}

func (s *server) serveKey(w http.ResponseWriter, r *http.Request) {
	key := strings.TrimSuffix(strings.TrimPrefix(r.URL.Path, "/kv/"), "/cas")
	var body struct{ Value, Old, New json.RawMessage }
	if r.Method != http.MethodGet {
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			http.Error(w, "the body is no JSON: "+err.Error(), http.StatusBadRequest)
			return
		}
	}
	select {
	case s.pending <- struct{}{}:
		defer func() { <-s.pending }()
	case <-time.After(50 * time.Millisecond):
		http.Error(w, "too many requests are pending", http.StatusServiceUnavailable)
		return
	}
	switch r.Method {
	case http.MethodGet:
		arrive := s.trace.Read
		if *reads == "verify" {
			arrive = s.trace.QuorumRead
		}
		read := arrive()
		if err := s.beforeRead(); err != nil {
			s.refuse(w, r, err)
		} else {
			value := s.store.get(key)
			s.trace.ServeRead(read)
			answer(w, http.StatusOK, map[string]any{"value": value})
		}
	case http.MethodPut:
		if _, err := s.change(change{Key: key, New: body.Value}); err != nil {
			s.refuse(w, r, err)
		} else {
			answer(w, http.StatusOK, map[string]any{})
		}
	case http.MethodPost:
		if swapped, err := s.change(change{Key: key, Old: body.Old, New: body.New}); err != nil {
			s.refuse(w, r, err)
		} else {
			answer(w, http.StatusOK, map[string]any{"swapped": swapped})
		}
	default:
		http.Error(w, "expected GET, PUT or POST", http.StatusMethodNotAllowed)
	}
}

// Serves a request about the node whose address ends the path.
func (s *server) aboutNode(serve func(raft.ServerID, raft.ServerAddress) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		node := member(path.Base(r.URL.Path))
		if err := serve(node.ID, node.Address); err != nil {
			s.refuse(w, r, err)
		}
	}
}

func (s *server) add(id raft.ServerID, address raft.ServerAddress) error {
	return s.raft.AddVoter(id, address, 0, election()).Error()
}

func (s *server) remove(id raft.ServerID, _ raft.ServerAddress) error {
	return s.raft.RemoveServer(id, 0, election()).Error()
}

func (s *server) makeLearner(id raft.ServerID, address raft.ServerAddress) error {
	if slices.Contains(s.members()["voters"], id) {
		return s.raft.DemoteVoter(id, 0, election()).Error()
	}
	return s.raft.AddNonvoter(id, address, 0, election()).Error()
}

func (s *server) transfer(id raft.ServerID, address raft.ServerAddress) error {
	if s.raft.State() != raft.Leader {
		return raft.ErrNotLeader
	}
	s.raft.LeadershipTransferToServer(id, address)
	return nil
}

func (s *server) members() map[string][]raft.ServerID {
	members := make(map[string][]raft.ServerID)
	for _, node := range s.raft.GetConfiguration().Configuration().Servers {
		part := "learners"
		if node.Suffrage == raft.Voter {
			part = "voters"
		}
		members[part] = append(members[part], node.ID)
	}
	return members
}

func (s *server) serveSnapshot(w http.ResponseWriter, r *http.Request) {
	if err := s.raft.Snapshot().Error(); err != nil && err != raft.ErrNothingNewToSnapshot {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

// Only two errors promise that the change is not in the log, where it could be committed later.
func (s *server) refuse(w http.ResponseWriter, r *http.Request, err error) {
	leader, _, _ := net.SplitHostPort(string(s.raft.Leader()))
	switch {
	case err == raft.ErrLeadershipTransferInProgress:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	case err != raft.ErrNotLeader:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	case leader == "" || leader == *ip:
		http.Error(w, "there is no leader", http.StatusServiceUnavailable)
	default:
		there := "http://" + net.JoinHostPort(leader, *httpPort) + r.URL.EscapedPath()
		http.Redirect(w, r, there, http.StatusTemporaryRedirect)
	}
}

func (s *server) serveStatus(w http.ResponseWriter, r *http.Request) {
	stats, leader := s.raft.Stats(), s.raft.Leader()
	status := http.StatusOK
	if leader == "" {
		status = http.StatusServiceUnavailable
	}
	answer(w, status, map[string]any{
		"role": stats["state"], "term": json.Number(stats["term"]), "leader": leader,
	})
}

func (s *store) serveDigest(w http.ResponseWriter, r *http.Request) {
	s.RLock()
	digest := fmt.Sprintf("%x", s.digest)
	var body any = digest
	if r.URL.Path == "/applied" {
		body = map[string]any{"applied": s.Applied, "digest": digest, "recent": s.recent}
	}
	s.RUnlock()
	answer(w, http.StatusOK, body)
}

func answer(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	json.NewEncoder(w).Encode(body)
}

// Opens log, snapshots and network, and joins the cluster.
func start(store *store) (*server, error) {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(*ip)
	config.LogLevel = "INFO"
	config.HeartbeatTimeout, config.ElectionTimeout = election(), election()
	if config.LeaderLeaseTimeout = *lease; *lease > election() {
		config.LeaderLeaseTimeout = election()
	}
	config.SnapshotInterval = 2 * election() // how often it looks whether a snapshot is due
	config.SnapshotThreshold = *snapshotEvery
	config.TrailingLogs = *entriesKept
	config.MaxAppendEntries = *batch
	config.ShutdownOnRemove = false // It may be added again.
	configureByVersion(config)

	disk, err := openBolt(filepath.Join(*data, "raft.db"), *fsync == "none")
	if err != nil {
		return nil, err
	}
	files, err := raft.NewFileSnapshotStore(*data, 2, os.Stderr)
	if err != nil {
		return nil, err
	}
	snapshots := snapshots{files}
	// Bolt also syncs only its file, not the directory entry. A kill may have left a snapshot's name unsynced.
	for _, folder := range []string{*data, filepath.Join(*data, "snapshots")} {
		if err := syncFolder(folder); err != nil {
			return nil, err
		}
	}
	tcp, err := raft.NewTCPTransport(net.JoinHostPort(*ip, *raftPort), nil, 3, time.Second, os.Stderr)
	if err != nil {
		return nil, err
	}
	network := transport{tcp, make(chan raft.RPC), new(atomic.Uint64)}
	go network.listen()
	var entries raft.LogStore = disk
	if *monotonic {
		entries = monotonicLog{disk}
	}
	if *cache > 0 {
		if entries, err = raft.NewLogCache(*cache, entries); err != nil {
			return nil, err
		}
	}

	// Every node begins with the same members. One that has a log knows them from there.
	if !*join {
		var members raft.Configuration
		for ip := range strings.SplitSeq(*cluster, ",") {
			members.Servers = append(members.Servers, member(ip))
		}
		err = raft.BootstrapCluster(config, entries, disk, snapshots, network, members)
		if err != nil && err != raft.ErrCantBootstrap {
			return nil, err
		}
	}
	var machine raft.FSM = store
	if *batching {
		machine = batchingStore{store}
	}
	node, trace, err := hashicorpraft.NewRaft(config, machine, entries, disk, snapshots, network)
	return &server{raft: node, store: store, trace: trace, pending: make(chan struct{}, 4**batch)}, err
}

// Asks a node to add this one, until a leader has sent entries. The address is IP, or IP:PORT with the port of clients.
func (s *server) askToJoin(address string) {
	if _, _, err := net.SplitHostPort(address); err != nil {
		address = net.JoinHostPort(address, *httpPort)
	}
	client := http.Client{Timeout: 2 * election()}
	for ; s.raft.LastIndex() == 0; time.Sleep(election() / 2) {
		response, err := client.Post("http://"+address+"/add/"+*ip, "", nil)
		if err != nil {
			log.Printf("failed to ask %s to join: %v", address, err)
			continue
		}
		response.Body.Close()
		log.Printf("asked %s to join: %s", address, response.Status)
		if response.StatusCode == http.StatusOK {
			return
		}
	}
}

func member(ip string) raft.Server {
	return raft.Server{ID: raft.ServerID(ip), Address: raft.ServerAddress(net.JoinHostPort(ip, *raftPort))}
}

// The library's own line has no term. An observer's filter runs at the very moment of the change.
func logLeader(seen *raft.Observation) bool {
	if role, ok := seen.Data.(raft.RaftState); ok && role == raft.Leader {
		log.Printf("leading in term %s", seen.Raft.Stats()["term"])
	}
	return false
}

// Makes the names in a folder durable.
func syncFolder(path string) error {
	folder, err := os.Open(path)
	if err != nil {
		return err
	}
	defer folder.Close()
	return folder.Sync()
}

// Defines a flag that accepts only these values. The first is the default.
func choice(name, usage string, values ...string) *string {
	chosen := values[0]
	flag.Func(name, usage+": "+strings.Join(values, ", "), func(typed string) error {
		if slices.Contains(values, typed) {
			chosen = typed
			return nil
		}
		return fmt.Errorf("expected one of %s", strings.Join(values, ", "))
	})
	return &chosen
}

// Returns the address after -join, if there is one.
func parseFlags() (peer string) {
	flag.Parse()
	if *join && flag.NArg() > 0 {
		peer = flag.Arg(0)
		flag.CommandLine.Parse(flag.Args()[1:])
	}
	return peer
}

func main() {
	peer := parseFlags()
	store := &store{Values: make(map[string]json.RawMessage)}
	if *tracing == "off" {
		os.Unsetenv("WHITEWATER_RAFT_TRACE")
	}
	s, err := start(store)
	if err != nil {
		log.Fatalf("the node cannot start: %v", err)
	}
	s.raft.RegisterObserver(raft.NewObserver(nil, false, logLeader))
	if peer != "" {
		go s.askToJoin(peer)
	}
	http.HandleFunc("/kv/", s.serveKey)
	http.HandleFunc("/status", s.serveStatus)
	http.HandleFunc("/digest", store.serveDigest)
	http.HandleFunc("/applied", store.serveDigest)
	http.HandleFunc("/members", func(w http.ResponseWriter, _ *http.Request) { answer(w, http.StatusOK, s.members()) })
	http.HandleFunc("/add/", s.aboutNode(s.add))
	http.HandleFunc("/learner/", s.aboutNode(s.makeLearner))
	http.HandleFunc("/remove/", s.aboutNode(s.remove))
	http.HandleFunc("/transfer/", s.aboutNode(s.transfer))
	http.HandleFunc("/snapshot", s.serveSnapshot)
	log.Fatal(http.ListenAndServe(net.JoinHostPort(*ip, *httpPort), nil))
}
