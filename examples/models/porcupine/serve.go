// Answers Whitewater's questions (docs/models.md) with any porcupine.Model. Copy this file as it is.

package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"

	"github.com/anishathalye/porcupine"
)

// Question is one line from Whitewater.
type Question struct {
	Type    string
	State   string
	F       string
	Key     json.RawMessage
	Input   json.RawMessage
	Output  json.RawMessage // empty if Unknown
	Unknown bool
}

// Call is an operation in the model's own types.
type Call struct {
	Input, Output any
	// Key is what the model's Partition groups by, or nil if it has none.
	Key any
	// ReadOnly may be set if the operation never changes the state.
	ReadOnly bool
}

// server keeps the states and hands out their names, so they need no form in JSON.
type server struct {
	model  porcupine.Model
	decode func(Question) (Call, error)
	states map[string]any
}

// Serve answers questions until its input ends.
func Serve(model porcupine.Model, decode func(Question) (Call, error)) error {
	if model.Equal == nil {
		model.Equal = func(a, b any) bool { return a == b }
	}
	if model.DescribeState == nil {
		model.DescribeState = func(state any) string { return fmt.Sprint(state) }
	}
	s := server{model, decode, map[string]any{}}
	in, out := bufio.NewReader(os.Stdin), bufio.NewWriter(os.Stdout)
	for {
		line, err := in.ReadBytes('\n')
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		var q Question
		if err := json.Unmarshal(line, &q); err != nil {
			return err
		}
		if err := json.NewEncoder(out).Encode(s.answer(q)); err != nil {
			return err
		}
		// Questions come in batches, so one write can carry many answers.
		if in.Buffered() == 0 {
			if err := out.Flush(); err != nil {
				return err
			}
		}
	}
}

func (s server) answer(q Question) map[string]any {
	if q.Type == "init" {
		return map[string]any{"state": s.name(s.model.Init())}
	}
	call, err := s.decode(q)
	if err != nil {
		return map[string]any{"error": err.Error()}
	}
	if q.Type == "describe" {
		about := map[string]any{"key": call.Key, "read_only": call.ReadOnly}
		if s.model.DescribeOperation != nil {
			about["text"] = s.model.DescribeOperation(call.Input, call.Output)
		}
		return about
	}
	ok, next := s.model.Step(s.states[q.State], call.Input, call.Output)
	if !ok {
		return map[string]any{"ok": false}
	}
	return map[string]any{"ok": true, "state": s.name(next)}
}

// name returns the state's description, with a number if an unequal state has the same.
func (s server) name(state any) string {
	// JSON would replace invalid bytes, and the name would not come back as it was.
	description := string([]rune(s.model.DescribeState(state)))
	for name, n := description, 2; ; name, n = fmt.Sprintf("%s #%d", description, n), n+1 {
		known, isTaken := s.states[name]
		if !isTaken {
			s.states[name] = state
		}
		if !isTaken || s.model.Equal(known, state) {
			return name
		}
	}
}
