//go:build raft_before_1_7

package hashicorpraft

const forwardsPreVote = false

// No transport has this method.
type preVoter interface{ preVote() }
