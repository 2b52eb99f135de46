"""Litters at each start, and then is store.py. The variable LITTER begins the names of its files in /tmp."""

import os
import runpy
import socket
import sys
import tempfile
from pathlib import Path

mark = os.environ["LITTER"]
shared = Path("/tmp", mark)
assert Path(f"{shared}-input").read_text() == "theirs"
with open(f"{shared}-output", "a") as output:
    output.write(".")

if sys.argv[-1].startswith("-Djava.io.tmpdir="):
    tempfile.tempdir = sys.argv.pop().partition("=")[2]
own = Path(tempfile.gettempdir())
Path("tmpdir").write_text(str(own))
if "WHITEWATER_TEMPORARY" not in os.environ:
    read_only = Path(tempfile.mkdtemp(prefix=mark))
    (read_only / "inner").write_text("litter")
    (read_only / "link").symlink_to(f"{shared}-folder")
    read_only.chmod(0o500)
    socket.socket(socket.AF_UNIX).bind(f"{os.environ['TMPDIR']}/{os.urandom(25).hex()}")
    # As a JVM unpacks a library.
    print("unpacked before:", len(list(own.glob("*.so"))), "kept:", (own / "state").exists(), flush=True)
    (own / f"lib{os.urandom(8).hex()}.so").write_bytes(b"\x7fELF")
(own / "state").touch()

with open("wal", "ab") as wal:
    wal.write(b"entry")
    wal.flush()
    os.posix_fallocate(wal.fileno(), 0, 32 << 20)

runpy.run_path(os.path.join(os.path.dirname(__file__), "store.py"))
