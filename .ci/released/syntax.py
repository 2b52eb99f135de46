"""Turns the types of rustdoc's JSON back into Rust, with the paths that a user would write."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from itertools import accumulate
from typing import Any, NamedTuple

Json = Any

# rustdoc says where an item of another library is defined, and that is often a private module.
# The longest of these beginnings gives the public one. Without any, it is the first module
# for std and tokio, and else the library's root.
MODULES = {
    "clap_builder": "clap",
    "http": "hyper",
    "nix::errno": "nix::errno",
    "serde_core": "serde",
    "serde_core::de": "serde::de",
    "std::os::fd": "std::os::fd",
    "std::sync::atomic": "std::sync::atomic",
    "std::sync::mpsc": "std::sync::mpsc",
    "tokio::sync::mpsc": "tokio::sync::mpsc",
    "tokio::sync::oneshot": "tokio::sync::oneshot",
    "tokio::sync::watch": "tokio::sync::watch",
}
PRELUDE = (
    "AsRef Box Clone Copy Default DoubleEndedIterator Drop Eq ExactSizeIterator Extend Fn FnMut FnOnce From "
    "FromIterator Future Into IntoIterator Iterator Option Ord PartialEq PartialOrd Send Sized String Sync "
    "TryFrom Unpin Vec "
    # main.rs imports these.
    "Arc BTreeMap BTreeSet Debug Display Duration Path PathBuf RefUnwindSafe UnwindSafe"
)


class Unnameable(Exception):
    """An item is public, but only inside a private module."""


class Key(NamedTuple):
    """Identifies an item across crates."""

    path: tuple[str, ...]
    kind: str


def tagged(value: Json) -> tuple[str, Json]:
    """Returns the variant and the content of one of rustdoc's enums."""
    return (value, None) if isinstance(value, str) else next(iter(value.items()))


def angled(parts: Iterable[str]) -> str:
    text = ", ".join(parts)
    return f"<{text}>" if text else ""


class Crate:
    def __init__(self, document: Json) -> None:
        self.index: dict[str, Json] = document["index"]
        self.paths: dict[str, Json] = document["paths"]
        self.root: Json = self.index[str(document["root"])]
        self.name: str = self.root["name"]

    def key(self, number: int) -> Key:
        if str(number) not in self.paths:
            raise Unnameable(f"item {number}")
        found = self.paths[str(number)]
        return Key(tuple(found["path"]), found["kind"])

    def items(self) -> Iterator[tuple[Key, Json]]:
        for number, item in self.index.items():
            if item["crate_id"] == 0 and number in self.paths:
                yield self.key(item["id"]), item

    def children(self, numbers: list[int | None]) -> Iterator[Json]:
        return (self.index[str(it)] for it in numbers if str(it) in self.index)


@dataclass(frozen=True)
class Signature:
    lifetimes: list[str]
    inputs: list[str]
    output: str

    def pointer(self) -> str:
        binder = f"for{angled(self.lifetimes)} " if self.lifetimes else ""
        return f"{binder}fn({', '.join(self.inputs)}){self.output}"


@dataclass(frozen=True)
class Syntax:
    crate: Crate
    public: dict[Key, list[str]]
    workspace: set[str]
    self_type: str = "Self"
    # The name for a lifetime that the source leaves out.
    elided: str = "'_"

    def with_self(self, self_type: str) -> Syntax:
        return replace(self, self_type=self_type)

    def name(self, number: int) -> str:
        key = self.crate.key(number)
        library, *modules, name = key.path
        if library in self.workspace:
            if key not in self.public:
                raise Unnameable("::".join(key.path))
            return self.public[key][0]
        library = "std" if library in ("alloc", "core") else library
        if library == "std" and (name in PRELUDE.split() or modules == ["result"]):
            return name
        module = f"{library}::{modules[0]}" if library in ("std", "tokio") else library
        for beginning in accumulate([library, *modules], "{}::{}".format):
            module = MODULES.get(beginning, module)
        return f"{module}::{name}"

    def path(self, path: Json, *more: str) -> str:
        kind, inner = tagged(path["args"] or {"angle_bracketed": {"args": [], "constraints": []}})
        if kind == "parenthesized":
            return self.name(path["id"]) + self.callable(inner["inputs"], inner["output"])
        arguments = [self.argument(it) for it in inner["args"]]
        for it in inner["constraints"]:
            relation, other = tagged(it["binding"])
            text = f" = {self.type(other['type'])}" if relation == "equality" else f": {self.bounds(other)}"
            arguments.append(it["name"] + text)
        return self.name(path["id"]) + angled([*arguments, *more])

    def implemented(self, block: Json) -> str:
        """Returns the trait of an `impl` block, with its associated types."""
        members = [(it["name"], *tagged(it["inner"])) for it in self.crate.children(block["items"])]
        types = [f"{name} = {self.type(it['type'])}" for name, kind, it in members if kind == "assoc_type"]
        bound = replace(self, elided="'any").path(block["trait"], *types)
        return "for<'any> " * ("'any" in bound) + bound

    def callable(self, inputs: list[Json], output: Json) -> str:
        own = replace(self, elided="'_")
        return f"({', '.join(map(own.type, inputs))}){own.output(output)}"

    def output(self, output: Json) -> str:
        return f" -> {self.type(output)}" if output else ""

    def signature(self, signature: Json) -> Signature:
        inputs = [self.type(it) for _, it in signature["inputs"]]
        plain = self.output(signature["output"])
        borrowing = replace(self, elided="'s")
        output = borrowing.output(signature["output"])
        # Outside a method, nothing says that the result borrows from `self`.
        if output != plain and inputs and signature["inputs"][0][0] == "self":
            return Signature(["'s"], [borrowing.type(signature["inputs"][0][1]), *inputs[1:]], output)
        return Signature([], inputs, plain)

    def lifetime(self, name: str | None) -> str:
        return self.elided if name in (None, "'_") else str(name)

    def argument(self, argument: Json) -> str:
        kind, inner = tagged(argument)
        if kind == "lifetime":
            return self.lifetime(inner)
        return self.type(inner) if kind == "type" else str(inner["value"] or inner["expr"])

    def type(self, described: Json) -> str:
        kind, it = tagged(described)
        match kind:
            case "resolved_path":
                return self.path(it)
            case "generic":
                return self.self_type if it == "Self" else str(it)
            case "primitive":
                return "!" if it == "never" else str(it)
            case "tuple":
                return f"({', '.join(map(self.type, it))}{',' * (len(it) == 1)})"
            case "slice":
                return f"[{self.type(it)}]"
            case "array":
                return f"[{self.type(it['type'])}; {it['len']}]"
            case "borrowed_ref":
                lifetime = f"{self.lifetime(it['lifetime'])} ".replace("'_ ", "")
                target = self.type(it["type"])
                is_sum = target.startswith(("dyn ", "impl ")) and " + " in target
                return f"&{lifetime}{'mut ' * it['is_mutable']}{f'({target})' if is_sum else target}"
            case "raw_pointer":
                return f"*{'mut' if it['is_mutable'] else 'const'} {self.type(it['type'])}"
            case "function_pointer":
                inputs = [each for _, each in it["sig"]["inputs"]]
                return f"{self.binder(it)}fn{self.callable(inputs, it['sig']['output'])}"
            case "impl_trait":
                return f"impl {self.bounds(it)}"
            case "dyn_trait":
                traits = [self.binder(each) + self.path(each["trait"]) for each in it["traits"]]
                return "dyn " + " + ".join(traits + ([self.lifetime(it["lifetime"])] if it["lifetime"] else []))
            case "qualified_path" if not it["trait"]["path"] and it["self_type"] != {"generic": "Self"}:
                # For the short form, rustdoc leaves out the trait's arguments.
                return f"{self.type(it['self_type'])}::{it['name']}"
            case "qualified_path":
                return f"<{self.type(it['self_type'])} as {self.path(it['trait'])}>::{it['name']}"
        raise NotImplementedError(kind)

    def binder(self, holder: Json) -> str:
        names = angled(it["name"] for it in holder["generic_params"])
        return f"for{names} " if names else ""

    def bounds(self, bounds: list[Json]) -> str:
        parts = []
        for kind, it in map(tagged, bounds):
            if kind == "trait_bound":
                parts.append("?" * (it["modifier"] == "maybe") + self.binder(it) + self.path(it["trait"]))
            elif kind == "outlives":
                parts.append(self.lifetime(it))
            else:
                names = [self.lifetime(name) for _, name in map(tagged, it)]
                parts.append(f"use<{', '.join(names)}>")
        return " + ".join(parts)

    def parameters(self, generics: list[Json], *more: str) -> str:
        parts = list(more)
        for name, kind, it in (each for one in generics for each in declared(one)):
            if kind == "const":
                parts.append(f"const {name}: {self.type(it['type'])}")
            else:
                bounds = " + ".join(it["outlives"]) if kind == "lifetime" else self.bounds(it["bounds"])
                parts.append(f"{name}: {bounds}" if bounds else name)
        return angled(sorted(parts, key=lambda it: not it.startswith("'")))

    def where(self, generics: list[Json]) -> str:
        parts = []
        for kind, it in (tagged(each) for one in generics for each in one["where_predicates"]):
            if kind == "bound_predicate":
                parts.append(f"{self.binder(it)}{self.type(it['type'])}: {self.bounds(it['bounds'])}")
            else:
                parts.append(f"{it['lifetime']}: {' + '.join(it['outlives'])}")
        return f" where {', '.join(parts)}" if parts else ""

    def arguments_of(self, generics: Json) -> str:
        return angled(name for name, _, _ in declared(generics))

    def turbofish(self, generics: Json) -> str:
        names = angled(name for name, kind, _ in declared(generics) if kind != "lifetime")
        return f"::{names}" if names else ""


def declared(generics: Json) -> Iterator[tuple[str, str, Json]]:
    """Returns the parameters, without those that stand for an `impl Trait`."""
    for parameter in generics["params"]:
        kind, inner = tagged(parameter["kind"])
        if not inner.get("is_synthetic"):
            yield parameter["name"], kind, inner
