// The connections between nodes.

package main

import (
	"bufio"
	"encoding/gob"
	"fmt"
	"net"
	"net/http"
	"syscall"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

type peer struct {
	address  string
	messages chan []byte
}

// Keeps a connection to a node. What is sent while there is none is dropped.
func (s *server) deliver(to uint64, p peer) {
	for {
		p.stream()
		s.with(func(node *raft.RawNode) { node.ReportUnreachable(to) })
		for len(p.messages) > 0 {
			<-p.messages
		}
		time.Sleep(tick())
	}
}

// Sends messages as the body of one endless request, without waiting for answers, until it fails.
func (p peer) stream() {
	dialer := net.Dialer{Timeout: 2 * electionTicks * tick(), Control: giveUpEarly}
	connection, err := dialer.Dial("tcp", p.address)
	if err != nil {
		return
	}
	defer connection.Close()
	closed := make(chan struct{})
	go func() {
		connection.Read(make([]byte, 1))
		close(closed)
	}()
	out := bufio.NewWriter(connection)
	fmt.Fprintf(out, "POST /raft HTTP/1.0\r\nContent-Length: %d\r\n\r\n", int64(1)<<62)
	for encoder := gob.NewEncoder(out); err == nil; {
		select {
		case body := <-p.messages:
			if err = encoder.Encode(body); err == nil && len(p.messages) == 0 {
				err = out.Flush()
			}
		case <-closed:
			return
		}
	}
}

// TCP retries ever more rarely, and would stay silent long after a partition has healed.
func giveUpEarly(_, _ string, socket syscall.RawConn) error {
	return socket.Control(func(fd uintptr) {
		syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpUserTimeout, int(requestTime.Milliseconds()))
	})
}

func (s *server) serveRaft(w http.ResponseWriter, r *http.Request) {
	for decoder := gob.NewDecoder(r.Body); ; {
		var body []byte
		var m raftpb.Message
		if decoder.Decode(&body) != nil || unmarshal(body, &m) != nil {
			return
		}
		// An emptied node keeps its ID, so a deposed leader may count on entries that it had before.
		if last, _ := s.memory.LastIndex(); *join && get(m.Type) == raftpb.MsgHeartbeat && get(m.Commit) > last {
			continue
		}
		s.with(func(node *raft.RawNode) {
			// A snapshot would overtake entries that are about to be applied, such as a change of members.
			// The leader sends it again.
			if now := node.BasicStatus(); get(m.Type) == raftpb.MsgSnap && now.Applied < get(now.Commit) {
				return
			}
			s.trace.Receive(&m)
			node.Step(pass(&m))
		})
	}
}
