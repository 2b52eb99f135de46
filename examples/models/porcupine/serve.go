// Answers Whitewater's questions (docs/models.md) with any porcupine.Model, of any version of
// Porcupine. Copy this file as it is.

package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"math"
	"os"
	"reflect"
	"runtime"
	"runtime/debug"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/anishathalye/porcupine"
)

// Question is an operation as Whitewater has read it.
type Question struct {
	Type    string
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

// Serve answers questions until its input ends.
func Serve(model porcupine.Model, decode func(Question) (Call, error)) error {
	defer reportPanic()
	s := server{
		servedModel: newServedModel(model), decode: decode,
		callIDs: map[string]int{}, stateIDs: map[uint64][]int{}, answered: map[[2]int]int{},
	}
	in, out := bufio.NewReaderSize(os.Stdin, 1<<16), bufio.NewWriter(os.Stdout)
	encoder := json.NewEncoder(out)
	for {
		line, err := in.ReadBytes('\n')
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		answer, err := s.answer(line)
		if err != nil {
			answer = map[string]string{"error": err.Error()}
		}
		if step, isStep := answer.(stepAnswer); isStep {
			_, err = out.Write(step.appendLine(out.AvailableBuffer()))
		} else {
			err = encoder.Encode(answer)
		}
		if err != nil {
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

// reportPanic puts the reason after the stack, because Whitewater shows only the last lines.
func reportPanic() {
	if reason := recover(); reason != nil {
		fmt.Fprintf(os.Stderr, "%spanic: %v\n", debug.Stack(), reason)
		os.Exit(2)
	}
}

// server keeps the calls and states and hands out their numbers, so they need no form in JSON.
type server struct {
	servedModel
	decode   func(Question) (Call, error)
	calls    []Call
	callIDs  map[string]int // by the line that asked for the description
	states   []any          // the initial one first
	stateIDs map[uint64][]int
	answered map[[2]int]int // the state after a state and a call
}

func (s *server) answer(line []byte) (any, error) {
	if state, call, isStep := scanStep(line); isStep {
		return s.answerStep(state, call), nil
	}
	var q struct {
		Question
		searchQuestion
		State, ID int
	}
	if err := json.Unmarshal(line, &q); err != nil {
		return nil, err
	}
	switch q.Type {
	case "init":
		if len(s.states) == 0 {
			s.intern(s.Init())
		}
		return map[string]any{"state": 0, "knows": []string{"show", "search"}}, nil
	case "describe":
		return s.answerDescribe(q.Question, line)
	case "step":
		return s.answerStep(q.State, q.ID), nil
	case "show":
		return map[string]string{"text": s.DescribeState(s.states[q.State])}, nil
	case "search":
		return map[string]any{"parts": s.answerSearch(q.searchQuestion)}, nil
	}
	return nil, fmt.Errorf("unknown question %q", q.Type)
}

// scanStep reads the most frequent question, on which encoding/json would spend most of the time.
func scanStep(line []byte) (state, call int, isStep bool) {
	rest := bytes.TrimPrefix(line, []byte(`{"type":"step","state":`))
	if len(rest) == len(line) {
		return 0, 0, false
	}
	first, second, _ := bytes.Cut(bytes.TrimSuffix(rest, []byte("}\n")), []byte(`,"id":`))
	state, stateErr := strconv.Atoi(string(first))
	call, callErr := strconv.Atoi(string(second))
	return state, call, stateErr == nil && callErr == nil
}

func (s *server) answerDescribe(q Question, line []byte) (any, error) {
	call, err := s.decode(q)
	if err != nil {
		return nil, err
	}
	if call.Key == nil && (s.Partition != nil || s.PartitionEvent != nil) {
		return nil, errors.New("the model has partitions: set Call.Key to what they group by")
	}
	id, isKnown := s.callIDs[string(line)]
	if !isKnown {
		id = len(s.calls)
		s.callIDs[string(line)], s.calls = id, append(s.calls, call)
	}
	about := struct {
		ID       int    `json:"id"`
		Key      any    `json:"key"`
		ReadOnly bool   `json:"read_only,omitempty"`
		Text     string `json:"text,omitempty"`
	}{ID: id, Key: call.Key, ReadOnly: call.ReadOnly}
	if s.DescribeOperation != nil {
		// The first decoding keeps its addresses, which the text may show.
		about.Text = s.DescribeOperation(s.calls[id].Input, s.calls[id].Output)
	}
	return about, nil
}

type stepAnswer struct {
	ok    bool
	state int
}

// appendLine writes the most frequent answer without encoding/json.
func (a stepAnswer) appendLine(line []byte) []byte {
	if !a.ok {
		return append(line, "{\"ok\":false}\n"...)
	}
	line = strconv.AppendInt(append(line, `{"ok":true,"state":`...), int64(a.state), 10)
	return append(line, "}\n"...)
}

func (s *server) answerStep(from, call int) stepAnswer {
	ok, next := s.step(context.Background(), s.states[from], s.calls[call].Input, s.calls[call].Output)
	if !ok {
		return stepAnswer{}
	}
	return stepAnswer{true, s.numberAfter(from, call, next)}
}

// numberAfter numbers the result of a step. Without the model's Hash, equal states can hash
// differently, so it looks first at the state that Whitewater expects.
func (s *server) numberAfter(from, call int, next any) int {
	id, isRepeated := s.answered[[2]int{from, call}]
	if !isRepeated {
		id = from
	}
	if !s.equal(s.states[id], next) && !reflect.DeepEqual(s.states[id], next) {
		id = s.intern(next)
		s.answered[[2]int{from, call}] = id
	}
	return id
}

func (s *server) intern(state any) int {
	hash := s.hash(state)
	for _, id := range s.stateIDs[hash] {
		if s.equal(s.states[id], state) {
			return id
		}
	}
	id := len(s.states)
	s.stateIDs[hash], s.states = append(s.stateIDs[hash], id), append(s.states, state)
	return id
}

// servedModel is a model with defaults for its optional functions.
type servedModel struct {
	porcupine.Model
	step  func(ctx context.Context, state, input, output any) (bool, any)
	equal func(a, b any) bool
	hash  func(state any) uint64
	// hashFitsEqual says that equal states are sure to have equal hashes.
	hashFitsEqual bool
}

func newServedModel(model porcupine.Model) servedModel {
	m := servedModel{Model: model, equal: model.Equal}
	// Older versions of Porcupine lack these fields.
	for name, target := range map[string]any{"StepContext": &m.step, "Hash": &m.hash} {
		if field := reflect.ValueOf(model).FieldByName(name); field.IsValid() {
			reflect.ValueOf(target).Elem().Set(field)
		}
	}
	m.hashFitsEqual = m.hash != nil || m.equal == nil
	if m.step == nil {
		m.step = func(_ context.Context, state, in, out any) (bool, any) { return model.Step(state, in, out) }
	}
	if m.equal == nil {
		m.equal = reflect.DeepEqual
	}
	if m.hash == nil {
		m.hash = func(state any) uint64 { return hashContent(reflect.ValueOf(state), 0) }
	}
	if m.DescribeState == nil {
		m.DescribeState = func(state any) string { return fmt.Sprintf("%+v", state) }
	}
	return m
}

var hashSeed = maphash.MakeSeed()

// hashContent ignores addresses, and the order in a slice, which may stand for a set.
func hashContent(value reflect.Value, depth int) (hash uint64) {
	const depthMax = 6 // pointers can form cycles
	switch kind := value.Kind(); {
	case depth > depthMax:
	case kind == reflect.String:
		hash = maphash.String(hashSeed, value.String())
	case kind == reflect.Bool && value.Bool():
		hash = 1
	case value.CanInt():
		hash = uint64(value.Int())
	case value.CanUint():
		hash = value.Uint()
	case value.CanFloat():
		hash = math.Float64bits(value.Float())
	case kind == reflect.Pointer || kind == reflect.Interface:
		hash = hashContent(value.Elem(), depth+1)
	case kind == reflect.Struct:
		for i := 0; i < value.NumField(); i++ {
			hash = 31*hash + hashContent(value.Field(i), depth)
		}
	case kind == reflect.Slice && value.Type().Elem().Kind() == reflect.Uint8:
		hash = maphash.Bytes(hashSeed, value.Bytes())
	case kind == reflect.Slice || kind == reflect.Array:
		for i := 0; i < value.Len(); i++ {
			hash += hashContent(value.Index(i), depth+1)
		}
	case kind == reflect.Map:
		for entry := value.MapRange(); entry.Next(); {
			hash += mixBits(31*hashContent(entry.Key(), depth+1) + hashContent(entry.Value(), depth+1))
		}
	}
	return mixBits(hash)
}

func mixBits(bits uint64) uint64 {
	for range 3 {
		bits = (bits + 1) * 0x9e3779b97f4a7c15
		bits ^= bits >> 32
	}
	return bits
}

type searchQuestion struct {
	TimeMs      int64  `json:"time_ms"`
	MemoryBytes uint64 `json:"memory_bytes"`
	All         bool
	Parts       [][][3]int // the id, call and return of each operation; null leaves a 0
}

// answerSearch searches all parts at once, so that a hard one cannot hide a plain violation.
func (s *server) answerSearch(q searchQuestion) []map[string]any {
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(q.TimeMs)*time.Millisecond)
	defer cancel()
	go cancelAboveMemory(ctx, cancel, q.MemoryBytes)
	// The refutation that takes the least work ends the others, whichever finishes first.
	var workMax atomic.Int64
	workMax.Store(math.MaxInt64)
	var running sync.WaitGroup
	searches := make([]*orderSearch, len(q.Parts))
	for i, part := range q.Parts {
		searches[i] = &orderSearch{model: &s.servedModel, ctx: ctx, workMax: &workMax}
		running.Add(1)
		go func(search *orderSearch, part [][3]int) {
			defer running.Done()
			defer reportPanic()
			search.run(part, s.calls)
			for least := workMax.Load(); search.isRefuted && !q.All && search.work < least; least = workMax.Load() {
				workMax.CompareAndSwap(least, search.work)
			}
		}(searches[i], part)
	}
	running.Wait()
	answers := make([]map[string]any, len(searches))
	for i, search := range searches {
		answers[i] = map[string]any{"refuted": search.isRefuted && search.work <= workMax.Load()}
		if search.missing == 0 {
			answers[i]["order"] = s.numberOrder(search.order, q.Parts[i])
		}
	}
	return answers
}

func (s *server) numberOrder(order []placedCall, part [][3]int) [][2]int {
	numbered, state := make([][2]int, len(order)), 0
	for i, placed := range order {
		state = s.numberAfter(state, part[placed.index][0], placed.after)
		numbered[i] = [2]int{placed.index, state}
	}
	return numbered
}

func cancelAboveMemory(ctx context.Context, cancel func(), bytesMax uint64) {
	defer cancel()
	var memory runtime.MemStats
	for ctx.Err() == nil && memory.HeapAlloc <= bytesMax {
		time.Sleep(100 * time.Millisecond)
		runtime.ReadMemStats(&memory)
	}
}

// orderSearch looks for a linearization of one part, depth first in the order of the calls.
// Whitewater verifies its result, so a collision of hashes costs only time.
type orderSearch struct {
	model *servedModel
	ctx   context.Context
	calls []timedCall
	first int // of the calls that are not placed
	order []placedCall
	// How many completed calls are not placed, now and at best.
	missing, missingMin int
	// The states that were reached with each set of placed calls. For a text, the hash suffices.
	seen      map[uint64][]any
	seenTexts map[uint64]struct{}
	// Work counts steps and comparisons.
	work, workAtBest, workAtTurn int64
	workMax                      *atomic.Int64
	hasUnknown, isRefuted        bool
}

type timedCall struct {
	Call
	begins, ends int
	next         int        // of the calls that are not placed
	twin         *timedCall // an equal call that begins and ends earlier, and so can go first
	isPlaced     bool
}

type placedCall struct {
	index int
	after any
}

const neverEnds = math.MaxInt

func (s *orderSearch) run(part [][3]int, calls []Call) {
	s.calls = make([]timedCall, len(part))
	latest := map[int]*timedCall{}
	for i, fields := range part {
		id, call := fields[0], &s.calls[i]
		*call = timedCall{Call: calls[id], begins: fields[1], ends: fields[2], next: i + 1}
		if call.ends == 0 {
			call.ends, s.hasUnknown = neverEnds, true
		} else {
			s.missing++
		}
		if twin := latest[id]; twin != nil && twin.ends <= call.ends {
			call.twin = twin
		}
		latest[id] = call
	}
	s.missingMin, s.seen, s.seenTexts = s.missing, map[uint64][]any{}, map[uint64]struct{}{}
	s.isRefuted = !s.extend(s.model.Init(), 0) && s.ctx.Err() == nil
	s.calls, s.seen, s.seenTexts = nil, nil, nil
}

// extend tries each call that real time allows next. It returns whether the search is over.
func (s *orderSearch) extend(state any, placedHash uint64) bool {
	if s.missing == 0 || s.shouldStop() {
		return true
	}
	deadline := neverEnds
	for link := &s.first; *link < len(s.calls) && s.calls[*link].begins < deadline; link = &s.calls[*link].next {
		call := &s.calls[*link]
		if call.ends < deadline {
			deadline = call.ends
		}
		if call.twin != nil && !call.twin.isPlaced {
			continue
		}
		s.work++
		ok, next := s.model.step(s.ctx, state, call.Input, call.Output)
		// A call of unknown outcome is of use only where it has an effect.
		if !ok || call.ends == neverEnds && s.model.equal(state, next) {
			continue
		}
		// Nothing is gained by putting off a read that is legal now.
		if isOver := s.place(link, next, placedHash); isOver || call.ReadOnly {
			return isOver
		}
	}
	return false
}

// place goes on after the call at link, and takes it back unless the search is then over.
func (s *orderSearch) place(link *int, after any, placedHash uint64) bool {
	index, call, missing := *link, &s.calls[*link], s.missing
	placedHash += mixBits(uint64(index))
	// A step that was cancelled may have returned anything.
	if isCancelled := s.ctx.Err() != nil; isCancelled || !s.isNew(after, placedHash) {
		return isCancelled
	}
	if call.ends != neverEnds {
		s.missing--
	}
	*link, call.isPlaced, s.order = call.next, true, append(s.order, placedCall{index, after})
	if s.extend(after, placedHash) {
		return true
	}
	*link, call.isPlaced, s.order, s.missing = index, false, s.order[:len(s.order)-1], missing
	return false
}

func (s *orderSearch) isNew(state any, key uint64) bool {
	if text, isText := state.(string); isText && s.model.Equal == nil {
		count := len(s.seenTexts)
		s.seenTexts[key^maphash.String(hashSeed, text)] = struct{}{}
		return len(s.seenTexts) > count
	}
	if s.model.hashFitsEqual {
		key ^= s.model.hash(state)
	}
	others := s.seen[key]
	for _, other := range others {
		s.work++
		if s.model.equal(other, state) {
			return false
		}
	}
	s.seen[key] = append(others, state)
	return true
}

func (s *orderSearch) shouldStop() bool {
	const workPerTurn, workWhileStuckMax = 1 << 10, 1 << 21
	if s.missing < s.missingMin {
		s.missingMin, s.workAtBest = s.missing, s.work
	}
	if s.work-s.workAtTurn > workPerTurn {
		s.workAtTurn = s.work
		runtime.Gosched()
	}
	// Whitewater's own search has more rules for unknown outcomes.
	return s.work > s.workMax.Load() || s.hasUnknown && s.work-s.workAtBest > workWhileStuckMax
}
