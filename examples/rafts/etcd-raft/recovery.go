// What a node finds on its disk when it starts.

package main

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"

	"go.etcd.io/etcd/server/v3/etcdserver/api/snap"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
)

// Loads the newest snapshot and the log entries after it.
func (s *server) recover() (state HardState) {
	folder := filepath.Join(*data, "wal")
	if !wal.Exist(folder) {
		created, err := wal.Create(zap.NewNop(), folder, nil)
		must("create the log", err)
		must("close the log", created.Close())
	}
	must("sync the folder of the log", syncFolder(folder))
	must("write the log again", rewrite(folder))
	known, err := wal.ValidSnapshotEntries(zap.NewNop(), folder)
	must("look for snapshots in the log", err)
	from := pass(&walpb.Snapshot{})
	snapshot, err := s.snapshots.LoadNewestAvailable(known)
	if err != snap.ErrNoSnapshot {
		must("load a snapshot", err)
		from = inLog(pass(snapshot))
		s.restore(pass(snapshot))
	}
	for repaired := false; ; repaired = true {
		s.log, err = wal.Open(zap.NewNop(), folder, from)
		must("open the log", err)
		var entries []Entry
		_, state, entries, err = s.log.ReadAll()
		if err == nil {
			must("append to the log in memory", s.memory.Append(entries))
			break
		}
		// The last record may be torn by a crash. It was never acknowledged.
		s.log.Close()
		if !errors.Is(err, io.ErrUnexpectedEOF) || repaired || !wal.Repair(zap.NewNop(), folder) {
			must("read the log", err)
		}
	}
	if *fsync == "none" {
		s.log.SetUnsafeNoFsync()
	}
	must("sync what a killed process left unsynced", s.log.Sync())
	return state
}

// The first members come as a snapshot. As entries, they would show a node that joins later a cluster of one.
func (s *server) found() HardState {
	members := pass(&raftpb.ConfState{})
	for member := uint64(1); member <= uint64(len(s.peers)); member++ {
		members.Voters = append(members.Voters, member)
	}
	one := set[uint64](1)
	last := pass(&raftpb.SnapshotMetadata{Index: one, Term: one, ConfState: members})
	state := pass(&raftpb.HardState{Term: one, Commit: one})
	s.install(pass(&raftpb.Snapshot{Data: []byte("{}"), Metadata: last}), state)
	return state
}

// Makes the names in a folder durable. The library syncs a new log and a snapshot, but not their names:
// after a power loss they could be gone.
func syncFolder(path string) error {
	if *fsync != "all" {
		return nil
	}
	folder, err := os.Open(path)
	if err != nil {
		return err
	}
	defer folder.Close()
	return folder.Sync()
}

// After a failed fsync, the page cache holds a part of the log that no later fsync saves.
func rewrite(folder string) error {
	paths, err := filepath.Glob(filepath.Join(folder, "*.wal"))
	if err != nil || len(paths) == 0 || *fsync != "all" {
		return err
	}
	file, err := os.OpenFile(paths[len(paths)-1], os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	// The file is preallocated, and ends in zeros.
	for block, at := make([]byte, 1<<16), int64(0); ; at += int64(len(block)) {
		count, err := file.ReadAt(block, at)
		if err != nil && err != io.EOF {
			return err
		}
		written := bytes.TrimRight(block[:count], "\x00")
		if len(written) == 0 {
			return file.Sync()
		}
		if _, err := file.WriteAt(written, at); err != nil {
			return err
		}
	}
}
