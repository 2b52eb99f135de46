package dragonboat

// This file has all that the adapter knows of the library's private fields.

import (
	"fmt"
	"reflect"
	"sync"
	"unsafe"

	library "github.com/lni/dragonboat/v3"
	"github.com/lni/dragonboat/v3/raftio"
	pb "github.com/lni/dragonboat/v3/raftpb"
	sm "github.com/lni/dragonboat/v3/statemachine"

	"whitewater/adapters/internal/trace"
)

// field follows a path of field names, and returns the last one in a form that can be read and set.
func field(value reflect.Value, path ...string) reflect.Value {
	for _, name := range path {
		owner := reflect.Indirect(value)
		if value = owner.FieldByName(name); !value.IsValid() {
			panic(unknownLayout(fmt.Sprintf("%s has no field %s", owner.Type(), name)))
		}
		value = reflect.NewAt(value.Type(), unsafe.Pointer(value.UnsafeAddr())).Elem()
	}
	return value
}

// pointer returns the address of a field of a known type.
func pointer[T any](owner reflect.Value, path ...string) *T {
	value := field(owner, path...)
	address, hasType := value.Addr().Interface().(*T)
	if !hasType {
		panic(unknownLayout(fmt.Sprintf("the field %v has the type %s", path, value.Type())))
	}
	return address
}

// unknownLayout is for a fork that has kept the number of the known version.
func unknownLayout(difference string) string {
	return fmt.Sprintf("cannot trace dragonboat, which differs from %s: %s (hint: build with %s, or unset %s)",
		knownVersion, difference, knownVersion, trace.Variable)
}

type hostParts struct {
	lock               *sync.RWMutex
	groups             *sync.Map
	store, engineStore *raftio.ILogDB
}

func partsOfHost(host *library.NodeHost) hostParts {
	value := reflect.ValueOf(host)
	return hostParts{
		lock:        pointer[sync.RWMutex](value, "mu", "RWMutex"),
		groups:      pointer[sync.Map](value, "mu", "clusters"),
		store:       pointer[raftio.ILogDB](value, "mu", "logdb"),
		engineStore: pointer[raftio.ILogDB](value, "engine", "logdb"),
	}
}

func (h hostParts) hasGroups() (found bool) {
	h.groups.Range(func(_, _ any) bool {
		found = true
		return false
	})
	return found
}

func (h hostParts) running(clusterID uint64) (runningNode, bool) {
	found, isRunning := h.groups.Load(clusterID)
	if !isRunning {
		return runningNode{}, false
	}
	return runningNode{found.(applyListener)}, true
}

// An applyListener is the library's rsm.INode, by which a state machine of any kind tells its node what it has done.
type applyListener interface {
	StepReady()
	RestoreRemotes(pb.Snapshot)
	ApplyUpdate(entry pb.Entry, result sm.Result, rejected, ignored, notifyRead bool)
	ApplyConfigChange(change pb.ConfigChange, key uint64, rejected bool)
	NodeID() uint64
	ClusterID() uint64
	ShouldStop() <-chan struct{}
}

// A runningNode is the library's member of one group.
type runningNode struct{ node applyListener }

func (r runningNode) info() raftio.NodeInfo {
	return raftio.GetNodeInfo(r.node.ClusterID(), r.node.NodeID())
}

// instance tells the starts of a node within one process apart.
func (r runningNode) instance() uint64 {
	return *pointer[uint64](reflect.ValueOf(r.node), "instanceID")
}

// nodeParts points into a node.
type nodeParts struct {
	instance uint64
	self     applyListener

	// Only a step of Raft may read these, since it holds the node's lock.
	term, vote, commit          *uint64
	inMemory                    *[]pb.Entry
	savedTo                     *uint64
	receivedSnapshot            **pb.Snapshot
	state                       reflect.Value
	voters, witnesses, learners reflect.Value

	// Only the goroutine that applies entries may read this.
	applying *uint64
	machine  interface{ GetLastApplied() uint64 }

	// The adapter wraps these.
	handlers reflect.Value
	send     *func(pb.Message)
	listener reflect.Value
}

func (r runningNode) parts() nodeParts {
	node := reflect.ValueOf(r.node)
	raft := field(node, "p", "raft")
	return nodeParts{
		instance:         r.instance(),
		self:             r.node,
		term:             pointer[uint64](raft, "term"),
		vote:             pointer[uint64](raft, "vote"),
		commit:           pointer[uint64](raft, "log", "committed"),
		inMemory:         pointer[[]pb.Entry](raft, "log", "inmem", "entries"),
		savedTo:          pointer[uint64](raft, "log", "inmem", "savedTo"),
		receivedSnapshot: pointer[*pb.Snapshot](raft, "log", "inmem", "snapshot"),
		state:            field(raft, "state"),
		voters:           field(raft, "remotes"),
		witnesses:        field(raft, "witnesses"),
		learners:         field(raft, "observers"),
		applying:         pointer[uint64](node, "sm", "index"),
		machine:          field(node, "sm").Interface().(interface{ GetLastApplied() uint64 }),
		handlers:         field(raft, "handlers"),
		send:             pointer[func(pb.Message)](node, "sendRaftMessage"),
		listener:         field(node, "sm", "node"),
	}
}

// roles is indexed by the library's raft.State. The last is a witness, which votes and acknowledges like a follower.
var roles = [...]trace.RoleName{trace.Follower, trace.Candidate, trace.Leader, trace.Learner, trace.Follower}

func (p *nodeParts) role() trace.RoleName { return roles[p.state.Uint()] }

func (p *nodeParts) members() trace.Members {
	ids := func(remotes reflect.Value) (ids []uint64) {
		for _, key := range remotes.MapKeys() {
			ids = append(ids, key.Uint())
		}
		return ids
	}
	return membersOf(append(ids(p.voters), ids(p.witnesses)...), ids(p.learners))
}

// unsaved returns the entries that the library has yet to store.
func (p *nodeParts) unsaved() []pb.Entry {
	entries := *p.inMemory
	first := len(entries)
	for first > 0 && entries[first-1].Index > *p.savedTo {
		first--
	}
	return entries[first:]
}

// wrapSteps routes every step of Raft through a function. Messages, ticks, proposals and applied changes of members
// all pass one table of handlers, by role and type. The handler is nil where the role ignores the type.
func (p *nodeParts) wrapSteps(step func(message pb.Message, handler func(pb.Message))) {
	for role := 0; role < p.handlers.Len(); role++ {
		for kind := 0; kind < p.handlers.Index(role).Len(); kind++ {
			slot := p.handlers.Index(role).Index(kind)
			var handler func(pb.Message)
			reflect.ValueOf(&handler).Elem().Set(slot)
			slot.Set(reflect.ValueOf(func(message pb.Message) { step(message, handler) }))
		}
	}
}

func (p *nodeParts) setListener(listener applyListener) { p.listener.Set(reflect.ValueOf(listener)) }
