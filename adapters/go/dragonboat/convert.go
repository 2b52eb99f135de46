package dragonboat

import (
	"slices"

	pb "github.com/lni/dragonboat/v3/raftpb"

	"whitewater/adapters/internal/trace"
)

// wholeEntriesMax keeps the line of a long log within the format's limit.
const wholeEntriesMax = 10_000

func entryOf(entry *pb.Entry) trace.Entry {
	// The state machine may still reject a change, so its members are not known yet.
	traced := trace.Entry{Index: entry.Index, Term: entry.Term, Change: entry.IsConfigChange()}
	// A witness gets entries without their content. The key tells equal commands of two clients apart.
	if entry.Type != pb.MetadataEntry {
		traced.Hash = trace.HashOf(entry.Cmd) + trace.Hash(uint32(entry.Key))
	}
	return traced
}

func entriesOf(entries []pb.Entry) []trace.Entry {
	traced := make([]trace.Entry, len(entries))
	for i := range entries {
		traced[i] = entryOf(&entries[i])
	}
	return traced
}

func shortenIfLong(entries []trace.Entry) []trace.Entry {
	if len(entries) > wholeEntriesMax {
		return trace.Shorten(entries)
	}
	return entries
}

func membersOf(voters, learners []uint64) trace.Members {
	names := func(ids []uint64) []string {
		slices.Sort(ids)
		return trace.Names(ids)
	}
	return trace.Members{Voters: names(voters), Learners: names(learners)}
}

func snapshotOf(snapshot *pb.Snapshot) *trace.Entry {
	ids := func(addresses map[uint64]string) (ids []uint64) {
		for id := range addresses {
			ids = append(ids, id)
		}
		return ids
	}
	stored := &snapshot.Membership
	members := membersOf(append(ids(stored.Addresses), ids(stored.Witnesses)...), ids(stored.Observers))
	return &trace.Entry{Index: snapshot.Index, Term: snapshot.Term, Members: &members}
}

func voteOf(nodeID uint64) string {
	if nodeID == 0 {
		return ""
	}
	return trace.Name(nodeID)
}

// messageOf returns false for a message that stays within the node, or that no rule is about.
func messageOf(message *pb.Message, peer uint64) (trace.Message, bool) {
	var traced trace.Message
	switch message.Type {
	case pb.RequestVote:
		traced = trace.Message{Kind: trace.Vote, Last: &trace.Entry{Index: message.LogIndex, Term: message.LogTerm}}
	case pb.RequestVoteResp:
		traced = trace.Message{Kind: trace.VoteReply, Granted: new(!message.Reject)}
	case pb.Replicate:
		traced = trace.Message{
			Kind:     trace.Append,
			Previous: &trace.Entry{Index: message.LogIndex, Term: message.LogTerm},
			Entries:  trace.Shorten(entriesOf(message.Entries)),
			Commit:   message.Commit,
		}
	case pb.ReplicateResp:
		traced = trace.Message{Kind: trace.AppendReply}
		if !message.Reject {
			traced.Matched = message.LogIndex
		}
	case pb.Heartbeat:
		traced = trace.Message{Kind: trace.Append, Commit: message.Commit, ID: readRound(message)}
	case pb.HeartbeatResp:
		traced = trace.Message{Kind: trace.AppendReply, ID: readRound(message)}
	case pb.InstallSnapshot:
		traced = trace.Message{Kind: trace.Snapshot, Last: snapshotOf(&message.Snapshot)}
	case pb.ReadIndexResp, pb.TimeoutNow:
		traced = trace.Message{Kind: trace.Other}
	default:
		return traced, false
	}
	traced.Peer, traced.Term = trace.Name(peer), message.Term
	return traced, true
}

// readRound names the reads that a heartbeat confirms. The library's number is random, and too wide for JSON readers.
func readRound(heartbeat *pb.Message) trace.ID {
	if heartbeat.Hint == 0 {
		return 0
	}
	return trace.ID(heartbeat.Hint>>12 + 1)
}
