package hashicorpraft

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"whitewater/adapters/internal/trace"
)

type machine struct{ restoredFrom atomic.Value }

func (*machine) Apply(*raft.Log) any                 { return nil }
func (*machine) Snapshot() (raft.FSMSnapshot, error) { return emptySnapshot{}, nil }

func (m *machine) Restore(state io.ReadCloser) error {
	if wrapper, isWrapper := state.(interface{ WrappedReadCloser() io.ReadCloser }); isWrapper {
		state = wrapper.WrappedReadCloser()
	}
	m.restoredFrom.Store(reflect.TypeOf(state))
	return nil
}

type emptySnapshot struct{}

func (emptySnapshot) Persist(sink raft.SnapshotSink) error { return sink.Close() }
func (emptySnapshot) Release()                             {}

// A member has the parts of a node, which outlive its restarts.
type member struct {
	config    *raft.Config
	machine   *machine
	store     *raft.InmemStore
	snapshots raft.SnapshotStore
	transport raft.Transport
	node      *raft.Raft
	tracer    *Tracer
}

// A member never stands for election until it is told to found a cluster.
func newMember(t *testing.T, name string) *member {
	config := raft.DefaultConfig()
	config.LocalID, config.LogOutput, config.TrailingLogs = raft.ServerID(name), io.Discard, 1
	config.HeartbeatTimeout, config.ElectionTimeout, config.LeaderLeaseTimeout = time.Hour, time.Hour, time.Hour
	snapshots, err := raft.NewFileSnapshotStore(t.TempDir(), 2, io.Discard)
	must(t, err)
	_, transport := raft.NewInmemTransport(raft.ServerAddress(name))
	return &member{config: config, machine: new(machine), store: raft.NewInmemStore(), snapshots: snapshots, transport: transport}
}

func (m *member) start(t *testing.T) {
	node, tracer, err := NewRaft(m.config, m.machine, m.store, m.store, m.snapshots, m.transport)
	must(t, err)
	m.node, m.tracer = node, tracer
	t.Cleanup(func() { must(t, node.Shutdown().Error()) })
}

func (m *member) found(t *testing.T, servers ...raft.Server) {
	const timeout = 20 * time.Millisecond
	m.config.HeartbeatTimeout, m.config.ElectionTimeout, m.config.LeaderLeaseTimeout = timeout, timeout, timeout
	must(t, raft.BootstrapCluster(m.config, m.store, m.store, m.snapshots, m.transport, raft.Configuration{Servers: servers}))
	m.start(t)
}

func leader(t *testing.T) *member {
	m := newMember(t, "a")
	m.found(t, raft.Server{ID: "a", Address: "a"})
	await(func() bool { return m.node.State() == raft.Leader })
	return m
}

func (m *member) write(t *testing.T) raft.ApplyFuture {
	applied := m.node.Apply([]byte("x"), 0)
	must(t, applied.Error())
	return applied
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// The time limit is that of `go test`.
func await(condition func() bool) {
	for !condition() {
		time.Sleep(time.Millisecond)
	}
}

func traceToFile(t *testing.T) { t.Setenv(trace.Variable, filepath.Join(t.TempDir(), "trace.jsonl")) }

type line struct {
	Node, Event, Kind string
	Index, Term, Hash uint64
	Snapshot          trace.Entry
}

// Returns the lines of a node whose event begins with a text.
func traced(t *testing.T, node, event string) (lines []line) {
	text, err := os.ReadFile(os.Getenv(trace.Variable))
	must(t, err)
	for decoder := json.NewDecoder(bytes.NewReader(text[:bytes.LastIndexByte(text, '\n')+1])); decoder.More(); {
		var next line
		must(t, decoder.Decode(&next))
		if next.Node == node && strings.HasPrefix(next.Event, event) {
			lines = append(lines, next)
		}
	}
	return lines
}

func TestWithoutTheVariableTheTracerIsNilAndHarmless(t *testing.T) {
	t.Setenv(trace.Variable, "")
	a := leader(t)
	if a.tracer != nil {
		t.Fatal("there is a tracer")
	}
	a.tracer.ServeWrite(a.write(t))
	a.tracer.ServeRead(a.tracer.QuorumRead())
}

func TestAnAnswerNamesTheClientsEntry(t *testing.T) {
	traceToFile(t)
	a := leader(t)
	a.tracer.ServeWrite(a.write(t))
	served, applied := traced(t, "a", "serve")[0], traced(t, "a", "apply")[0]
	if served.Event = "apply"; served != applied {
		t.Fatalf("served %+v, but applied %+v", served, applied)
	}
}

func TestALeadersSnapshotIsTracedAndReachesTheMachineUnwrapped(t *testing.T) {
	restoredFrom := func() any {
		a, b := leader(t), newMember(t, "b")
		a.write(t)
		last := a.write(t).Index()
		must(t, a.node.Snapshot().Error())
		b.start(t)
		a.transport.(raft.WithPeers).Connect("b", b.transport)
		must(t, a.node.AddNonvoter("b", "b", 0, 0).Error())
		await(func() bool { return b.node.AppliedIndex() >= last })
		if b.tracer != nil {
			if restores := traced(t, "b", "restore"); len(restores) == 0 || restores[0].Snapshot.Index != last {
				t.Fatalf("traced %+v for a snapshot at index %d", restores, last)
			}
		}
		return b.machine.restoredFrom.Load()
	}
	t.Setenv(trace.Variable, "")
	untraced := restoredFrom()
	traceToFile(t)
	if with := restoredFrom(); with != untraced {
		t.Fatalf("Restore got a %v, and without a trace a %v", with, untraced)
	}
}

// Bolt may show an entry whose write has failed, so a follower accepts an empty request after an unsynced entry.
func TestOnlyARequestWithEntriesIsAcknowledged(t *testing.T) {
	for matched, entries := range map[uint64][]*raft.Log{0: nil, 8: {{Index: 8, Term: 1}}} {
		request, _ := requestMessage(&raft.AppendEntriesRequest{Term: 1, PrevLogEntry: 7, PrevLogTerm: 1, Entries: entries})
		if reply := replyMessage(request, &raft.AppendEntriesResponse{Term: 1, Success: true}); reply.Matched != matched {
			t.Errorf("%d entries after index 7 match up to %d", len(entries), reply.Matched)
		}
	}
}

func TestAnOldInstanceStopsTracing(t *testing.T) {
	traceToFile(t)
	a := leader(t)
	old := a.tracer
	must(t, a.node.Shutdown().Error())
	a.start(t)
	old.Read()
	if reads := traced(t, "a", "read"); len(reads) > 0 {
		t.Fatalf("traced %+v", reads)
	}
}

func TestANodeWithTwoAddressesEndsItsTraceAndGoesOn(t *testing.T) {
	for address, stops := range map[raft.ServerAddress]int{"localhost:7000": 0, "127.0.0.1:7001": 1} {
		traceToFile(t)
		a := newMember(t, "127.0.0.1:7000")
		a.found(t, raft.Server{ID: a.config.LocalID, Address: address})
		await(func() bool { return a.node.State() == raft.Leader })
		a.write(t)
		if lines := traced(t, "127.0.0.1:7000", "the adapter stopped"); len(lines) != stops {
			t.Errorf("as %s: %+v", address, lines)
		}
	}
}

// The library never reads the vote at a start, but the adapter does.
type unreadableVote struct{ raft.StableStore }

func (unreadableVote) Get([]byte) ([]byte, error) { return nil, errors.New("bad sector") }

func TestAFailedReadOfTheAdapterDoesNotStopTheNode(t *testing.T) {
	traceToFile(t)
	a := newMember(t, "a")
	node, _, err := NewRaft(a.config, a.machine, a.store, unreadableVote{a.store}, a.snapshots, a.transport)
	must(t, err)
	must(t, node.Shutdown().Error())
	if lines := traced(t, "a", "the adapter stopped"); len(lines) != 1 {
		t.Fatalf("traced %+v", lines)
	}
}
