#!/usr/bin/env python3
"""A key-value server around PySyncObj: Raft by the library, HTTP for clients.

    GET  /kv/KEY                              200 {"value": V}, null where there is nothing
    PUT  /kv/KEY      {"value": V}            200 {}
    POST /kv/KEY/cas  {"old": V, "new": V}    200 {"swapped": true or false}
    GET  /status                              200 {"node": …, "leader": …, "term": …},
                                              503 while the node lacks what the leader has committed
    GET  /applied                             200 {"applied": INDEX, "digest": …, "recent": ["INDEX=DIGEST", …]}
    GET  /members                             200, the addresses of all voters
    POST /add/IP:PORT, /remove/IP:PORT        200 once the change of members is applied; only at the leader
    POST /transfer/IP:PORT                    200 once a transfer of leadership has begun; only at the leader

Every node serves all keys: the library sends commands on to the leader. An answer 503 says that
nothing was done and nothing will be; after a 500 the outcome is unknown.
"""

import argparse
import hashlib
import json
import os
import queue
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import unquote

import whitewater_pysyncobj  # a link to adapters/pysyncobj
from pysyncobj import FAIL_REASON, SyncObj, SyncObjConf, SyncObjConsumer, SyncObjException
from pysyncobj import replicated
from pysyncobj.transport import TCPTransport

# With these the library promises that the command will not be applied.
REFUSED = (FAIL_REASON.QUEUE_FULL, FAIL_REASON.MISSING_LEADER, FAIL_REASON.DISCARDED)
CANDIDATE, LEADER = 1, 2  # the library's numbers for its states
DIGESTS_KEPT = 256
REQUEST_SECONDS = 5


def log(line):
    print(line, file=sys.stderr, flush=True)


def pair_hash(key, value):
    return int(hashlib.sha256(repr((key, value)).encode()).hexdigest()[:16], 16)


class Store(SyncObjConsumer):
    """Keys and values. Every node applies the same commands in the same order, and the result of a
    command is the answer to its request.

    A consumer is fully initialized before the library's thread starts. Fields of a subclass of
    SyncObj would be set while that thread may already be replaying the journal.
    """

    def __init__(self):
        super().__init__()
        self.values = {}
        self.digest = 0  # of all pairs
        self.recent = []  # the digests after the last changes

    @replicated
    def read(self, key):
        return {"value": self.values.get(key)}

    @replicated
    def write(self, key, value):
        self.put(key, value)
        return {}

    @replicated
    def cas(self, key, old, new):
        swapped = self.values.get(key) == old
        if swapped:
            self.put(key, new)
        return {"swapped": swapped}

    def put(self, key, value):
        if key in self.values:
            self.digest ^= pair_hash(key, self.values[key])
        self.values[key] = value
        self.digest ^= pair_hash(key, value)
        index = self._syncObj.raftLastApplied + 1
        self.recent = self.recent[1 - DIGESTS_KEPT :] + [f"{index}={self.digest:x}"]


class Transport(TCPTransport):
    """Logs candidacies and votes, which the library does not."""

    stood = None

    def send(self, node, message):
        if message["type"] == "request_vote" and message["term"] != self.stood:
            self.stood = message["term"]
            log(f"standing in term {message['term']}")
        elif message["type"] == "response_vote":
            log(f"voted for {node.id} in term {message['term']}")
        return super().send(node, message)


class Node(SyncObj):
    """This node of the cluster, with its last known leader."""

    def __init__(self, address, peers, journal, args, store):
        election = args.election_ms / 1000
        conf = SyncObjConf(
            journalFile=journal,
            fullDumpFile=journal and journal + ".dump",
            appendEntriesUseBatch=args.batches == "on",
            appendEntriesBatchSizeBytes=args.message_bytes,
            logCompactionMinEntries=args.log_entries,
            commandsWaitLeader=False,  # without a leader a command is refused, not kept for later
            dynamicMembershipChange=True,
            onStateChanged=self.note_role,
            # In the proportions of the library's defaults, except that it would reconnect after 5 s.
            raftMinTimeout=election,
            raftMaxTimeout=election * 3.5,
            appendEntriesPeriod=election / 4,
            autoTickPeriod=election / 8,
            connectionTimeout=election * 8.75,
            connectionRetryTime=election * 1.25,
        )
        self.store = store
        self.status = {"behind": True}
        self.applied = {}
        self.tasks = queue.SimpleQueue()  # for the library's thread
        self.successor = None  # during a transfer: the node, or None for any, and the deadline
        transport = whitewater_pysyncobj.traced(Transport) if args.trace == "on" else Transport
        super().__init__(address, peers, conf, consumers=[store], transportClass=transport)
        self.addOnTickCallback(self.note_status)
        self.addOnTickCallback(self.run_tasks)

    def note_role(self, _, role):
        if role != CANDIDATE:
            log(f"{'leading' if role == LEADER else 'following'} in term {self.raftCurrentTerm}")

    def _checkCommandsToApply(self):
        # The library transfers only to a node that has every entry. So new commands wait meanwhile.
        due = self.successor and self._isLeader() and time.monotonic() < self.successor[1]
        if due and hasattr(self, "transferLeadership"):  # 0.3.15 has none
            self.transferLeadership(self.successor[0])
        else:
            self.successor = None
            super()._checkCommandsToApply()

    def run_tasks(self):
        while not self.tasks.empty():
            self.tasks.get()()

    def administer(self, verb, address):
        """Returns the library's result of a transfer or of a change of members."""
        results = queue.SimpleQueue()

        def done(_, error):
            results.put(error)

        def task():
            if not self._isLeader():
                done(None, FAIL_REASON.NOT_LEADER)
            elif verb == "transfer":
                self.successor = address, time.monotonic() + self.conf.raftMinTimeout
                done(None, FAIL_REASON.SUCCESS)
            elif verb == "remove" and address == self.selfNode.id:  # Only another leader can.
                self.successor = None, time.monotonic() + self.conf.raftMinTimeout
                done(None, FAIL_REASON.REQUEST_DENIED)
            elif (address in self.members()) == (verb == "add"):
                self.store.read("", callback=done)  # It holds already, but may not be committed yet.
            elif verb == "add":
                self.addNodeToCluster(address, done)
            else:
                self.removeNodeFromCluster(address, done)

        self.tasks.put(task)
        try:
            return results.get(timeout=REQUEST_SECONDS)
        except queue.Empty:
            return "Timeout"

    def members(self):
        return sorted(node.id for node in self.otherNodes | {self.selfNode})

    def note_status(self):
        # Called between ticks, when the library's status is consistent.
        now = self.getStatus()
        self.status = {
            "node": str(now["self"]),
            "leader": now["leader"] and str(now["leader"]),
            "term": now["raft_term"],
            "behind": now["leader_commit_idx"] != now["last_applied"],
        }
        self.applied = {
            "applied": now["last_applied"],
            "digest": f"{self.store.digest:x}",
            "recent": self.store.recent,
        }


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    node = store = local_reads = command_bytes = None

    def do_GET(self):
        if self.path == "/status":
            status = self.node.status
            return self.answer(503 if status["behind"] else 200, status)
        if self.path == "/applied":
            return self.answer(200 if self.node.applied else 503, self.node.applied)
        if self.path == "/members":
            return self.answer(200, self.node.members())
        if self.local_reads:
            return self.answer(200, {"value": self.store.values.get(self.key())})
        self.run(self.store.read, self.key())

    def do_PUT(self):
        self.run(self.store.write, self.key(), self.body()["value"])

    def do_POST(self):
        verb = self.path.split("/")[1]
        if verb in ("add", "remove", "transfer"):
            error = self.node.administer(verb, self.key())
            return self.answer(200 if error == FAIL_REASON.SUCCESS else 500, {"error": error})
        body = self.body()
        self.run(self.store.cas, self.key(), body["old"], body["new"])

    def run(self, command, *args):
        """Answers when the command is committed and applied."""
        if sum(len(str(argument)) for argument in args) > self.command_bytes:
            return self.answer(503, {"error": "too large"})
        try:
            self.answer(200, command(*args, sync=True, timeout=REQUEST_SECONDS))
        except SyncObjException as error:
            status = 503 if error.errorCode in REFUSED else 500
            self.answer(status, {"error": error.errorCode})

    def key(self):
        return unquote(self.path.split("/")[2])

    def body(self):
        return json.loads(self.rfile.read(int(self.headers["Content-Length"])))

    def answer(self, status, body):
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


class Server(ThreadingHTTPServer):
    daemon_threads = True
    request_queue_size = 128

    def handle_error(self, request, client_address):
        if not issubclass(sys.exc_info()[0], ConnectionError):  # ignore client disconnects
            super().handle_error(request, client_address)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--listen", required=True, help="IP:PORT for clients")
    parser.add_argument("--raft", required=True, help="IP:PORT for the other nodes")
    parser.add_argument("--peers", required=True, help="IP:PORT,… of the other nodes")
    parser.add_argument("--data", required=True, help="the folder of the journal")
    parser.add_argument("--journal", choices=["on", "off"], default="on")
    parser.add_argument("--reads", choices=["log", "local"], default="log")
    parser.add_argument("--batches", choices=["on", "off"], default="on")
    parser.add_argument("--log-entries", type=int, default=5000, help="before a snapshot")
    parser.add_argument("--election-ms", type=int, default=400, help="the shortest timeout")
    parser.add_argument("--message-bytes", type=int, default=65536, help="of entries, at most")
    parser.add_argument("--command-bytes", type=int, default=10_000_000, help="larger ones are refused")
    parser.add_argument("--trace", choices=["on", "off"], default="off")
    args = parser.parse_args()
    Handler.local_reads = args.reads == "local"
    Handler.command_bytes = args.command_bytes
    Handler.store = Store()
    journal = os.path.join(args.data, "journal") if args.journal == "on" else None
    peers = args.peers.split(",")
    Handler.node = Node(args.raft, peers, journal, args, Handler.store)
    host, port = args.listen.split(":")
    Server((host, int(port)), Handler).serve_forever()


if __name__ == "__main__":
    main()
