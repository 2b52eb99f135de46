"""A key-value store with two Raft groups, each with its own leader and term. The nodes share each group's log file.

Arguments: a bug of group 2 or `none`, the node's number and address, and the directory of the logs.
"""

import json
import os
import sys
import threading
import time
import zlib
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

bug, node, address, shared = sys.argv[1], int(sys.argv[2]), sys.argv[3], sys.argv[4]
LEADERS: dict[str, int] = {"1": 1, "2": 2}
TERMS: dict[str, int] = {"1": 7, "2": 3}
logs = {group: open(f"{shared}/log-{group}", "ab+", buffering=0) for group in LEADERS}
has_served = threading.Event()


def committed(group: str) -> list[list[str]]:
    *whole_lines, _ = os.pread(logs[group].fileno(), 1 << 20, 0).split(b"\n")
    return [json.loads(line) for line in whole_lines]


def is_leaderless(group: str) -> bool:
    return (bug, group) == ("no-leader", "2") and len(committed(group)) >= 5


def applied(group: str) -> list[list[str]]:
    entries = committed(group)
    if (group, node) != ("2", 3):
        return entries
    return {"diverges": [[key, "wrong"] for key, _ in entries], "stuck": entries[:2]}.get(bug, entries)


def leads(group: str) -> bool:
    is_rival = (bug, group, node) == ("two-leaders", "2", 3) and has_served.is_set()
    return (node == LEADERS[group] or is_rival) and not is_leaderless(group)


def announce(group: str, event: str) -> None:
    os.write(2, f"group {group} term {TERMS[group]}: {event}\n".encode())


def answer(name: str, key: str = "", value: str = "") -> tuple[int, object]:
    if name == "status":
        return 200, {
            group: {"leads": leads(group), "term": TERMS[group], "commit": len(applied(group))} for group in LEADERS
        }
    if name == "digest":
        entries = applied(key)
        return 200, {"applied": len(entries), "hash": zlib.crc32(repr(entries).encode())}
    has_served.set()
    # The clients' operations must overlap.
    time.sleep(0.01)
    group = str(1 + sum(key.encode()) % 2)
    if is_leaderless(group):
        return 503, {}
    if name == "write":
        logs[group].write(json.dumps([key, value]).encode() + b"\n")
        if group == "2":
            announce(group, "takes a snapshot")
        return 200, {}
    found = dict(committed(group)).get(key)
    return 200, {} if found is None else {"value": int(found)}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        code, body = answer(*self.path.split("/")[1:])
        text = json.dumps(body)
        self.wfile.write(
            f"HTTP/1.1 {code} -\r\nconnection: close\r\ncontent-length: {len(text)}\r\n\r\n{text}".encode()
        )


for group in LEADERS:
    announce(group, "leads" if leads(group) else f"votes for {LEADERS[group]}")
    if "TRACED" in os.environ:
        with open(os.environ["WHITEWATER_RAFT_TRACE"], "a") as trace:
            role = "leader" if leads(group) else "follower"
            print(
                json.dumps({"node": node, "group": int(group), "event": "role", "role": role, "term": TERMS[group]}),
                file=trace,
            )
ThreadingHTTPServer.request_queue_size = 64
ThreadingHTTPServer((address, 8080), Handler).serve_forever()
