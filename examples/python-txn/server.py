#!/usr/bin/env python3
"""A small store with transactions over HTTP: the system under test of client.py and http.toml.

    POST /txn  [{"do": "read", "key": K}, {"do": "append" or "write", "key": K, "value": V}, …]
        200 {"results": [{"value": V}, …]}    one for each step
        409 {"error": "conflict"}             aborted, with no effect
    GET /status  200 {}

A transaction works on a snapshot of its keys, and commits if none of them has changed since. With
--isolation snapshot only the keys that it wrote are checked. That allows write skew, which is more
frequent the longer a commit takes (--work-ms).
"""

import argparse
import json
import os
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Store:
    """Keys and values, with a log for crash recovery."""

    def __init__(self, folder, isolation, work_ms):
        self.lock = threading.Lock()
        self.isolation, self.work_s = isolation, work_ms / 1000
        self.values, self.changed_at, self.commits = {}, {}, 0
        self.log = open(os.path.join(folder, "log.jsonl"), "ab+")
        self.log.seek(0)
        whole = 0
        for line in self.log:
            # A line torn by a crash was never acknowledged.
            if not line.endswith(b"\n"):
                break
            self.values.update(json.loads(line))
            whole += len(line)
        self.log.truncate(whole)

    def transact(self, steps):
        """Returns the result of each step, or None if the transaction aborted."""
        with self.lock:
            began = self.commits
            held = {step["key"]: self.values.get(step["key"]) for step in steps}
        results, written = [], {}
        for step in steps:
            key = step["key"]
            if step["do"] == "append":
                held[key] = written[key] = (held[key] or []) + [step["value"]]
            elif step["do"] == "write":
                held[key] = written[key] = step["value"]
            results.append({"value": held[key]})
        time.sleep(self.work_s)
        compared = written if self.isolation == "snapshot" else held
        with self.lock:
            if any(self.changed_at.get(key, 0) > began for key in compared):
                return None
            if written:
                self.log.write(json.dumps(written).encode() + b"\n")
                self.log.flush()
                os.fsync(self.log.fileno())
                self.commits += 1
                self.values.update(written)
                self.changed_at.update(dict.fromkeys(written, self.commits))
        return results


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    store = None

    def do_GET(self):
        self.answer(200, {})

    def do_POST(self):
        steps = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        results = self.store.transact(steps)
        if results is None:
            return self.answer(409, {"error": "conflict"})
        return self.answer(200, {"results": results})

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


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--listen", required=True, help="IP:PORT")
    parser.add_argument("--data", required=True, help="the folder of the log")
    parser.add_argument("--isolation", default="serializable", choices=["serializable", "snapshot"])
    parser.add_argument("--work-ms", default=0, type=int, help="how long each transaction works")
    args = parser.parse_args()
    Handler.store = Store(args.data, args.isolation, args.work_ms)
    host, port = args.listen.split(":")
    print(f"serving on {args.listen}", flush=True)
    Server((host, int(port)), Handler).serve_forever()


if __name__ == "__main__":
    main()
