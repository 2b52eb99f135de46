"""Builds a server of the gallery, with or without edits, in a copy of its folder."""

import hashlib
import json
import os
import shutil
import subprocess
import tomllib
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from marks import MARK
from mutant import HERE, Edit, Failure

GALLERY = HERE.parent
TARGET = HERE / "target"
ADAPTERS = GALLERY.parents[1] / "adapters"


@dataclass(frozen=True)
class Server:
    folder: Path  # laid out like the gallery's, so that any definition for that one fits
    checksum: str  # of the sources and the edits


def checksum(*parts: bytes) -> str:
    return hashlib.sha256(b"\0".join(parts)).hexdigest()[:12]


def call(*command: str | Path, folder: Path, **variables: str) -> str:
    done = subprocess.run(["nice", *command], cwd=folder, env=os.environ | variables, capture_output=True, text=True)
    if done.returncode != 0:
        raise Failure(f"{' '.join(map(str, command))} failed:\n{done.stderr}")
    return done.stdout


def program(folder: Path) -> Path:
    definition = tomllib.loads((folder / "system.toml").read_text())
    return Path(definition["program"]["candidates"][0].replace("{here}", str(folder)))


def change(folder: Path, edits: list[Edit]) -> None:
    for edit in edits:
        path = folder / edit.file
        path.write_text(edit.apply(path.read_text()))


def point_to_adapters(manifest: Path) -> None:
    """A copy of the manifest is in another folder, where its relative path leads nowhere."""
    manifest.write_text(manifest.read_text().replace("../../../adapters/", f"{ADAPTERS}/"))


def build_go(version: str, package: Path, folder: Path, edits: list[Edit]) -> None:
    """Lays the edited files over the package, so that Go's cache still has everything else."""
    overlay = {}
    for file in {edit.file for edit in edits}:
        packaged, copy = package / file, folder / "_library" / file
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(packaged, copy)
        overlay[str(packaged)] = str(copy)
    change(folder / "_library", edits)
    # A debugger must show the edited lines. Go records the packaged path in place of the overlay's, but not of a link.
    (folder / "_edited").symlink_to("_library")
    for file in {edit.file for edit in edits}:
        copy = folder / "_library" / file
        copy.write_text(f"//line {folder / '_edited' / file}:2\n{copy.read_text()}")
    (folder / "overlay.json").write_text(json.dumps({"Replace": overlay}))
    call(folder / "build", version, folder=folder, GOFLAGS="-overlay=overlay.json -ldflags=-compressdwarf=false")


def build_etcd(gallery: Path, folder: Path, edits: list[Edit]) -> None:
    """Shares the GOPATH that the gallery's build unpacks."""
    version, gopath = "3.4.23", gallery / "target" / "gopath"
    call(gallery / "build", version, folder=gallery)
    (folder / "target").mkdir()
    (folder / "target" / "gopath").symlink_to(gopath)
    build_go(version, gopath.resolve() / "src" / "go.etcd.io" / "etcd", folder, edits)


def build_hashicorp(_gallery: Path, folder: Path, edits: list[Edit]) -> None:
    """Replaces the module by a copy, since Go allows no overlay in its module cache."""
    version, module = "1.1.2", "github.com/hashicorp/raft"
    manifest, package = folder / f"go-{version}.mod", TARGET / "go" / f"hashicorp-raft-{version}"
    point_to_adapters(manifest)
    cached = json.loads(call("go", "mod", "download", f"-modfile={manifest}", "-json", module, folder=folder))["Dir"]
    package.mkdir(parents=True, exist_ok=True)
    for path in Path(cached).iterdir():
        if path.is_file():
            shutil.copyfile(path, package / path.name)
    call("go", "mod", "edit", f"-replace={module}={package}", manifest, folder=folder)
    build_go(version, package, folder, edits)


def build_python(gallery: Path, folder: Path, edits: list[Edit]) -> None:
    """Puts the package beside the server, where Python looks first."""
    call(gallery / "build", folder=gallery)
    (folder / "target").symlink_to(gallery / "target")
    packaged = call(program(gallery), "-c", "import pysyncobj; print(pysyncobj.__path__[0])", folder=gallery)
    shutil.copytree(packaged.strip(), folder / "pysyncobj", ignore=shutil.ignore_patterns("__pycache__"))
    change(folder / "pysyncobj", edits)
    call(program(folder), "-m", "compileall", "-q", "pysyncobj", folder=folder)


def build_rust(gallery: Path, folder: Path, edits: list[Edit]) -> None:
    """Builds every mutant in one place, so that only the library and the server are compiled again."""
    packages = json.loads(call("cargo", "metadata", "--locked", "--format-version=1", folder=gallery))["packages"]
    packaged = next(Path(package["manifest_path"]).parent for package in packages if package["name"] == "raft")
    sources, built = TARGET / "cargo" / "sources", TARGET / "cargo" / "target"
    shutil.rmtree(sources, ignore_errors=True)
    # Cargo sees a change by a file's time, so the copies must not keep theirs.
    shutil.copytree(folder, sources / "server", copy_function=shutil.copy)
    shutil.copytree(packaged, sources / "raft", copy_function=shutil.copy)
    point_to_adapters(sources / "server" / "Cargo.toml")
    change(sources / "raft", edits)
    command = "cargo build --release --quiet --example server --config patch.crates-io.raft.path='../raft'"
    variables = {"CARGO_TARGET_DIR": str(built), "CARGO_INCREMENTAL": "1", "CARGO_PROFILE_RELEASE_DEBUG": "true"}
    call(*command.split(), folder=sources / "server", **variables)
    program(folder).parent.mkdir(parents=True)
    shutil.copy(built / "release" / "examples" / "server", program(folder))


BUILDERS: dict[str, Callable[[Path, Path, list[Edit]], None]] = {
    "etcd-raft": build_etcd,
    "hashicorp-raft": build_hashicorp,
    "pysyncobj": build_python,
    "tikv-raft": build_rust,
}

ADAPTER_SOURCES: dict[str, list[str]] = {
    "etcd-raft": ["go/internal/**/*.go", "go/etcdraft/**/*.go"],
    "hashicorp-raft": ["go/internal/**/*.go", "go/hashicorpraft/*.go"],
    "pysyncobj": [],  # The server's folder has a link to it.
    "tikv-raft": ["raft-rs/src/**/*.rs"],
}


def build(name: str, library: str, edits: tuple[Edit, ...]) -> Server:
    """Builds into target/NAME, unless that is up to date. Not for several threads at once."""
    if library not in BUILDERS:
        raise Failure(f"{name}: the library {library!r} is not one of {', '.join(BUILDERS)}")
    gallery, folder = GALLERY / library, TARGET / name
    files = sorted(path for path in gallery.iterdir() if path.is_file())
    sources = [path for path in files if path.suffix not in (".md", ".toml") or path.name == "Cargo.toml"]
    sources += sorted(path for pattern in ADAPTER_SOURCES[library] for path in ADAPTERS.glob(pattern))
    server = Server(folder, checksum(repr((edits, MARK)).encode(), *(path.read_bytes() for path in sources)))
    stamp = folder / "checksum"
    if stamp.exists() and stamp.read_text() == server.checksum:
        for definition in gallery.glob("system*.toml"):
            shutil.copy(definition, folder)
        return server
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    for path in files:
        shutil.copy(path, folder)
    try:
        change(folder, [edit for edit in edits if edit.in_server])
        BUILDERS[library](gallery, folder, [edit for edit in edits if not edit.in_server])
    except (Failure, OSError) as error:
        raise Failure(f"cannot build {name}: {error}") from error
    stamp.write_text(server.checksum)
    return server
