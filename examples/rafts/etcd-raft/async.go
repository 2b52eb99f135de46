// AsyncStorageWrites: the loop hands writes and committed entries to two threads, and never waits for the disk.

package main

import (
	"log"
	"sync"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// A queue has no limit, since a full one would stop the loop and with it the node's clock.
type queue[T any] struct {
	lock   sync.Mutex
	items  []T
	filled chan struct{}
}

// Starts a goroutine that handles all waiting items at once, in their order.
func startQueue[T any](handle func([]T)) *queue[T] {
	q := &queue[T]{filled: make(chan struct{}, 1)}
	go func() {
		for range q.filled {
			q.lock.Lock()
			items := q.items
			q.items = nil
			q.lock.Unlock()
			handle(items)
		}
	}()
	return q
}

func (q *queue[T]) add(item T) {
	q.lock.Lock()
	defer q.lock.Unlock()
	q.items = append(q.items, item)
	select {
	case q.filled <- struct{}{}:
	default:
	}
}

// A write is the share of the append thread in one Ready, or a snapshot of this node.
type write struct {
	message Message // a MsgStorageAppend, or nil
	status  raft.BasicStatus
	own     *capture
}

// An application is the share of the apply thread in one Ready.
type application struct {
	message Message // a MsgStorageApply, or nil
	reads   []raft.ReadState
}

type threads struct {
	*server
	writes       *queue[write]
	applications *queue[application]
}

func (s *server) startThreads() *threads {
	t := &threads{server: s}
	t.writes, t.applications = startQueue(t.appendThread), startQueue(t.applyThread)
	return t
}

func (t *threads) dispatch(ready raft.Ready, status raft.BasicStatus) {
	toAppend, toApply := write{status: status}, application{reads: ready.ReadStates}
	var remote []Message
	for _, m := range ready.Messages {
		switch m.GetTo() {
		case raft.LocalAppendThread:
			toAppend.message = m
		case raft.LocalApplyThread:
			toApply.message = m
		default:
			remote = append(remote, m)
		}
	}
	t.send(remote)
	// In this order, a snapshot of the applied entries reaches the disk after the commit index that covers it.
	t.writes.add(toAppend)
	t.applications.add(toApply)
}

// Writes share one sync, unless a snapshot lies between them.
func (t *threads) appendThread(writes []write) {
	var group []write
	for _, w := range writes {
		received := w.message.GetSnapshot()
		if w.own != nil || received != nil {
			t.save(group)
			group = nil
		}
		if w.own != nil {
			t.compact(w.own)
			continue
		}
		if received != nil {
			t.install(received, hardStateOf(w.message))
			log.Printf("installed a snapshot at index %d", received.Metadata.GetIndex())
		}
		group = append(group, w)
	}
	t.save(group)
}

func hardStateOf(m Message) HardState {
	return &raftpb.HardState{Term: set(m.GetTerm()), Vote: set(m.GetVote()), Commit: set(m.GetCommit())}
}

func (t *threads) save(group []write) {
	var state HardState
	var entries []Entry // When the log is read, an entry replaces those from its index on.
	for _, w := range group {
		if next := hardStateOf(w.message); !raft.IsEmptyHardState(next) {
			state = next
		}
		entries = append(entries, w.message.GetEntries()...)
	}
	must("write the log", t.log.Save(state, entries))
	for _, w := range group {
		t.trace.Synced(w.message) // Save syncs all but the commit index, and the trace has no write for that.
		must("append to the log in memory", t.memory.Append(w.message.GetEntries()))
		t.publish(w.status)
		t.respond(w.message)
	}
}

func (t *threads) applyThread(applications []application) {
	for _, a := range applications {
		if due := t.applyAll(a.message.GetEntries(), a.reads); due != nil {
			t.writes.add(write{own: due})
		}
		t.respond(a.message)
	}
}

// Delivers the messages that have waited for a thread's work.
func (t *threads) respond(done Message) {
	for _, m := range done.GetResponses() {
		if m.GetTo() == *id {
			t.with(func(node *raft.RawNode) { node.Step(m) })
		} else {
			t.send([]Message{m})
		}
	}
}
