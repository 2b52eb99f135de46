// Serves the model of etcd's robustness tests (docs/models.md). It needs a release of
// go.etcd.io/etcd/tests/v3, and a copy of ../porcupine/serve.go. Its argument is the output of resolve.py.
package main

import (
	"bytes"
	"encoding/json"
	"log"
	"os"
	"reflect"
	"regexp"
	"sort"

	"github.com/anishathalye/porcupine"
	"go.etcd.io/etcd/tests/v3/robustness/model"
)

// Newer models can be told that a request of unknown outcome took effect. Older ones then
// keep a set of states, which a read narrows.
var _, knowsPersisted = reflect.TypeOf(model.MaybeEtcdResponse{}).FieldByName("Persisted")

func decode(q Question, hasOneState bool) (Call, error) {
	if q.Unknown && knowsPersisted {
		q.Output = []byte(`{"Persisted":true}`)
	} else if q.Unknown {
		q.Output = []byte(`{"Error":"unknown"}`)
	}
	var request model.EtcdRequest
	var response model.MaybeEtcdResponse
	if err := decodeStrictly(q.Input, &request); err != nil {
		return Call{}, err
	}
	err := decodeStrictly(q.Output, &response)
	return Call{Input: request, Output: response, ReadOnly: hasOneState && request.Type == model.Range}, err
}

// decodeStrictly refuses the fields of another version of etcd, which the model would misjudge.
func decodeStrictly(text []byte, target any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	return decoder.Decode(target)
}

// writtenKeys lists the keys that a history puts, which newer models need in advance.
func writtenKeys(history []byte) (keys []string) {
	isListed := map[string]bool{}
	for decoder := json.NewDecoder(bytes.NewReader(history)); decoder.More(); {
		var record struct {
			Input struct{ Txn model.TxnRequest }
		}
		if err := decoder.Decode(&record); err != nil {
			log.Fatalf("expected the output of resolve.py: %v", err)
		}
		for _, step := range append(record.Input.Txn.OperationsOnSuccess, record.Input.Txn.OperationsOnFailure...) {
			if key := step.Put.Key; step.Type == model.PutOperation && !isListed[key] {
				isListed[key], keys = true, append(keys, key)
			}
		}
	}
	sort.Strings(keys)
	return keys
}

// withoutMarkup takes the HTML out of the descriptions of states.
func withoutMarkup(served porcupine.Model) porcupine.Model {
	if describe, tags := served.DescribeState, regexp.MustCompile(`(<[^>]*>\s*)+`); describe != nil {
		served.DescribeState = func(state any) string { return tags.ReplaceAllString(describe(state), " ") }
	}
	return served
}

func main() {
	if len(os.Args) != 2 {
		log.Fatalf("usage: %s history.jsonl", os.Args[0])
	}
	history, err := os.ReadFile(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	areAllAnswered := bytes.Count(history, []byte(`"Return":`)) == bytes.Count(history, []byte(`"Call":`))
	decodeCall := func(q Question) (Call, error) { return decode(q, knowsPersisted || areAllAnswered) }
	var served any = model.NonDeterministicModel
	if forKeys, needsKeys := served.(func([]string) porcupine.Model); needsKeys {
		served = forKeys(writtenKeys(history))
	}
	if err := Serve(withoutMarkup(served.(porcupine.Model)), decodeCall); err != nil {
		log.Fatal(err)
	}
}
