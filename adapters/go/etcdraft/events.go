package etcdraft

import (
	"hash/fnv"

	"whitewater/adapters/internal/trace"
)

// By raft.StateType.
var roles = [...]trace.RoleName{trace.Follower, trace.Candidate, trace.Leader, trace.PreCandidate}

func (s hardState) vote() string {
	if s.Vote == 0 {
		return ""
	}
	return trace.Name(s.Vote)
}

func (c confState) traced() *trace.Members {
	return &trace.Members{
		Voters:   trace.Names(c.Voters),
		Outgoing: trace.Names(c.VotersOutgoing),
		Learners: trace.Names(c.Learners),
	}
}

func (s snapshot) traced() *trace.Entry {
	return &trace.Entry{Index: s.Metadata.Index, Term: s.Metadata.Term, Members: s.Metadata.ConfState.traced()}
}

func tracedEntries(entries []entry) []trace.Entry {
	traced := make([]trace.Entry, len(entries))
	for i, e := range entries {
		traced[i] = trace.Entry{Index: e.Index, Term: e.Term, Hash: trace.HashOf(e.Data), Change: e.Type != 0}
	}
	return traced
}

// traced returns false for a message that no rule is about, such as a pre-vote or one for a storage thread.
func (m message) traced(peer uint64) (trace.Message, bool) {
	traced := trace.Message{Peer: trace.Name(peer), Term: m.Term}
	switch m.Type {
	case msgVote:
		traced.Kind, traced.Last = trace.Vote, &trace.Entry{Index: m.Index, Term: m.LogTerm}
	case msgVoteResp:
		traced.Kind, traced.Granted = trace.VoteReply, new(!m.Reject)
	case msgApp:
		traced.Kind, traced.Commit = trace.Append, m.Commit
		traced.Previous = &trace.Entry{Index: m.Index, Term: m.LogTerm}
		for _, e := range m.Entries {
			traced.Entries = append(traced.Entries, trace.Entry{Index: e.Index, Term: e.Term})
		}
		traced.Entries = trace.Shorten(traced.Entries)
	case msgAppResp:
		traced.Kind = trace.AppendReply
		if !m.Reject {
			traced.Matched = m.Index
		}
	case msgHeartbeat:
		traced.Kind, traced.Commit, traced.ID = trace.Append, m.Commit, requestID(m.Context)
	case msgHeartbeatResp:
		traced.Kind, traced.ID = trace.AppendReply, requestID(m.Context)
	case msgSnap:
		traced.Kind, traced.Last = trace.Snapshot, m.Snapshot.traced()
	case msgReadIndexResp:
		traced.Kind = trace.Other
	default:
		return traced, false
	}
	return traced, m.To != m.From // The library counts its own vote and its own entries by messages to itself.
}

// The context of a heartbeat tells the leader which reads the reply confirms.
func requestID(context []byte) trace.ID {
	if len(context) == 0 {
		return 0
	}
	// With 32 bits, a long run would take a new request for an old one. A trace's numbers end at 2^62.
	hash := fnv.New64a()
	hash.Write(context)
	return trace.ID(hash.Sum64()%(1<<61) + 1)
}
