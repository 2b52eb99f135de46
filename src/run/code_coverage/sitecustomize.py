"""Starts coverage.py in a node, and saves the lines that ran twice a second, since a node ends by SIGKILL.

As a program, it reports on such files: python3 sitecustomize.py LIST REPORT CODE...
"""

import atexit
import contextlib
import importlib.machinery
import importlib.util
import json
import os
import sys
import threading
import time
from pathlib import Path
from typing import NoReturn

INTERVAL_S = 0.5
# An older one may lose the lines that other threads run while it saves.
OLDEST = (7, 19)


def record(folder: Path, code: list[str]) -> None:
    import coverage

    if coverage.version_info[:2] < OLDEST:
        raise RuntimeError(f"coverage.py is {coverage.__version__}, and {OLDEST[0]}.{OLDEST[1]} is needed")
    # A package is matched by its name, because the program may yet extend sys.path.
    paths = [os.path.realpath(it) if os.sep in it else "*/" + it.replace(".", "/") for it in code]
    include = [path + end for path in paths for end in ("", ".py", "/*")]
    tracer = coverage.Coverage(data_file=None, config_file=False, include=include, omit=[__file__])
    tracer.set_option("run:disable_warnings", ["no-data-collected", "already-imported"])
    # Reentrant, since a signal's handler may exit in the middle of a save.
    lock = threading.RLock()
    name, saved = "", ""

    def save() -> None:
        nonlocal saved
        with lock:
            # Its own file is a database, which a kill could tear.
            data = tracer.get_data()
            text = json.dumps({file: data.lines(file) for file in sorted(data.measured_files())})
            if text != saved:
                draft = folder / f"{name}.new"
                draft.write_text(text)
                draft.replace(folder / f"{name}.json")
                saved = text

    def try_to_save() -> None:
        try:
            save()
        except Exception as error:  # A fault may have taken the descriptors for a while.
            complain(folder, error)

    def keep_saving() -> None:
        pause_s = INTERVAL_S / 8
        while True:
            time.sleep(pause_s)
            try_to_save()
            pause_s = min(2 * pause_s, INTERVAL_S)

    def begin() -> None:
        nonlocal name, saved
        name, saved = os.urandom(8).hex(), ""
        threading.Thread(target=keep_saving, name="whitewater-coverage", daemon=True).start()

    def begin_in_child() -> None:
        nonlocal lock
        lock = threading.RLock()
        begin()

    def save_and_exit(status: int) -> NoReturn:
        try_to_save()
        exit_at_once(status)

    tracer.start()
    begin()
    # A child must not inherit a save that is under way. It often lives for less than an interval.
    os.register_at_fork(
        before=lambda: lock.acquire(), after_in_parent=lambda: lock.release(), after_in_child=begin_in_child
    )
    exit_at_once, os._exit = os._exit, save_and_exit
    atexit.register(try_to_save)


def complain(folder: Path, error: Exception) -> None:
    with contextlib.suppress(OSError):
        (folder / "complaint.txt").write_text(f"{sys.executable}: {error}")


def run_hidden_namesake() -> None:
    """Runs the module of this name that the interpreter would have found otherwise."""
    others = [it for it in sys.path if it != os.path.dirname(__file__)]
    spec = importlib.machinery.PathFinder.find_spec(__name__, others)
    if spec and spec.loader:
        spec.loader.exec_module(importlib.util.module_from_spec(spec))


def is_module(place: Path, name: str) -> bool:
    """Returns whether `import name` leads there. Other folders often have a package's name, such as its project's."""
    path = name.replace(".", "/")
    is_named = place.match(f"{path}.py") or place.match(path) and (place / "__init__.py").exists()
    return is_named and not (place.parents[name.count(".")] / "__init__.py").exists()


def sources(code: str, measured: set[str]) -> set[str]:
    """Returns the Python files of a path or a package, also those that no node has imported."""
    if os.sep in code:
        roots = {Path(code).resolve(strict=True)}
    else:
        places = {place for file in measured for place in (Path(file), *Path(file).parents)}
        roots = {place for place in places if is_module(place, code)}
        if not roots:
            print(f"warning: no node has imported {code}", file=sys.stderr)
    found = {str(root) for root in roots if root.is_file()}
    for root in roots:
        for folder, folders, files in os.walk(root):
            folders[:] = [it for it in folders if it[0] != "." and not Path(folder, it, "pyvenv.cfg").exists()]
            found.update(os.path.join(folder, it) for it in files if it.endswith(".py"))
    return found


def report(listed: str, output: str, *code: str) -> None:
    import coverage

    reporter = coverage.Coverage(data_file=None, config_file=False)
    data = reporter.get_data()
    for file in Path(listed).read_text().splitlines():
        data.add_lines(json.loads(Path(file).read_text()))
    files = sorted(file for it in code for file in sources(it, data.measured_files()))
    reporter.json_report(files, outfile=output, ignore_errors=True)


if __name__ == "__main__":
    try:
        report(*sys.argv[1:])
    except Exception as error:
        sys.exit(f"{type(error).__name__}: {error}")
else:
    run_hidden_namesake()
    if counters := os.environ.get("WHITEWATER_COUNTERS"):
        try:
            record(Path(counters), os.environ["WHITEWATER_CODE"].split("\n"))
        except Exception as error:  # The node must run all the same.
            complain(Path(counters), error)
