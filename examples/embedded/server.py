"""Serves registers from an embedded storage engine, so that crash images can test its recovery.

Arguments: the engine and the node's address. The working directory is the data directory.
"""

import os
import socketserver
import sqlite3
import sys

# Values of this size split pages and fill the log, so that commits differ.
PADDING = " " * 1500


class Sqlite:
    def __init__(self, journal_mode: str, synchronous: str) -> None:
        self.connection = sqlite3.connect("db", isolation_level=None)
        self.connection.execute(f"PRAGMA synchronous = {synchronous}")
        self.connection.execute(f"PRAGMA journal_mode = {journal_mode}")
        self.connection.execute("PRAGMA wal_autocheckpoint = 20")
        self.connection.execute("CREATE TABLE IF NOT EXISTS registers (key TEXT PRIMARY KEY, value TEXT)")
        (problem,) = self.connection.execute("PRAGMA integrity_check").fetchone()
        if problem != "ok":
            sys.exit(f"fatal: {problem}")

    def get(self, key: str) -> str | None:
        row = self.connection.execute("SELECT value FROM registers WHERE key = ?", [key]).fetchone()
        return None if row is None else str(row[0])

    def put(self, key: str, value: str) -> None:
        self.connection.execute("REPLACE INTO registers VALUES (?, ?)", [key, value])


class Lmdb:
    def __init__(self) -> None:
        import lmdb  # The other engines work without it.

        self.environment = lmdb.open(".", map_size=1 << 26)
        # LMDB leaves the names of its files to the application.
        os.fsync(os.open(".", os.O_RDONLY))

    def get(self, key: str) -> str | None:
        with self.environment.begin() as transaction:
            value = transaction.get(key.encode())
        return None if value is None else bytes(value).decode()

    def put(self, key: str, value: str) -> None:
        with self.environment.begin(write=True) as transaction:
            transaction.put(key.encode(), value.encode())


def open_engine(name: str) -> Sqlite | Lmdb:
    if name == "lmdb":
        return Lmdb()
    _, journal_mode, synchronous = name.split("-")
    return Sqlite(journal_mode, synchronous)


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        match self.rfile.readline().decode().split():
            case ["GET", key]:
                answer = (engine.get(key) or "NOT_FOUND").rstrip()
            case ["SET", key, value]:
                engine.put(key, value + PADDING)
                answer = "OK"
            case _:
                return
        self.wfile.write(f"{answer}\n".encode())


engine = open_engine(sys.argv[1])
socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer.request_queue_size = 64
socketserver.TCPServer((sys.argv[2], 8000), Handler).serve_forever()
