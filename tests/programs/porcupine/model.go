// Package porcupine stands in for Porcupine, so that examples/models/porcupine builds without a network.
package porcupine

// Model has the fields that the example uses.
type Model struct {
	Init              func() any
	Step              func(state, input, output any) (bool, any)
	Equal             func(a, b any) bool
	DescribeOperation func(input, output any) string
	DescribeState     func(state any) string
}
