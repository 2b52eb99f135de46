"""A correct key-value store with legal habits. The nodes share one log, which is a file.

Arguments: the habits, joined by `+`, the node's number and address, and the log. A habit in upper case is a bug.
It speaks HTTP and lines on one port.
"""

import fcntl
import itertools
import json
import os
import signal
import socketserver
import sys
import threading
import time
import traceback
import zlib

habits, node, address = sys.argv[1].split("+"), int(sys.argv[2]), sys.argv[3]
log = open(sys.argv[4], "ab+", buffering=0)
with open("starts", "a") as starts:
    life = starts.tell()
    starts.write(".")
started = time.time()
lock = threading.Lock()
updates = itertools.count(1)
has_served = threading.Event()
is_witness = "witness" in habits and node == 3

CAUGHT = """panic: runtime error: invalid memory address or nil pointer dereference

goroutine 9 [running]:
runtime/debug.Stack()
\t/go/src/runtime/debug/stack.go:26 +0x5e
main.guard.func1()
\t/src/guard.go:7 +0x45
java.net.SocketException: Connection reset
\tat kv.Peer.send(Peer.java:3)
Error: read ECONNRESET
    at send (/src/peer.js:4:9)
the request was dropped"""


def say(text):
    os.write(2, f"{text}\n".encode())


def join_seed():
    try:
        raise ConnectionRefusedError("no seed")
    except OSError:
        traceback.print_exc()


def transact(steps):
    """Runs steps on the current state, and appends their writes as one entry."""
    with lock:
        fcntl.flock(log, fcntl.LOCK_EX)
        data, writes, results = state(committed()), {}, []
        for name, key, value in steps:
            if name == "w":
                data[key] = writes[key] = value
            elif name == "append":
                data[key] = writes[key] = data.get(key, "") + value
            results.append(data.get(key))
        if writes:
            log.write(json.dumps([time.time(), writes]).encode() + b"\n")
        fcntl.flock(log, fcntl.LOCK_UN)
    return results


def committed():
    *whole_lines, _ = os.pread(log.fileno(), 1 << 20, 0).split(b"\n")
    return json.loads(b"[%s]" % b",".join(whole_lines))


def state(prefix):
    return {key: value for _, writes in prefix for key, value in writes.items()}


def applied():
    entries = committed()
    if "LOSES-WRITES" in habits or ("STUCK-REPLICA" in habits and node == 2):
        return entries[:3]
    lag = 0.3 * ("applies-late" in habits) + 1.5 * ("lagging-replica" in habits and node == 2)
    horizon = time.time() - lag
    return [entry for entry in entries if entry[0] <= horizon]


def field(value):
    if value is None and "zero-for-missing" in habits:
        value = 0
    if value and "ends-lines" in habits:
        value += "\n"
    return {} if not value and "omits-zero" in habits else {"value": value}


def update(steps):
    turn = next(updates) % 20
    if turn == 5 and "writes-after-error" in habits:
        threading.Timer(0.2, transact, [steps]).start()
        return 500, {}
    if turn == 10 and "sheds-load" in habits:
        return 503, {}
    results = transact(steps)
    if turn == 15 and "drops-replies" in habits:
        raise ConnectionAbortedError
    return 200, {"results": [{"value": 0} | field(result) for result in results]}


def answer(name, key=None, value=None):
    is_loading = "loads-slowly" in habits and life > 0 and time.time() < started + 0.5
    if name == "status":
        if is_loading:
            return 200, {"role": "loading", "term": 0, "commit": 0}
        commit = len(committed()) + int(time.time() * 20) * ("idle-entries" in habits)
        return 200, {"role": "leader" if node == 1 else "follower", "term": 2, "commit": commit}
    if is_loading:
        return 503, {}
    if name == "digest":
        prefix = applied()
        return 200, None if is_witness else {"applied": len(prefix), "hash": zlib.crc32(repr(state(prefix)).encode())}
    has_served.set()
    # The clients' operations must overlap.
    time.sleep(0.01)
    if is_witness or ("redirects" in habits and node != 1 and name != "read"):
        return 421, {"leader": 1}
    if name == "read":
        return 200, field(state(applied()).get(key))
    return update(value if name == "txn" else [["w", key, int(value)]])


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        words = self.rfile.readline().decode().split()
        if len(words) == 1:
            code, body = answer(*words[0].split("/"))
            self.wfile.write(json.dumps(body | {"code": code}).encode() + b"\n")
        elif words:
            lines = iter(lambda: self.rfile.readline().decode().strip().lower(), "")
            length = dict(line.split(": ") for line in lines).get("content-length", 0)
            steps = self.rfile.read(int(length))
            code, body = answer("txn", None, json.loads(steps)) if steps else answer(*words[1].split("/")[1:])
            text = "" if body is None else json.dumps(body)
            head = f"HTTP/1.1 {code} -\r\nconnection: close\r\ncontent-length: {len(text)}\r\n\r\n"
            self.wfile.write((head + text).encode())


def elect(group, term, leader):
    role = "leader" if node == leader else "follower"
    for _ in range(1 + ("repeats-votes" in habits)):
        say(f"group {group} term {term}: " + ("leads" if node == leader else f"votes for {leader}"))
    trace(group=group, event="role", role=role, term=term)


def trace(**event):
    if "TRACED" in os.environ:
        with open(os.environ["WHITEWATER_RAFT_TRACE"], "a") as file:
            print(json.dumps(event | {"node": node}), file=file)


def shut_down(*_):
    raise KeyboardInterrupt


socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer.daemon_threads = True
socketserver.ThreadingTCPServer.request_queue_size = 64
threading.Thread(target=socketserver.ThreadingTCPServer((address, 8080), Handler).serve_forever, daemon=True).start()
if "noisy-shutdown" in habits:
    signal.signal(signal.SIGTERM, shut_down)
if "partial-groups" not in habits or node != 3:
    elect("m", 2, leader=1)
has_served.wait()
if "idle-group" in habits and node != 3 and life == 0:
    for index in range(1, 4 - node):
        trace(group="m", event="apply", index=index, term=2)
if {"second-group", "partial-groups", "idle-group"} & set(habits):
    elect("a", 2, leader=node if "TWO-LEADERS" in habits else 2)
if "younger-group" in habits:
    elect("z", 1, leader=1)
if "logs-caught-errors" in habits:
    say(CAUGHT)
    join_seed()
    say("trying the next seed")
if "leaves" in habits and node == 2 and life == 0:
    sys.exit(0)
while True:
    time.sleep(0.1)
