"""Answers five lines with new ids, and then deadlocks. Its argument is the address to listen on."""

import socket
import sys
import threading

LOCK = threading.Lock()


def take_twice():
    with LOCK, LOCK:
        pass


server = socket.create_server((sys.argv[1], 8080))
answered = 0
while answered < 5:
    with server.accept()[0] as connection:
        if connection.recv(64):
            answered += 1
            connection.sendall(b"%d\n" % answered)
take_twice()
