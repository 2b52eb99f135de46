package dragonboat

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	library "github.com/lni/dragonboat/v3"
	"github.com/lni/dragonboat/v3/config"
	"github.com/lni/dragonboat/v3/logger"
	channels "github.com/lni/dragonboat/v3/plugin/chan"
	sm "github.com/lni/dragonboat/v3/statemachine"

	"whitewater/adapters/internal/trace"
)

func TestMain(m *testing.M) {
	for _, name := range []string{"config", "dragonboat", "logdb", "pebblekv", "raft", "rsm", "transport"} {
		logger.GetLogger(name).SetLevel(logger.CRITICAL)
	}
	os.Exit(m.Run())
}

// A counter counts its updates. The three kinds of state machine are made of it.
type counter struct{ count, index atomic.Uint64 }

func (c *counter) Lookup(any) (any, error)         { return c.count.Load(), nil }
func (c *counter) NALookup([]byte) ([]byte, error) { return []byte("optional"), nil }
func (c *counter) Close() error                    { return nil }
func (c *counter) PrepareSnapshot() (any, error) {
	return fmt.Sprintln(c.count.Load(), c.index.Load()), nil
}

func (c *counter) Update(entries []sm.Entry) ([]sm.Entry, error) {
	c.count.Add(uint64(len(entries)))
	c.index.Store(entries[len(entries)-1].Index)
	return entries, nil
}

func (c *counter) SaveSnapshot(prepared any, to io.Writer, _ sm.ISnapshotFileCollection, _ <-chan struct{}) error {
	_, err := io.WriteString(to, prepared.(string))
	return err
}

func (c *counter) RecoverFromSnapshot(from io.Reader, _ []sm.SnapshotFile, _ <-chan struct{}) error {
	text, err := io.ReadAll(from)
	if err != nil {
		return err
	}
	var count, index uint64
	_, err = fmt.Sscan(string(text), &count, &index)
	c.count.Store(count)
	c.index.Store(index)
	return err
}

type plainCounter struct{ *counter }

func (c plainCounter) Update([]byte) (sm.Result, error) { return sm.Result{Value: c.count.Add(1)}, nil }
func (c plainCounter) SaveSnapshot(to io.Writer, _ sm.ISnapshotFileCollection, _ <-chan struct{}) error {
	prepared, _ := c.PrepareSnapshot()
	return c.counter.SaveSnapshot(prepared, to, nil, nil)
}

// A diskCounter outlives its host, which stands for a disk.
type diskCounter struct{ *counter }

func (c diskCounter) Open(<-chan struct{}) (uint64, error) { return c.index.Load(), nil }
func (c diskCounter) Sync() error                          { return nil }
func (c diskCounter) SaveSnapshot(prepared any, to io.Writer, _ <-chan struct{}) error {
	return c.counter.SaveSnapshot(prepared, to, nil, nil)
}
func (c diskCounter) RecoverFromSnapshot(from io.Reader, _ <-chan struct{}) error {
	return c.counter.RecoverFromSnapshot(from, nil, nil)
}

type inProcess struct{ channels.ChanTransportFactory }

func (*inProcess) Validate(string) bool { return true }

const group = 7

// A cluster runs hosts in this process, with a transport that is not the default.
type cluster struct {
	*testing.T
	folder, file, kind string
	hosts              map[uint64]*library.NodeHost
	tracers            map[uint64]*Tracer
	disks              map[uint64]*counter
}

func newCluster(t *testing.T, kind string) *cluster {
	folder := t.TempDir()
	c := &cluster{
		T: t, folder: folder, file: filepath.Join(folder, "trace.jsonl"), kind: kind,
		hosts: map[uint64]*library.NodeHost{}, tracers: map[uint64]*Tracer{}, disks: map[uint64]*counter{},
	}
	t.Setenv(trace.Variable, c.file)
	t.Cleanup(c.stopAll)
	return c
}

func (c *cluster) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *cluster) address(id uint64) string {
	return strings.ToLower(fmt.Sprintf("%s-%d", c.folder, id))
}

func (c *cluster) newHost(id uint64) *library.NodeHost {
	store := config.GetTinyMemLogDBConfig()
	store.Shards = 1
	host, err := library.NewNodeHost(config.NodeHostConfig{
		NodeHostDir: filepath.Join(c.folder, fmt.Sprint(id)), RaftAddress: c.address(id), RTTMillisecond: 20,
		Expert: config.ExpertConfig{LogDB: store, TransportFactory: &inProcess{}},
	})
	c.must(err)
	c.hosts[id] = host
	return host
}

// start starts a traced node, which joins if it is none of the founders.
func (c *cluster) start(settings config.Config, founders ...uint64) {
	var err error
	c.tracers[settings.NodeID], err = Attach(c.newHost(settings.NodeID))
	c.must(err)
	c.must(c.startGroup(settings, founders...))
}

func (c *cluster) startGroup(settings config.Config, founders ...uint64) error {
	settings.ClusterID, settings.ElectionRTT, settings.HeartbeatRTT = group, 10, 1
	host, members := c.hosts[settings.NodeID], map[uint64]string{}
	for _, id := range founders {
		members[id] = c.address(id)
	}
	joins := len(founders) == 0
	switch c.kind {
	case "plain":
		return host.StartCluster(members, joins, func(_, _ uint64) sm.IStateMachine { return plainCounter{&counter{}} }, settings)
	case "concurrent":
		return host.StartConcurrentCluster(members, joins, func(_, _ uint64) sm.IConcurrentStateMachine { return &counter{} }, settings)
	}
	if c.disks[settings.NodeID] == nil {
		c.disks[settings.NodeID] = &counter{}
	}
	disk := diskCounter{c.disks[settings.NodeID]}
	return host.StartOnDiskCluster(members, joins, func(_, _ uint64) sm.IOnDiskStateMachine { return disk }, settings)
}

func (c *cluster) stop(id uint64) {
	c.hosts[id].Stop()
	delete(c.hosts, id)
}

func (c *cluster) stopAll() {
	for id := range c.hosts {
		c.stop(id)
	}
}

// retry repeats a request until it succeeds, as during an election.
func (c *cluster) retry(request func(context.Context) error) {
	c.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		err := request(ctx)
		cancel()
		if err == nil {
			return
		} else if time.Now().After(deadline) {
			c.Fatal(err)
		}
	}
}

func (c *cluster) write(id uint64, times int) {
	c.Helper()
	for range times {
		c.retry(func(ctx context.Context) error {
			_, err := c.hosts[id].SyncPropose(ctx, c.hosts[id].GetNoOPSession(group), []byte("count"))
			return err
		})
	}
}

func (c *cluster) read(id uint64) (count uint64) {
	c.Helper()
	c.retry(func(ctx context.Context) error {
		served := c.tracers[id].Read(group)
		value, err := c.hosts[id].SyncRead(ctx, group, nil)
		if err == nil {
			served()
			count = value.(uint64)
		}
		return err
	})
	return count
}

func (c *cluster) snapshot(id uint64) {
	c.Helper()
	c.retry(func(ctx context.Context) error {
		_, err := c.hosts[id].SyncRequestSnapshot(ctx, group, library.DefaultSnapshotOption)
		if err == library.ErrRejected { // an attempt that timed out has taken it
			return nil
		}
		return err
	})
}

// change repeats a change of members until the voters, observers and witnesses are so many.
func (c *cluster) change(voters, observers, witnesses int, request func(context.Context) error) {
	c.Helper()
	c.retry(func(ctx context.Context) error {
		members, err := c.hosts[1].SyncGetClusterMembership(ctx, group)
		if err != nil || len(members.Nodes) == voters && len(members.Observers) == observers && len(members.Witnesses) == witnesses {
			return err
		}
		return request(ctx)
	})
}

type line struct {
	Node, Group, Event, Kind, Role string
	ID, Index, Term, Hash          uint64
	Snapshot                       *trace.Entry
	Entries                        []trace.Entry
	Members                        *trace.Members
	Compact                        *uint64
}

// lines returns what a node has traced so far.
func (c *cluster) lines(id uint64) (lines []line) {
	text, err := os.ReadFile(c.file)
	c.must(err)
	for decoder := json.NewDecoder(bytes.NewReader(text[:bytes.LastIndexByte(text, '\n')+1])); decoder.More(); {
		var next line
		c.must(decoder.Decode(&next))
		if next.Group != trace.Name(group) {
			c.Fatalf("wrong group: %+v", next)
		}
		if next.Node == trace.Name(id) {
			lines = append(lines, next)
		}
	}
	return lines
}

func (c *cluster) await(id uint64, what string, matches func(line) bool) {
	c.Helper()
	c.retry(func(context.Context) error {
		if slices.ContainsFunc(c.lines(id), matches) {
			return nil
		}
		return fmt.Errorf("node %d has not traced %s", id, what)
	})
}

// finish checks that each start applies what is committed, without a gap. If WHITEWATER names the program, it checks all rules.
func (c *cluster) finish(ids ...uint64) {
	c.stopAll()
	for _, id := range ids {
		var applied uint64
		for _, line := range c.lines(id) {
			switch line.Event {
			case "boot":
				applied = 0
			case "restore":
				applied = line.Snapshot.Index
			case "apply":
				if applied++; line.Index != applied {
					c.Fatalf("node %d applies index %d in place of %d", id, line.Index, applied)
				}
			}
		}
	}
	if program := os.Getenv("WHITEWATER"); program != "" {
		if output, err := exec.Command(program, "check", "--raft-trace", c.file, "--raft-changes", "on-apply").CombinedOutput(); err != nil {
			c.Fatalf("%v\n%s", err, output)
		}
	}
}

func TestEachKindOfStateMachineThroughSnapshotsAndRestarts(t *testing.T) {
	for _, kind := range []string{"plain", "concurrent", "disk"} {
		t.Run(kind, func(t *testing.T) {
			c := newCluster(t, kind)
			c.start(config.Config{NodeID: 1}, 1, 2, 3)
			c.start(config.Config{NodeID: 2}, 1, 2, 3)
			c.write(1, 5)
			for _, id := range []uint64{1, 2} {
				c.read(id)
				c.snapshot(id)
				c.await(id, "a compaction", func(l line) bool { return l.Compact != nil })
			}
			c.start(config.Config{NodeID: 3}, 1, 2, 3)
			c.await(3, "the leader's snapshot", func(l line) bool { return l.Event == "receive" && l.Kind == "snapshot" })
			c.await(3, "a restore", func(l line) bool { return l.Event == "restore" })
			c.write(3, 5)
			c.stop(3)
			c.start(config.Config{NodeID: 3}, 1, 2, 3)
			c.write(3, 1)
			if count := c.read(3); count < 11 {
				t.Fatalf("read %d after 11 writes", count)
			}
			c.await(3, "what it recovered", func(l line) bool { return l.Event == "boot" && l.Snapshot != nil && len(l.Entries) >= 5 })
			c.await(3, "an answer to a write", func(l line) bool { return l.Event == "serve" && l.Term > 1 && l.Hash != 0 })
			c.await(3, "an answer to a read", func(l line) bool { return l.Event == "serve" && l.ID != 0 })
			c.await(1, "a heartbeat for a read", func(l line) bool { return l.Kind == "append" && l.ID != 0 })
			c.finish(1, 2, 3)
			for _, line := range c.lines(2) {
				if line.Event == "serve" && line.ID == 0 {
					t.Fatalf("node 2 had no writing client: %+v", line)
				}
			}
		})
	}
}

func TestObserversAreLearnersAndWitnessesVoters(t *testing.T) {
	c := newCluster(t, "plain")
	c.start(config.Config{NodeID: 1}, 1, 2)
	c.start(config.Config{NodeID: 2}, 1, 2)
	host := c.hosts[1]
	hasMembers := func(voters, learners string) func(line) bool {
		return func(l line) bool {
			return l.Members != nil && strings.Join(l.Members.Voters, "") == voters && strings.Join(l.Members.Learners, "") == learners
		}
	}
	c.change(2, 1, 0, func(ctx context.Context) error { return host.SyncRequestAddObserver(ctx, group, 3, c.address(3), 0) })
	c.start(config.Config{NodeID: 3, IsObserver: true})
	c.change(2, 1, 1, func(ctx context.Context) error { return host.SyncRequestAddWitness(ctx, group, 4, c.address(4), 0) })
	c.start(config.Config{NodeID: 4, IsWitness: true})
	c.write(3, 3)
	c.await(3, "its role", func(l line) bool { return l.Role == "learner" })
	c.await(4, "the members", hasMembers("124", "3"))
	c.await(4, "an entry without content", func(l line) bool { return l.Event == "apply" && l.Hash == 0 })

	c.change(3, 0, 1, func(ctx context.Context) error { return host.SyncRequestAddNode(ctx, group, 3, c.address(3), 0) })
	c.await(3, "its promotion", func(l line) bool { return l.Role == "follower" })
	c.change(2, 0, 1, func(ctx context.Context) error { return host.SyncRequestDeleteNode(ctx, group, 2, 0) })
	// The state machine rejects this one, so the trace must not show it.
	c.retry(func(ctx context.Context) error {
		if err := host.SyncRequestAddNode(ctx, group, 2, c.address(2), 0); err != library.ErrRejected {
			return fmt.Errorf("a removed node was not rejected: %v", err)
		}
		return nil
	})
	c.finish(1, 2, 3, 4)
	var last line
	for _, line := range c.lines(1) {
		if line.Event == "members" {
			last = line
		}
	}
	if !hasMembers("134", "")(last) {
		t.Fatalf("the last members are %+v", last.Members)
	}
}

func TestASoleVoterCommitsAfterItsSync(t *testing.T) {
	c := newCluster(t, "concurrent")
	c.start(config.Config{NodeID: 1}, 1)
	c.write(1, 3)
	// The group restarts within its host.
	c.must(c.hosts[1].StopCluster(group))
	c.retry(func(context.Context) error { return c.startGroup(config.Config{NodeID: 1}, 1) })
	c.write(1, 3)
	c.finish(1)
	var boots, synced uint64
	lastIndex := map[uint64]uint64{}
	for _, line := range c.lines(1) {
		switch {
		case line.Event == "boot":
			boots++
		case line.Event == "write" && len(line.Entries) > 0:
			lastIndex[line.ID] = line.Entries[len(line.Entries)-1].Index
		case line.Event == "synced" && lastIndex[line.ID] > synced:
			synced = lastIndex[line.ID]
		case line.Event == "commit" && line.Index > 1 && line.Index > synced:
			t.Fatalf("index %d is committed, but only %d is synced", line.Index, synced)
		}
	}
	if boots != 2 || synced < 9 {
		t.Fatalf("%d boots, and index %d is synced", boots, synced)
	}
}

func TestAStateMachineKeepsItsOptionalInterface(t *testing.T) {
	for _, kind := range []string{"plain", "concurrent", "disk"} {
		t.Run(kind, func(t *testing.T) {
			c := newCluster(t, kind)
			c.start(config.Config{NodeID: 1}, 1)
			c.retry(func(context.Context) error {
				request, err := c.hosts[1].ReadIndex(group, time.Second)
				if err != nil {
					return err
				}
				if result := <-request.ResultC(); !result.Completed() {
					return fmt.Errorf("the read has failed: %+v", result)
				}
				if answer, err := c.hosts[1].NAReadLocalNode(request, nil); err != nil || string(answer) != "optional" {
					t.Fatalf("got %q, %v", answer, err)
				}
				return nil
			})
		})
	}
}

func TestWithoutTheVariableTheHostIsLeftAlone(t *testing.T) {
	c := newCluster(t, "plain")
	t.Setenv(trace.Variable, "")
	c.start(config.Config{NodeID: 1}, 1)
	c.write(1, 1)
	c.read(1)
	if _, isTraced := (*partsOfHost(c.hosts[1]).store).(store); isTraced || c.tracers[1] != nil {
		t.Fatal("the host is traced")
	}
}

func TestAttachRefusesWhatItCouldNotTraceInFull(t *testing.T) {
	c := newCluster(t, "plain")
	refuses := func(err error, reason string) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), reason) {
			t.Errorf("expected %q, got %v", reason, err)
		}
	}
	c.start(config.Config{NodeID: 1}, 1)
	_, err := Attach(c.hosts[1])
	refuses(err, "already traced")

	late := c.newHost(2)
	c.must(c.startGroup(config.Config{NodeID: 2}, 2))
	_, err = Attach(late)
	refuses(err, "already started a group")

	refuses(requireVersion("v3.3.7"), "but the program has v3.3.7")
	refuses(requireVersion(knownVersion+"-dev"), "internals of "+knownVersion)
}

func TestAnotherLayoutIsNamed(t *testing.T) {
	fork := reflect.ValueOf(&struct{ term uint32 }{})
	for name, expected := range map[string]string{"vote": "has no field vote", "term": "has the type uint32"} {
		func() {
			defer func() {
				if message := fmt.Sprint(recover()); !strings.Contains(message, expected) {
					t.Errorf("got %s", message)
				}
			}()
			pointer[uint64](fork, name)
		}()
	}
}
