// Package hashicorpraft writes Whitewater's Raft trace for github.com/hashicorp/raft. See README.md.
//
//	node, tracer, err := hashicorpraft.NewRaft(config, fsm, logs, stable, snapshots, transport)
package hashicorpraft

import (
	"errors"
	"fmt"
	"net"
	"os"
	"reflect"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"whitewater/adapters/internal/trace"
)

// The adapter relies on the keys of the stable store, on Stats, and on knowing every optional interface.
var knownVersions = []string{"v1.1.2", "v1.2.", "v1.3.", "v1.4.", "v1.5.", "v1.6.", "v1.7."}

// The newest Tracer of each node. A test may restart a node within its process.
var (
	newestLock sync.Mutex
	newest     = map[[2]string]*Tracer{}
)

// A Tracer traces one start of one node. It is nil without WHITEWATER_RAFT_TRACE, and then its methods do nothing.
type Tracer struct {
	writer   atomic.Pointer[trace.Writer] // nil once the trace has ended
	localID  raft.ServerID
	self     string
	names    sync.Map      // of addresses
	started  chan struct{} // closed once the node's roles are observed
	stopped  chan struct{} // closed at the node's shutdown
	stopping sync.Once

	lock                            sync.Mutex
	node                            *raft.Raft
	state                           raft.RaftState
	term, commit, applied, snapshot uint64
	installing                      *raft.InstallSnapshotRequest // the request that the main loop has
	loading                         trace.Entry                  // the snapshot that the next Restore reads
}

// NewRaft is raft.NewRaft with a trace. Without WHITEWATER_RAFT_TRACE, it wraps nothing.
func NewRaft(config *raft.Config, fsm raft.FSM, logs raft.LogStore, stable raft.StableStore,
	snapshots raft.SnapshotStore, transport raft.Transport) (*raft.Raft, *Tracer, error) {
	return Group("").NewRaft(config, fsm, logs, stable, snapshots, transport)
}

// A Group names a Raft cluster, where one trace file covers several.
type Group string

// NewRaft is the function NewRaft for a node of this group.
func (g Group) NewRaft(config *raft.Config, fsm raft.FSM, logs raft.LogStore, stable raft.StableStore,
	snapshots raft.SnapshotStore, transport raft.Transport) (*raft.Raft, *Tracer, error) {
	untraced := func() (*raft.Raft, error) { return raft.NewRaft(config, fsm, logs, stable, snapshots, transport) }
	if os.Getenv(trace.Variable) == "" {
		node, err := untraced()
		return node, nil, err
	}
	t, err := g.open(config, transport)
	if err != nil {
		return nil, nil, err
	}
	ballots := &tracedBallots{StableStore: stable, tracer: t, transport: transport}
	if unreadable := t.boot(config, ballots, logs, snapshots); unreadable != nil {
		// Whether the node can start with such stores is for the library to decide.
		node, err := untraced()
		if err == nil {
			t.abandon("failed to read the stores: %v", unreadable)
		}
		return node, nil, err
	}
	network := &tracedTransport{Transport: transport, tracer: t, requests: make(chan raft.RPC)}
	node, err := raft.NewRaft(config, t.wrapFSM(fsm), t.wrapLogs(logs), ballots,
		tracedSnapshots{snapshots, t, transport}, network.withOptionalMethods())
	if err != nil {
		return nil, nil, err
	}
	t.observe(node)
	go network.forward()
	return node, t, nil
}

func (g Group) open(config *raft.Config, transport raft.Transport) (*Tracer, error) {
	if err := trace.RequireVersionOf(raft.NewRaft, "github.com/hashicorp/raft", knownVersions...); err != nil {
		return nil, err
	}
	if _, hasPreVote := reflect.TypeOf(*config).FieldByName("PreVoteDisabled"); hasPreVote && !forwardsPreVote {
		return nil, errors.New("the trace would turn pre-vote off (hint: build without the tag raft_before_1_7)")
	}
	if config.ProtocolVersion < 3 {
		return nil, fmt.Errorf("cannot trace the members under protocol version %d (hint: use version 3)", config.ProtocolVersion)
	}
	t := &Tracer{localID: config.LocalID, started: make(chan struct{}), stopped: make(chan struct{})}
	t.self = t.name(transport.LocalAddr())
	writer, err := trace.Open(t.self, string(g))
	if err != nil {
		return nil, err
	}
	t.writer.Store(writer)
	newestLock.Lock()
	defer newestLock.Unlock()
	key := [2]string{string(g), t.self}
	if previous := newest[key]; previous != nil {
		previous.end()
	}
	newest[key] = t
	return t, nil
}

// Unlike an observer's channel, its filter runs before the node acts in the new role.
func (t *Tracer) observe(node *raft.Raft) {
	node.RegisterObserver(raft.NewObserver(nil, false, func(seen *raft.Observation) bool {
		if state, isState := seen.Data.(raft.RaftState); isState {
			t.locked(func() { t.enter(state) })
		}
		return false
	}))
	t.locked(func() {
		t.node = node
		t.enter(node.State())
	})
	close(t.started)
}

// A Read is a read that has arrived.
type Read struct{ id trace.ID }

// Read traces the arrival of a linearizable read that relies on Barrier, or on the leader's lease.
func (t *Tracer) Read() Read { return t.read(false) }

// QuorumRead traces the arrival of a linearizable read that relies on VerifyLeader. The rule read-index applies to it.
func (t *Tracer) QuorumRead() Read { return t.read(true) }

func (t *Tracer) read(asksQuorum bool) (read Read) {
	t.locked(func() {
		read.id = t.newID()
		t.emit(trace.Read{ID: read.id, ReadIndex: asksQuorum})
	})
	return read
}

// ServeRead traces that a read has got its value from the state machine.
func (t *Tracer) ServeRead(read Read) {
	t.locked(func() { t.emit(trace.Serve{ID: read.id, Index: t.applied}) })
}

// ServeWrite traces that a client is told of success. Pass the result of Apply, once its Error has returned nil.
func (t *Tracer) ServeWrite(applied raft.ApplyFuture) {
	t.locked(func() {
		served := trace.Serve{Index: applied.Index()}
		// The future has the entry that was made for the client, but no method for it.
		if future := reflect.Indirect(reflect.ValueOf(applied)); future.Type().String() == "raft.logFuture" {
			entry := future.FieldByName("log")
			served.Term, served.Hash = entry.FieldByName("Term").Uint(), trace.HashOf(entry.FieldByName("Data").Bytes())
		}
		t.pollCommit(served.Index)
		t.emit(served)
	})
}

func (t *Tracer) locked(do func()) {
	if t != nil {
		t.lock.Lock()
		defer t.lock.Unlock()
		do()
	}
}

func (t *Tracer) emit(event trace.Event) { t.writer.Load().EmitAt(trace.Caller(), event) }

func (t *Tracer) newID() trace.ID { return t.writer.Load().NewID() }

func (t *Tracer) end() { _ = t.writer.Swap(nil).Close() }

// Ends a trace that would go on to accuse a correct node.
func (t *Tracer) abandon(reason string, values ...any) {
	writer := t.writer.Swap(nil)
	writer.Emit(trace.Abandon{Reason: fmt.Sprintf(reason, values...)})
	_ = writer.Close()
}

// The library is a Candidate before it raises its term, and all through a pre-vote.
func (t *Tracer) enter(state raft.RaftState) {
	t.pollCommit(t.commit + 1)
	switch t.state = state; state {
	case raft.Shutdown:
		t.stopping.Do(func() { close(t.stopped) })
	case raft.Candidate:
		t.emit(trace.Role{Role: trace.PreCandidate, Term: t.term})
	default:
		t.emitRole()
	}
}

var roles = map[raft.RaftState]trace.RoleName{
	raft.Follower: trace.Follower, raft.Candidate: trace.Candidate, raft.Leader: trace.Leader,
}

func (t *Tracer) emitRole() {
	if role, isRunning := roles[t.state]; isRunning {
		t.emit(trace.Role{Role: role, Term: t.term})
	}
}

// Only Stats tells the commit index in all versions. It is slow, so ask only if the node acts on an index beyond the traced one.
func (t *Tracer) pollCommit(expected uint64) {
	if expected <= t.commit || t.node == nil {
		return
	}
	if commit, _ := strconv.ParseUint(t.node.Stats()["commit_index"], 10, 64); commit > t.commit {
		t.commit = commit
		t.writer.Load().Emit(trace.Commit{Index: commit})
	}
}

// Nodes are named by address, since a stored vote has no ID. A node often calls itself 127.0.0.1:7000 while the
// configuration says localhost:7000, so host names are resolved.
func (t *Tracer) name(address raft.ServerAddress) string {
	name, isKnown := t.names.Load(address)
	if !isKnown {
		name = string(address)
		if resolved, err := net.ResolveTCPAddr("tcp", string(address)); err == nil && resolved.IP != nil {
			name = resolved.String()
		}
		name, _ = t.names.LoadOrStore(address, name)
	}
	return name.(string)
}

func (t *Tracer) members(configuration raft.Configuration) *trace.Members {
	members := new(trace.Members)
	for _, server := range configuration.Servers {
		name := t.name(server.Address)
		if server.ID == t.localID && name != t.self {
			t.abandon("the configuration has this node at %s, but its transport says %s (hint: advertise one fixed address)", name, t.self)
		}
		if server.Suffrage == raft.Voter {
			members.Voters = append(members.Voters, name)
		} else {
			members.Learners = append(members.Learners, name)
		}
	}
	return members
}

func (t *Tracer) entry(log *raft.Log) trace.Entry {
	entry := trace.Entry{Index: log.Index, Term: log.Term, Hash: trace.HashOf(log.Data)}
	if log.Type == raft.LogConfiguration {
		entry.Members = t.members(raft.DecodeConfiguration(log.Data))
	}
	return entry
}

func (t *Tracer) snapshotEntry(meta *raft.SnapshotMeta) trace.Entry {
	return trace.Entry{Index: meta.Index, Term: meta.Term, Members: t.members(meta.Configuration)}
}
