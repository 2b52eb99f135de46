package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	sm "github.com/lni/dragonboat/v3/statemachine"
)

// A command is a write, or a compare-and-set. A missing key has the value nil.
type command struct {
	Key      string `json:"key"`
	Compares bool   `json:"compares"`
	Old      *int64 `json:"old"`
	New      int64  `json:"new"`
}

// swapped is the result of a command that has set its key.
const swapped = 1

const recentDigestsMax = 64

// A progressQuery asks a table for its progress. Any other query is a key.
type progressQuery struct{}

type progress struct {
	Applied uint64   `json:"applied"`
	Digest  uint32   `json:"digest"`
	Recent  []string `json:"recent"` // INDEX=DIGEST
}

// A table is what both kinds of state machine share.
type table struct {
	lock sync.RWMutex
	contents
	digest uint32
	recent []string
}

// contents is what a snapshot holds.
type contents struct {
	Applied uint64
	Values  map[string]int64
}

func newTable() *table { return &table{Values: map[string]int64{}} }

func digestOf(key string, value int64) uint32 {
	return crc32.ChecksumIEEE(fmt.Appendf(nil, "%s=%d", key, value))
}

func (t *table) Update(entries []sm.Entry) ([]sm.Entry, error) {
	t.lock.Lock()
	defer t.lock.Unlock()
	for i, entry := range entries {
		var order command
		if err := json.Unmarshal(entry.Cmd, &order); err != nil {
			return nil, err
		}
		entries[i].Result = sm.Result{}
		old, exists := t.Values[order.Key]
		if !order.Compares || exists == (order.Old != nil) && (!exists || old == *order.Old) {
			if exists {
				t.digest -= digestOf(order.Key, old)
			}
			t.digest += digestOf(order.Key, order.New)
			t.Values[order.Key], entries[i].Result.Value = order.New, swapped
		}
		t.Applied = entry.Index
		t.recent = append(t.recent[max(0, len(t.recent)+1-recentDigestsMax):], fmt.Sprintf("%d=%d", t.Applied, t.digest))
	}
	return entries, nil
}

func (t *table) Lookup(query any) (any, error) {
	t.lock.RLock()
	defer t.lock.RUnlock()
	key, isKey := query.(string)
	if !isKey {
		return progress{Applied: t.Applied, Digest: t.digest, Recent: slices.Clone(t.recent)}, nil
	}
	if value, exists := t.Values[key]; exists {
		return value, nil
	}
	return nil, nil
}

func (t *table) encode() ([]byte, error) {
	t.lock.RLock()
	defer t.lock.RUnlock()
	return json.Marshal(t.contents)
}

func (t *table) load(from io.Reader) error {
	// The library compares a snapshot's checksum only with what was read, so read it to its end.
	encoded, err := io.ReadAll(from)
	if err != nil {
		return err
	}
	var loaded contents
	if err := json.Unmarshal(encoded, &loaded); err != nil {
		return err
	}
	t.lock.Lock()
	defer t.lock.Unlock()
	t.contents, t.digest, t.recent = loaded, 0, nil
	for key, value := range t.Values {
		t.digest += digestOf(key, value)
	}
	return nil
}

func (t *table) PrepareSnapshot() (any, error) { return t.encode() }

func (t *table) Close() error { return nil }

// A memoryMachine is rebuilt from a snapshot and the log at each start.
type memoryMachine struct{ *table }

func (memoryMachine) SaveSnapshot(prepared any, to io.Writer, _ sm.ISnapshotFileCollection, _ <-chan struct{}) error {
	_, err := to.Write(prepared.([]byte))
	return err
}

func (m memoryMachine) RecoverFromSnapshot(from io.Reader, _ []sm.SnapshotFile, _ <-chan struct{}) error {
	return m.load(from)
}

// A diskMachine keeps its own file. The library stores no snapshots of it, and streams one when a follower needs it.
type diskMachine struct {
	*table
	file string
}

func (m *diskMachine) Open(<-chan struct{}) (uint64, error) {
	file, err := os.Open(m.file)
	if errors.Is(err, os.ErrNotExist) {
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	defer file.Close()
	err = m.load(file)
	return m.Applied, err
}

// Sync is called before the library discards entries. Until then, updates may stay in memory.
func (m *diskMachine) Sync() error {
	encoded, err := m.encode()
	if err != nil {
		return err
	}
	draft := m.file + ".new"
	if err := os.WriteFile(draft, encoded, 0o644); err != nil {
		return err
	}
	if err := syncPath(draft); err != nil {
		return err
	}
	if err := os.Rename(draft, m.file); err != nil {
		return err
	}
	return syncPath(filepath.Dir(m.file))
}

func syncPath(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}

func (*diskMachine) SaveSnapshot(prepared any, to io.Writer, _ <-chan struct{}) error {
	_, err := to.Write(prepared.([]byte))
	return err
}

func (m *diskMachine) RecoverFromSnapshot(from io.Reader, _ <-chan struct{}) error {
	return m.load(from)
}
