"""Answers each line with a new id. Its argument is the address to listen on."""

import socketserver
import sys
import time


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        if self.rfile.readline():
            self.wfile.write(b"%d\n" % time.monotonic_ns())


socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer.request_queue_size = 64
socketserver.TCPServer((sys.argv[1], 8080), Handler).serve_forever()
