// What 3.7 spells differently from 3.4, so that both build from the other files. v3.4.go is its twin.

package main

import (
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// The library passes its structs by pointer.
type (
	Entry     = *raftpb.Entry
	HardState = *raftpb.HardState
	Message   = *raftpb.Message
	Snapshot  = *raftpb.Snapshot
)

func pass[T any](value *T) *T { return value }

// Their fields are pointers too, and nil stands for zero.
func get[T any](field *T) (value T) {
	if field != nil {
		value = *field
	}
	return value
}

func set[T any](value T) *T { return &value }

var marshal, unmarshal = proto.Marshal, proto.Unmarshal

func confChange(id uint64, kind raftpb.ConfChangeType, node uint64) *raftpb.ConfChange {
	return &raftpb.ConfChange{Id: &id, Type: &kind, NodeId: &node}
}

func changeID(c *raftpb.ConfChange) uint64    { return c.GetId() }
func changedNode(c *raftpb.ConfChange) uint64 { return c.GetNodeId() }

func membersOf(snapshot Snapshot) *raftpb.ConfState { return snapshot.Metadata.ConfState }

// Returns the record by which the log refers to a snapshot.
func inLog(snapshot Snapshot) *walpb.Snapshot {
	last := snapshot.Metadata
	return &walpb.Snapshot{Index: last.Index, Term: last.Term, ConfState: last.ConfState}
}

// Sets what only this version has, and returns what handles each Ready.
func (s *server) configure(config *raft.Config) func(raft.Ready, raft.BasicStatus) {
	if *async == "false" {
		return s.work
	}
	config.AsyncStorageWrites = true
	return s.startThreads().dispatch
}
