"""Asserts with the real SDK that its writes succeed. With the argument `exit`, it stops if one fails."""

import sys
import time
from pathlib import Path

from antithesis.assertions import always

while True:
    details = {}
    try:
        is_written = Path("probe").write_text("x") == 1
    except OSError as error:
        is_written, details = False, {"error": str(error)}
    always(is_written, "writes succeed", details)
    if not is_written and sys.argv[1] == "exit":
        sys.exit(details["error"])
    time.sleep(0.02)
