package hashicorpraft

import (
	"io"

	"github.com/hashicorp/raft"

	"whitewater/adapters/internal/trace"
)

type tracedFSM struct {
	raft.FSM
	tracer *Tracer
}

type tracedBatchingFSM struct{ tracedFSM }

// This is raft.ConfigurationStore without raft.FSM.
type configurationStore interface {
	StoreConfiguration(index uint64, configuration raft.Configuration)
}

// The library acts on which interfaces a state machine has, so the wrapper has the same.
func (t *Tracer) wrapFSM(fsm raft.FSM) raft.FSM {
	traced := tracedFSM{fsm, t}
	_, isBatching := fsm.(raft.BatchingFSM)
	switch store, isStore := fsm.(configurationStore); {
	case isBatching && isStore:
		return struct {
			tracedBatchingFSM
			configurationStore
		}{tracedBatchingFSM{traced}, store}
	case isBatching:
		return tracedBatchingFSM{traced}
	case isStore:
		return struct {
			tracedFSM
			configurationStore
		}{traced, store}
	default:
		return traced
	}
}

// Only a batch has configuration entries. They are left out, or a node without batches would seem to skip them.
func (t *Tracer) apply(logs ...*raft.Log) {
	t.locked(func() {
		for _, log := range logs {
			if log.Type == raft.LogCommand {
				t.pollCommit(log.Index)
				t.applied = log.Index
				t.emit(trace.Apply{Index: log.Index, Term: log.Term, Hash: trace.HashOf(log.Data)})
			}
		}
	})
}

func (f tracedFSM) Apply(log *raft.Log) any {
	f.tracer.apply(log)
	return f.FSM.Apply(log)
}

func (f tracedBatchingFSM) ApplyBatch(logs []*raft.Log) []any {
	f.tracer.apply(logs...)
	return f.FSM.(raft.BatchingFSM).ApplyBatch(logs)
}

func (f tracedFSM) Restore(state io.ReadCloser) error {
	t := f.tracer
	var snapshot trace.Entry
	t.locked(func() { snapshot = t.loading })
	err := f.FSM.Restore(state)
	if err == nil {
		t.locked(func() {
			t.applied = snapshot.Index
			t.emit(trace.Restore{Snapshot: snapshot})
		})
	}
	return err
}
