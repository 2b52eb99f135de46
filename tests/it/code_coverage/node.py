"""Runs first() only until its first kill, and again() only afterwards. Usage: node.py FOLDER"""

import os
import sys
import time
from pathlib import Path


def first() -> str:
    return "first"


def again() -> str:
    return "again"


def forked() -> None:
    os._exit(0)


def small() -> None:
    print("never")


def large() -> None:
    print("never")
    small()


if len(sys.argv) > 2:
    large()
os.waitpid(os.fork() or forked(), 0)
name = again() if Path(sys.argv[1], "first").exists() else first()
time.sleep(0.3)
Path(sys.argv[1], name).touch()
time.sleep(3600)
