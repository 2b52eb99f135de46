#!/usr/bin/env python3
"""Administrative commands for the bucket of client.py.

admin.py transfer ADDRESS NODE    asks the leader once to hand over, from 2.11 on to this node
admin.py snapshot ADDRESS         makes every connected replica compact its Raft log
"""

import asyncio
import json
import os
import sys

import nats
from client import STREAM, SUBJECTS

BAD_REQUEST = 10003
# A replica takes a snapshot once it has applied more than 8 MiB of its log.
BALLAST_MESSAGES, BALLAST_BYTES = 18, 512 * 1024


async def transfer(address: str, node: str) -> None:
    connection = await nats.connect(address, allow_reconnect=False)
    # Servers before 2.11 refuse a request with a body, and choose the successor themselves.
    for body in (json.dumps({"placement": {"preferred": node}}).encode(), b""):
        answer = await connection.request(f"$JS.API.STREAM.LEADER.STEPDOWN.{STREAM}", body, timeout=3)
        error = json.loads(answer.data).get("error", {})
        if error.get("err_code") != BAD_REQUEST:
            break
    await connection.close()
    if error:
        sys.exit(error["description"])


async def snapshot(address: str) -> None:
    connection = await nats.connect(address, allow_reconnect=False)
    jetstream = connection.jetstream()
    # Random, since the log is compressed. The bucket keeps only a key's last value, which is empty.
    for size in [BALLAST_BYTES] * BALLAST_MESSAGES + [0]:
        await jetstream.publish(f"{SUBJECTS}.ballast", os.urandom(size))
    await connection.close()


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["transfer", address, node]:
            asyncio.run(transfer(address, node))
        case ["snapshot", address]:
            asyncio.run(snapshot(address))
        case _:
            sys.exit(__doc__)
