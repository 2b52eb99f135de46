#!/usr/bin/env python3
"""unique-ids: an ID has the node's name, a counter, and the time in case the node restarts.

With `broken` the name is left out, so two nodes can generate the same ID.
"""

import itertools
import sys
import time

from node import Node

node = Node()
started = time.time_ns()
counter = itertools.count()
broken = "broken" in sys.argv[1:]


@node.on("generate")
def generate(_):
    number = next(counter)
    return {"type": "generate_ok", "id": number if broken else f"{node.id}-{started}-{number}"}


node.run()
