#!/usr/bin/env python3
"""Writes a Rust program that uses each public name of a release, hidden ones included.

    generate.py COMMIT FILE    reads the commit with rustdoc, and writes the program to FILE
    generate.py --excuse FILE  turns the lines of FILE that no longer compile into comments

Each line of the program is one claim, so the compiler's errors say what has changed. Claims that
the files of other releases beside FILE make are left out.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import tempfile
from collections import defaultdict, deque
from collections.abc import Iterable, Iterator
from pathlib import Path

from syntax import Crate, Json, Key, Syntax, Unnameable, angled, tagged

ROOT = Path(__file__).resolve().parents[2]
FORMAT_VERSION = 57
# The compiler implements these, and a program cannot name them.
UNSTABLE_TRAITS = {"Freeze", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin"}


def read_commit(commit: str) -> list[Crate]:
    """Returns rustdoc's description of each library of the commit."""
    target = ROOT / "target"
    flags = "-Zunstable-options --output-format json --document-hidden-items"
    env = {"RUSTC_BOOTSTRAP": "1", "RUSTDOCFLAGS": flags, "CARGO_TARGET_DIR": str(target)}
    for stale in target.glob("doc/*.json"):
        stale.unlink()
    with tempfile.TemporaryDirectory() as folder:
        archive = subprocess.check_output(["git", "archive", commit], cwd=ROOT)
        # With the commit's times, cargo would take an earlier build for fresh.
        subprocess.run(["tar", "-x", "--touch"], input=archive, cwd=folder, check=True)
        command = ["cargo", "doc", "--locked", "--workspace", "--exclude=skips", "--lib", "--no-deps"]
        subprocess.run(command, cwd=folder, env=os.environ | env, check=True)
    return read_folder(target / "doc")


def read_folder(folder: Path) -> list[Crate]:
    documents = [json.loads(path.read_text()) for path in sorted(folder.glob("*.json"))]
    if {it["format_version"] for it in documents} != {FORMAT_VERSION}:
        sys.exit(f"rustdoc's JSON is not of version {FORMAT_VERSION}: use Rust 1.95")
    return [Crate(it) for it in documents]


def public_paths(crates: list[Crate]) -> dict[Key, list[str]]:
    """Returns every path to each item. The first is the shortest in the item's own crate."""
    items = {key: (crate, item) for crate in crates for key, item in crate.items()}
    paths: dict[Key, list[str]] = defaultdict(list)
    modules = deque((crate.name, crate, crate.root) for crate in crates)
    while modules:
        prefix, crate, module = modules.popleft()
        for item in crate.children(module["inner"]["module"]["items"]):
            kind, inner = tagged(item["inner"])
            if item["visibility"] != "public" or (kind == "module" and inner["is_stripped"]):
                continue
            source = inner if kind == "use" else item
            if source.get("is_glob"):
                # A private module has no key.
                own = crate.index.get(str(source["id"]))
                modules.append((prefix, crate, own) if own else (prefix, *items[crate.key(source["id"])]))
                continue
            key = crate.key(source["id"])
            path = f"{prefix}::{source['name']}"
            paths[key].append(path)
            if key.kind == "module":
                modules.append((path, *items[key]))
    for key, found in paths.items():
        found.sort(key=lambda it: (it.split("::")[0] != key.path[0], it.count("::"), it))
    return dict(paths)


def claim(rust: Syntax, generics: list[Json], head: str, body: str, *more: str) -> str:
    """Returns a function that compiles only while a claim holds. `@` stands for its name."""
    return f"fn @{rust.parameters(generics, *more)}{head}{rust.where(generics)} {{ {body} }}"


def function(rust: Syntax, path: str, inner: Json, outer: list[Json], *more: str) -> Iterator[str]:
    generics = [*outer, inner["generics"]]
    call = path + rust.turbofish(inner["generics"])
    header = inner["header"]
    signature = rust.signature(inner["sig"])
    # A pointer admits no coercion. A call is the only way to use a type without a name.
    has_name = not header["is_async"] and "impl " not in "".join([*signature.inputs, signature.output])
    if has_name:
        pointer = "unsafe " * header["is_unsafe"] + signature.pointer()
        if rust.parameters(generics, *more):
            yield claim(rust, generics, f"() -> {pointer}", call, *more)
        else:
            yield f"const _: {pointer} = {call};"
    if not has_name or header["is_const"]:
        names = [f"a{at}" for at in range(len(signature.inputs))]
        inputs = ", ".join(f"{name}: {it}" for name, it in zip(names, signature.inputs, strict=True))
        body = f"{call}({', '.join(names)})" + ".await" * header["is_async"]
        prefix = "const " * header["is_const"] + "async " * header["is_async"]
        head = f"({inputs}){signature.output}"
        yield prefix + claim(rust, generics, head, body, *signature.lifetimes, *more)


def patterns(rust: Syntax, path: str, kind: Json, is_open: bool) -> tuple[str, str]:
    """Returns an arm that checks the types of the fields, and a pattern that has all fields."""
    shape, inner = tagged(kind)
    if shape in ("unit", "plain") and inner is None:
        pattern = path + " { .. }" * is_open
        return f"{pattern} => {{}}", pattern
    ids = inner if shape == "tuple" else inner["fields"]
    fields = [it for it in rust.crate.children(ids) if it["visibility"] in ("public", "default")]
    names = [f"_{it['name']}" if shape == "tuple" else identifier(it["name"]) for it in fields]
    types = [field_type(rust, it) for it in fields]
    bound = [f"{it[1:]}: {it}" for it in names] if shape == "tuple" else names
    checks = ", ".join(f"{name}: {it}" for name, it in zip(names, types, strict=True))
    arm = f"{path} {{ {', '.join([*bound, '..'])} }} => typed!({checks})"
    if is_open or len(fields) < len(ids) or (shape != "tuple" and inner["has_stripped_fields"]):
        return arm, f"{path} {{ .. }}"
    if shape == "tuple":
        return arm, f"{path}({', '.join('_' for _ in names)})"
    return arm, f"{path} {{ {', '.join(f'{it}: _' for it in names)} }}"


def field_type(rust: Syntax, field: Json) -> str:
    try:
        return rust.type(field["inner"]["struct_field"])
    except Unnameable:
        return "_"


def identifier(name: str) -> str:
    return "r#" * (name in ("type", "match", "in", "for", "if", "as", "ref", "use")) + name


def struct(rust: Syntax, path: str, item: Json) -> Iterator[str]:
    inner = item["inner"]["struct"]
    generics = [inner["generics"]]
    head = f"(it: &{path}{rust.arguments_of(inner['generics'])})"
    arm, whole = patterns(rust, path, inner["kind"], "non_exhaustive" in item["attrs"])
    if "typed!()" not in arm:
        yield claim(rust, generics, head, f"match it {{ {arm} }}")
    if not whole.endswith("{ .. }"):
        yield claim(rust, generics, head, f"let {whole} = it;")


def enum(rust: Syntax, path: str, item: Json) -> Iterator[str]:
    inner = item["inner"]["enum"]
    generics = [inner["generics"]]
    head = f"(it: &{path}{rust.arguments_of(inner['generics'])})"
    variants = list(rust.crate.children(inner["variants"]))
    arms, wholes, numbers, number = [], [], [], -1
    for it in variants:
        variant, name = it["inner"]["variant"], f"It::{it['name']}"
        arm, whole = patterns(rust, name, variant["kind"], "non_exhaustive" in it["attrs"])
        arms.append(arm)
        wholes.append(whole)
        number = int(variant["discriminant"]["value"]) if variant["discriminant"] else number + 1
        if variant["kind"] == "plain":
            numbers.append(f"{it['name']} = {number}")
    use = f"use {path} as It;"
    if len(numbers) == len(variants):
        yield f"numbered!({path}: {', '.join(numbers)});"
    else:
        yield claim(rust, generics, head, f"{use} match it {{ {', '.join(arms)}, _ => {{}} }}")
    wholes += ["_"] * ("non_exhaustive" in item["attrs"])
    yield claim(rust, generics, head, f"{use} let ({' | '.join(wholes)}) = it;")


def trait(rust: Syntax, path: str, item: Json) -> Iterator[str]:
    inner = item["inner"]["trait"]
    generics = [inner["generics"]]
    bound = path + rust.arguments_of(inner["generics"])
    members = [(it["name"], *tagged(it["inner"])) for it in rust.crate.children(inner["items"])]

    # What a caller relies on.
    rust = rust.with_self("Me")
    me = f"Me: {bound}"
    if inner["bounds"]:
        yield claim(rust, generics, f"(it: Me) -> impl {rust.bounds(inner['bounds'])}", "it", me)
    if inner["is_dyn_compatible"] and all(kind == "function" for _, kind, _ in members):
        yield claim(rust, generics, f"(_: &dyn {bound})", "")
    for name, kind, member in members:
        full = f"<Me as {bound}>::{name}"
        if kind == "function":
            yield from function(rust, full, member, generics, me)
        elif kind == "assoc_const":
            yield claim(rust, generics, f"() -> {rust.type(member['type'])}", full, me)
        elif member["bounds"]:
            yield claim(rust, generics, f"(it: {full}) -> impl {rust.bounds(member['bounds'])}", "it", me)

    # An extension trait is implemented for every type that could implement it.
    blocks = rust.crate.children(inner["implementations"])
    is_blanket = any("generic" in block["inner"]["impl"]["for"] for block in blocks)
    if is_blanket and all(member.get("has_body") for _, _, member in members):
        return

    # What an implementation has to give. Parameters stand for any choice of associated types.
    rust = rust.with_self("Self")
    names, parameters, body = ["Me"], ["Me"], []
    for name, kind, member in members:
        if kind == "assoc_type":
            names.append(f"My{name}")
            parameters.append(f"My{name}: {rust.bounds(member['bounds'])}")
            body.append(f"type {name} = My{name};")
        elif kind == "assoc_const" and member["value"] is None:
            body.append(f"const {name}: {rust.type(member['type'])} = panic!();")
        elif kind == "function" and not member["has_body"]:
            own = [member["generics"]]
            signature = rust.signature(member["sig"])
            inputs = [f"_: {it}" for it in signature.inputs]
            if member["sig"]["inputs"] and member["sig"]["inputs"][0][0] == "self":
                inputs[0] = f"self: {signature.inputs[0]}"
            head = f"({', '.join(inputs)}){signature.output}"
            method = claim(rust, own, head, "panic!()", *signature.lifetimes).replace("@", name)
            body.append("async " * member["header"]["is_async"] + method)
    mine = f"Mine{angled(names)}"
    where = f" where Self: {rust.bounds(inner['bounds'])}" if inner["bounds"] else ""
    block = f"impl{rust.parameters(generics, *parameters)} {bound} for {mine}{where} {{ {' '.join(body)} }}"
    yield f"fn @() {{ struct {mine}({', '.join(names)}); {block} }}"


def named(rust: Syntax, paths: list[str], item: Json) -> Iterator[str]:
    """Returns the claims about an item of a module."""
    kind, inner = tagged(item["inner"])
    for path in paths:
        if kind == "function":
            yield from function(rust, path, inner, [])
        elif kind == "constant":
            yield f"const _: {rust.type(inner['type'])} = {path};"
        elif kind == "static":
            yield f"const _: &{rust.type(inner['type'])} = &{path};"
        elif kind == "type_alias" or (kind in ("struct", "enum") and path != paths[0]):
            arguments = rust.arguments_of(inner["generics"])
            same = rust.type(inner["type"]) if kind == "type_alias" else paths[0] + arguments
            yield claim(rust, [inner["generics"]], f"(it: {path}{arguments}) -> {same}", "it")
        elif kind in SHAPES and path == paths[0]:
            yield from SHAPES[kind](rust, path, item)
        else:
            yield f"use {path} as _;"


SHAPES = {"struct": struct, "enum": enum, "trait": trait}


def blocks(rust: Syntax) -> Iterator[str]:
    """Returns the claims about the `impl` blocks of a crate."""
    traits: dict[str, set[str]] = defaultdict(set)
    for item in rust.crate.index.values():
        kind, block = tagged(item["inner"])
        if kind != "impl" or block["blanket_impl"] or block["is_negative"]:
            continue
        generics = [block["generics"]]
        if block["is_synthetic"]:
            # An auto trait's block lacks the bounds of the type's declaration.
            declaration = rust.crate.index[str(block["for"]["resolved_path"]["id"])]
            generics = [tagged(declaration["inner"])[1]["generics"], block["generics"] | {"params": []}]
        try:
            owner = rust.type(block["for"])
            more = ["'i"] * ("'_" in owner)
            owner = owner.replace("'_", "'i")
            inside = rust.with_self(owner)
            if block["trait"]:
                if block["trait"]["path"].split("::")[-1] not in UNSTABLE_TRAITS:
                    line = claim(inside, generics, f"(it: {owner}) -> impl #", "it", *more)
                    # This can fail, which must not leave a claim without traits.
                    implemented = inside.implemented(block)
                    traits[line].add(implemented)
                continue
        except Unnameable:
            continue
        for member in rust.crate.children(block["items"]):
            kind, inner = tagged(member["inner"])
            path = f"<{owner}>::{member['name']}"
            if member["visibility"] != "public":
                continue
            if kind == "function":
                yield from or_name(path, function(inside, path, inner, generics, *more))
            else:
                yield f"const _: {inside.type(inner['type'])} = {path};"
    for line, found in traits.items():
        yield line.replace("#", " + ".join(sorted(found)))


def or_name(path: str, claims: Iterable[str]) -> Iterator[str]:
    """Claims only the name of an item whose shape has a type that no program can name."""
    try:
        yield from claims
    except Unnameable as error:
        print(f"{path}: no public path leads to {error}", file=sys.stderr)
        yield f"fn @() {{ let _ = {path}; }}" if path.startswith("<") else f"use {path} as _;"


def claimed_beside(file: Path) -> set[str]:
    """Returns the claims of the other releases."""
    text = "".join(it.read_text() for it in file.parent.glob("v*.rs") if it != file)
    return set(re.sub(r"fn _\d+", "fn @", text).splitlines())


def program(commit: str, crates: list[Crate], claimed: set[str]) -> str:
    paths = public_paths(crates)
    claims: list[str] = []
    for crate in crates:
        rust = Syntax(crate, paths, {it.name for it in crates})
        items = sorted((paths[key], item) for key, item in crate.items() if key in paths)
        for found, item in items:
            claims += or_name(found[0], named(rust, found, item))
        claims += sorted(blocks(rust))
    known = {key for crate in crates for key, _ in crate.items()}
    claims += (f"use {path} as _;" for key in paths if key not in known for path in paths[key])
    claims = [it for it in claims if it not in claimed]
    lines = [f"// @generated from {commit} by generate.py. Do not edit.", "use super::*;"]
    lines += (it.replace("@", f"_{number}") for number, it in enumerate(claims, start=len(lines) + 1))
    return "\n".join(lines) + "\n"


def failing_lines(file: Path) -> set[int]:
    command = ["cargo", "check", "--test", "released", "--message-format", "short"]
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    found = re.findall(rf"{re.escape(file.name)}:(\d+):\d+: error", result.stderr)
    if result.returncode != 0 and not found:
        sys.exit(result.stderr)
    return {int(it) for it in found}


def excuse(file: Path) -> None:
    # The compiler reports later kinds of errors only once the earlier ones are gone.
    while failing := failing_lines(file):
        lines = enumerate(file.read_text().splitlines(keepends=True), start=1)
        file.write_text("".join("// broken: " * (at in failing) + it for at, it in lines))


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["--excuse", file]:
            excuse(Path(file))
        case [commit, file]:
            Path(file).write_text(program(commit, read_commit(commit), claimed_beside(Path(file))))
        case _:
            sys.exit(__doc__)
