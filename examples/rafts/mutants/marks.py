"""Makes a mutant log when it first gets to a mutated line. A failure without that is not the mutant's."""

import re
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

MARK = "reached a mutated line"

# A statement before such a line would belong to the branch above it.
CONTINUATION = re.compile(r"\s*($|[})\].]|//|#|(case|default|else|elif|except|finally)\b)")


@dataclass(frozen=True)
class Language:
    statement: str  # logs once in a process; FLAG stands for a name of its own
    declaration: str
    parser: tuple[str, ...]


LANGUAGES = {
    ".go": Language(f'if !FLAG {{ FLAG = true; println("{MARK}") }}', "\nvar FLAG bool\n", ("gofmt", "-e")),
    ".py": Language(
        f'if "FLAG" not in globals(): globals()["FLAG"] = print("{MARK}", flush=True)',
        "",
        (sys.executable, "-c", "import ast, sys; ast.parse(sys.stdin.read())"),
    ),
    ".rs": Language(
        f'static FLAG: std::sync::Once = std::sync::Once::new(); FLAG.call_once(|| eprintln!("{MARK}"));',
        "",
        ("rustfmt", "--edition=2021"),
    ),
}


def indent_of(line: str) -> str:
    return line[: len(line) - len(line.lstrip())]


def marked(source: str, suffix: str, offset: int, flag: str) -> str | None:
    """Puts the mark before the innermost statement around an offset. The language's parser says where one begins."""
    language, lines = LANGUAGES[suffix], source.split("\n")
    mutated = source.count("\n", 0, offset)
    depth = len(indent_of(lines[mutated]))
    for number in range(mutated, -1, -1):
        indent = indent_of(lines[number])
        if len(indent) > depth or CONTINUATION.match(lines[number]):
            continue
        depth = len(indent)
        statement, declaration = (text.replace("FLAG", flag) for text in (language.statement, language.declaration))
        attempt = "\n".join([*lines[:number], indent + statement, *lines[number:]]) + declaration
        if subprocess.run(language.parser, input=attempt, capture_output=True, text=True).returncode == 0:
            return attempt
        if depth == 0:
            break
    return None


def has_run(folder: Path) -> bool:
    """Returns whether a node of this run folder logged the mark."""
    return any(MARK.encode() in log.read_bytes() for log in folder.glob("nodes/*/std*.log*"))
