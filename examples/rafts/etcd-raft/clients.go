// The requests of clients and administrators, which main.go lists.

package main

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math/rand"
	"net/http"
	"path"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/quorum"
	"go.etcd.io/raft/v3/raftpb"
)

// waiting holds the requests that the loop answers, by change ID or read-index request ID.
type waiting struct {
	sync.Mutex
	requests map[uint64]chan bool
}

func (w *waiting) add(done chan bool) uint64 {
	w.Lock()
	defer w.Unlock()
	id := rand.Uint64()
	w.requests[id] = done
	return id
}

func (w *waiting) answer(id uint64, result bool) {
	w.Lock()
	defer w.Unlock()
	select {
	case w.requests[id] <- result:
	default: // Nobody waits, or an answer is there already.
	}
}

func (w *waiting) has(id uint64) bool {
	w.Lock()
	defer w.Unlock()
	return w.requests[id] != nil
}

func (w *waiting) forget(id uint64) {
	w.Lock()
	defer w.Unlock()
	delete(w.requests, id)
}

// Waits until this node has applied all that was committed when the read began.
func (s *server) beforeRead(ctx context.Context) error {
	if *reads == "local" {
		return nil
	}
	done := make(chan bool, 1)
	id := s.waiting.add(done)
	defer s.waiting.forget(id)
	for {
		question := make([]byte, 8)
		binary.BigEndian.PutUint64(question, id)
		s.with(func(node *raft.RawNode) { node.ReadIndex(question) })
		select {
		case <-done:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(readRetry): // The library drops read requests while there is no leader.
		}
		// A retry needs a new ID. Other nodes may have confirmed this request before they had a new
		// leader, and those stale confirmations would count for a retry with the same ID.
		if *reads != "repeat" {
			id = s.waiting.add(done) // A slow answer to an earlier ID still counts.
			defer s.waiting.forget(id)
		}
	}
}

// Proposes an entry with a new ID, and waits for its result.
func (s *server) commit(ctx context.Context, propose func(node *raft.RawNode, id uint64) error) (_ bool, err error) {
	done := make(chan bool, 1)
	id := s.waiting.add(done)
	defer s.waiting.forget(id)
	s.with(func(node *raft.RawNode) { err = propose(node, id) })
	if err != nil {
		return false, err
	}
	select {
	case result := <-done:
		return result, nil
	case <-ctx.Done():
		return false, ctx.Err()
	}
}

func (s *server) change(ctx context.Context, c change) (bool, error) {
	return s.commit(ctx, func(node *raft.RawNode, id uint64) error {
		c.ID = id
		entry, err := json.Marshal(c)
		must("encode a change", err)
		return node.Propose(entry)
	})
}

func (s *server) serveKey(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), requestTime)
	defer cancel()
	key := strings.TrimSuffix(strings.TrimPrefix(r.URL.Path, "/kv/"), "/cas")
	var body struct{ Value, Old, New json.RawMessage }
	if r.Method != http.MethodGet {
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			http.Error(w, "the body is no JSON: "+err.Error(), http.StatusBadRequest)
			return
		}
	}
	var result map[string]any
	var err error
	switch r.Method {
	case http.MethodGet:
		read := s.trace.Read(*reads == "index" || *reads == "repeat")
		err = s.beforeRead(ctx)
		result = map[string]any{"value": s.store.get(key)}
		if err == nil {
			s.trace.ServeRead(read)
		}
	case http.MethodPut:
		_, err = s.change(ctx, change{Key: key, New: body.Value})
		result = map[string]any{}
	case http.MethodPost:
		var swapped bool
		swapped, err = s.change(ctx, change{Key: key, Old: body.Old, New: body.New})
		result = map[string]any{"swapped": swapped}
	default:
		http.Error(w, "expected GET, PUT or POST", http.StatusMethodNotAllowed)
		return
	}
	reply(w, result, err)
}

// Serves a request about the node whose ID ends the path.
func (s *server) aboutNode(serve func(ctx context.Context, node uint64) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		node, _ := strconv.ParseUint(path.Base(r.URL.Path), 10, 64)
		if _, known := s.peers[node]; !known {
			http.Error(w, "there is no such node", http.StatusNotFound)
			return
		}
		ctx, cancel := context.WithTimeout(r.Context(), requestTime)
		defer cancel()
		reply(w, struct{}{}, serve(ctx, node))
	}
}

func (s *server) changeMembers(kind raftpb.ConfChangeType) http.HandlerFunc {
	return s.aboutNode(func(ctx context.Context, member uint64) error {
		applied, err := s.commit(ctx, func(node *raft.RawNode, id uint64) error {
			if node.BasicStatus().RaftState != raft.StateLeader { // If forwarded, it could overtake a later change.
				return raft.ErrProposalDropped
			}
			return node.ProposeConfChange(confChange(id, kind, member))
		})
		if err == nil && !applied {
			return fmt.Errorf("%d is the last voter", member)
		}
		return err
	})
}

func (s *server) transfer(_ context.Context, to uint64) (err error) {
	s.with(func(node *raft.RawNode) {
		if node.BasicStatus().RaftState == raft.StateLeader {
			node.TransferLeader(to)
		} else {
			err = raft.ErrProposalDropped
		}
	})
	return err
}

func (s *server) serveMembers(w http.ResponseWriter, r *http.Request) {
	var now raft.Status
	s.with(func(node *raft.RawNode) { now = node.Status() })
	learners := quorum.MajorityConfig(now.Config.Learners)
	reply(w, map[string][]uint64{"voters": now.Config.Voters[0].Slice(), "learners": learners.Slice()}, nil)
}

func (s *server) serveStatus(w http.ResponseWriter, r *http.Request) {
	now := s.status.Load().(raft.BasicStatus)
	status := http.StatusOK
	if now.Lead == raft.None {
		status = http.StatusServiceUnavailable
	}
	answer(w, status, map[string]any{
		"role": now.RaftState.String(), "term": get(now.Term), "leader": now.Lead,
	})
}

func (s *store) serveDigest(w http.ResponseWriter, r *http.Request) {
	s.RLock()
	digest := fmt.Sprintf("%x", s.digest)
	var body any = digest
	if r.URL.Path == "/applied" {
		body = map[string]any{"applied": s.applied, "digest": digest, "recent": s.recent}
	}
	s.RUnlock()
	answer(w, http.StatusOK, body)
}

func reply(w http.ResponseWriter, result any, err error) {
	switch err {
	case nil:
		answer(w, http.StatusOK, result)
	case raft.ErrProposalDropped: // It never was in the log.
		http.Error(w, "no leader took the request", http.StatusServiceUnavailable)
	default:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

func answer(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	json.NewEncoder(w).Encode(body)
}
