// Tests the adapter with the real library. In the adapter's package, `go mod tidy` would add this version of the
// library to every project that imports it.

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"whitewater/adapters/etcdraft"
)

// A tracedNode is node 1 of three. The test plays the other two.
type tracedNode struct {
	*raft.RawNode
	t     *testing.T
	trace *etcdraft.Trace
	disk  *raft.MemoryStorage
	file  string
	seen  int
}

func configOfThree(isAsync bool) (*raft.Config, *raft.MemoryStorage) {
	disk, one := raft.NewMemoryStorage(), set[uint64](1)
	members := &raftpb.ConfState{Voters: []uint64{1, 2, 3}}
	disk.ApplySnapshot(&raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{Index: one, Term: one, ConfState: members}})
	disk.SetHardState(&raftpb.HardState{Term: one, Commit: one})
	return &raft.Config{
		ID: 1, ElectionTick: 10, HeartbeatTick: 1, MaxSizePerMsg: 1000, MaxInflightMsgs: 8, Storage: disk,
		AsyncStorageWrites: isAsync, Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	}, disk
}

func startTraced(t *testing.T, isAsync bool) *tracedNode {
	n := &tracedNode{t: t, file: filepath.Join(t.TempDir(), "trace")}
	t.Setenv("WHITEWATER_RAFT_TRACE", n.file)
	config, disk := configOfThree(isAsync)
	var err error
	if n.trace, err = etcdraft.OpenGroup(config, "g"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.trace.Close() })
	if n.RawNode, err = raft.NewRawNode(config); err != nil {
		t.Fatal(err)
	}
	n.disk = disk
	n.expect("boot commit=1 members=map[voters:[1 2 3]] snapshot=map[index:1 term:1] term=1", "role role=follower term=1")
	return n
}

// Expects the new lines of the trace. Each pattern is an event with some of its fields, in alphabetical order.
func (n *tracedNode) expect(patterns ...string) (lines []map[string]any) {
	n.t.Helper()
	text, err := os.ReadFile(n.file)
	if err != nil {
		n.t.Fatal(err)
	}
	fresh := string(text[n.seen:])
	n.seen = len(text)
	var found []string
	for line := range strings.Lines(fresh) {
		var fields map[string]any
		decoder := json.NewDecoder(strings.NewReader(line))
		decoder.UseNumber()
		if err := decoder.Decode(&fields); err != nil || fields["node"] != "1" || fields["group"] != "g" {
			n.t.Fatalf("%s: %v", line, err)
		}
		summary := fmt.Sprint(fields["event"])
		for name := range strings.FieldsSeq("commit granted index kind matched members peer role snapshot term vote") {
			if len(found) < len(patterns) && strings.Contains(patterns[len(found)], " "+name+"=") {
				summary += fmt.Sprintf(" %s=%v", name, fields[name])
			}
		}
		found, lines = append(found, summary), append(lines, fields)
	}
	if !slices.Equal(found, patterns) {
		n.t.Fatalf("expected %q, found\n%s", patterns, fresh)
	}
	return lines
}

func (n *tracedNode) receive(kind raftpb.MessageType, term uint64, m *raftpb.Message) {
	m.Type, m.Term, m.From, m.To = &kind, &term, set[uint64](2), set[uint64](1)
	n.trace.Receive(m)
	n.Step(m)
}

func (n *tracedNode) ready() raft.Ready {
	ready := n.Ready()
	n.trace.Ready(ready)
	return ready
}

func (n *tracedNode) work() {
	ready := n.ready()
	n.disk.Append(ready.Entries)
	n.trace.Synced(ready)
	n.trace.Send(ready.Messages)
	for _, entry := range ready.CommittedEntries {
		n.trace.Apply(entry)
		n.trace.ServeWrite(entry)
	}
	n.Advance(ready)
}

func (n *tracedNode) win() {
	n.Campaign()
	n.work()
	n.receive(raftpb.MsgVoteResp, 2, &raftpb.Message{})
	n.expect("role role=candidate term=2", "write term=2 vote=1", "synced", "send kind=vote peer=2", "send kind=vote peer=3",
		"receive granted=true kind=vote_reply")
}

func appendOf(index uint64) *raftpb.Message {
	entries := []Entry{{Index: &index, Term: set[uint64](1)}}
	return &raftpb.Message{Index: set(index - 1), LogTerm: set[uint64](1), Entries: entries}
}

func TestALeaderCommitsAndConfirmsARead(t *testing.T) {
	n := startTraced(t, false)
	n.win()
	n.work()
	n.receive(raftpb.MsgAppResp, 2, &raftpb.Message{Index: set[uint64](2)})
	n.work()
	n.expect("role role=leader term=2", "write", "synced", "send kind=append", "send kind=append",
		"receive kind=append_reply matched=2", "send commit=2", "commit index=2", "apply index=2 term=2", "serve index=2 term=2")

	read := n.trace.Read(true)
	n.ReadIndex([]byte("r"))
	heartbeat := n.ready().Messages[0]
	n.trace.Send(heartbeat)
	n.receive(raftpb.MsgHeartbeatResp, 2, &raftpb.Message{Context: heartbeat.Context})
	n.trace.ServeRead(read)
	lines := n.expect("read", "send kind=append", "receive kind=append_reply", "serve index=2")
	if lines[1]["id"] == nil || lines[1]["id"] != lines[2]["id"] || lines[0]["id"] != lines[3]["id"] {
		t.Fatalf("the IDs do not match: %v", lines)
	}
}

func TestALeadershipWithinOneReadyIsTraced(t *testing.T) {
	n := startTraced(t, false)
	n.win()
	n.receive(raftpb.MsgHeartbeat, 3, &raftpb.Message{})
	n.ready()
	n.expect("receive term=3", "role role=leader term=2", "role role=follower term=3", "write term=3 vote=<nil>", "write")
}

func TestARefusalMatchesNothing(t *testing.T) {
	n := startTraced(t, false)
	n.receive(raftpb.MsgApp, 1, appendOf(9))
	n.work()
	n.expect("receive kind=append", "send kind=append_reply matched=<nil>")
}

func TestAnAsynchronousSyncCoversEarlierWritesOnly(t *testing.T) {
	n := startTraced(t, true)
	var appends []Message
	var writes []any
	for index := uint64(2); index <= 4; index++ {
		n.receive(raftpb.MsgApp, 1, appendOf(index))
		ready := n.ready()
		n.trace.Send(ready.Messages)
		appends, writes = append(appends, ready.Messages[0]), append(writes, n.expect("receive", "write")[1]["id"])
	}
	n.trace.Synced(appends[1])
	n.trace.Synced(appends[0])
	n.trace.Send(appends[1].Responses)
	if lines := n.expect("synced", "synced", "send matched=3"); lines[0]["id"] != writes[0] || lines[1]["id"] != writes[1] {
		t.Fatalf("the writes %v got %v", writes, lines)
	}
}

func TestAnAsynchronousCandidateAsksBeforeItsSync(t *testing.T) {
	n := startTraced(t, true)
	n.Campaign()
	messages := n.ready().Messages
	n.trace.Send(messages)
	write := messages[len(messages)-1]
	n.trace.Synced(write)
	n.trace.Send(write.Responses) // its vote for itself
	n.expect("role role=candidate", "write term=2 vote=1", "send kind=vote", "send kind=vote", "synced")
}

func TestASnapshotOfTheLeaderIsWrittenAndRestored(t *testing.T) {
	n := startTraced(t, false)
	members := &raftpb.ConfState{Voters: []uint64{1, 2}, Learners: []uint64{3}}
	last := &raftpb.SnapshotMetadata{Index: set[uint64](7), Term: set[uint64](1), ConfState: members}
	n.receive(raftpb.MsgSnap, 1, &raftpb.Message{Snapshot: &raftpb.Snapshot{Metadata: last}})
	ready := n.ready()
	n.trace.Synced(ready)
	n.trace.Restore(ready.Snapshot)
	const snapshot = " snapshot=map[index:7 members:map[learners:[3] voters:[1 2]] term:1]"
	n.expect("receive kind=snapshot", "write"+snapshot, "synced", "restore"+snapshot)
}

func TestNothingHappensWithoutTheVariable(t *testing.T) {
	t.Setenv("WHITEWATER_RAFT_TRACE", "")
	trace, err := etcdraft.Open(&raft.Config{ID: 1})
	if trace != nil || err != nil {
		t.Fatalf("got %v, %v", trace, err)
	}
	trace.Ready(raft.Ready{})
	trace.ServeRead(trace.Read(true))
}

type brokenStorage struct{ raft.Storage }

func (brokenStorage) LastIndex() (uint64, error) { return 0, io.ErrUnexpectedEOF }

func TestAnErrorOfTheStorageIsReturned(t *testing.T) {
	t.Setenv("WHITEWATER_RAFT_TRACE", filepath.Join(t.TempDir(), "trace"))
	config, disk := configOfThree(false)
	config.Storage = brokenStorage{disk}
	if _, err := etcdraft.Open(config); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Fatalf("got %v", err)
	}
}

func TestAValueOfAnotherTypeIsRefused(t *testing.T) {
	n := startTraced(t, false)
	defer func() {
		if why := fmt.Sprint(recover()); !strings.Contains(why, "cannot trace this []*raftpb.Entry") {
			t.Fatalf("got %s", why)
		}
	}()
	n.trace.Apply([]Entry{})
}
