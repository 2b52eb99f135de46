"""Simulated systems for the suite `shapes`. Each yields its operations in the order in which they take effect."""

import heapq
import itertools
import random
import uuid
from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

WORDS = "alder birch cedar elm fir hazel larch maple oak pine rowan spruce teak walnut willow yew".split()
CLIENTS = 10
# A system that has to be read as a whole is read this often, so that the file grows linearly.
WHOLE_READS = 10
OPERATIONS_PER_KEY = 100


@dataclass(frozen=True, slots=True)
class Call:
    f: str
    argument: Any = None
    result: Any = None
    key: str | None = None
    is_unknown: bool = False
    position: int | None = None


# Nothing that is yielded before this overlaps with anything after it.
PAUSE = [Call("")] * CLIENTS


class World:
    """The clock, the values and the bug of one simulation."""

    def __init__(self, size: int, values: str, bugs: int) -> None:
        self.size, self.values, self.chance = size, values, random.Random(1)
        self.now, self.count = 0, 0
        self.bugs = deque(size * 9 // 10 * (bug + 1) // bugs for bug in range(bugs))

    def ticks(self) -> Iterator[int]:
        for self.now in range(self.size):  # noqa: B020
            yield self.now

    def fresh(self) -> str:
        """Returns a value that it has not returned before."""
        self.count += 1
        if self.values == "uuids":
            return str(uuid.UUID(int=self.chance.getrandbits(128), version=4))
        return "-".join(WORDS[int(digit, 16)] for digit in f"{self.count:x}")

    def flips(self, share: float = 0.5) -> bool:
        return self.chance.random() < share

    def errs(self) -> bool:
        """Returns whether a bug is due, which the caller must then show."""
        is_due = bool(self.bugs) and self.bugs[0] <= self.now
        if is_due:
            self.bugs.popleft()
        return is_due

    def reads_whole(self) -> bool:
        return (self.now + 1) % (self.size // WHOLE_READS) == 0

    def key(self) -> str:
        """Returns a key that is retired after a while."""
        return f"k{self.now // OPERATIONS_PER_KEY}"


System = Callable[[World], Iterator[Call]]


def registers(world: World, names: str = "read write", keys: int = 1) -> Iterator[Call]:
    read, write, *cas = names.split()
    past: dict[str, list[str]] = {}
    for _ in world.ticks():
        key = f"k{world.chance.randrange(keys)}"
        values = past.setdefault(key, [])
        if values and world.flips():
            yield Call(read, None, values[-15 if len(values) > 15 and world.errs() else -1], key)
            continue
        values.append(world.fresh())
        if cas and len(values) > 1 and world.flips():
            yield Call(cas[0], values[-2:], True, key)
        else:
            yield Call(write, values[-1], None, key)


def few_values(world: World) -> Iterator[Call]:
    """A register with five values, and a tenth of the outcomes unknown."""
    values = [world.fresh() for _ in range(5)]
    held = None
    for _ in world.ticks():
        new, is_unknown = world.chance.choice(values), world.flips(0.1)
        if held and world.flips():
            yield Call("read", None, world.fresh() if world.errs() else held)
            continue
        call = Call("cas", [held, new], True) if held and world.flips(0.4) else Call("write", new)
        yield Call(call.f, call.argument, call.result, is_unknown=is_unknown)
        held = held if is_unknown and world.flips() else new


def positions(world: World) -> Iterator[Call]:
    for now in world.ticks():
        yield Call("write", world.fresh(), None, world.key(), position=1 if world.errs() else now + 1)


def versions(world: World) -> Iterator[Call]:
    past: list[list[int | str]] = []
    for now in world.ticks():
        if past and world.flips():
            yield Call("read", None, past[-20 if world.errs() else -1])
        else:
            past.append([now + 1, value := world.fresh()])
            yield Call("write", value, now + 1)


def transactions(world: World, count: int, names: str = "read write") -> Iterator[Call]:
    """Each transaction reads one of `count` registers and writes another."""
    read, write = names.split()
    past: list[list[str | None]] = [[None] for _ in range(count)]
    for _ in world.ticks():
        source, target = world.chance.sample(range(count), 2)
        found = past[source][1 if len(past[source]) > 8 and world.errs() else -1]
        past[target].append(value := world.fresh())
        update = [write, target, value]
        yield Call("txn", [[read, source, None], update], [[read, source, found], update])


def lists(world: World, in_transactions: bool = False) -> Iterator[Call]:
    held: dict[str, list[str]] = {}
    for _ in world.ticks():
        key = world.key()
        elements = held.setdefault(key, [])
        if world.flips(0.1):
            found = elements[:1] if len(elements) > 30 and world.errs() else elements[:]
            step = Call("txn", [["r", key, None]], [["r", key, found]])
            yield step if in_transactions else Call("read", None, found, key)
        else:
            elements.append(value := world.fresh())
            step = Call("txn", [["append", key, value]], [["append", key, value]])
            yield step if in_transactions else Call("append", value, None, key)


def wide_transactions(world: World) -> Iterator[Call]:
    """One transaction appends to every list, and another reads them all."""
    appends = [["append", key, world.fresh()] for key in world.ticks()]
    is_torn = world.errs()
    found = [["r", key, [] if is_torn and key % 2 else [value]] for key, (*_, value) in enumerate(appends)]
    yield Call("txn", appends, appends)
    yield Call("txn", [["r", key, None] for key in range(world.size)], found)


def scans(world: World) -> Iterator[Call]:
    groups: dict[str, dict[str, str]] = {}
    for now in world.ticks():
        prefix = f"{world.key()}-"
        held = groups.setdefault(prefix, {})
        if world.flips(0.2):
            is_stale = now % OPERATIONS_PER_KEY > 30 and world.errs()
            yield Call("scan", {"prefix": prefix}, [] if is_stale else sorted(held.items()))
        else:
            held[key := prefix + world.chance.choice("abcd")] = world.fresh()
            yield Call("put", held[key], None, key)


def elements(world: World, add: str = "add") -> Iterator[Call]:
    held: list[str] = []
    for now in world.ticks():
        if world.reads_whole():
            held = held[::2] if now + 1 == world.size and world.errs() else held
            yield Call("read", None, held[:])
        else:
            held.append(world.fresh())
            yield Call(add, held[-1])
    yield from PAUSE
    yield Call("read", None, held)


def container(world: World, kind: str) -> Iterator[Call]:
    put, take = ("enqueue", "dequeue") if kind == "queue" else ("push", "pop")
    held: list[tuple[int, int | str]] = []
    taken = None
    for now in world.ticks():
        if len(held) < 40 or len(held) < 100 and world.flips():
            rank = {"queue": now, "stack": -now}.get(kind, world.chance.getrandbits(48))
            value = rank if kind == "priority" else world.fresh()
            heapq.heappush(held, (rank, value))
            yield Call(put, value)
        elif world.errs():
            # It delivers a value again, and loses the one that was due.
            heapq.heappop(held)
            yield Call(take, None, taken)
        else:
            yield Call(take, None, taken := heapq.heappop(held)[1])
    yield from (Call(take, None, value) for _, value in sorted(held))
    yield from PAUSE
    yield Call(take)


def counter(world: World) -> Iterator[Call]:
    total = 0
    for _ in world.ticks():
        if world.flips():
            yield Call("read", None, total // 2 if world.errs() else total)
        else:
            total += 1
            yield Call("add", 1)
    yield from PAUSE
    yield Call("read", None, total)


def final_counter(world: World) -> Iterator[Call]:
    yield from (Call("add", 1) for _ in world.ticks())
    yield from PAUSE
    yield Call("read", None, world.size - world.errs())


def lock(world: World, has_tokens: bool = False) -> Iterator[Call]:
    for now in itertools.islice(world.ticks(), 0, None, 2):
        owner = world.fresh()
        yield Call("acquire", owner, now + 1 if has_tokens else None)
        if world.errs():
            yield from PAUSE
            yield Call("acquire", intruder := world.fresh(), now + 2 if has_tokens else None)
            yield from PAUSE
            yield Call("release", intruder)
        yield Call("release", owner)


def bank(world: World, count: int, has_few_reads: bool = False) -> Iterator[Call]:
    names = [world.fresh() for _ in range(count)]
    balances = dict.fromkeys(names, 1_000)
    yield Call("read", None, dict(balances))
    yield from PAUSE
    for _ in world.ticks():
        source, target = world.chance.sample(names, 2)
        if world.reads_whole() if has_few_reads else world.flips(0.2):
            yield Call("read", None, balances | {source: balances[source] + world.errs()})
        elif amount := min(balances[source], world.chance.randint(1, 5)):
            balances[source] -= amount
            balances[target] += amount
            yield Call("transfer", {"from": source, "to": target, "amount": amount})


def elections(world: World) -> Iterator[Call]:
    state: dict[str, Any] = {}
    for now in world.ticks():
        if now % 100 == 0:
            state = {"leader": world.fresh(), "term": now + 1}
            yield Call("campaign", state["leader"], state)
        else:
            yield Call("leader", None, state | {"leader": world.fresh()} if world.errs() else state)


def ids(world: World) -> Iterator[Call]:
    last = None
    for _ in world.ticks():
        yield Call("generate", None, last := last if world.errs() else world.fresh())


def echoes(world: World) -> Iterator[Call]:
    for _ in world.ticks():
        yield Call("echo", value := world.fresh(), world.fresh() if world.errs() else value)


def log(world: World, is_watched: bool) -> Iterator[Call]:
    """Every twentieth operation fetches the entries since the last such one."""
    entries: list[list[Any]] = []
    for now in world.ticks():
        if now % 20 < 19:
            entries.append(entry := [now + 1, value := world.fresh()])
            yield Call("put", value, now + 1, "k") if is_watched else Call("send", value, entry, "k")
            continue
        batch = entries[-19:]
        first, found = batch[0][0], batch[::2] if world.errs() else batch
        yield Call("watch", first, found, "k") if is_watched else Call("poll", {"k": first}, {"k": found})
    if not is_watched:
        yield from PAUSE
        yield Call("poll", {"k": 0}, {"k": entries})
        yield from PAUSE
        yield Call("poll", {"k": world.size}, {"k": []})


def long_fork(world: World) -> Iterator[Call]:
    for now in itertools.islice(world.ticks(), 0, None, 4):
        for key in now, now + 1:
            yield Call("write", [["w", key, 1]], [["w", key, 1]])
        for found in ([1, None], [None, 1] if world.errs() else [1, 1]):
            steps = [["r", now + place, value] for place, value in enumerate(found)]
            yield Call("read", [[f, key, None] for f, key, _ in steps], steps)


def inserts(world: World) -> Iterator[Call]:
    for now in world.ticks():
        yield Call("insert", world.fresh(), None, f"k{now - world.errs()}")
