"""Writes simulated operations in each format that `whitewater check` reads, for the suite `shapes`."""

import itertools
import json
import random
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any

import raft_trace
from shape_systems import CLIENTS, Call, World

TICK_NS = 1_000_000
START = datetime(2026, 5, 4, 10, tzinfo=UTC)


@dataclass(frozen=True, slots=True)
class Event:
    time_ns: int
    client: int
    is_end: bool
    call: Call

    @property
    def type(self) -> str:
        return "invoke" if not self.is_end else "info" if self.call.is_unknown else "ok"

    @property
    def value(self) -> Any:
        return self.call.result if self.type == "ok" else self.call.argument

    @property
    def stamp(self) -> str:
        return (START + timedelta(microseconds=self.time_ns // 1_000)).strftime("%Y-%m-%dT%H:%M:%S.%fZ")

    def fields(self, names: str = "process type f key value") -> dict[str, Any]:
        return dict(zip(names.split(), (self.client, self.type, self.call.f, self.call.key, self.value), strict=True))


Format = Callable[[list[Event]], Iterable[str]]


def events(calls: Iterable[Call]) -> list[Event]:
    """Gives each call an interval around its turn. The clients take turns, and about half of them are busy."""
    chance, clients, timeline = random.Random(2), list(range(CLIENTS)), []
    for turn, call in enumerate(calls, CLIENTS):
        for is_end in (False, True) if call.f else ():
            # No two events share a microsecond, which is all that the loggers show.
            offset_us = chance.randrange(1, 240) * 2 * CLIENTS
            time_us = turn * TICK_NS // 1_000 + (offset_us if is_end else -offset_us) + turn % CLIENTS * 2 + is_end
            timeline.append(Event(time_us * 1_000, clients[turn % CLIENTS], is_end, call))
        clients[turn % CLIENTS] += CLIENTS * call.is_unknown
    return sorted(timeline, key=lambda event: event.time_ns)


compact = json.JSONEncoder(separators=(",", ":")).encode


def pairs(fields: dict[str, Any]) -> str:
    return " ".join(f"{name}={value}" for name, value in fields.items() if value is not None)


def standard(timeline: list[Event]) -> Iterator[str]:
    for index, event in enumerate(timeline):
        fields = {"index": index, "time": event.time_ns} | event.fields()
        if event.call.key is None:
            del fields["key"]
        if event.is_end and event.call.position:
            fields["position"] = event.call.position
        yield compact(fields)


def keyed(event: Event) -> str:
    """Returns the key and the value as an EDN tuple."""
    return f"[{compact(event.call.key)} {compact(event.value).replace('null', 'nil')}]"


def edn(timeline: list[Event]) -> Iterator[str]:
    for index, it in enumerate(timeline):
        head = f":index {index}, :time {it.time_ns}, :process {it.client}"
        yield f"{{{head}, :type :{it.type}, :f :{it.call.f}, :value {keyed(it)}}}"


def jepsen_log(timeline: list[Event]) -> Iterator[str]:
    return (f"INFO  jepsen.util - {it.client}\t:{it.type}\t:{it.call.f}\t{keyed(it)}" for it in timeline)


def elle_json(timeline: list[Event]) -> Iterator[str]:
    yield "[" + ",\n".join(standard(timeline)) + "]"


def mapped(timeline: list[Event]) -> Iterator[str]:
    for it in timeline:
        kind = "return" if it.is_end else "call"
        yield compact(it.fields("worker event op k value") | {"event": kind, "ts": it.time_ns})


def intervals(timeline: list[Event]) -> Iterator[tuple[int, Event]]:
    """Yields each completion with the time of its invocation."""
    began: dict[int, int] = {}
    for event in timeline:
        if event.is_end:
            yield began[event.client], event
        began[event.client] = event.time_ns


def records(timeline: list[Event]) -> Iterator[str]:
    for call_ns, it in intervals(timeline):
        request = {"Op": it.call.f, "Key": it.call.key, "Value": it.call.argument}
        times = {"Call": call_ns, "Return": it.time_ns}
        yield compact({"ClientId": it.client, "Input": request, "Output": {"Value": it.call.result}} | times)


def csv(timeline: list[Event]) -> Iterator[str]:
    yield "client,op,key,value,start,end"
    for call_ns, it in intervals(timeline):
        yield f"{it.client},{it.call.f},{it.call.key},{it.call.argument or it.call.result},{call_ns},{it.time_ns}"


def shuffled_csv(timeline: list[Event]) -> list[str]:
    header, *rows = csv(timeline)
    random.Random(3).shuffle(rows)
    return [header, *rows]


def json_logger(timeline: list[Event]) -> Iterator[str]:
    return (compact({"time": it.stamp, "level": "INFO", "msg": "op"} | it.fields()) for it in timeline)


def text_logger(timeline: list[Event]) -> Iterator[str]:
    return (f"{it.stamp} INFO client: {compact(it.fields())}" for it in timeline)


def logfmt(timeline: list[Event]) -> Iterator[str]:
    return (f"time={it.stamp} level=INFO msg=op {pairs(it.fields())}" for it in timeline)


def noisy_logger(timeline: list[Event]) -> Iterator[str]:
    for event, line in zip(timeline, logfmt(timeline), strict=True):
        yield line
        yield f"time={event.stamp} level=DEBUG msg=flushed segment={event.call.argument or event.call.result}"


def docker(timeline: list[Event]) -> Iterator[str]:
    for event, line in zip(timeline, logfmt(timeline), strict=True):
        yield compact({"log": line + "\n", "stream": "stderr", "time": event.stamp})


def joined(timeline: list[Event]) -> Iterator[str]:
    """The logs of the clients, one after another."""
    return logfmt(sorted(timeline, key=lambda event: event.client))


FORMATS: dict[str, Format] = {
    write.__name__.replace("_", "-"): write
    for write in (
        *(edn, jepsen_log, elle_json, mapped, records, csv, shuffled_csv),
        *(json_logger, text_logger, logfmt, noisy_logger, docker, joined),
    )
}


def trace(world: World, is_logged: bool) -> Iterator[str]:
    """Yields a Raft trace with two events for each operation of the world, like a history."""
    counts: Counter[str] = Counter()
    hashes: dict[int, str] = {}

    def named(fields: dict[str, Any]) -> dict[str, Any]:
        if "hash" in fields:
            fields["hash"] = hashes.setdefault(fields["hash"], world.fresh())
        return fields

    for tick, (node, event) in enumerate(itertools.islice(raft_trace.events(world.size), 2 * world.size)):
        counts[node] += 1
        line = compact(json.loads(f'{{"node":"{node}","seq":{counts[node]},"event":{event}}}', object_hook=named))
        yield f"{Event(tick * TICK_NS, 0, False, Call('')).stamp} INFO raft: {line}" if is_logged else line
