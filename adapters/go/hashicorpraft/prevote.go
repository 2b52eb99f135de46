//go:build !raft_before_1_7

package hashicorpraft

import "github.com/hashicorp/raft"

const forwardsPreVote = true

// For hashicorp/raft before 1.7, which lacks this type, build with -tags raft_before_1_7.
type preVoter = raft.WithPreVote
