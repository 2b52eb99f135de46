#!/usr/bin/env python3
"""A client of NATS' key-value store for Whitewater: JSON lines on standard input and output.

    client.py create ADDRESS READS N  makes the bucket on N nodes; READS: leader, or direct, by any replica
    client.py lead ADDRESS NODE       makes the node the bucket's leader (from 2.11 on)
    client.py register CAS            does the workloads register, with CAS: on or off, and set
"""

import asyncio
import contextlib
import json
import sys
import time

import nats
from nats.js.api import KeyValueConfig
from nats.js.errors import (
    APIError,
    KeyNotFoundError,
    KeyWrongLastSequenceError,
    NoStreamResponseError,
    NotFoundError,
)

BUCKET = "register"
# A bucket is a stream, and each put a message in it.
STREAM, SUBJECTS = f"KV_{BUCKET}", f"$KV.{BUCKET}"
# The NATS error code for a missing message, as opposed to a missing stream.
NO_MESSAGE = 10037
MOST_REPLICAS = 5


class Fail(Exception):
    """The operation did not and never will take effect."""


class Client:
    def __init__(self, opened):
        self.is_set = opened["workload"] == "set"
        # Clients spread over the nodes. Each stays with its own, which comes first, while it can connect.
        home = opened["client"] % len(opened["nodes"])
        self.nodes = opened["nodes"][home:] + opened["nodes"][:home]
        self.timeout_s = opened["timeout_ms"] / 1000
        self.connection = None

    async def connect(self):
        self.connection = await nats.connect(self.nodes[0]["address"], allow_reconnect=False)
        # This asks whether the bucket allows direct gets, which `get` then makes.
        self.jetstream = self.connection.jetstream(timeout=self.timeout_s)
        self.bucket = await self.jetstream.key_value(BUCKET)

    async def close(self):
        if self.connection:
            await self.connection.close()

    async def look(self, key):
        """The value under the key and its revision, which is 0 for none."""
        try:
            entry = await self.bucket.get(key)
            # A large value is a text.
            text = entry.value.decode()
            return int(text) if text.isdigit() else text, entry.revision
        except KeyNotFoundError as error:
            cause = error.__context__
            if isinstance(cause, NotFoundError) and cause.err_code not in (None, NO_MESSAGE):
                raise cause
            return None, 0

    async def elements(self, key):
        """Reads a set from the leader, one message per element."""
        found, last = [], 0
        while True:
            try:
                message = await self.jetstream.get_msg(STREAM, last + 1, f"{SUBJECTS}.{key}.*", next=True)
            except NotFoundError as error:
                if error.err_code != NO_MESSAGE:
                    raise
                return found
            found.append(int(message.subject.rsplit(".", 1)[1]))
            last = message.seq

    async def invoke(self, f, key, value):
        if f == "add":
            await self.bucket.put(f"{key}.{value}", b"")
            return None
        if f == "read" and self.is_set:
            return await self.elements(key)
        if f == "read":
            return (await self.look(key))[0]
        if f == "write":
            await self.bucket.put(key, str(value).encode())
            return None
        old, new = value
        found, revision = await self.look(key)
        if found != old:
            return False
        # Refused if the key has another revision by now.
        await self.bucket.update(key, str(new).encode(), last=revision)
        return True

    async def answer(self, f, key, value):
        if not (self.connection and self.connection.is_connected):
            try:
                await asyncio.wait_for(self.connect(), self.timeout_s / 2)
            except Exception as error:
                self.nodes.append(self.nodes.pop(0))
                await self.close()
                raise Fail(f"cannot connect: {error!r}")
        try:
            return await self.invoke(f, key, value)
        except (KeyWrongLastSequenceError, NoStreamResponseError) as error:
            # The key has changed since the read, or there is no leader to accept the update.
            raise Fail(repr(error))


async def create(address: str, reads: str, nodes: str = "3") -> None:
    connection = await nats.connect(address)
    config = KeyValueConfig(BUCKET, replicas=min(int(nodes), MOST_REPLICAS), direct=reads == "direct")
    limit = time.monotonic() + 40
    while True:
        try:
            await connection.jetstream().create_key_value(config)
            break
        except APIError:
            # The replicas are refused until the servers have heard of each other.
            if time.monotonic() > limit:
                raise
            await asyncio.sleep(0.1)
    await connection.close()


async def lead(address, node):
    connection = await nats.connect(address)
    request = json.dumps({"placement": {"preferred": node}}).encode()
    while True:
        # There is no answer during an election. The definition limits how long this may take.
        with contextlib.suppress(nats.errors.Error):
            if (await connection.jetstream(timeout=1).stream_info(STREAM)).cluster.leader == node:
                break
            await connection.request(f"$JS.API.STREAM.LEADER.STEPDOWN.{STREAM}", request)
        await asyncio.sleep(0.5)
    await connection.close()


async def register(cas):
    client = None
    while line := await asyncio.to_thread(sys.stdin.readline):
        asked = json.loads(line)
        if asked["type"] == "close":
            break
        answer = {"type": "ok", "id": asked["id"]}
        if asked["type"] == "open":
            if client:
                await client.close()
            client = Client(asked)
            answer["operations"] = ["add", "read", "write"] + ["cas"] * (cas == "on")
        else:
            answer["node"] = client.nodes[0]["name"]
            operation = client.answer(asked["f"], asked["key"], asked["value"])
            try:
                answer["value"] = await asyncio.wait_for(operation, client.timeout_s)
            except Fail as fail:
                answer.update(type="fail", error=str(fail))
            except Exception as error:
                # The request may have been sent, so it may take effect now or later.
                answer.update(type="info", error=repr(error))
        print(json.dumps(answer), flush=True)


if __name__ == "__main__":
    command, *arguments = sys.argv[1:]
    asyncio.run({"create": create, "lead": lead, "register": register}[command](*arguments))
