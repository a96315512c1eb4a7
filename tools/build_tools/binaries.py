"""How each binary is built, so that a profile has one set of features and no crate is compiled twice."""

import os
import shutil
import sys
from pathlib import Path

from . import cache

# Asking for an example turns on the features of the tests, so that `make test` finds everything built.
AS_FOR_TESTS = ["--workspace", "--example", "tikv-test-server"]
# The file that Cargo makes for each binary.
DEBUG_FILES = {
    "braid": "braid-under-test",
    "braid-bench": "braid-bench",
    "braid-benches": "braid-benches",
    "braid-history": "braid-history",
    "tikv-test-server": "examples/tikv-test-server",
    "tikv-peer": "examples/tikv-peer",
    "range_file": "examples/range_file",
}
# Each of these packages has a binary of its own name.
RELEASE_PACKAGES = {
    "braid": "braid",
    "braid-bench": "braid-bench",
    "braid-benches": "braid-benches",
    "braid-history": "braid-history",
    "tikv-test-server": "braid-tikv-mock",
}


def variable(name: str) -> str:
    """Returns the environment variable in which scripts expect the path of a binary."""
    return name.upper().replace("-", "_")


def build(name: str, release: bool) -> Path:
    """Builds a binary, and puts it into the checkout's target folder, where no other checkout replaces it."""
    profile, files = ("release", RELEASE_PACKAGES) if release else ("debug", DEBUG_FILES)
    if name not in files:
        sys.exit(f"there is no {profile} binary '{name}'; there are {', '.join(files)}")
    file = Path(files[name])
    selection = ["--release", "-p", "braid", "-p", file.name] if release else AS_FOR_TESTS
    kind = "--example" if file.parent.name else "--bin"
    path = cache.OUTPUT / profile / name
    with cache.synchronized():
        if code := cache.cargo(["build", "--locked", *selection, kind, file.name]):
            sys.exit(code)
        _install(cache.TARGET / profile / file, path)
    return path


def _install(built: Path, path: Path) -> None:
    """Replaces a binary in one step, which is safe while it runs."""
    new = built.stat()
    if path.exists() and (path.stat().st_mtime_ns, path.stat().st_size) == (new.st_mtime_ns, new.st_size):
        return
    path.parent.mkdir(parents=True, exist_ok=True)
    os.replace(shutil.copy2(built, f"{path}.{os.getpid()}"), path)
