//go:build !raft_before_1_7

package main

import (
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

func configureByVersion(config *raft.Config) {
	config.PreVoteDisabled = !*preVote
	config.BatchApplyCh = *batching
}

func openBolt(path string, noSync bool) (*raftboltdb.BoltStore, error) {
	return raftboltdb.New(raftboltdb.Options{Path: path, NoSync: noSync})
}
