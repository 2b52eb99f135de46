"""Asserts with the real SDK that its writes succeed. With the argument `exit`, it stops if one fails."""

import sys
import time
from pathlib import Path

from antithesis.assertions import always

while True:
    try:
        is_written = Path("probe").write_text("x") == 1
    except OSError:
        is_written = False
    always(is_written, "writes succeed", {})
    if not is_written and sys.argv[1] == "exit":
        break
    time.sleep(0.02)
