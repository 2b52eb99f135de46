package trace

import (
	"hash/crc32"
	"strconv"
)

// An Event is one of this file's types with a method name. Zero values of optional fields are left out.
// Where zero has a meaning of its own, the field is a pointer.
type Event interface{ name() string }

// An ID names a write, a read or a request. Zero is none.
type ID uint64

// A Hash stands for the content of an entry or a state machine. Zero is none.
type Hash uint64

// HashOf never returns zero, so empty content has a hash too.
func HashOf(content []byte) Hash { return Hash(crc32.ChecksumIEEE(content)) + 1 }

// Name returns the name of a node or group that the library numbers.
func Name(number uint64) string { return strconv.FormatUint(number, 10) }

// Names applies Name to a list.
func Names(numbers []uint64) []string {
	names := make([]string, len(numbers))
	for i, number := range numbers {
		names[i] = Name(number)
	}
	return names
}

// An Entry is an entry of the log, or a snapshot, which is written like its last entry.
type Entry struct {
	Index   uint64   `json:"index"`
	Term    uint64   `json:"term"`
	Hash    Hash     `json:"hash,omitempty"`
	State   Hash     `json:"state,omitempty"` // of a snapshot
	Members *Members `json:"members,omitempty"`
	Change  bool     `json:"change,omitempty"` // a change of members whose result is known only later
}

// Shorten keeps the configuration entries, and the first and last entry of each term.
func Shorten(entries []Entry) []Entry {
	var kept []Entry
	for i, entry := range entries {
		isInner := i > 0 && i+1 < len(entries) && entries[i-1].Term == entry.Term && entries[i+1].Term == entry.Term
		if !isInner || entry.Members != nil || entry.Change {
			kept = append(kept, entry)
		}
	}
	return kept
}

// Members is a configuration.
type Members struct {
	Voters   []string `json:"voters"`
	Outgoing []string `json:"outgoing,omitempty"` // the old voters of a joint configuration
	Learners []string `json:"learners,omitempty"`
}

// MarshalJSON writes no voters as an empty list, since the format does not allow null there.
func (m Members) MarshalJSON() ([]byte, error) {
	type plain Members
	if m.Voters == nil {
		m.Voters = []string{}
	}
	return encode(plain(m)), nil
}

// Boot is the first event of a start, with all that the node has recovered.
type Boot struct {
	Term     *uint64  `json:"term,omitempty"` // promises that all writes of term and vote are traced
	Vote     string   `json:"vote,omitempty"`
	Snapshot *Entry   `json:"snapshot,omitempty"`
	Entries  []Entry  `json:"entries,omitempty"`
	Members  *Members `json:"members,omitempty"`
	Commit   uint64   `json:"commit,omitempty"`
	Fresh    bool     `json:"fresh,omitempty"`
	Complete bool     `json:"complete,omitempty"`
}

// A RoleName is the part that a node plays.
type RoleName string

// The roles.
const (
	Follower     RoleName = "follower"
	Learner      RoleName = "learner"
	PreCandidate RoleName = "pre_candidate"
	Candidate    RoleName = "candidate"
	Leader       RoleName = "leader"
)

// Role is a change of role or term.
type Role struct {
	Role RoleName `json:"role"`
	Term uint64   `json:"term"`
}

// Write is a change of the persistent state, before it goes to disk.
type Write struct {
	ID       ID      `json:"id,omitempty"`
	Term     *uint64 `json:"term,omitempty"`
	Vote     string  `json:"vote,omitempty"` // only with Term
	Snapshot *Entry  `json:"snapshot,omitempty"`
	Truncate *uint64 `json:"truncate,omitempty"` // the first index that is removed from the end
	Entries  []Entry `json:"entries,omitempty"`
	Compact  *uint64 `json:"compact,omitempty"` // the last index that is removed from the front
}

// Synced says that a write and the earlier ones of its kind are durable. Without an ID, all writes are.
type Synced struct {
	ID ID `json:"id,omitempty"`
}

// Failed says that the node continues as if a write had not happened.
type Failed struct {
	ID ID `json:"id"`
}

// A Kind is a type of message.
type Kind string

// The kinds of messages.
const (
	Vote        Kind = "vote"
	VoteReply   Kind = "vote_reply"
	Append      Kind = "append"
	AppendReply Kind = "append_reply"
	Snapshot    Kind = "snapshot"
	Other       Kind = "other"
)

// A Message is traced as Send(message) or Receive(message). Set only the fields of its kind.
type Message struct {
	Kind     Kind    `json:"kind"`
	Peer     string  `json:"peer"`
	Term     uint64  `json:"term"`
	ID       ID      `json:"id,omitempty"`       // Append, Snapshot, AppendReply
	Last     *Entry  `json:"last,omitempty"`     // Vote, Snapshot: required
	Granted  *bool   `json:"granted,omitempty"`  // VoteReply: required
	Previous *Entry  `json:"previous,omitempty"` // Append
	Entries  []Entry `json:"entries,omitempty"`  // Append
	Commit   uint64  `json:"commit,omitempty"`   // Append, Vote, Other
	Matched  uint64  `json:"matched,omitempty"`  // AppendReply, on success
}

// Send is a message that is about to leave.
type Send Message

// Receive is a message that the node is about to handle.
type Receive Message

// Commit is an advance of the commit index.
type Commit struct {
	Index uint64 `json:"index"`
}

// Apply is an entry that reaches the state machine. It needs Term, Hash or both.
type Apply struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term,omitempty"`
	Hash  Hash   `json:"hash,omitempty"`
	State Hash   `json:"state,omitempty"`
}

// Restore is a snapshot that the state machine loads.
type Restore struct {
	Snapshot Entry `json:"snapshot"`
}

// NewMembers is the event `members`: a configuration that takes effect, and that its entry could not give.
type NewMembers struct {
	Members Members `json:"members"`
}

// Read is the arrival of a linearizable read.
type Read struct {
	ID        ID   `json:"id"`
	ReadIndex bool `json:"read_index,omitempty"`
}

// Serve is an answer to a client: to a read with ID and the applied index, or to a write with its entry.
type Serve struct {
	ID    ID     `json:"id,omitempty"`
	Index uint64 `json:"index"`
	Term  uint64 `json:"term,omitempty"` // of a write's entry, when it was made
	Hash  Hash   `json:"hash,omitempty"` // only with Term
}

func (Boot) name() string       { return "boot" }
func (Role) name() string       { return "role" }
func (Write) name() string      { return "write" }
func (Synced) name() string     { return "synced" }
func (Failed) name() string     { return "failed" }
func (Send) name() string       { return "send" }
func (Receive) name() string    { return "receive" }
func (Commit) name() string     { return "commit" }
func (Apply) name() string      { return "apply" }
func (Restore) name() string    { return "restore" }
func (NewMembers) name() string { return "members" }
func (Read) name() string       { return "read" }
func (Serve) name() string      { return "serve" }
