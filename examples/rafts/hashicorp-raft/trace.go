// Writes Whitewater's Raft trace for github.com/hashicorp/raft. Copy this file, and add these calls:
//
//	trace, err := OpenTrace()   // nil without WHITEWATER_RAFT_TRACE; then nothing is wrapped or written
//	node, err := trace.NewRaft(config, fsm, logs, stable, snapshots, transport)   // in place of raft.NewRaft
//
// To check the answers to clients too:
//
//	read := trace.Read()               // when a linearizable read arrives
//	trace.ServeRead(read)              // once it has its value
//	trace.ServeWrite(future.Index())   // once Apply has succeeded
//
// Nodes are named by their addresses, since requests carry no ID.

package main

import (
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"

	"github.com/hashicorp/raft"
)

// The library's keys in the stable store.
const (
	traceTermKey     = "CurrentTerm"
	traceVoteTermKey = "LastVoteTerm"
	traceVoteKey     = "LastVoteCand"
)

// A Trace collects lines, and writes them before the node touches its disk or the network.
type Trace struct {
	started chan struct{} // closed once the node's roles are observed

	lock  sync.Mutex
	file  *os.File
	lines []byte
	name  string // as JSON
	seq   uint64

	node                            *raft.Raft
	role                            raft.RaftState
	term, commit, applied, snapshot uint64
}

// OpenTrace returns nil if no trace is asked for.
func OpenTrace() (*Trace, error) {
	path := os.Getenv("WHITEWATER_RAFT_TRACE")
	if path == "" {
		return nil, nil
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return nil, err
	}
	return &Trace{file: file, started: make(chan struct{})}, nil
}

// NewRaft is raft.NewRaft with all parts wrapped. A Trace serves one such call.
func (t *Trace) NewRaft(config *raft.Config, fsm raft.FSM, logs raft.LogStore, stable raft.StableStore,
	snapshots raft.SnapshotStore, transport raft.Transport) (*raft.Raft, error) {
	if t == nil {
		return raft.NewRaft(config, fsm, logs, stable, snapshots, transport)
	}
	t.name = strconv.Quote(string(transport.LocalAddr()))
	ballots := &tracedBallots{StableStore: stable, trace: t, transport: transport}
	if err := t.boot(ballots, logs, snapshots); err != nil {
		return nil, fmt.Errorf("failed to read the state for the trace: %w", err)
	}
	network := &tracedTransport{Transport: transport, trace: t, requests: make(chan raft.RPC), closed: make(chan struct{})}
	node, err := raft.NewRaft(config, t.wrapFSM(fsm), &tracedLogs{LogStore: logs, trace: t}, ballots,
		tracedSnapshots{snapshots, t}, network)
	if err != nil {
		return nil, err
	}
	// Unlike an observer's channel, its filter runs before the node acts in the new role.
	node.RegisterObserver(raft.NewObserver(nil, false, func(seen *raft.Observation) bool {
		if role, isRole := seen.Data.(raft.RaftState); isRole {
			t.flushed(func() { t.addRole(role) })
		}
		return false
	}))
	t.flushed(func() {
		t.node = node
		t.addRole(node.State())
	})
	close(t.started)
	go network.forward()
	return node, nil
}

// Read traces the arrival of a linearizable read, and returns its ID.
func (t *Trace) Read() (read uint64) {
	t.flushed(func() { // A late line would hold the read to writes that came after it.
		read = t.seq + 1
		t.add("read", `"id":%d`, read)
	})
	return read
}

// ServeRead traces that a read has got its value from the state machine.
func (t *Trace) ServeRead(read uint64) {
	t.locked(func() { t.add("serve", `"id":%d,"index":%d`, read, t.applied) })
}

// ServeWrite traces that the client of the entry at an index is answered.
func (t *Trace) ServeWrite(index uint64) {
	t.locked(func() {
		t.pollCommit(index)
		t.add("serve", `"index":%d`, index)
	})
}

// Reads the stores before the library does, which panics if entries are missing.
func (t *Trace) boot(ballots *tracedBallots, logs raft.LogStore, snapshots raft.SnapshotStore) error {
	vote, err := ballots.load()
	if err != nil {
		return err
	}
	listed, err := snapshots.List()
	if err != nil {
		return err
	}
	snapshot := "null"
	for _, meta := range listed { // The library also takes the newest that opens.
		if _, state, err := snapshots.Open(meta.ID); err == nil {
			state.Close()
			t.snapshot, snapshot = meta.Index, snapshotJSON(meta)
			break
		}
	}
	entries, err := storedEntries(logs, t.snapshot)
	if err != nil {
		return err
	}
	t.flushed(func() {
		t.term, t.applied = ballots.term, t.snapshot
		t.add("boot", `"term":%d,"vote":%s,"snapshot":%s,"entries":[%s]`, t.term, vote, snapshot, entriesJSON(entries))
	})
	return nil
}

// Returns the entries from an index on, up to the first hole among them.
func storedEntries(logs raft.LogStore, from uint64) (entries []*raft.Log, err error) {
	last, err := logs.LastIndex()
	if err != nil {
		return nil, err
	}
	for index := from; index <= last; index++ {
		entry := new(raft.Log)
		switch err := logs.GetLog(index, entry); {
		case err == nil:
			entries = append(entries, entry)
		case err != raft.ErrLogNotFound:
			return nil, err
		case len(entries) > 0:
			return entries, nil
		}
	}
	return entries, nil
}

func (t *Trace) locked(trace func()) {
	if t != nil {
		t.lock.Lock()
		defer t.lock.Unlock()
		trace()
	}
}

func (t *Trace) flushed(trace func()) {
	t.locked(func() {
		trace()
		_, _ = t.file.Write(t.lines) // A loss shows as a gap in seq.
		t.lines = t.lines[:0]
	})
}

func (t *Trace) add(event, fields string, values ...any) {
	t.seq++
	t.lines = fmt.Appendf(t.lines, `{"node":%s,"seq":%d,"event":"%s",`, t.name, t.seq, event)
	t.lines = append(fmt.Appendf(t.lines, fields, values...), "}\n"...)
}

func (t *Trace) addRole(role raft.RaftState) {
	t.pollCommit(t.commit + 1)
	if t.role = role; role != raft.Shutdown {
		t.add("role", `"role":"%s","term":%d`, strings.ToLower(role.String()), t.term)
	}
}

// Only Stats tells the commit index. It is slow, so ask only if the node acts on an index beyond the traced one.
func (t *Trace) pollCommit(expected uint64) {
	if expected <= t.commit || t.node == nil {
		return
	}
	if commit, _ := strconv.ParseUint(t.node.Stats()["commit_index"], 10, 64); commit > t.commit {
		t.commit = commit
		t.add("commit", `"index":%d`, commit)
	}
}

// Traces a call of a store. The library takes its success to mean that the write is durable.
func (t *Trace) write(store func() error, fields string, values ...any) error {
	var id uint64
	t.flushed(func() {
		id = t.seq + 1
		t.add("write", fields+`,"id":%d`, append(values, id)...)
	})
	err := store()
	if err == nil {
		t.locked(func() { t.add("synced", `"id":%d`, id) })
	} else {
		t.flushed(func() { t.add("failed", `"id":%d`, id) })
	}
	return err
}

type tracedBallots struct {
	raft.StableStore
	trace     *Trace
	transport raft.Transport

	lock           sync.Mutex // A heartbeat may store a term beside the main loop. The trace needs the disk's order.
	term, voteTerm uint64
}

// Returns the vote of the current term as JSON.
func (b *tracedBallots) load() (string, error) {
	term, termErr := b.GetUint64([]byte(traceTermKey))
	voteTerm, voteTermErr := b.GetUint64([]byte(traceVoteTermKey))
	vote, voteErr := b.Get([]byte(traceVoteKey))
	for _, err := range []error{termErr, voteTermErr, voteErr} {
		if err != nil && err.Error() != "not found" { // The library compares this text too.
			return "", err
		}
	}
	if b.term, b.voteTerm = term, voteTerm; voteTerm != term || len(vote) == 0 {
		return "null", nil
	}
	return strconv.Quote(string(b.transport.DecodePeer(vote))), nil
}

func (b *tracedBallots) SetUint64(key []byte, value uint64) (err error) {
	b.lock.Lock()
	defer b.lock.Unlock()
	store := func() error { return b.StableStore.SetUint64(key, value) }
	if string(key) != traceTermKey {
		if err = store(); err == nil && string(key) == traceVoteTermKey {
			b.voteTerm = value
		}
	} else if err = b.trace.write(store, `"term":%d`, value); err == nil && value != b.term {
		b.term = value
		b.trace.flushed(func() {
			b.trace.term = value
			b.trace.addRole(b.trace.role)
		})
	}
	return err
}

// A vote is stored in two steps: its term, and then the candidate.
func (b *tracedBallots) Set(key, value []byte) error {
	b.lock.Lock()
	defer b.lock.Unlock()
	store := func() error { return b.StableStore.Set(key, value) }
	if string(key) != traceVoteKey || b.voteTerm != b.term {
		return store()
	}
	return b.trace.write(store, `"term":%d,"vote":%q`, b.term, b.transport.DecodePeer(value))
}

type tracedLogs struct {
	raft.LogStore
	trace      *Trace
	failedFrom uint64 // the first index of the writes that have failed since the last success, or 0
}

func (l *tracedLogs) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

func (l *tracedLogs) StoreLogs(entries []*raft.Log) error {
	first := entries[0].Index
	written := append(l.leftByFailures(first), entries...)
	err := l.trace.write(func() error { return l.LogStore.StoreLogs(entries) }, `"entries":[%s]`, entriesJSON(written))
	if err == nil {
		l.failedFrom = 0
	} else if l.failedFrom == 0 || first < l.failedFrom {
		l.failedFrom = first
	}
	return err
}

// Bolt keeps a write whose last sync has failed, and makes it durable with the next. The library may append to it.
// LastIndex tells such entries from those that only a LogCache has.
func (l *tracedLogs) leftByFailures(before uint64) (entries []*raft.Log) {
	if l.failedFrom == 0 {
		return nil
	}
	if last, err := l.LastIndex(); err != nil || last+1 < before {
		return nil
	}
	for index := l.failedFrom; index < before; index++ {
		if entry := new(raft.Log); l.GetLog(index, entry) == nil {
			entries = append(entries, entry)
		} else {
			entries = nil
		}
	}
	return entries
}

// The library cuts both ends of the log with this call. Removing all is a compaction if a snapshot covers it.
func (l *tracedLogs) DeleteRange(from, to uint64) error {
	first, err := l.FirstIndex()
	if err != nil {
		return err
	}
	last, err := l.LastIndex()
	if err != nil {
		return err
	}
	var isCovered bool
	l.trace.locked(func() { isCovered = to <= l.trace.snapshot })
	store := func() error { return l.LogStore.DeleteRange(from, to) }
	if isCovered || from <= first && to < last {
		return l.trace.write(store, `"compact":%d`, to)
	}
	return l.trace.write(store, `"truncate":%d`, from)
}

type tracedSnapshots struct {
	raft.SnapshotStore
	trace *Trace
}

func (s tracedSnapshots) Create(version raft.SnapshotVersion, index, term uint64, members raft.Configuration,
	membersIndex uint64, transport raft.Transport) (raft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(version, index, term, members, membersIndex, transport)
	if err != nil {
		return nil, err
	}
	meta := &raft.SnapshotMeta{Index: index, Term: term, Configuration: members}
	return &tracedSink{SnapshotSink: sink, trace: s.trace, meta: meta}, nil
}

func (s tracedSnapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, state, err := s.SnapshotStore.Open(id)
	if err != nil {
		return nil, nil, err
	}
	return meta, openedSnapshot{state, meta}, nil
}

// Tells Restore which snapshot it reads.
type openedSnapshot struct {
	io.ReadCloser
	meta *raft.SnapshotMeta
}

type tracedSink struct {
	raft.SnapshotSink
	trace    *Trace
	meta     *raft.SnapshotMeta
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
	s.trace.locked(func() {
		s.trace.pollCommit(s.meta.Index)
		if s.meta.Index > s.trace.snapshot {
			s.trace.snapshot = s.meta.Index
		}
	})
	return s.trace.write(s.SnapshotSink.Close, `"snapshot":%s`, snapshotJSON(s.meta))
}

type tracedFSM struct {
	raft.FSM
	trace *Trace
}

type tracedBatchingFSM struct{ tracedFSM }

type tracedConfigurationStore struct{ tracedFSM }

// The library acts on which interfaces a state machine has, so the wrapper has the same.
func (t *Trace) wrapFSM(fsm raft.FSM) raft.FSM {
	switch traced := (tracedFSM{fsm, t}); fsm.(type) {
	case raft.BatchingFSM:
		return tracedBatchingFSM{traced}
	case raft.ConfigurationStore:
		return tracedConfigurationStore{traced}
	default:
		return traced
	}
}

func (t *Trace) apply(entries ...*raft.Log) {
	t.locked(func() {
		for _, entry := range entries {
			t.pollCommit(entry.Index)
			t.applied = entry.Index
			t.add("apply", `"index":%d,"term":%d,"hash":%d`, entry.Index, entry.Term, crc32.ChecksumIEEE(entry.Data))
		}
	})
}

func (f tracedFSM) Apply(entry *raft.Log) any {
	f.trace.apply(entry)
	return f.FSM.Apply(entry)
}

func (f tracedBatchingFSM) ApplyBatch(entries []*raft.Log) []any {
	f.trace.apply(entries...)
	return f.FSM.(raft.BatchingFSM).ApplyBatch(entries)
}

func (f tracedConfigurationStore) StoreConfiguration(index uint64, members raft.Configuration) {
	f.FSM.(raft.ConfigurationStore).StoreConfiguration(index, members)
}

func (f tracedFSM) Restore(state io.ReadCloser) error {
	err := f.FSM.Restore(state)
	if opened, isKnown := state.(openedSnapshot); isKnown && err == nil {
		f.trace.flushed(func() {
			f.trace.applied = opened.meta.Index
			f.trace.add("restore", `"snapshot":%s`, snapshotJSON(opened.meta))
		})
	}
	return err
}

type tracedTransport struct {
	raft.Transport
	trace    *Trace
	requests chan raft.RPC
	closed   chan struct{}
	closing  sync.Once
}

func (n *tracedTransport) Consumer() <-chan raft.RPC { return n.requests }

// One request at a time, as the main loop takes them, so each reply is traced before the next request.
func (n *tracedTransport) forward() {
	enqueue := func(rpc raft.RPC) {
		select {
		case n.requests <- rpc:
		case <-n.closed:
		}
	}
	for arriving := n.Transport.Consumer(); ; {
		select {
		case rpc := <-arriving:
			n.serve(rpc, enqueue)
		case <-n.closed:
			return
		}
	}
}

func (n *tracedTransport) SetHeartbeatHandler(handle func(raft.RPC)) {
	n.Transport.SetHeartbeatHandler(func(rpc raft.RPC) {
		<-n.trace.started
		n.serve(rpc, handle)
	})
}

func (n *tracedTransport) serve(rpc raft.RPC, handle func(raft.RPC)) {
	var peer raft.ServerAddress
	var commit uint64
	switch request := rpc.Command.(type) {
	case *raft.RequestVoteRequest:
		peer = n.DecodePeer(request.Candidate)
	case *raft.AppendEntriesRequest:
		peer, commit = n.DecodePeer(request.Leader), request.LeaderCommitIndex
	case *raft.InstallSnapshotRequest:
		peer = n.DecodePeer(request.Leader)
	}
	n.trace.locked(func() { n.trace.addRequest("receive", peer, rpc.Command) })
	replies := make(chan raft.RPCResponse, 1)
	handle(raft.RPC{Command: rpc.Command, Reader: rpc.Reader, RespChan: replies})
	select {
	case reply := <-replies:
		n.trace.flushed(func() {
			n.trace.pollCommit(commit)
			if reply.Error == nil {
				n.trace.addReply("send", peer, rpc.Command, reply.Response)
			}
		})
		rpc.RespChan <- reply
	case <-n.closed:
	}
}

func (n *tracedTransport) call(peer raft.ServerAddress, request, reply any, exchange func() error) error {
	<-n.trace.started
	n.trace.flushed(func() { n.trace.addRequest("send", peer, request) })
	err := exchange()
	if err == nil {
		n.trace.locked(func() { n.trace.addReply("receive", peer, request, reply) })
	}
	return err
}

func (n *tracedTransport) RequestVote(id raft.ServerID, peer raft.ServerAddress, request *raft.RequestVoteRequest,
	reply *raft.RequestVoteResponse) error {
	return n.call(peer, request, reply, func() error { return n.Transport.RequestVote(id, peer, request, reply) })
}

func (n *tracedTransport) AppendEntries(id raft.ServerID, peer raft.ServerAddress, request *raft.AppendEntriesRequest,
	reply *raft.AppendEntriesResponse) error {
	return n.call(peer, request, reply, func() error { return n.Transport.AppendEntries(id, peer, request, reply) })
}

func (n *tracedTransport) InstallSnapshot(id raft.ServerID, peer raft.ServerAddress,
	request *raft.InstallSnapshotRequest, reply *raft.InstallSnapshotResponse, state io.Reader) error {
	return n.call(peer, request, reply, func() error { return n.Transport.InstallSnapshot(id, peer, request, reply, state) })
}

func (n *tracedTransport) AppendEntriesPipeline(id raft.ServerID, peer raft.ServerAddress) (raft.AppendPipeline, error) {
	pipeline, err := n.Transport.AppendEntriesPipeline(id, peer)
	if err != nil {
		return nil, err
	}
	traced := &tracedPipeline{AppendPipeline: pipeline, trace: n.trace, peer: peer,
		replies: make(chan raft.AppendFuture), closed: make(chan struct{})}
	go traced.forward()
	return traced, nil
}

func (n *tracedTransport) Close() error {
	n.closing.Do(func() { close(n.closed) })
	if transport, canClose := n.Transport.(raft.WithClose); canClose {
		return transport.Close()
	}
	return nil
}

type tracedPipeline struct {
	raft.AppendPipeline
	trace   *Trace
	peer    raft.ServerAddress
	replies chan raft.AppendFuture
	closed  chan struct{}
	closing sync.Once
}

func (p *tracedPipeline) AppendEntries(request *raft.AppendEntriesRequest,
	reply *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	p.trace.flushed(func() { p.trace.addRequest("send", p.peer, request) })
	return p.AppendPipeline.AppendEntries(request, reply)
}

func (p *tracedPipeline) Consumer() <-chan raft.AppendFuture { return p.replies }

func (p *tracedPipeline) forward() {
	for arriving := p.AppendPipeline.Consumer(); ; {
		select {
		case done := <-arriving:
			if done.Error() == nil {
				p.trace.locked(func() { p.trace.addReply("receive", p.peer, done.Request(), done.Response()) })
			}
			select {
			case p.replies <- done:
			case <-p.closed:
			}
		case <-p.closed:
			return
		}
	}
}

func (p *tracedPipeline) Close() error {
	p.closing.Do(func() { close(p.closed) })
	return p.AppendPipeline.Close()
}

const traceMessage = `"peer":%q,"term":%d,"kind":`

func (t *Trace) addRequest(event string, peer raft.ServerAddress, request any) {
	switch request := request.(type) {
	case *raft.RequestVoteRequest:
		t.add(event, traceMessage+`"vote","last":{"index":%d,"term":%d}`,
			peer, request.Term, request.LastLogIndex, request.LastLogTerm)
	case *raft.InstallSnapshotRequest:
		t.add(event, traceMessage+`"snapshot","last":{"index":%d,"term":%d}`,
			peer, request.Term, request.LastLogIndex, request.LastLogTerm)
	case *raft.AppendEntriesRequest:
		commit := request.LeaderCommitIndex
		if event == "send" {
			t.pollCommit(commit)
		}
		if request.PrevLogEntry == 0 && len(request.Entries) == 0 { // a heartbeat
			t.add(event, traceMessage+`"append","commit":%d`, peer, request.Term, commit)
		} else {
			t.add(event, traceMessage+`"append","previous":{"index":%d,"term":%d},"entries":[%s],"commit":%d`,
				peer, request.Term, request.PrevLogEntry, request.PrevLogTerm, termBoundsJSON(request.Entries), commit)
		}
	}
}

func (t *Trace) addReply(event string, peer raft.ServerAddress, request, reply any) {
	addAppendReply := func(term uint64, isSuccess bool, matched uint64) {
		if isSuccess && matched > 0 {
			t.add(event, traceMessage+`"append_reply","matched":%d`, peer, term, matched)
		} else {
			t.add(event, traceMessage+`"append_reply"`, peer, term)
		}
	}
	switch reply := reply.(type) {
	case *raft.RequestVoteResponse:
		t.add(event, traceMessage+`"vote_reply","granted":%t`, peer, reply.Term, reply.Granted)
	case *raft.InstallSnapshotResponse:
		addAppendReply(reply.Term, reply.Success, request.(*raft.InstallSnapshotRequest).LastLogIndex)
	case *raft.AppendEntriesResponse:
		request := request.(*raft.AppendEntriesRequest)
		addAppendReply(reply.Term, reply.Success, request.PrevLogEntry+uint64(len(request.Entries)))
	}
}

func membersJSON(members raft.Configuration) string {
	var voters, learners []string
	for _, member := range members.Servers {
		if name := strconv.Quote(string(member.Address)); member.Suffrage == raft.Voter {
			voters = append(voters, name)
		} else {
			learners = append(learners, name)
		}
	}
	return fmt.Sprintf(`{"voters":[%s],"learners":[%s]}`, strings.Join(voters, ","), strings.Join(learners, ","))
}

func snapshotJSON(meta *raft.SnapshotMeta) string {
	return fmt.Sprintf(`{"index":%d,"term":%d,"members":%s}`, meta.Index, meta.Term, membersJSON(meta.Configuration))
}

func entriesJSON(entries []*raft.Log) (list []byte) {
	for i, entry := range entries {
		if i > 0 {
			list = append(list, ',')
		}
		list = fmt.Appendf(list, `{"index":%d,"term":%d,"hash":%d`, entry.Index, entry.Term, crc32.ChecksumIEEE(entry.Data))
		if entry.Type == raft.LogConfiguration {
			list = fmt.Appendf(list, `,"members":%s`, membersJSON(raft.DecodeConfiguration(entry.Data)))
		}
		list = append(list, '}')
	}
	return list
}

// Lists the first and last entry of each term.
func termBoundsJSON(entries []*raft.Log) (list []byte) {
	for i, entry := range entries {
		if i > 0 {
			if i+1 < len(entries) && entries[i-1].Term == entries[i+1].Term {
				continue
			}
			list = append(list, ',')
		}
		list = fmt.Appendf(list, `{"index":%d,"term":%d}`, entry.Index, entry.Term)
	}
	return list
}
