package trace

import (
	"os"
	"path/filepath"
	"reflect"
	"runtime/debug"
	"testing"
)

func TestLinesKeepTheZerosThatHaveAMeaning(t *testing.T) {
	file := filepath.Join(t.TempDir(), "trace")
	t.Setenv(Variable, file)
	writer, err := Open("n1", "")
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	writer.Emit(Boot{Term: new(uint64(0)), Members: &Members{}})
	writer.EmitAt("raft.go:7", Send{Kind: VoteReply, Peer: "n2", Granted: new(false)})
	writer.For("n1", "g").Emit(Synced{})
	writer.Emit(Serve{ID: writer.NewID()})
	const expected = `{"node":"n1","seq":1,"event":"boot","term":0,"members":{"voters":[]}}
{"node":"n1","seq":2,"event":"send","at":"raft.go:7","kind":"vote_reply","peer":"n2","term":0,"granted":false}
{"node":"n1","group":"g","seq":1,"event":"synced"}
{"node":"n1","seq":3,"event":"serve","id":1,"index":0}
`
	if written, err := os.ReadFile(file); err != nil || string(written) != expected {
		t.Fatalf("wrote %s, %v", written, err)
	}
}

func TestNothingIsOpenedWithoutTheVariable(t *testing.T) {
	t.Setenv(Variable, "")
	writer, err := Open("n1", "")
	if writer != nil || err != nil {
		t.Fatalf("got %v, %v", writer, err)
	}
	writer.For("n1", "g").Emit(Read{ID: writer.NewID()})
}

func TestShortenKeepsBoundsOfTermsAndChanges(t *testing.T) {
	var entries []Entry
	for i, term := range []uint64{1, 1, 1, 2, 3, 3, 3, 3, 3, 3} {
		entries = append(entries, Entry{Index: uint64(i + 1), Term: term})
	}
	entries[5].Change, entries[7].Members = true, &Members{}
	var kept []uint64
	for _, entry := range Shorten(entries) {
		kept = append(kept, entry.Index)
	}
	if !reflect.DeepEqual(kept, []uint64{1, 3, 4, 5, 6, 8, 10}) {
		t.Fatalf("kept %v", kept)
	}
}

func TestOnlyKnownVersionsAreAccepted(t *testing.T) {
	for _, row := range []struct {
		module  debug.Module
		isKnown bool
	}{
		{debug.Module{Path: "m", Version: "v1.2.3"}, true},
		{debug.Module{Path: "m", Version: "v1.2.30"}, false},
		{debug.Module{Path: "m", Version: "v1.4.9"}, true},
		{debug.Module{Path: "m", Version: "v1.40.0"}, false},
		{debug.Module{Path: "other", Version: "v1.2.3"}, false},
		{debug.Module{Path: "m", Version: "v1.2.3", Replace: &debug.Module{Version: "(devel)"}}, true},
		{debug.Module{Path: "m", Version: "v1.2.3", Replace: &debug.Module{Version: "v2.0.0"}}, false},
	} {
		module := row.module
		if err := requireVersion([]*debug.Module{&module}, "m", []string{"v1.2.3", "v1.4."}); (err == nil) != row.isKnown {
			t.Errorf("%+v: %v", module, err)
		}
	}
}
