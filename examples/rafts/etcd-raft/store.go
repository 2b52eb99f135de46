// The state machine.

package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"sync"
)

// A change is the payload of a log entry. Without Old it is unconditional.
type change struct {
	ID  uint64 // lets the proposing node recognize the entry
	Key string
	Old json.RawMessage `json:",omitempty"`
	New json.RawMessage
}

// The store is the state machine: all keys with their values as JSON.
type store struct {
	sync.RWMutex
	values  map[string]json.RawMessage
	applied uint64 // the index of the last entry; written only under server.applying
	digest  uint64
	recent  []string // the digests at the last indexes
}

// The digest is the sum of these over all keys, so that a change updates it cheaply.
func hash(key string, value json.RawMessage) uint64 {
	sum := sha256.Sum256([]byte(key + "=" + string(value)))
	return binary.BigEndian.Uint64(sum[:])
}

func (s *store) get(key string) json.RawMessage {
	s.RLock()
	defer s.RUnlock()
	return s.value(key)
}

func (s *store) value(key string) json.RawMessage {
	if value, found := s.values[key]; found {
		return value
	}
	return json.RawMessage("null")
}

// Applies the entry at an index, and reports whether it was a change whose old value matched.
func (s *store) apply(index uint64, c change) bool {
	s.Lock()
	defer s.Unlock()
	s.applied = index
	fits := c.New != nil && (c.Old == nil || bytes.Equal(c.Old, s.value(c.Key)))
	if fits {
		if old, found := s.values[c.Key]; found {
			s.digest -= hash(c.Key, old)
		}
		s.values[c.Key] = c.New
		s.digest += hash(c.Key, c.New)
	}
	if s.recent = append(s.recent, fmt.Sprintf("%d=%x", index, s.digest)); len(s.recent) > digestsKept {
		s.recent = s.recent[1:]
	}
	return fits
}

func (s *store) encoded() []byte {
	s.RLock()
	defer s.RUnlock()
	state, err := json.Marshal(s.values)
	must("encode the state", err)
	return state
}

func (s *store) restore(index uint64, state []byte) {
	s.Lock()
	defer s.Unlock()
	s.applied, s.values = index, make(map[string]json.RawMessage)
	must("decode a snapshot", json.Unmarshal(state, &s.values))
	s.digest, s.recent = 0, nil
	for key, value := range s.values {
		s.digest += hash(key, value)
	}
}
