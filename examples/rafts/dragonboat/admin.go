package main

import (
	"errors"
	"net/http"
	"slices"

	"github.com/lni/dragonboat/v3"
)

// inEachGroup acts in all groups at once. Every action may be repeated, so after an error the next request finishes the work.
func (s *server) inEachGroup(action func(r *http.Request, group uint64) error) handler {
	return func(r *http.Request) (any, error) {
		results := make(chan error)
		for group := range *groups {
			go func() { results <- action(r, group+1) }()
		}
		var failures error
		for range *groups {
			failures = errors.Join(failures, <-results)
		}
		return "done", failures
	}
}

func (s *server) add(r *http.Request, group uint64) error {
	id, err := number(r, "id")
	if err != nil {
		return err
	}
	ctx, address := r.Context(), r.PathValue("address")
	members, err := s.host.SyncGetClusterMembership(ctx, group)
	if err != nil || members.Nodes[id] != "" {
		return err
	}
	if *joinAs == "observer" && members.Observers[id] == "" {
		if err := s.host.SyncRequestAddObserver(ctx, group, id, address, members.ConfigChangeID); err != nil {
			return err
		}
		return s.add(r, group)
	}
	return s.host.SyncRequestAddNode(ctx, group, id, address, members.ConfigChangeID)
}

func (s *server) remove(r *http.Request, group uint64) error {
	id, err := number(r, "id")
	if err != nil {
		return err
	}
	members, err := s.host.SyncGetClusterMembership(r.Context(), group)
	if err != nil {
		return err
	}
	if _, isRemoved := members.Removed[id]; isRemoved {
		return nil
	}
	return s.host.SyncRequestDeleteNode(r.Context(), group, id, members.ConfigChangeID)
}

// members lists the nodes that vote in every group, and those that are members of some group.
func (s *server) members(r *http.Request) (any, error) {
	votes := map[uint64]uint64{}
	for group := uint64(1); group <= *groups; group++ {
		members, err := s.host.SyncGetClusterMembership(r.Context(), group)
		if err != nil {
			return nil, err
		}
		for id := range members.Nodes {
			votes[id]++
		}
		for id := range members.Observers {
			votes[id] += 0
		}
	}
	voters, partial := []uint64{}, []uint64{}
	for id, count := range votes {
		if count == *groups {
			voters = append(voters, id)
		} else {
			partial = append(partial, id)
		}
	}
	slices.Sort(voters)
	slices.Sort(partial)
	return object{"voters": voters, "partial": partial}, nil
}

// transfer works on any node, since a follower forwards the request to its leader.
func (s *server) transfer(r *http.Request, group uint64) error {
	id, err := number(r, "id")
	if err != nil {
		return err
	}
	return s.host.RequestLeaderTransfer(group, id)
}

func (s *server) snapshot(r *http.Request, group uint64) error {
	_, err := s.host.SyncRequestSnapshot(r.Context(), group, dragonboat.DefaultSnapshotOption)
	if err == dragonboat.ErrRejected { // nothing was applied since the last one, or one is being taken
		return nil
	}
	return err
}
