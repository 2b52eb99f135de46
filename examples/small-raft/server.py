#!/usr/bin/env python3
"""A key-value server on raft.py that expects its peers on localhost. It speaks lines and RESP, or gRPC."""

import argparse
import asyncio
import contextlib
import json
import os
import random
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from raft import NAMES, Json, Node

ELECTION_S = 0.5


class Store(Node):
    """Keeps its state in the working directory. Reads go through the log, as writes do."""

    def __init__(self, name: str) -> None:
        self.journal = os.open("journal", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        os.fsync(os.open(".", os.O_RDONLY))
        disk: Json = {"log": [{"index": 0, "term": 0}]}
        for line in Path("journal").read_bytes().splitlines():
            # A crash may have torn a record, which was then never acknowledged.
            with contextlib.suppress(ValueError):
                disk["term"], disk["vote"], entry = json.loads(line)
                disk["log"][entry["index"] :] = [entry]
        super().__init__(name, disk, [], argparse.Namespace(level=0, bug=None))
        self.values: dict[str, str] = {}
        self.waiting: dict[tuple[int, int], asyncio.Future[str]] = {}
        self.leader, self.heard = "", time.monotonic()
        self.outboxes: dict[str, asyncio.Queue[Json]] = {peer: asyncio.Queue(8) for peer in self.peers}

    def sync(self) -> None:
        os.write(self.journal, b"\n" + json.dumps([self.term, self.vote, self.log[-1]]).encode())
        os.fsync(self.journal)

    def send(self, peer: str, kind: str, **fields: object) -> None:
        with contextlib.suppress(asyncio.QueueFull):
            self.outboxes[peer].put_nowait({"peer": self.name, "kind": kind, "term": self.term, **fields})

    def on_append(self, peer: str, previous: Json, entries: list[Json], commit: int) -> None:
        super().on_append(peer, previous, entries, commit)
        self.leader, self.heard = peer, time.monotonic()

    def commit(self, index: int) -> None:
        for entry in self.log[self.committed + 1 : index + 1]:
            match entry["hash"].split():
                case ["SET", key, value]:
                    self.values[key], answer = value, "OK"
                case words:
                    answer = self.values.get(words[-1], "NOT_FOUND")
            if waiter := self.waiting.pop((entry["index"], entry["term"]), None):
                waiter.set_result(answer)
        super().commit(index)

    async def execute(self, command: str) -> str:
        if command.startswith("STATUS"):
            return f"{self.role} in term {self.term}"
        if self.role != "leader":
            return f"ERR not the leader, try {self.leader}"
        waiter = self.waiting[len(self.log), self.term] = asyncio.Future()
        self.propose(command)
        await asyncio.wait([waiter], timeout=ELECTION_S)
        return waiter.result() if waiter.done() else "ERR not committed in time"

    async def tick(self) -> None:
        patience_s = ELECTION_S * random.uniform(1, 2)
        while True:
            await asyncio.sleep(ELECTION_S * random.uniform(0.1, 0.2))
            if self.role == "leader":
                self.heard = time.monotonic()
                self.propose("HEARTBEAT")
            elif time.monotonic() - self.heard > patience_s:
                self.heard, patience_s = time.monotonic(), ELECTION_S * random.uniform(1, 2)
                self.time_out()

    async def talk(self, peer: str, host: str, port: str) -> None:
        while True:
            with contextlib.suppress(OSError, asyncio.TimeoutError):
                _, writer = await asyncio.wait_for(asyncio.open_connection(host, port), ELECTION_S)
                with contextlib.closing(writer):
                    while True:
                        writer.write(json.dumps(await self.outboxes[peer].get()).encode() + b"\n")
                        await writer.drain()
            await asyncio.sleep(ELECTION_S / 10)

    async def hear(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError):
            while True:
                self.receive(json.loads(await reader.readuntil()))

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError):
            while line := (await reader.readuntil()).decode().strip():
                if line.startswith("*"):
                    parts = [(await reader.readuntil()).decode().strip() for _ in range(2 * int(line[1:]))]
                    text = await self.execute(" ".join(parts[1::2]))
                    answer = "$-1" if text == "NOT_FOUND" else ("-" if text.startswith("ERR") else "+") + text
                else:
                    answer = await self.execute(line)
                writer.write(answer.encode() + b"\r\n")


def serve_grpc(store: Store, port: int) -> Any:
    """Needs `pip install grpcio-tools grpcio-reflection`."""
    import grpc
    from grpc_reflection.v1alpha.reflection import enable_server_reflection

    loop, (messages, services) = asyncio.get_running_loop(), grpc.protos_and_services("kv.proto")

    def method(verb: str) -> Any:
        def call(request: Any, context: Any) -> Any:
            executed = store.execute(f"{verb} {request.key} {request.value}")
            text = asyncio.run_coroutine_threadsafe(executed, loop).result()
            if text.startswith("ERR"):
                context.abort(grpc.StatusCode["FAILED_PRECONDITION" if "leader" in text else "ABORTED"], text)
            return messages.Reply() if text == "NOT_FOUND" else messages.Reply(found=True, value=text)

        return call

    server = grpc.server(ThreadPoolExecutor(32))
    methods = argparse.Namespace(Get=method("GET"), Put=method("SET"), Status=method("STATUS"))
    services.add_StoreServicer_to_server(methods, server)
    enable_server_reflection(["small.Store"], server)
    server.add_insecure_port(f"127.0.0.1:{port}")
    server.start()
    return server


async def main(options: argparse.Namespace) -> None:
    addresses = {name: peer.split(":") for name, peer in zip(NAMES, options.peers.split(","), strict=True)}
    store = Store(f"n{options.id}")
    servers = [await asyncio.start_server(store.hear, "127.0.0.1", addresses[store.name][1], limit=1 << 26)]
    if options.grpc:
        servers.append(serve_grpc(store, options.port))
    else:
        servers.append(await asyncio.start_server(store.serve, "127.0.0.1", options.port))
    await asyncio.gather(store.tick(), *(store.talk(peer, *addresses[peer]) for peer in store.peers))


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--id", type=int, required=True, help="1, 2 or 3")
    parser.add_argument("--port", type=int, required=True, help="where clients are served")
    parser.add_argument("--peers", required=True, help="the addresses of all three nodes, separated by commas")
    parser.add_argument("--grpc", action="store_true", help="serve kv.proto instead of lines and RESP")
    asyncio.run(main(parser.parse_args()))
