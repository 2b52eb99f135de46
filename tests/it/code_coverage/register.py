"""A register beside the measured program. Usage: register.py IP PORT FOLDER DATA

It serves only once the program's counters are newer than its mark, so no fault comes before they are written.
"""

import os
import socketserver
import sys
import threading
import time
from pathlib import Path

ip, port, folder, data = sys.argv[1:]
state, lock = Path(folder, "state"), threading.Lock()
mark = Path(folder, "again" if state.exists() else "first")


def is_counted() -> bool:
    if os.environ["WRITES"] == "no":
        return mark.exists()
    files = Path(os.environ["WHITEWATER_COUNTERS"]).rglob("*")
    whole = [it for it in files if it.suffix in (".exec", ".json") or it.name.startswith("covcounters")]
    try:
        return any(it.stat().st_mtime >= mark.stat().st_mtime for it in whole)
    except FileNotFoundError:
        return False


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        for line in self.rfile:
            _, key, *value = line.decode().split()
            with lock:
                if value:
                    Path(data, "unsynced").write_text(value[0])
                    (state / "new").write_text(value[0])
                    (state / "new").replace(state / key)
                answer = (state / key).read_text() if (state / key).exists() else "nil"
            self.wfile.write(answer.encode() + b"\n")


while not is_counted():
    time.sleep(0.02)
state.mkdir(exist_ok=True)
socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer((ip, int(port)), Handler).serve_forever()
