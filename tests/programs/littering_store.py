"""Litters at each start, and then is store.py. The variable LITTER begins the names of its files."""

import os
import runpy
import tempfile
from pathlib import Path

mark = os.environ["LITTER"]
shared = Path("/tmp", mark)
assert Path(f"{shared}-input").read_text() == "theirs"
with open(f"{shared}-output", "a") as output:
    output.write(".")

tempfile.mkstemp(prefix=mark)
Path(tempfile.mkdtemp(prefix=mark, dir="/tmp"), "inner").write_text("litter")
Path(f"{shared}-{os.urandom(2).hex()}").write_text("litter")
# As a JVM unpacks a library.
libraries = f"{mark}-lib{os.path.basename(os.path.dirname(os.getcwd()))}-"
print("unpacked before:", len(list(Path("/tmp").glob(f"{libraries}*"))), flush=True)
Path("/tmp", f"{libraries}{os.urandom(8).hex()}.so").write_bytes(b"\x7fELF")

with open("wal", "ab") as wal:
    wal.write(b"entry")
    wal.flush()
    os.posix_fallocate(wal.fileno(), 0, 32 << 20)

runpy.run_path(os.path.join(os.path.dirname(__file__), "store.py"))
