// Package trace writes the Raft trace that docs/raft-trace.md describes. The adapters share it.
package trace

import (
	"encoding/json"
	"fmt"
	"os"
	"path"
	"runtime"
	"strconv"
	"strings"
	"sync"
)

// Variable is the environment variable that names the trace file.
const Variable = "WHITEWATER_RAFT_TRACE"

// A Writer appends the events of one start of one node in one group. It is safe for concurrent use.
// A nil Writer writes nothing.
type Writer struct {
	file *os.File
	node string

	lock  sync.Mutex
	group string
	seq   uint64
	ids   ID
}

// Open returns nil if no trace is asked for. The group is empty if the process has only one.
func Open(node, group string) (*Writer, error) {
	name := os.Getenv(Variable)
	if name == "" {
		return nil, nil
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return nil, fmt.Errorf("failed to open the Raft trace that %s names: %w", Variable, err)
	}
	return &Writer{file: file, node: node, group: group}, nil
}

// For returns a Writer that shares the file and counts its lines from 1: for another group, or for a new start.
func (w *Writer) For(node, group string) *Writer {
	if w == nil {
		return nil
	}
	return &Writer{file: w.file, node: node, group: group}
}

// Close closes the file, also for the Writers that share it. Later events are dropped.
func (w *Writer) Close() error {
	if w == nil {
		return nil
	}
	return w.file.Close()
}

// NewID returns a new name for a write, a read or a request.
func (w *Writer) NewID() ID {
	if w == nil {
		return 0
	}
	w.lock.Lock()
	defer w.lock.Unlock()
	w.ids++
	return w.ids
}

// Emit appends an event.
func (w *Writer) Emit(event Event) { w.EmitAt("", event) }

// EmitAt appends an event with its place in the source, such as the result of Caller.
func (w *Writer) EmitAt(at string, event Event) {
	if w == nil {
		return
	}
	fields := encode(event)
	w.lock.Lock()
	defer w.lock.Unlock()
	w.seq++
	line := encode(head{Node: w.node, Group: w.group, Seq: w.seq, Event: event.name(), At: at})
	if len(fields) > len("{}") {
		line[len(line)-1] = ','
		line = append(line, fields[1:]...)
	}
	// One call keeps the line whole beside other writers. An error must not reach the node, and shows as a gap in seq.
	_, _ = w.file.Write(append(line, '\n'))
}

type head struct {
	Node  string `json:"node"`
	Group string `json:"group,omitempty"`
	Seq   uint64 `json:"seq"`
	Event string `json:"event"`
	At    string `json:"at,omitempty"`
}

func encode(object any) []byte {
	text, _ := json.Marshal(object) // Strings, integers and booleans cannot fail.
	return text
}

var moduleFolder = func() string {
	_, file, _, _ := runtime.Caller(0)
	return strings.TrimSuffix(file, "internal/trace/writer.go")
}()

// Caller returns the innermost place on the stack that is outside the adapters, such as "raft.go:214".
// It is empty in an adapter's own goroutine.
func Caller() string {
	var stack [16]uintptr
	frames := runtime.CallersFrames(stack[:runtime.Callers(2, stack[:])])
	for hasMore := true; hasMore; {
		var frame runtime.Frame
		frame, hasMore = frames.Next()
		// By file, since an inlined closure is named after the function that it ends up in.
		if !strings.HasPrefix(frame.File, moduleFolder) && !strings.HasPrefix(frame.Function, "runtime.") {
			return path.Base(frame.File) + ":" + strconv.Itoa(frame.Line)
		}
	}
	return ""
}
