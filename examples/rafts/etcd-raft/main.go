// A key-value server on etcd's Raft library, with etcd's own log (wal) and snapshots (snap).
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
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/fileutil"
	"go.etcd.io/etcd/server/v3/etcdserver/api/snap"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"

	"whitewater/adapters/etcdraft"
)

var (
	id      = flag.Uint64("id", 1, "which node of the cluster this is, from 1")
	cluster = flag.String("cluster", "127.0.0.1:8080", "the addresses of all nodes, with commas between")
	data    = flag.String("data", ".", "the folder of log and snapshots")
	reads   = choice("reads", "how a node makes sure that a read is not stale", "index", "repeat", "lease", "local")
	fsync   = choice("fsync", "what is synced (library: not the names of new files)", "all", "library", "none")
	tracing = choice("trace", "write a Raft trace to the file that WHITEWATER_RAFT_TRACE names", "off", "on")
	async   = choice("async-writes", "use AsyncStorageWrites (auto: if the library has them)", "false", "true", "auto")

	join          = flag.Bool("join", false, "without data, wait for a leader instead of founding the cluster")
	electionMs    = flag.Int("election-ms", 1000, "the shortest election timeout")
	batchMs       = flag.Int("batch-ms", 0, "how long work may gather for one Ready")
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
	handle := s.configure(config)
	var err error
	if *tracing == "on" {
		s.trace, err = etcdraft.Open(config)
		must("open the trace", err)
	}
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
	go s.loop(handle)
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
		if slices.Contains(values, typed) {
			chosen = typed
			return nil
		}
		return fmt.Errorf("expected one of %s", strings.Join(values, ", "))
	})
	return &chosen
}

func main() {
	flag.Parse()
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
