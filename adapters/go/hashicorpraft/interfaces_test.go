//go:build !raft_before_1_7

package hashicorpraft

import (
	"reflect"
	"testing"

	"github.com/hashicorp/raft"
)

// Fails unless a wrapper has exactly the methods of the wrapped value.
func expectSameMethods(t *testing.T, wrapped, wrapper any) {
	t.Helper()
	methods := func(value any) (names []string) {
		for i, kind := 0, reflect.TypeOf(value); i < kind.NumMethod(); i++ {
			names = append(names, kind.Method(i).Name)
		}
		return names
	}
	if expected, found := methods(wrapped), methods(wrapper); !reflect.DeepEqual(expected, found) {
		t.Errorf("the wrapper has %v, and the wrapped value %v", found, expected)
	}
}

func TestATransportKeepsItsInterfaces(t *testing.T) {
	type (
		plain   = raft.Transport
		preVote = raft.WithPreVote
		closes  = raft.WithClose
		peers   = raft.WithPeers
	)
	_, all := raft.NewInmemTransport("a")
	for _, transport := range []raft.Transport{
		struct{ plain }{all},
		struct {
			plain
			preVote
		}{all, all},
		struct {
			plain
			closes
		}{all, all},
		struct {
			plain
			peers
		}{all, all},
		struct {
			plain
			preVote
			closes
		}{all, all, all},
		struct {
			plain
			preVote
			peers
		}{all, all, all},
		struct {
			plain
			closes
			peers
		}{all, all, all},
		struct{ raft.LoopbackTransport }{all},
	} {
		expectSameMethods(t, transport, (&tracedTransport{Transport: transport}).withOptionalMethods())
	}
}

func TestAStateMachineKeepsItsInterfaces(t *testing.T) {
	for _, fsm := range []raft.FSM{
		struct{ raft.FSM }{},
		struct{ raft.BatchingFSM }{},
		struct{ raft.ConfigurationStore }{},
		struct {
			raft.BatchingFSM
			configurationStore
		}{},
	} {
		expectSameMethods(t, fsm, new(Tracer).wrapFSM(fsm))
	}
}

func TestALogStoreKeepsItsInterfaces(t *testing.T) {
	for _, logs := range []raft.LogStore{
		struct{ raft.LogStore }{},
		struct {
			raft.LogStore
			raft.MonotonicLogStore
		}{},
	} {
		expectSameMethods(t, logs, new(Tracer).wrapLogs(logs))
	}
}

func TestAnElectionBeginsWithAPreVote(t *testing.T) {
	traceToFile(t)
	a, b := newMember(t, "a"), newMember(t, "b")
	a.transport.(raft.WithPeers).Connect("b", b.transport)
	a.found(t, raft.Server{ID: "a", Address: "a"}, raft.Server{ID: "b", Address: "b"})
	first := <-b.transport.Consumer()
	if _, isPreVote := first.Command.(*raft.RequestPreVoteRequest); !isPreVote {
		t.Fatalf("the first request is a %T", first.Command)
	}
}
