// A key-value server on dragonboat. Keys are spread over one or more Raft groups, which all nodes are members of.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"log"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/lni/dragonboat/v3"
	"github.com/lni/dragonboat/v3/config"
	"github.com/lni/dragonboat/v3/raftio"
	sm "github.com/lni/dragonboat/v3/statemachine"

	rafttrace "whitewater/adapters/dragonboat"
)

// system.toml explains the options.
var (
	nodeID      = flag.Uint64("id", 0, "this node's id, which no other node may ever have had")
	httpAddress = flag.String("http", "", "the address for clients")
	raftAddress = flag.String("raft", "", "the address for other nodes")
	founders    = flag.String("cluster", "", "the first members, as ID=ADDRESS,...")
	dataFolder  = flag.String("data", "", "the data directory")
	joins       = flag.Bool("join", false, "wait to be added to a running cluster")

	groups          = flag.Uint64("groups", 1, "the number of Raft groups")
	machineKind     = choice("machine", "memory", "disk")
	reads           = choice("reads", "index", "local")
	joinAs          = choice("join-as", "voter", "observer")
	compression     = choice("compression", "none", "snappy")
	tracing         = choice("trace", "off", "on")
	electionMs      = flag.Uint64("election-ms", 1000, "the shortest election timeout")
	snapshotEntries = flag.Uint64("snapshot-entries", 1000, "entries between two snapshots")
	trailingEntries = flag.Uint64("trailing-entries", 500, "entries kept after a snapshot")
	memoryBytes     = flag.Uint64("memory-bytes", 0, "MaxInMemLogSize")
	checkQuorum     = flag.Bool("check-quorum", true, "CheckQuorum")
	quiesce         = flag.Bool("quiesce", false, "Quiesce")
	notifyCommit    = flag.Bool("notify-commit", false, "NotifyCommit")
	orderedChanges  = flag.Bool("ordered-changes", false, "OrderedConfigChange")
)

const (
	electionTicks  = 10
	requestTimeout = 2 * time.Second
)

// choice declares a flag with a few values, of which the first is the default.
func choice(name string, values ...string) *string {
	chosen := values[0]
	flag.Func(name, strings.Join(values, " or "), func(given string) error {
		if slices.Contains(values, given) {
			chosen = given
			return nil
		}
		return fmt.Errorf("expected %s", strings.Join(values, " or "))
	})
	return &chosen
}

type server struct {
	host   *dragonboat.NodeHost
	tracer *rafttrace.Tracer
	// The newest raftio.LeaderInfo of each group. The library has no other way to tell a term.
	leaders sync.Map
}

func (s *server) LeaderUpdated(info raftio.LeaderInfo) { s.leaders.Store(info.ClusterID, info) }

func main() {
	flag.Parse()
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() (err error) {
	if *groups == 0 {
		return errors.New("-groups must be at least 1")
	}
	s := &server{}
	s.host, err = dragonboat.NewNodeHost(config.NodeHostConfig{
		NodeHostDir:       filepath.Join(*dataFolder, "raft"),
		RaftAddress:       *raftAddress,
		RTTMillisecond:    *electionMs / electionTicks,
		NotifyCommit:      *notifyCommit,
		RaftEventListener: s,
	})
	if err != nil {
		return err
	}
	if *tracing == "on" {
		if s.tracer, err = rafttrace.Attach(s.host); err != nil {
			return err
		}
	}
	for group := uint64(1); group <= *groups; group++ {
		if err := s.startGroup(group); err != nil {
			return fmt.Errorf("failed to start group %d: %w", group, err)
		}
	}

	handle("GET /kv/{key}", s.read)
	handle("PUT /kv/{key}", s.update)
	handle("POST /kv/{key}/cas", s.update)
	handle("GET /status/{group}", s.status)
	handle("GET /applied/{group}", s.applied)
	handle("GET /members", s.members)
	handle("POST /add/{id}/{address}", s.inEachGroup(s.add))
	handle("POST /remove/{id}", s.inEachGroup(s.remove))
	handle("POST /transfer/{id}", s.inEachGroup(s.transfer))
	handle("POST /snapshot", s.inEachGroup(s.snapshot))
	go func() { log.Fatal(http.ListenAndServe(*httpAddress, nil)) }()

	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM, os.Interrupt)
	<-stop
	s.host.Stop()
	return nil
}

func (s *server) startGroup(group uint64) error {
	settings := config.Config{
		ClusterID:           group,
		NodeID:              *nodeID,
		ElectionRTT:         electionTicks,
		HeartbeatRTT:        1,
		CheckQuorum:         *checkQuorum,
		SnapshotEntries:     *snapshotEntries,
		CompactionOverhead:  *trailingEntries,
		MaxInMemLogSize:     *memoryBytes,
		OrderedConfigChange: *orderedChanges,
		Quiesce:             *quiesce,
		// After a restart, the node finds its promotion in its log or snapshot.
		IsObserver: *joins && *joinAs == "observer",
	}
	if *compression == "snappy" {
		settings.EntryCompressionType, settings.SnapshotCompressionType = config.Snappy, config.Snappy
	}
	members := map[uint64]dragonboat.Target{}
	if !*joins {
		for founder := range strings.SplitSeq(*founders, ",") {
			number, address, _ := strings.Cut(founder, "=")
			id, err := strconv.ParseUint(number, 10, 64)
			if err != nil {
				return fmt.Errorf("-cluster has %q in place of ID=ADDRESS", founder)
			}
			members[id] = address
		}
	}
	if *machineKind == "disk" {
		return s.host.StartOnDiskCluster(members, *joins, func(_, _ uint64) sm.IOnDiskStateMachine {
			return &diskMachine{table: newTable(), file: filepath.Join(*dataFolder, fmt.Sprint("table-", group))}
		}, settings)
	}
	return s.host.StartConcurrentCluster(members, *joins, func(_, _ uint64) sm.IConcurrentStateMachine {
		return memoryMachine{newTable()}
	}, settings)
}

// A handler returns the answer's JSON. The request's context has the deadline that the library demands.
type handler func(*http.Request) (any, error)

type object = map[string]any

var errBadRequest = errors.New("bad request")

func handle(pattern string, answer handler) {
	http.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
		defer cancel()
		switch body, err := answer(r.WithContext(ctx)); {
		case err == nil:
			_ = json.NewEncoder(w).Encode(body)
		case errors.Is(err, errBadRequest):
			http.Error(w, err.Error(), http.StatusBadRequest)
		case r.Method == http.MethodGet || neverProposed(err):
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		default: // it may still take effect
			http.Error(w, err.Error(), http.StatusGatewayTimeout)
		}
	})
}

func neverProposed(err error) bool {
	return err == dragonboat.ErrClusterNotReady || err == dragonboat.ErrClusterNotFound || err == dragonboat.ErrSystemBusy
}

func number(r *http.Request, name string) (uint64, error) {
	value, err := strconv.ParseUint(r.PathValue(name), 10, 64)
	if err != nil || value == 0 {
		return 0, fmt.Errorf("%w: the %s must be a positive number", errBadRequest, name)
	}
	return value, nil
}

func groupOf(key string) uint64 { return 1 + uint64(crc32.ChecksumIEEE([]byte(key)))%*groups }

func (s *server) read(r *http.Request) (value any, err error) {
	key := r.PathValue("key")
	served := s.tracer.Read(groupOf(key))
	if *reads == "local" {
		value, err = s.host.StaleRead(groupOf(key), key)
	} else {
		value, err = s.host.SyncRead(r.Context(), groupOf(key), key)
	}
	if err != nil {
		return nil, err
	}
	served()
	return object{"value": value}, nil
}

// update proposes once and never retries, so it needs no session.
func (s *server) update(r *http.Request) (any, error) {
	var order command
	if err := json.NewDecoder(r.Body).Decode(&order); err != nil {
		return nil, fmt.Errorf("%w: %v", errBadRequest, err)
	}
	order.Key, order.Compares = r.PathValue("key"), r.Method == http.MethodPost
	encoded, err := json.Marshal(order)
	if err != nil {
		return nil, err
	}
	result, err := s.host.SyncPropose(r.Context(), s.host.GetNoOPSession(groupOf(order.Key)), encoded)
	return object{"swapped": result.Value == swapped}, err
}

func (s *server) status(r *http.Request) (any, error) {
	group, err := number(r, "group")
	if err != nil {
		return nil, err
	}
	reached, err := s.host.StaleRead(group, progressQuery{})
	if err == dragonboat.ErrClusterNotFound {
		// The library stops a node that has applied its own removal.
		return object{"role": "removed"}, nil
	} else if err != nil {
		return nil, err
	}
	// The library does not tell its commit index. What is applied is committed.
	status := object{"role": "leaderless", "committed": reached.(progress).Applied}
	if newest, isKnown := s.leaders.Load(group); isKnown {
		info := newest.(raftio.LeaderInfo)
		status["term"] = info.Term
		if info.LeaderID == *nodeID {
			status["role"] = "leader"
		} else if info.LeaderID != raftio.NoLeader {
			status["role"] = "follower"
		}
	}
	return status, nil
}

func (s *server) applied(r *http.Request) (any, error) {
	group, err := number(r, "group")
	if err != nil {
		return nil, err
	}
	return s.host.StaleRead(group, progressQuery{})
}
