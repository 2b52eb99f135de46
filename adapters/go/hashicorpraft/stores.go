package hashicorpraft

import (
	"io"
	"sync"

	"github.com/hashicorp/raft"

	"whitewater/adapters/internal/trace"
)

// The library's keys in the stable store.
const (
	termKey     = "CurrentTerm"
	voteTermKey = "LastVoteTerm"
	voteKey     = "LastVoteCand"
)

// A longer log is shortened in the event boot, so that the line stays within the format's limit.
const bootEntriesMax = 100_000

// Reads the stores before the library does, which panics if entries are missing.
func (t *Tracer) boot(config *raft.Config, ballots *tracedBallots, logs raft.LogStore, snapshots raft.SnapshotStore) error {
	vote, err := ballots.load()
	if err != nil {
		return err
	}
	listed, err := snapshots.List()
	if err != nil {
		return err
	}
	boot := trace.Boot{Term: new(ballots.term), Vote: vote}
	for _, meta := range listed { // The library also takes the newest that opens.
		if !config.NoSnapshotRestoreOnStart {
			_, state, err := snapshots.Open(meta.ID)
			if err != nil {
				continue
			}
			state.Close()
		}
		t.snapshot, boot.Snapshot = meta.Index, new(t.snapshotEntry(meta))
		break
	}
	if boot.Entries, err = t.storedEntries(logs, t.snapshot); err != nil {
		return err
	}
	if len(boot.Entries) > bootEntriesMax {
		boot.Entries = trace.Shorten(boot.Entries)
	}
	t.term, t.applied = ballots.term, t.snapshot
	t.emit(boot)
	return nil
}

// Returns the entries from an index on, up to the first hole among them.
func (t *Tracer) storedEntries(logs raft.LogStore, from uint64) (entries []trace.Entry, err error) {
	last, err := logs.LastIndex()
	if err != nil {
		return nil, err
	}
	if from == 0 {
		from = 1
	}
	for index := from; index <= last; index++ {
		var log raft.Log
		switch err := logs.GetLog(index, &log); {
		case err == nil:
			entries = append(entries, t.entry(&log))
		case err != raft.ErrLogNotFound:
			return nil, err
		case len(entries) > 0:
			return entries, nil
		}
	}
	return entries, nil
}

// Traces a call of a store. The library takes its success to mean that the write is durable.
func (t *Tracer) write(write trace.Write, store func() error) error {
	write.ID = t.newID()
	t.locked(func() { t.emit(write) })
	err := store()
	t.locked(func() {
		if err == nil {
			t.emit(trace.Synced{ID: write.ID})
		} else {
			t.emit(trace.Failed{ID: write.ID})
		}
	})
	return err
}

type tracedBallots struct {
	raft.StableStore
	tracer    *Tracer
	transport raft.Transport

	lock           sync.Mutex // A heartbeat may store a term beside the main loop. The trace needs the disk's order.
	term, voteTerm uint64
}

// Returns the vote of the current term, if there is one.
func (b *tracedBallots) load() (string, error) {
	term, termErr := b.GetUint64([]byte(termKey))
	voteTerm, voteTermErr := b.GetUint64([]byte(voteTermKey))
	vote, voteErr := b.Get([]byte(voteKey))
	for _, err := range []error{termErr, voteTermErr, voteErr} {
		if err != nil && err.Error() != "not found" { // The library compares this text too.
			return "", err
		}
	}
	if b.term, b.voteTerm = term, voteTerm; voteTerm != term || len(vote) == 0 {
		return "", nil
	}
	return b.tracer.name(b.transport.DecodePeer(vote)), nil
}

func (b *tracedBallots) SetUint64(key []byte, value uint64) (err error) {
	b.lock.Lock()
	defer b.lock.Unlock()
	store := func() error { return b.StableStore.SetUint64(key, value) }
	if string(key) != termKey {
		if err = store(); err == nil && string(key) == voteTermKey {
			b.voteTerm = value
		}
	} else if err = b.tracer.write(trace.Write{Term: &value}, store); err == nil && value != b.term {
		b.term = value
		b.tracer.locked(func() {
			b.tracer.term = value
			b.tracer.emitRole()
		})
	}
	return err
}

// A vote is stored in two steps: its term, and then the candidate.
func (b *tracedBallots) Set(key, value []byte) error {
	b.lock.Lock()
	defer b.lock.Unlock()
	store := func() error { return b.StableStore.Set(key, value) }
	if string(key) != voteKey || b.voteTerm != b.term {
		return store()
	}
	return b.tracer.write(trace.Write{Term: &b.term, Vote: b.tracer.name(b.transport.DecodePeer(value))}, store)
}

// This is raft.MonotonicLogStore, which old versions lack.
type monotonic interface{ IsMonotonic() bool }

func (t *Tracer) wrapLogs(logs raft.LogStore) raft.LogStore {
	traced := &tracedLogs{LogStore: logs, tracer: t}
	if store, isMonotonic := logs.(monotonic); isMonotonic {
		return struct {
			*tracedLogs
			monotonic
		}{traced, store}
	}
	return traced
}

type tracedLogs struct {
	raft.LogStore
	tracer     *Tracer
	failedFrom uint64 // the first index of the writes that have failed since the last success, or 0
}

func (l *tracedLogs) StoreLog(log *raft.Log) error {
	return l.append([]*raft.Log{log}, func() error { return l.LogStore.StoreLog(log) })
}

func (l *tracedLogs) StoreLogs(logs []*raft.Log) error {
	return l.append(logs, func() error { return l.LogStore.StoreLogs(logs) })
}

func (l *tracedLogs) append(logs []*raft.Log, store func() error) error {
	if len(logs) == 0 {
		return store()
	}
	first := logs[0].Index
	entries := l.leftByFailures(first)
	for _, log := range logs {
		entries = append(entries, l.tracer.entry(log))
	}
	err := l.tracer.write(trace.Write{Entries: entries}, store)
	if err == nil {
		l.failedFrom = 0
	} else if l.failedFrom == 0 || first < l.failedFrom {
		l.failedFrom = first
	}
	return err
}

// Bolt keeps a write whose last sync has failed, and makes it durable with the next. The library may append to it.
// LastIndex tells such entries from those that only a LogCache has.
func (l *tracedLogs) leftByFailures(before uint64) (entries []trace.Entry) {
	if l.failedFrom == 0 {
		return nil
	}
	if last, err := l.LastIndex(); err != nil || last+1 < before {
		return nil
	}
	for index := l.failedFrom; index < before; index++ {
		if log := new(raft.Log); l.GetLog(index, log) == nil {
			entries = append(entries, l.tracer.entry(log))
		} else {
			entries = nil
		}
	}
	return entries
}

func (l *tracedLogs) DeleteRange(from, to uint64) error {
	removal, err := l.removal(from, to)
	if err != nil {
		l.tracer.abandon("failed to read the bounds of the log: %v", err)
	}
	return l.tracer.write(removal, func() error { return l.LogStore.DeleteRange(from, to) })
}

// The library cuts both ends of the log with one call. Removing all is a compaction as far as a snapshot covers it.
func (l *tracedLogs) removal(from, to uint64) (trace.Write, error) {
	var snapshot uint64
	var isInstalling bool
	l.tracer.locked(func() { snapshot, isInstalling = l.tracer.snapshot, l.tracer.installing != nil })
	if to <= snapshot {
		return trace.Write{Compact: &to}, nil
	}
	first, err := l.FirstIndex()
	if err != nil {
		return trace.Write{}, err
	}
	switch last, err := l.LastIndex(); {
	case from <= first && to < last:
		return trace.Write{Compact: &to}, err
	case from <= snapshot && isInstalling: // A monotonic store is emptied after a leader's snapshot.
		return trace.Write{Compact: &snapshot, Truncate: new(snapshot + 1)}, err
	default:
		return trace.Write{Truncate: &from}, err
	}
}

type tracedSnapshots struct {
	raft.SnapshotStore
	tracer    *Tracer
	transport raft.Transport // not wrapped
}

func (s tracedSnapshots) Create(version raft.SnapshotVersion, index, term uint64, members raft.Configuration,
	membersIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(version, index, term, members, membersIndex, s.transport)
	if err != nil {
		return sink, err
	}
	snapshot := trace.Entry{Index: index, Term: term, Members: s.tracer.members(members)}
	return &tracedSink{SnapshotSink: sink, tracer: s.tracer, snapshot: snapshot}, nil
}

// The reader is not wrapped, since a state machine may need its type, and the library would hide the wrapper from
// Restore anyway. While a leader's snapshot is installed, a former leader may still open another one to send it.
func (s tracedSnapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, state, err := s.SnapshotStore.Open(id)
	if t := s.tracer; err == nil {
		t.locked(func() {
			if t.installing == nil || t.installing.LastLogIndex == meta.Index {
				t.loading = t.snapshotEntry(meta)
			}
		})
	}
	return meta, state, err
}

type tracedSink struct {
	raft.SnapshotSink
	tracer   *Tracer
	snapshot trace.Entry
	hasEnded bool // The library closes a sink again after the state machine has ended it.
}

func (s *tracedSink) Cancel() error {
	s.hasEnded = true
	return s.SnapshotSink.Cancel()
}

func (s *tracedSink) Close() error {
	if s.hasEnded {
		return s.SnapshotSink.Close()
	}
	s.hasEnded = true
	t := s.tracer
	t.locked(func() { t.pollCommit(s.snapshot.Index) })
	err := t.write(trace.Write{Snapshot: &s.snapshot}, s.SnapshotSink.Close)
	t.locked(func() {
		if err == nil && s.snapshot.Index > t.snapshot {
			t.snapshot = s.snapshot.Index
		}
	})
	return err
}
