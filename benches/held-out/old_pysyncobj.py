"""Gives PySyncObj before 0.3.8 the accessors and hooks that the example uses. `build` has Python load it first."""

import sys
from collections.abc import Callable
from operator import attrgetter
from types import SimpleNamespace
from typing import Any

import pysyncobj.node
from pysyncobj import SyncObj


def add_transport() -> None:
    """0.3.4 sends through its nodes, and knows them only by their addresses."""
    node, start = pysyncobj.node.Node, SyncObj.__init__
    base = type("TCPTransport", (), {"send": staticmethod(node.send)})
    modules: dict[str, Any] = sys.modules
    modules["pysyncobj.transport"] = SimpleNamespace(TCPTransport=base)

    def start_with_transport(self: Any, *args: Any, **options: Any) -> None:
        transport = options.pop("transportClass")()
        node.send = lambda peer, message: transport.send(peer, message)
        start(self, *args, **options)

    SyncObj.__init__ = start_with_transport
    node.id = property(node.getAddress)
    SyncObj.selfNode = property(lambda self: Address(self._getSelfNodeAddr()))
    SyncObj.otherNodes = property(lambda self: {Address(peer.id) for peer in getattr(self, "_SyncObj__nodes", ())})


class Address(str):
    id = property(str)


def add_tick_callbacks() -> None:
    callbacks: list[Callable[[], None]] = []
    tick = SyncObj._onTick

    def tick_and_call(self: Any, wait: float = 0.0) -> None:
        tick(self, wait)
        for callback in callbacks:
            callback()

    SyncObj._onTick = tick_and_call
    SyncObj.addOnTickCallback = staticmethod(callbacks.append)


for name in ("raftLastApplied", "raftCurrentTerm", "conf", "selfNode", "otherNodes"):
    setattr(SyncObj, name, property(attrgetter(f"_SyncObj__{name}")))
if not hasattr(pysyncobj.node, "TCPNode"):
    add_transport()
if not hasattr(SyncObj, "addOnTickCallback"):
    add_tick_callbacks()
