"""The file of a mutant, and how its edits change a source file."""

import json
import os
import re
import tomllib
import zlib
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from marks import marked

HERE = Path(__file__).resolve().parent
HALVES = ("tuning", "judging")

# The first line of a function in Go, Rust or Python.
FUNCTION = re.compile(r"^(?P<indent>[ \t]*)(?:func (?:\([^)]*\) )?|(?:pub\S* )?fn |def )(?P<name>\w+)", re.MULTILINE)


class Failure(Exception):
    """Ends the command with its message."""


@dataclass(frozen=True)
class Edit:
    in_server: bool
    file: str
    function: str
    find: str
    replace: str

    def apply(self, source: str) -> str:
        """Replaces the one match in the function, and marks it. White space in `find` matches any white space."""
        pattern = re.compile(r"\s+".join(map(re.escape, self.find.split())))
        matches = [
            match for start, end in extents(source, self.function) for match in pattern.finditer(source, start, end)
        ]
        if len(matches) != 1:
            raise Failure(
                f"{self.find!r} occurs {len(matches)} times in {self.function} of {self.file}, and must occur once "
                "(hint: if the source has changed, anchor the edit anew and prove the mutant again)"
            )
        start, end = matches[0].span()
        mutated = source[:start] + self.replace + source[end:]
        # An edit may begin with text that only anchors it.
        unchanged = os.path.commonprefix([source[start:end], self.replace])
        flag = f"MUTATED_{zlib.crc32(repr(self).encode())}"
        with_mark = marked(mutated, Path(self.file).suffix, start + len(unchanged), flag)
        if with_mark is None:
            raise Failure(f"the edit of {self.function} in {self.file} does not parse, or is not inside a statement")
        return with_mark


def extents(source: str, name: str) -> list[tuple[int, int]]:
    """Where the functions of this name are. Each ends where the next begins that is not nested in it."""
    heads = list(FUNCTION.finditer(source))
    found = []
    for number, head in enumerate(heads):
        if head["name"] == name:
            later = (other.start() for other in heads[number + 1 :] if len(other["indent"]) <= len(head["indent"]))
            found.append((head.start(), next(later, len(source))))
    return found


@dataclass(frozen=True)
class Mutant:
    name: str  # with its half: tuning/NAME
    library: str
    edits: tuple[Edit, ...]
    options: tuple[str, ...]
    schedule: str


def expect_fields(table: dict[str, Any], required: set[str], one_of: set[str]) -> None:
    if not required <= table.keys() <= required | one_of or len(one_of & table.keys()) != 1:
        raise Failure(f"expected the fields {sorted(required)} and one of {sorted(one_of)}, found {sorted(table)}")


def read_edit(table: dict[str, Any]) -> Edit:
    expect_fields(table, {"function", "find", "replace"}, {"file", "server"})
    file = table.get("file") or table["server"]
    return Edit("server" in table, file, table["function"], table["find"], table["replace"])


def as_toml(fault: dict[str, Any]) -> str:
    # A fault has only strings, numbers, booleans and lists, which JSON writes as TOML does.
    return "[[schedule]]\n" + "".join(f"{field} = {json.dumps(value)}\n" for field, value in fault.items())


def read(path: Path) -> Mutant:
    try:
        table = tomllib.loads(path.read_text())
        expect_fields(table, {"library", "mistake", "options", "edit", "schedule"}, {"bug", "rule"})
        return Mutant(
            name=f"{path.parent.name}/{path.stem}",
            library=table["library"],
            edits=tuple(map(read_edit, table["edit"])),
            options=tuple(table["options"].split()),
            schedule="\n".join(map(as_toml, table["schedule"])),
        )
    except (Failure, tomllib.TOMLDecodeError) as error:
        raise Failure(f"{path}: {error}") from error


def select(names: list[str]) -> list[Mutant]:
    """Reads only the files asked for, so that work on one half shows nothing of the other."""
    paths: list[Path] = []
    for name in names:
        half, _, pattern = name.removesuffix(".toml").partition("/")
        found = sorted((HERE / half).glob(f"{pattern or '*'}.toml")) if half in HALVES else []
        if not found:
            raise Failure(f"no mutant matches {name!r} (hint: try tuning, judging, tuning/NAME or 'tuning/etcd-*')")
        paths += found
    return [read(path) for path in dict.fromkeys(paths)]
