package hashicorpraft

import (
	"github.com/hashicorp/raft"

	"whitewater/adapters/internal/trace"
)

// Returns the encoded address of a request's sender. All known versions fill in these fields.
func sender(command any) []byte {
	switch request := command.(type) {
	case *raft.RequestVoteRequest:
		return request.Candidate
	case *raft.AppendEntriesRequest:
		return request.Leader
	case *raft.InstallSnapshotRequest:
		return request.Leader
	}
	return nil
}

// Translates a request, except for its peer. Pre-votes and transfers are not traced.
func requestMessage(command any) (message trace.Message, isTraced bool) {
	switch request := command.(type) {
	case *raft.RequestVoteRequest:
		last := trace.Entry{Index: request.LastLogIndex, Term: request.LastLogTerm}
		return trace.Message{Kind: trace.Vote, Term: request.Term, Last: &last}, true
	case *raft.InstallSnapshotRequest:
		last := trace.Entry{Index: request.LastLogIndex, Term: request.LastLogTerm}
		return trace.Message{Kind: trace.Snapshot, Term: request.Term, Last: &last}, true
	case *raft.AppendEntriesRequest:
		message = trace.Message{Kind: trace.Append, Term: request.Term, Commit: request.LeaderCommitIndex}
		if isHeartbeat := request.PrevLogEntry == 0 && len(request.Entries) == 0; !isHeartbeat {
			message.Previous = &trace.Entry{Index: request.PrevLogEntry, Term: request.PrevLogTerm}
		}
		for _, log := range request.Entries {
			message.Entries = append(message.Entries, trace.Entry{Index: log.Index, Term: log.Term})
		}
		message.Entries = trace.Shorten(message.Entries)
		return message, true
	}
	return message, false
}

func replyMessage(request trace.Message, response any) trace.Message {
	reply := trace.Message{Kind: trace.AppendReply, Peer: request.Peer, ID: request.ID}
	var isSuccess bool
	switch response := response.(type) {
	case *raft.RequestVoteResponse:
		reply.Kind, reply.Term, reply.Granted = trace.VoteReply, response.Term, new(response.Granted)
	case *raft.InstallSnapshotResponse:
		reply.Term, isSuccess = response.Term, response.Success
	case *raft.AppendEntriesResponse:
		reply.Term, isSuccess = response.Term, response.Success
	}
	if isSuccess {
		reply.Matched = lastIndex(request)
	}
	return reply
}

// A reply has no index. The leader counts it for the last entry of its request, and for none if the request is empty.
func lastIndex(request trace.Message) uint64 {
	switch {
	case request.Last != nil:
		return request.Last.Index
	case len(request.Entries) > 0:
		return request.Entries[len(request.Entries)-1].Index
	}
	return 0
}
