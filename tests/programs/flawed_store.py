"""A key-value store with one flaw, or none. n1 leads, and the nodes share one directory.

Arguments: the flaw, the node's name and address, and the shared directory.
"""

import ctypes
import itertools
import json
import os
import signal
import sys
import threading
import time
import zlib
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

KEYS_MAX = 20
# The counts of writes during which n2 installs one snapshot again and again.
LOOP = range(20, 120)

flaw, name, address, shared = sys.argv[1:]
with open("starts", "a") as starts:
    life = starts.tell()
    starts.write(".")
is_member = name == "n1" or flaw != "never-joins"
data = Path(shared if is_member and flaw != "never-replicates" else "own").resolve()
data.mkdir(exist_ok=True)
lock = threading.Lock()
status_requests = itertools.count()
reads = itertools.count()
began = time.monotonic()


def load():
    if flaw == "steps-down":
        (data / "restarted").touch()
    if flaw in ("flickers", "serves-once"):
        (data / "probes").touch()
    if flaw.endswith("loses-all"):
        for file in data.iterdir():
            file.unlink()
    if flaw == "loads-few-keys":
        for file in sorted(data.glob("k*"))[KEYS_MAX:]:
            file.unlink()
    if flaw == "cannot-start" or (flaw == "crashes-once" and life == 1):
        raise IndexError(f"no entry {time.time_ns()}")
    if flaw == "crashes-elsewhere" and life == 1:
        raise IndexError(f"no entry {time.time_ns()}")
    if flaw == "loses-a-thread":
        thread = threading.Thread(target=lambda: [].pop())
        thread.start()
        thread.join()
    if flaw == "recovers":
        complain("http: panic serving n2: no leader\ngoroutine 6:\nmain.load()\n\t/src/store.go:8")
    if flaw == "races":
        print("WARNING: DATA RACE\n  main.load()\n      /src/store.go:8 +0x30", file=sys.stderr)


def has_identity():
    """Creates the node's identity at its first start. A correct node also mends an empty one."""
    file = Path("identity")
    if not file.exists() or (flaw != "keeps-empty-identity" and not file.read_text()):
        file.write_text(name)
    return file.read_text() == name


def commit():
    """Counts the writes. A flawed follower hears of them only with the next one."""
    count = (data / "writes").stat().st_size
    if flaw.startswith("repeats-a-snapshot") and name == "n2" and count in LOOP:
        complain("installed a snapshot")
        return count if flaw.endswith("-harmlessly") else LOOP.start - 1
    return 0 if flaw == "waits-for-a-write" and name != "n1" and count == writes_at_start else count


def journal():
    try:
        Path("journal").write_text("entry")
    except OSError as error:
        if flaw == "segfaults":
            ctypes.string_at(0)
        reason = "its index went back" if flaw == "panics" else error
        print(f"panic: cannot write the journal: {reason}", file=sys.stderr)
        os._exit(2)


def complain(message):
    print(message, file=sys.stdout if flaw.endswith("stdout") else sys.stderr, flush=True)


def status():
    is_loading = flaw == "loads-slowly" and life > 0 and next(status_requests) < 5
    if is_loading or not is_member:
        return {"role": "loading", "term": 0}
    return {"role": "leader" if name == "n1" else "follower", "term": 5, "commit": commit()}


def is_ready():
    """Once n1 has restarted, the others pass every fifth probe, or only the first."""
    if name == "n1" or not (data / "probes").exists():
        return True
    with open(data / "probes", "a") as probes:
        earlier = probes.tell()
        probes.write(".")
    return earlier % 5 == 0 if flaw == "flickers" else earlier == 0


def answer(path, value):
    if not is_sound:
        return 503, "no identity"
    if path == "/ready":
        return 200 if is_ready() else 503, ""
    if path == "/status":
        return 200, json.dumps(status())
    if path == "/digest":
        files = sorted(data.glob("k*"))
        return 200, str(zlib.crc32(b"".join(file.read_bytes() for file in files)))
    leader = "n2" if flaw == "steps-down" and (data / "restarted").exists() else "n1"
    if name != leader and flaw != "never-replicates" and not flaw.startswith("all-serve"):
        return 503, "not the leader"
    has_lease = flaw == "holds-a-lease" and time.monotonic() - began < 12
    if life > 0 and (has_lease or flaw == "all-serve-until-restart"):
        return 503, "not now"
    file = data / path[1:]
    if value is not None:
        if flaw == "takes-only-numbers" and not value.isdigit():
            return 503, "not a number"
        if flaw == "fills-up" and len(list(data.glob("k*"))) >= KEYS_MAX:
            return 503, "full"
        if flaw == "cuts-long-values":
            value = value[:10_000]
        journal()
        with open(data / "writes", "a") as writes:
            writes.write(".")
        if flaw.startswith("complains-on-"):
            complain(f"\x1b[31mcannot\x1b[0m store <b>entry</b> {time.time_ns()}\x1b[2J")
        elif flaw != "ignores-writes":
            (data / f"new-{name}").write_bytes(value)
            (data / f"new-{name}").rename(file)
        return 200, ""
    if flaw.startswith("stale-reads") and life == 0 and file.exists() and next(reads) % 5 == 4:
        return 404, "no such key"
    if flaw == "answers-no-reads" and life > 0:
        return 500, "cannot read"
    return (200, file.read_text()) if file.exists() else (404, "no such key")


class Handler(BaseHTTPRequestHandler):
    def do_GET(self, value=None):
        with lock:
            code, text = answer(self.path, value)
        # The clients' operations must overlap.
        time.sleep(0.01)
        self.send_response(code)
        self.send_header("content-length", len(text))
        self.end_headers()
        self.wfile.write(text.encode())

    def do_PUT(self):
        self.do_GET(self.rfile.read(int(self.headers["content-length"])))

    def log_message(self, *_):
        pass


is_sound = has_identity()
(data / "writes").touch()
writes_at_start = (data / "writes").stat().st_size
if life > 0 and name == "n1":
    load()
if flaw.startswith("complains-on-"):
    complain("cannot find a snapshot")
if flaw == "segfaults":
    signal.signal(signal.SIGTERM, lambda *_: ctypes.string_at(0))
if flaw == "never-stops":
    signal.signal(signal.SIGTERM, lambda *_: complain("stopping"))
if flaw == "spins" and name == "n2":
    threading.Thread(target=lambda: all(True for _ in itertools.count()), daemon=True).start()
ThreadingHTTPServer.request_queue_size = 64
ThreadingHTTPServer((address, 8080), Handler).serve_forever()
