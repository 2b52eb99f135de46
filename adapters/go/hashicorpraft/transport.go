package hashicorpraft

import (
	"io"
	"sync"

	"github.com/hashicorp/raft"

	"whitewater/adapters/internal/trace"
)

type tracedTransport struct {
	raft.Transport
	tracer   *Tracer
	requests chan raft.RPC
}

// The library acts on which interfaces a transport has, so the wrapper has the same. None of them is traced.
// All three together make a raft.LoopbackTransport.
func (n *tracedTransport) withOptionalMethods() raft.Transport {
	voter, hasPreVote := n.Transport.(preVoter)
	closer, hasClose := n.Transport.(raft.WithClose)
	peers, hasPeers := n.Transport.(raft.WithPeers)
	switch {
	case hasPreVote && hasClose && hasPeers:
		return struct {
			raft.Transport
			preVoter
			raft.WithClose
			raft.WithPeers
		}{n, voter, closer, peers}
	case hasPreVote && hasClose:
		return struct {
			raft.Transport
			preVoter
			raft.WithClose
		}{n, voter, closer}
	case hasPreVote && hasPeers:
		return struct {
			raft.Transport
			preVoter
			raft.WithPeers
		}{n, voter, peers}
	case hasClose && hasPeers:
		return struct {
			raft.Transport
			raft.WithClose
			raft.WithPeers
		}{n, closer, peers}
	case hasPreVote:
		return struct {
			raft.Transport
			preVoter
		}{n, voter}
	case hasClose:
		return struct {
			raft.Transport
			raft.WithClose
		}{n, closer}
	case hasPeers:
		return struct {
			raft.Transport
			raft.WithPeers
		}{n, peers}
	default:
		return n
	}
}

func (n *tracedTransport) Consumer() <-chan raft.RPC { return n.requests }

// One request at a time, as the main loop takes them, so each reply is traced before the next request.
func (n *tracedTransport) forward() {
	t := n.tracer
	for arriving := n.Transport.Consumer(); ; {
		select {
		case rpc := <-arriving:
			install, _ := rpc.Command.(*raft.InstallSnapshotRequest)
			t.locked(func() { t.installing = install })
			n.serve(rpc, func(rpc raft.RPC, _ <-chan raft.RPCResponse) bool {
				select {
				case n.requests <- rpc:
					return true
				case <-t.stopped:
					return false
				}
			})
			t.locked(func() { t.installing = nil })
		case <-t.stopped:
			return
		}
	}
}

func (n *tracedTransport) SetHeartbeatHandler(handle func(raft.RPC)) {
	n.Transport.SetHeartbeatHandler(func(rpc raft.RPC) {
		<-n.tracer.started
		n.serve(rpc, func(rpc raft.RPC, replies <-chan raft.RPCResponse) bool {
			handle(rpc)
			return len(replies) > 0 // There is none after a shutdown.
		})
	})
}

// Traces a request and its reply. The function deliver hands it to the library, and tells whether a reply will come.
func (n *tracedTransport) serve(rpc raft.RPC, deliver func(raft.RPC, <-chan raft.RPCResponse) bool) {
	t := n.tracer
	request, isTraced := requestMessage(rpc.Command)
	if isTraced {
		request.Peer = t.name(n.DecodePeer(sender(rpc.Command)))
		t.locked(func() { t.emit(trace.Receive(request)) })
	}
	replies, back := make(chan raft.RPCResponse, 1), rpc.RespChan
	if rpc.RespChan = replies; !deliver(rpc, replies) {
		return
	}
	reply := <-replies
	t.locked(func() {
		t.pollCommit(request.Commit)
		if isTraced && reply.Error == nil {
			t.emit(trace.Send(replyMessage(request, reply.Response)))
		}
	})
	back <- reply
}

// The IDs are the sender's own. They do not travel, but the library pairs each reply with its request.
func (t *Tracer) send(peer raft.ServerAddress, command any) trace.Message {
	<-t.started
	request, _ := requestMessage(command)
	if request.Peer = t.name(peer); request.Kind != trace.Vote {
		request.ID = t.newID()
	}
	t.locked(func() {
		t.pollCommit(request.Commit)
		t.emit(trace.Send(request))
	})
	return request
}

func (t *Tracer) receiveReply(request trace.Message, response any) {
	t.locked(func() { t.emit(trace.Receive(replyMessage(request, response))) })
}

func (t *Tracer) call(peer raft.ServerAddress, command, response any, exchange func() error) error {
	request := t.send(peer, command)
	err := exchange()
	if err == nil {
		t.receiveReply(request, response)
	}
	return err
}

func (n *tracedTransport) RequestVote(id raft.ServerID, peer raft.ServerAddress, request *raft.RequestVoteRequest,
	response *raft.RequestVoteResponse) error {
	return n.tracer.call(peer, request, response, func() error { return n.Transport.RequestVote(id, peer, request, response) })
}

func (n *tracedTransport) AppendEntries(id raft.ServerID, peer raft.ServerAddress, request *raft.AppendEntriesRequest,
	response *raft.AppendEntriesResponse) error {
	return n.tracer.call(peer, request, response, func() error { return n.Transport.AppendEntries(id, peer, request, response) })
}

func (n *tracedTransport) InstallSnapshot(id raft.ServerID, peer raft.ServerAddress,
	request *raft.InstallSnapshotRequest, response *raft.InstallSnapshotResponse, state io.Reader) error {
	return n.tracer.call(peer, request, response, func() error {
		return n.Transport.InstallSnapshot(id, peer, request, response, state)
	})
}

func (n *tracedTransport) AppendEntriesPipeline(id raft.ServerID, peer raft.ServerAddress) (raft.AppendPipeline, error) {
	pipeline, err := n.Transport.AppendEntriesPipeline(id, peer)
	if err != nil {
		return pipeline, err
	}
	traced := &tracedPipeline{AppendPipeline: pipeline, tracer: n.tracer, peer: peer,
		replies: make(chan raft.AppendFuture), closed: make(chan struct{})}
	go traced.forward()
	return traced, nil
}

type tracedPipeline struct {
	raft.AppendPipeline
	tracer  *Tracer
	peer    raft.ServerAddress
	sent    sync.Map // the message of each request that has no reply yet
	replies chan raft.AppendFuture
	closed  chan struct{}
	closing sync.Once
}

func (p *tracedPipeline) AppendEntries(request *raft.AppendEntriesRequest,
	response *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	p.sent.Store(request, p.tracer.send(p.peer, request))
	return p.AppendPipeline.AppendEntries(request, response)
}

func (p *tracedPipeline) Consumer() <-chan raft.AppendFuture { return p.replies }

func (p *tracedPipeline) forward() {
	for arriving := p.AppendPipeline.Consumer(); ; {
		select {
		case done := <-arriving:
			if request, isKnown := p.sent.LoadAndDelete(done.Request()); !isKnown {
				p.tracer.abandon("the transport's pipeline returned a request that it was not given")
			} else if done.Error() == nil {
				p.tracer.receiveReply(request.(trace.Message), done.Response())
			}
			select {
			case p.replies <- done:
			case <-p.closed:
			}
		case <-p.closed:
			return
		}
	}
}

func (p *tracedPipeline) Close() error {
	p.closing.Do(func() { close(p.closed) })
	return p.AppendPipeline.Close()
}
