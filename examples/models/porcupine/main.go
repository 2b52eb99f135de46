// A Porcupine model of a key-value store, as a model program (docs/models.md):
//
//	go mod tidy && go build -o model .
//	whitewater check history.jsonl --model-program ./model
//
// For a model of your own, replace this file and keep serve.go.
package main

import (
	"encoding/json"
	"fmt"
	"log"

	"github.com/anishathalye/porcupine"
)

const (
	opGet = iota
	opPut
	opAppend
)

var names = []string{opGet: "get", opPut: "put", opAppend: "append"}

type input struct {
	Op         int
	Key, Value string
}

type output struct {
	Value   string
	Unknown bool
}

// The state is the value of one key.
var model = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, in, out any) (bool, any) {
		value, call, result := state.(string), in.(input), out.(output)
		switch call.Op {
		case opPut:
			return true, call.Value
		case opAppend:
			return true, value + call.Value
		}
		return result.Unknown || result.Value == value, value
	},
	DescribeOperation: func(in, out any) string {
		call := in.(input)
		if call.Op == opGet {
			return fmt.Sprintf("get of %q", out.(output).Value)
		}
		return fmt.Sprintf("%s of %q", names[call.Op], call.Value)
	},
}

// decode reads a record with Porcupine's Input and Output, or an operation named get, put or append.
func decode(q Question) (Call, error) {
	in, out := input{Op: -1}, output{Unknown: q.Unknown}
	fields, targets := []json.RawMessage{q.Input, q.Output}, []any{&in, &out}
	if q.Input[0] != '{' {
		for op, name := range names {
			if q.F == name {
				in.Op = op
			}
		}
		fields, targets = append(fields, q.Key), []any{&in.Value, &out.Value, &in.Key}
	}
	for i, field := range fields {
		if len(field) == 0 {
			continue
		}
		if err := json.Unmarshal(field, targets[i]); err != nil {
			return Call{}, err
		}
	}
	if in.Op < opGet || in.Op > opAppend {
		return Call{}, fmt.Errorf("expected one of %v", names)
	}
	return Call{Input: in, Output: out, Key: in.Key, ReadOnly: in.Op == opGet}, nil
}

func main() {
	if err := Serve(model, decode); err != nil {
		log.Fatal(err)
	}
}
