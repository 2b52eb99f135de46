// A key-value server on github.com/hashicorp/raft.
//
//	GET  /kv/KEY                              200 {"value": V}, null where there is nothing
//	PUT  /kv/KEY      {"value": V}            200 {}
//	POST /kv/KEY/cas  {"old": V, "new": V}    200 {"swapped": true or false}
//	GET  /status                              200 {"role": …, "term": …, "leader": …}, 503 without a leader
//	GET  /digest                              200, a hash of all keys and values
//
// A node that does not lead redirects to the leader (307), or refuses where there is none (503). In
// both cases it has done nothing. After any other error the change may still take effect.
package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb"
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
)

// A change is the payload of a log entry. Without Old it is unconditional.
type change struct {
	Key string
	Old json.RawMessage `json:",omitempty"`
	New json.RawMessage
}

// The store is the state machine: all keys with their values as JSON.
type store struct {
	sync.RWMutex
	values map[string]json.RawMessage
}

// Apply applies a committed change, and reports whether the old value matched.
func (s *store) Apply(entry *raft.Log) interface{} {
	var c change
	if err := json.Unmarshal(entry.Data, &c); err != nil {
		log.Fatalf("entry %d of the log is no change: %v", entry.Index, err)
	}
	s.Lock()
	defer s.Unlock()
	fits := c.Old == nil || bytes.Equal(c.Old, s.value(c.Key))
	if fits {
		s.values[c.Key] = c.New
	}
	return fits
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

// The whole state as JSON, with sorted keys: equal states give equal bytes.
func (s *store) encoded() snapshot {
	s.RLock()
	defer s.RUnlock()
	state, err := json.Marshal(s.values)
	if err != nil {
		log.Fatalf("the state cannot be encoded: %v", err)
	}
	return state
}

func (s *store) Snapshot() (raft.FSMSnapshot, error) {
	return s.encoded(), nil
}

func (s *store) Restore(from io.ReadCloser) error {
	defer from.Close()
	values := make(map[string]json.RawMessage)
	if err := json.NewDecoder(from).Decode(&values); err != nil {
		return err
	}
	s.Lock()
	defer s.Unlock()
	s.values = values
	return nil
}

// Snapshots are directories. The library syncs their files but not the directory entries, and then
// compacts the log. A power loss could lose both the snapshot and the compacted entries.
type snapshots struct{ *raft.FileSnapshotStore }

func (s snapshots) Create(version raft.SnapshotVersion, index, term uint64, members raft.Configuration,
	membersIndex uint64, network raft.Transport) (raft.SnapshotSink, error) {
	created, err := s.FileSnapshotStore.Create(version, index, term, members, membersIndex, network)
	return sink{created}, err
}

type sink struct{ raft.SnapshotSink }

func (s sink) Close() error {
	if err := s.SnapshotSink.Close(); err != nil {
		return err
	}
	if *fsync != "all" {
		return nil
	}
	return syncFolder(filepath.Join(*data, "snapshots", s.ID()))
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

type server struct {
	raft  *raft.Raft
	store *store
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
	switch r.Method {
	case http.MethodGet:
		if err := s.beforeRead(); err != nil {
			s.refuse(w, r, err)
		} else {
			answer(w, http.StatusOK, map[string]interface{}{"value": s.store.get(key)})
		}
	case http.MethodPut:
		if _, err := s.change(change{Key: key, New: body.Value}); err != nil {
			s.refuse(w, r, err)
		} else {
			answer(w, http.StatusOK, map[string]interface{}{})
		}
	case http.MethodPost:
		if swapped, err := s.change(change{Key: key, Old: body.Old, New: body.New}); err != nil {
			s.refuse(w, r, err)
		} else {
			answer(w, http.StatusOK, map[string]interface{}{"swapped": swapped})
		}
	default:
		http.Error(w, "expected GET, PUT or POST", http.StatusMethodNotAllowed)
	}
}

// Only ErrNotLeader promises that the change is not in the log, where it could be committed later.
func (s *server) refuse(w http.ResponseWriter, r *http.Request, err error) {
	leader, _, _ := net.SplitHostPort(string(s.raft.Leader()))
	switch {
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
	answer(w, status, map[string]interface{}{
		"role": stats["state"], "term": json.Number(stats["term"]), "leader": leader,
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

// Opens log, snapshots and network, and joins the cluster.
func start(store *store) (*raft.Raft, error) {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(*ip)
	config.LogLevel = "INFO"
	config.LeaderLeaseTimeout = *lease
	// A snapshot every few seconds, so that a node that was away for a while needs one.
	config.SnapshotInterval = 2 * time.Second
	config.SnapshotThreshold = 500
	config.TrailingLogs = 500

	disk, err := raftboltdb.New(raftboltdb.Options{Path: filepath.Join(*data, "raft.db"), NoSync: *fsync == "none"})
	if err != nil {
		return nil, err
	}
	files, err := raft.NewFileSnapshotStore(*data, 2, os.Stderr)
	if err != nil {
		return nil, err
	}
	snapshots := snapshots{files}
	// Bolt also syncs only its file, not the directory entry.
	if err := syncFolder(*data); err != nil {
		return nil, err
	}
	network, err := raft.NewTCPTransport(net.JoinHostPort(*ip, *raftPort), nil, 3, time.Second, os.Stderr)
	if err != nil {
		return nil, err
	}
	var entries raft.LogStore = disk
	if *cache > 0 {
		if entries, err = raft.NewLogCache(*cache, disk); err != nil {
			return nil, err
		}
	}

	// Every node begins with the same members. One that has a log knows them from there.
	var members raft.Configuration
	for _, member := range strings.Split(*cluster, ",") {
		members.Servers = append(members.Servers, raft.Server{
			ID: raft.ServerID(member), Address: raft.ServerAddress(net.JoinHostPort(member, *raftPort)),
		})
	}
	err = raft.BootstrapCluster(config, entries, disk, snapshots, network, members)
	if err != nil && err != raft.ErrCantBootstrap {
		return nil, err
	}
	return raft.NewRaft(config, store, entries, disk, snapshots, network)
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
	store := &store{values: make(map[string]json.RawMessage)}
	node, err := start(store)
	if err != nil {
		log.Fatalf("the node cannot start: %v", err)
	}
	s := &server{raft: node, store: store}
	http.HandleFunc("/kv/", s.serveKey)
	http.HandleFunc("/status", s.serveStatus)
	http.HandleFunc("/digest", s.serveDigest)
	log.Fatal(http.ListenAndServe(net.JoinHostPort(*ip, *httpPort), nil))
}
