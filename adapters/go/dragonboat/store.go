package dragonboat

import (
	"fmt"
	"math"

	"github.com/lni/dragonboat/v3/raftio"
	pb "github.com/lni/dragonboat/v3/raftpb"

	"whitewater/adapters/internal/trace"
)

// A store is the host's own store, default or not, with a trace of its syncs.
// The library asks a store for more than ILogDB only in NewNodeHost, before the adapter comes in.
type store struct {
	raftio.ILogDB
	tracer *Tracer
}

// ListSnapshots is how a started node begins to initialise its state machine. It takes no step until that is done,
// so this is the one moment at which the adapter can reach into it without a race.
func (s store) ListSnapshots(clusterID, nodeID, index uint64) ([]pb.Snapshot, error) {
	if err := s.tracer.follow(raftio.GetNodeInfo(clusterID, nodeID), s.ILogDB); err != nil {
		// The library ignores an error here, and the node would run untraced. It panics if its own read fails.
		panic(fmt.Sprintf("cannot trace node %d of group %d, since reading its log failed: %v", nodeID, clusterID, err))
	}
	return s.ILogDB.ListSnapshots(clusterID, nodeID, index)
}

func (s store) SaveRaftState(updates []pb.Update, shard uint64) error {
	if err := s.ILogDB.SaveRaftState(updates, shard); err != nil {
		return err
	}
	for i := range updates {
		s.nodeOf(&updates[i]).saved(&updates[i])
	}
	return nil
}

// SaveSnapshots stores the node's own snapshots. Those of a leader are part of SaveRaftState.
func (s store) SaveSnapshots(updates []pb.Update) error {
	ids := make([]trace.ID, len(updates))
	for i := range updates {
		ids[i] = s.nodeOf(&updates[i]).tookSnapshot(updates[i].Snapshot)
	}
	if err := s.ILogDB.SaveSnapshots(updates); err != nil {
		return err
	}
	for i := range updates {
		s.nodeOf(&updates[i]).out.Emit(trace.Synced{ID: ids[i]})
	}
	return nil
}

func (s store) RemoveEntriesTo(clusterID, nodeID, index uint64) error {
	out := s.tracer.node(raftio.GetNodeInfo(clusterID, nodeID)).out
	id := out.NewID()
	out.Emit(trace.Write{ID: id, Compact: &index})
	if err := s.ILogDB.RemoveEntriesTo(clusterID, nodeID, index); err != nil {
		return err
	}
	out.Emit(trace.Synced{ID: id})
	return nil
}

// Close comes after all nodes of the host have stopped.
func (s store) Close() error {
	_ = s.tracer.file.Close()
	return s.ILogDB.Close()
}

func (s store) nodeOf(update *pb.Update) *node {
	return s.tracer.node(raftio.GetNodeInfo(update.ClusterID, update.NodeID))
}

// recovered is what a node finds in its store.
type recovered struct {
	state    pb.State
	snapshot pb.Snapshot
	entries  []pb.Entry
}

func readRecovered(disk raftio.ILogDB, node raftio.NodeInfo) (found recovered, err error) {
	snapshots, err := disk.ListSnapshots(node.ClusterID, node.NodeID, math.MaxUint64)
	if err != nil {
		return found, err
	}
	if len(snapshots) > 0 {
		found.snapshot = snapshots[len(snapshots)-1]
	}
	saved, err := disk.ReadRaftState(node.ClusterID, node.NodeID, found.snapshot.Index)
	if err == raftio.ErrNoSavedLog {
		return found, nil
	} else if err != nil {
		return found, err
	}
	found.state = saved.State
	first, end := found.snapshot.Index+1, saved.FirstIndex+saved.EntryCount
	if saved.FirstIndex > first {
		first = saved.FirstIndex
	}
	if first < end {
		found.entries, _, err = disk.IterateEntries(nil, 0, node.ClusterID, node.NodeID, first, end, math.MaxUint64)
	}
	return found, err
}
