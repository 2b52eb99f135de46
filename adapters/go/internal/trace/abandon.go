package trace

// Abandon is no event of the format. It makes the verdict unknown, and the verdict quotes the reason.
// An adapter writes it as its last line when it cannot tell any more what the node does.
type Abandon struct {
	Reason string `json:"-"`
}

func (a Abandon) name() string { return "the adapter stopped: " + a.Reason }
