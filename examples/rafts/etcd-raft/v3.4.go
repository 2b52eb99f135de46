//go:build ignore

// The twin of v3.7.go for 3.4, which is no part of the module. ./build names this file in its place.

package main

import (
	"log"

	"go.etcd.io/etcd/raft"
	"go.etcd.io/etcd/raft/raftpb"
	"go.etcd.io/etcd/wal/walpb"
)

// The library passes its structs by value.
type (
	Entry     = raftpb.Entry
	HardState = raftpb.HardState
	Message   = raftpb.Message
	Snapshot  = raftpb.Snapshot
)

func pass[T any](value *T) T { return *value }
func get[T any](field T) T   { return field }
func set[T any](value T) T   { return value }

func marshal(m Message) ([]byte, error) { return m.Marshal() }

func unmarshal(data []byte, into interface{ Unmarshal([]byte) error }) error {
	return into.Unmarshal(data)
}

func confChange(id uint64, kind raftpb.ConfChangeType, node uint64) raftpb.ConfChange {
	return raftpb.ConfChange{ID: id, Type: kind, NodeID: node}
}

func changeID(c *raftpb.ConfChange) uint64    { return c.ID }
func changedNode(c *raftpb.ConfChange) uint64 { return c.NodeID }

func membersOf(snapshot Snapshot) *raftpb.ConfState { return &snapshot.Metadata.ConfState }

func inLog(snapshot Snapshot) walpb.Snapshot {
	return walpb.Snapshot{Index: snapshot.Metadata.Index, Term: snapshot.Metadata.Term}
}

func (s *server) configure(*raft.Config) func(raft.Ready, raft.BasicStatus) {
	if *async == "true" {
		log.Fatal("3.4 has no AsyncStorageWrites (hint: pass --versions 3.7.0 to whitewater)")
	}
	return s.work
}
