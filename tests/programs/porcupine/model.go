// Package porcupine stands in for Porcupine, so that examples/models/porcupine builds without a network.
package porcupine

import "context"

// Model has the fields that the example and its tests use.
type Model struct {
	Partition, PartitionEvent func()
	Init                      func() any
	Step                      func(state, input, output any) (bool, any)
	StepContext               func(ctx context.Context, state, input, output any) (bool, any)
	Equal                     func(a, b any) bool
	DescribeOperation         func(input, output any) string
	DescribeState             func(state any) string
}
