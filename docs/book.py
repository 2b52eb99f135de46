#!/usr/bin/env python3
"""Builds the manual into target/book with mdbook, and checks every link in it.

Pages link to files all over the repository, and mdbook copies its whole source folder. So the
pages and the files that they link to are first copied into a folder of their own.
"""

import html
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
BOOK = ROOT / "target" / "book"
SETTINGS = """
book = { title = "Whitewater", language = "en" }
# The default preprocessors rename each README.md, but not the links to it.
build = { create-missing = false, use-default-preprocessors = false }
output.html = { no-section-label = true, smart-punctuation = false, playground.runnable = false }
"""


def beside(page: Path, link: str) -> Path:
    """Returns the file that a link on a page leads to."""
    return Path(os.path.normpath(page.parent / link)) if link else page


def linked(page: Path) -> list[Path]:
    """Returns the files of the repository that a page links to."""
    links = re.findall(r"\]\(([^)#:\s]+)[)#]", (ROOT / page).read_text())
    return [beside(page, link) for link in links]


def gather(source: Path) -> list[str]:
    """Copies the book's files into `source`, and returns the pages that it would lack."""
    summary = Path("docs/SUMMARY.md")
    contents = re.sub(r"\]\((.*)\)", lambda it: f"]({beside(summary, it[1])})", (ROOT / summary).read_text())
    contents += "\n# More\n\n"
    files = linked(summary)
    manual = {page.relative_to(ROOT) for page in ROOT.glob("docs/*.md")}
    problems = [f"{summary} lacks {page.name}" for page in sorted(manual - {summary, *files})]
    # The list grows while it is walked.
    for file in files:
        if not (ROOT / file).is_file():
            continue
        (source / file).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / file, source / file)
        for other in linked(file) if file.suffix == ".md" else []:
            if other not in files:
                files.append(other)
                if other.suffix == ".md" and (ROOT / other).is_file():
                    title = (ROOT / other).read_text().splitlines()[0].lstrip("# ")
                    contents += f"- [{title}]({other})\n"
    (source / "SUMMARY.md").write_text(contents)
    return problems


def dead_links() -> list[str]:
    """Returns the links of the built pages that lead to no file or no heading."""
    pages = {page: page.read_text() for page in BOOK.rglob("*.html") if page.name != "print.html"}
    problems = []
    for page, text in pages.items():
        main = text.partition("<main>")[2].partition("</main>")[0]
        for link in re.findall(r'<(?:a|img) [^>]*?(?:href|src)="([^":]*)"', main):
            file, _, anchor = html.unescape(link).partition("#")
            target = beside(page, file)
            if not target.is_file() or (anchor and f'id="{anchor}"' not in pages.get(target, "")):
                problems.append(f"{page.relative_to(BOOK).with_suffix('.md')}: dead link {link}")
    return problems


def main() -> int:
    if not shutil.which("mdbook"):
        sys.exit("mdbook is not in PATH (hint: cargo install --locked mdbook)")
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "book.toml").write_text(SETTINGS)
        problems = gather(Path(folder, "src"))
        command = ["mdbook", "build", folder, "--dest-dir", str(BOOK)]
        built = subprocess.run(command, capture_output=True, text=True, check=False)
    if built.returncode != 0:
        sys.exit(built.stderr)
    # A warning is about text that the book would lose, such as a word in angle brackets.
    problems += [line for line in built.stderr.splitlines() if "WARN" in line]
    problems += dead_links()
    print("\n".join(problems) or f"the book is {BOOK / 'index.html'}")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
