// Package dragonboat writes Whitewater's Raft trace for github.com/lni/dragonboat/v3. README.md is its manual.
//
// The library's public hooks show neither roles nor the order of a batch's steps, and its default store cannot be
// wrapped through them. So the adapter puts itself between the parts of a NodeHost, which internals.go finds.
// It only listens: every call goes on unchanged.
package dragonboat

import (
	"errors"
	"fmt"
	"sync"

	library "github.com/lni/dragonboat/v3"
	"github.com/lni/dragonboat/v3/raftio"

	"whitewater/adapters/internal/trace"
)

const knownVersion = "v3.3.8"

// A Tracer traces all Raft groups of one NodeHost. A nil Tracer does nothing.
type Tracer struct {
	host hostParts
	file *trace.Writer

	lock  sync.RWMutex
	nodes map[raftio.NodeInfo]*node
}

// Attach traces the groups that the host starts from now on, until it stops. Call it right after NewNodeHost.
// If WHITEWATER_RAFT_TRACE is not set, it leaves the host alone and returns nil.
func Attach(host *library.NodeHost) (*Tracer, error) {
	file, err := trace.Open("", "")
	if file == nil {
		return nil, err
	}
	tracer := &Tracer{file: file, nodes: map[raftio.NodeInfo]*node{}}
	if err := tracer.attach(host); err != nil {
		_ = file.Close()
		return nil, fmt.Errorf("cannot trace dragonboat: %w", err)
	}
	return tracer, nil
}

func (t *Tracer) attach(host *library.NodeHost) error {
	if err := requireVersion(linkedVersion()); err != nil {
		return err
	}
	t.host = partsOfHost(host)
	t.host.lock.Lock()
	defer t.host.lock.Unlock()
	if _, isTraced := (*t.host.store).(store); isTraced {
		return errors.New("this NodeHost is already traced (hint: call Attach once)")
	}
	if t.host.hasGroups() {
		return errors.New("this NodeHost has already started a group (hint: call Attach right after NewNodeHost)")
	}
	traced := store{ILogDB: *t.host.store, tracer: t}
	*t.host.store, *t.host.engineStore = traced, traced
	return nil
}

// linkedVersion asks the library, because a test binary may not record the versions of its modules.
func linkedVersion() string {
	version := fmt.Sprintf("v%d.%d.%d", library.DragonboatMajor, library.DragonboatMinor, library.DragonboatPatch)
	if library.DEVVersion {
		return version + "-dev"
	}
	return version
}

func requireVersion(version string) error {
	if version == knownVersion {
		return nil
	}
	return fmt.Errorf("the adapter depends on the internals of %s, but the program has %s (hint: build with %s, or unset %s)",
		knownVersion, version, knownVersion, trace.Variable)
}

// Read traces the arrival of a linearizable read. Call it before SyncRead or ReadIndex.
// If the read succeeds, call served before the client gets the answer.
func (t *Tracer) Read(clusterID uint64) (served func()) {
	if t != nil {
		if running, isRunning := t.host.running(clusterID); isRunning {
			if node := t.node(running.info()); node != nil {
				return node.read()
			}
		}
	}
	return func() {}
}

func (t *Tracer) node(info raftio.NodeInfo) *node {
	t.lock.RLock()
	defer t.lock.RUnlock()
	return t.nodes[info]
}

// follow begins the trace of a node that the host has just started, and otherwise does nothing.
func (t *Tracer) follow(info raftio.NodeInfo, disk raftio.ILogDB) error {
	running, isRunning := t.host.running(info.ClusterID)
	if !isRunning || running.info() != info {
		return nil
	}
	if known := t.node(info); known != nil && known.parts.instance == running.instance() {
		return nil
	}
	recovered, err := readRecovered(disk, info)
	if err != nil {
		return err
	}
	node := startNode(t.file.For(trace.Name(info.NodeID), trace.Name(info.ClusterID)), running.parts(), recovered)
	t.lock.Lock()
	defer t.lock.Unlock()
	t.nodes[info] = node
	return nil
}
