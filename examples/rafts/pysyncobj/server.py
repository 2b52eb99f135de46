#!/usr/bin/env python3
"""A key-value server around PySyncObj: Raft by the library, HTTP for clients.

    GET  /kv/KEY                              200 {"value": V}, null where there is nothing
    PUT  /kv/KEY      {"value": V}            200 {}
    POST /kv/KEY/cas  {"old": V, "new": V}    200 {"swapped": true or false}
    GET  /status                              200 {"node": …, "leader": …, "term": …},
                                              503 while the node lacks what the leader has committed

Every node takes every request: the library sends commands on to the leader. An answer 503 says that
nothing was done and nothing will be; after a 500 the outcome is unknown.
"""

import argparse
import json
import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import unquote

from pysyncobj import FAIL_REASON, SyncObj, SyncObjConf, SyncObjConsumer, SyncObjException
from pysyncobj import replicated

# With these the library promises that the command will not be applied.
REFUSED = (FAIL_REASON.QUEUE_FULL, FAIL_REASON.MISSING_LEADER, FAIL_REASON.DISCARDED)


class Store(SyncObjConsumer):
    """Keys and values. Every node applies the same commands in the same order, and the result of a
    command is the answer to its request.

    A consumer is fully initialized before the library's thread starts. Fields of a subclass of
    SyncObj would be set while that thread may already be replaying the journal.
    """

    def __init__(self):
        super().__init__()
        self.values = {}

    @replicated
    def read(self, key):
        return {"value": self.values.get(key)}

    @replicated
    def write(self, key, value):
        self.values[key] = value
        return {}

    @replicated
    def cas(self, key, old, new):
        swapped = self.values.get(key) == old
        if swapped:
            self.values[key] = new
        return {"swapped": swapped}


class Node(SyncObj):
    """This node of the cluster, with its last known leader."""

    def __init__(self, address, peers, journal, args, store):
        conf = SyncObjConf(
            journalFile=journal,
            fullDumpFile=journal and journal + ".dump",
            appendEntriesUseBatch=args.batches == "on",
            logCompactionMinEntries=args.log_entries,
            commandsWaitLeader=False,  # without a leader a command is refused, not kept for later
            connectionRetryTime=0.5,
        )
        self.status = {"behind": True}
        super().__init__(address, peers, conf, consumers=[store])
        self.addOnTickCallback(self.note_status)

    def note_status(self):
        # Called between ticks, when the library's status is consistent.
        now = self.getStatus()
        self.status = {
            "node": str(now["self"]),
            "leader": now["leader"] and str(now["leader"]),
            "term": now["raft_term"],
            "behind": now["leader_commit_idx"] != now["last_applied"],
        }


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    node = store = local_reads = None

    def do_GET(self):
        if self.path == "/status":
            status = self.node.status
            return self.answer(503 if status["behind"] else 200, status)
        if self.local_reads:
            return self.answer(200, {"value": self.store.values.get(self.key())})
        self.run(self.store.read, self.key())

    def do_PUT(self):
        self.run(self.store.write, self.key(), self.body()["value"])

    def do_POST(self):
        body = self.body()
        self.run(self.store.cas, self.key(), body["old"], body["new"])

    def run(self, command, *args):
        """Answers when the command is committed and applied."""
        try:
            self.answer(200, command(*args, sync=True, timeout=5))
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
    args = parser.parse_args()
    Handler.local_reads = args.reads == "local"
    Handler.store = Store()
    journal = os.path.join(args.data, "journal") if args.journal == "on" else None
    peers = args.peers.split(",")
    Handler.node = Node(args.raft, peers, journal, args, Handler.store)
    host, port = args.listen.split(":")
    Server((host, int(port)), Handler).serve_forever()


if __name__ == "__main__":
    main()
