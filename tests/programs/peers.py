"""Sends heartbeats to all peers by some transport, and runs `flawed_store.py` beside that.

Arguments: the transport, all nodes' addresses, and the arguments of the store.
"""

import contextlib
import ctypes
import os
import runpy
import socket
import sys
import threading
import time
from pathlib import Path

transport, listed = sys.argv[1:3]
del sys.argv[1:3]
addresses, own, shared = listed.split(","), sys.argv[3], Path(sys.argv[4]).resolve()
shared.mkdir(exist_ok=True)
libc = ctypes.CDLL(None)
PR_SET_DUMPABLE, IO_URING_SETUP = 4, 425


def filters(pid):
    status = Path(f"/proc/{pid}/status").read_text()
    return status.split("Seccomp_filters:")[1].split()[0]


def where(address):
    """Returns the family and the address of a node's heartbeats."""
    if transport.endswith("unix"):
        return socket.AF_UNIX, f"../../shared/{address}"
    if transport == "ipv6":
        port = shared / f"port-{address}"
        return socket.AF_INET6, ("::1", int(port.read_text() or 0) if port.exists() else 0)
    return socket.AF_INET, (address, 7000)


def listen():
    family, address = where(own)
    server = socket.socket(family)
    server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    if family == socket.AF_UNIX:
        Path(address).unlink(missing_ok=True)
    server.bind(address)
    server.listen()
    if transport == "ipv6":
        (shared / f"port-{own}").write_text(str(server.getsockname()[1]))
    return server


def accept_all(server):
    while True:
        server.accept()[0].close()


def beat():
    # The clients begin after the first look for leaks.
    while transport == "late-unix" and not (shared / "writes").exists():
        time.sleep(0.01)
    while True:
        for peer in set(addresses) - {own}:
            family, address = where(peer)
            with contextlib.suppress(OSError), socket.socket(family) as connection:
                connection.settimeout(0.1)
                connection.connect(address)
        time.sleep(0.05)


if transport == "sudo":
    # Like sudo, this fails under the relay's filter, which the controller's first thread lacks.
    controller = Path(f"/proc/{os.getppid()}/stat").read_text().rsplit(")", 1)[1].split()[1]
    if filters("self") != filters(controller):
        sys.exit('sudo: The "no new privileges" flag is set')
if transport == "unreadable":
    libc.prctl(PR_SET_DUMPABLE, 0, 0, 0, 0)
if transport == "io_uring":
    libc.syscall(IO_URING_SETUP, 1, ctypes.create_string_buffer(120))
threading.Thread(target=accept_all, args=[listen()], daemon=True).start()
threading.Thread(target=beat, daemon=True).start()
runpy.run_path(str(Path(__file__).with_name("store.py")))
