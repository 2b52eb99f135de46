package etcdraft

import (
	"fmt"
	"reflect"
)

// The library has had three import paths, and in 3.7 its structs and their fields became pointers. The names of the
// fields have stayed. The types below are filled by those names, so one adapter serves all versions and imports none.

type config struct {
	ID, Applied uint64
	Storage     any
}

type softState struct{ RaftState int }

type hardState struct{ Term, Vote, Commit uint64 }

type entry struct {
	Index, Term uint64
	Type        int // 0 unless it changes the members
	Data        []byte
}

type confState struct{ Voters, VotersOutgoing, Learners []uint64 }

type snapshot struct {
	Metadata struct {
		Index, Term uint64
		ConfState   confState
	}
}

// A messageType has the numbers of the wire format.
type messageType int

const (
	msgApp           messageType = 3
	msgAppResp       messageType = 4
	msgVote          messageType = 5
	msgVoteResp      messageType = 6
	msgSnap          messageType = 7
	msgHeartbeat     messageType = 8
	msgHeartbeatResp messageType = 9
	msgReadIndexResp messageType = 16
)

type message struct {
	Type                                   messageType
	To, From, Term, LogTerm, Index, Commit uint64
	Entries                                []position
	Snapshot                               snapshot
	Reject                                 bool
	Context                                []byte
}

type position struct{ Index, Term uint64 }

type ready struct {
	SoftState *softState
	HardState hardState
	Entries   []entry
	Snapshot  snapshot
	Messages  []struct {
		Type messageType
		Term uint64
	}
}

// A batch identifies what one Ready asks to save. It is comparable.
type batch struct {
	state    hardState
	last     position
	snapshot uint64
}

// batchOf takes a Ready, or the MsgStorageAppend that carries its writes.
func batchOf(value any) batch {
	found := batch{}
	if fields := reflect.Indirect(reflect.ValueOf(value)); fields.Kind() == reflect.Struct && fields.Type().Name() == "Ready" {
		found.state = read[struct{ HardState hardState }](value).HardState
	} else {
		found.state = read[hardState](value)
	}
	log := read[struct {
		Entries  []position
		Snapshot snapshot
	}](value)
	if len(log.Entries) > 0 {
		found.last = log.Entries[len(log.Entries)-1]
	}
	found.snapshot = log.Snapshot.Metadata.Index
	return found
}

// read copies a value of the library. It panics at a value of another type, since that is a mistake in the wiring.
func read[T any](value any) (copied T) {
	if err := fill(reflect.ValueOf(&copied).Elem(), reflect.ValueOf(value)); err != nil {
		panic(fmt.Sprintf("etcdraft: cannot trace this %T: %v (hint: the method's comment says what it takes)", value, err))
	}
	return copied
}

// fill leaves the zero value where the library has a nil pointer.
func fill(to, from reflect.Value) error {
	if from.Kind() == reflect.Pointer {
		if from.IsNil() {
			return nil
		}
		from = from.Elem()
	}
	switch kind := to.Kind(); {
	case !from.IsValid():
		return fmt.Errorf("it is nil")
	case kind == reflect.Pointer:
		to.Set(reflect.New(to.Type().Elem()))
		return fill(to.Elem(), from)
	case kind == reflect.Struct && from.Kind() == kind:
		return fillFields(to, from)
	case from.CanConvert(to.Type()):
		to.Set(from.Convert(to.Type()))
	case kind == reflect.Slice && from.Kind() == kind:
		to.Set(reflect.MakeSlice(to.Type(), from.Len(), from.Len()))
		for i := 0; i < from.Len(); i++ {
			if err := fill(to.Index(i), from.Index(i)); err != nil {
				return err
			}
		}
	default:
		return fmt.Errorf("expected a %s, found a %s", kind, from.Type())
	}
	return nil
}

func fillFields(to, from reflect.Value) error {
	for i := 0; i < to.NumField(); i++ {
		name := to.Type().Field(i).Name
		field := from.FieldByName(name)
		if !field.IsValid() {
			return fmt.Errorf("%s has no field %s", from.Type(), name)
		}
		if err := fill(to.Field(i), field); err != nil {
			return err
		}
	}
	return nil
}

// A storage calls a raft.Storage. After the first error it does nothing, and its results are zero.
type storage struct {
	value any
	err   error
}

// ask returns the result of a method at a place in its list of results.
func ask[T any](s *storage, place int, method string, arguments ...uint64) (result T) {
	if s.err != nil {
		return result
	}
	values := make([]reflect.Value, len(arguments))
	for i, argument := range arguments {
		values[i] = reflect.ValueOf(argument)
	}
	results := reflect.ValueOf(s.value).MethodByName(method).Call(values)
	if err, hasFailed := results[len(results)-1].Interface().(error); hasFailed {
		s.err = fmt.Errorf("failed to trace the start, since Storage.%s failed: %w", method, err)
		return result
	}
	return read[T](results[place].Interface())
}
