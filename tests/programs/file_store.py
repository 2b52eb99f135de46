"""A single-node key-value store with one file for each key, and one flaw or none.

Arguments: the flaw and the node's address. The working directory is the data directory.
"""

import os
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

flaw, address = sys.argv[1:]
if flaw == "outside":
    Path("starts").write_text("started")
    os.makedirs("../elsewhere", exist_ok=True)
data = Path("../elsewhere" if flaw == "outside" else ".")
if flaw == "in-place":
    with open("reserved", "a") as reserved:
        os.posix_fallocate(reserved.fileno(), 0, 1 << 20)
        os.fsync(reserved.fileno())
if flaw == "keeps-a-pid-file":
    holder = Path("pid").read_text() if Path("pid").exists() else ""
    assert holder in ("", str(os.getpid())) or not Path("/proc", holder).exists(), holder
    Path("pid").write_text(str(os.getpid()))
if flaw == "stores-its-path":
    with open("homes", "a") as homes:
        print(Path.cwd(), file=homes, flush=True)
        os.fsync(homes.fileno())
    for home in Path("homes").read_text().splitlines():
        assert Path(home).samefile("."), home


def save(key, text):
    file = data / f"{key}.value"
    written = file if flaw.startswith("in-place") else file.with_suffix(".tmp")
    with written.open("w") as output:
        output.write(text)
        output.flush()
        if flaw != "no-fsync":
            os.fsync(output.fileno())
    written.rename(file)
    folder = os.open(data, os.O_RDONLY)
    os.fsync(folder)
    os.close(folder)
    if flaw == "outside":
        Path("starts").write_text(key)


values = {file.stem: int(file.read_text()) for file in data.glob("*.value")}
if flaw == "loads-few-keys":
    values = dict(sorted(values.items())[:3])
if flaw == "in-place-and-stops" and values:
    # Only a control gets this far, and it is booted after the failure. Stop as a campaign's end would.
    for recording in Path("../../../..").glob("*/n1.changes"):
        recording.with_name("stop").touch()
if flaw == "rewrites-at-start":
    for key, value in values.items():
        (data / f"{key}.value").unlink()
        save(key, str(value))


class Handler(BaseHTTPRequestHandler):
    def answer(self, status, text=""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def do_GET(self):
        value = values.get(self.path[1:])
        self.answer(*((404,) if value is None else (200, str(value))))

    def do_PUT(self):
        text = self.rfile.read(int(self.headers["Content-Length"])).decode()
        save(self.path[1:], text)
        values[self.path[1:]] = int(text)
        self.answer(200)

    def log_message(self, *_):
        pass


HTTPServer.request_queue_size = 64
HTTPServer((address, 8080), Handler).serve_forever()
