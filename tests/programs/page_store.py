"""A single-node key-value store in one file. A commit writes copies of a record, and then a header that counts records.

Arguments: the flaw and the node's address. The working directory is the data directory.
"""

import os
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

PAGE = 4096
COPIES = 3

flaw, address = sys.argv[1:]
file = os.open("db", os.O_RDWR | os.O_CREAT)
os.ftruncate(file, 10_000 * PAGE)
os.fsync(file)
os.fsync(os.open(".", os.O_RDONLY))

count, values = int.from_bytes(os.pread(file, 4, 0), "big"), {}
for number in range(COPIES, (count + 1) * COPIES):
    key, value = os.pread(file, PAGE, number * PAGE).rstrip(b"\0").decode().split()
    values[key] = value


def commit(key, value):
    global count
    count += 1
    for copy in range(COPIES):
        os.pwrite(file, f"{key} {value}".encode().ljust(PAGE, b"\0"), (count * COPIES + copy) * PAGE)
    if flaw != "no-barrier":
        os.fdatasync(file)
    os.pwrite(file, count.to_bytes(4, "big"), 0)
    os.fdatasync(file)
    values[key] = value


class Handler(BaseHTTPRequestHandler):
    def answer(self, status, text=""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def do_GET(self):
        value = values.get(self.path[1:])
        self.answer(*((404,) if value is None else (200, value)))

    def do_PUT(self):
        commit(self.path[1:], self.rfile.read(int(self.headers["Content-Length"])).decode())
        self.answer(200)

    def log_message(self, *_):
        pass


HTTPServer.request_queue_size = 64
HTTPServer((address, 8080), Handler).serve_forever()
