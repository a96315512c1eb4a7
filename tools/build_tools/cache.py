"""One build cache for all checkouts, keyed by the content of their files.

Cargo judges by paths and file times, so it compiles a fresh clone again, and misses a change that comes with an old
time. Here it only ever sees one copy of the source, in which a file gets a new time exactly when its content changes.
"""

import fcntl
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import IO

CHECKOUT = Path(__file__).resolve().parents[2]
# The checkout's own target folder, which gets what is meant for its user.
OUTPUT = CHECKOUT / (os.environ.get("CARGO_TARGET_DIR") or "target")
USER_CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
# A relative path starts at the checkout, because the tools run in different folders.
CACHE = (CHECKOUT / os.path.expanduser(os.environ.get("BUILD_CACHE") or USER_CACHE / "braid-build")).resolve()
SOURCE = CACHE / "source"
TARGET = CACHE / "target"
# No artifact is newer than this file.
LAST_USE = CACHE / "last-use"
LOCK = CACHE / "lock"
# Each has a folder for each suite, with an empty file for each fingerprint with which the suite has passed.
PASSED = CACHE / "passed"
PASSED_IN_FULL_RUN = CACHE / "passed-in-full-run"
# This has the same form, for the suites that did not fit into the gate's time. CI keeps it with the passes.
LEFT_OUT = PASSED / "_left-out"
# This has a folder for each test program and tier. Each key with which it has passed has a file of its tests' times.
PASSED_PROGRAMS = PASSED / "_programs"


def checkout_files() -> list[str]:
    """Returns the files of the checkout, committed or not, without those that Git ignores."""
    if (CHECKOUT / ".git").exists():
        command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
        names = os.fsdecode(subprocess.check_output(command, cwd=CHECKOUT)).split("\0")
    else:
        names = list(_walk(CHECKOUT, skipping=CHECKOUT / "target"))
    own = f"{os.path.relpath(CACHE, CHECKOUT)}/"
    return sorted({name for name in names if not name.startswith(own) and (CHECKOUT / name).is_file()})


def _walk(root: Path, skipping: Path | None = None) -> Iterator[str]:
    for folder, folders, files in os.walk(root):
        folders[:] = [name for name in folders if Path(folder, name) != skipping]
        yield from (os.path.relpath(os.path.join(folder, name), root) for name in files)


def _is_copied(name: str) -> bool:
    original, copy = CHECKOUT / name, SOURCE / name
    same_mode = os.access(original, os.X_OK) == os.access(copy, os.X_OK)
    return copy.is_file() and same_mode and original.read_bytes() == copy.read_bytes()


def _differences() -> tuple[list[str], set[str]]:
    """Returns the files to copy and the files to remove."""
    names = checkout_files()
    return [name for name in names if not _is_copied(name)], set(_walk(SOURCE)) - set(names)


def _next_time() -> int:
    """Returns a time in nanoseconds that is later than every artifact, even if the clock was set back."""
    now = max(time.time_ns(), LAST_USE.stat().st_mtime_ns + 1_000_000 if LAST_USE.exists() else 0)
    LAST_USE.open("a").close()
    os.utime(LAST_USE, ns=(now, now))
    return now


def _update() -> None:
    changed, removed = _differences()
    now = _next_time()
    for name in removed:
        (SOURCE / name).unlink()
    for folder, _, _ in os.walk(SOURCE, topdown=False):
        if not os.listdir(folder):
            os.rmdir(folder)
    for name in changed:
        # The content and its time appear together, wherever this process is killed.
        incoming = Path(shutil.copy(CHECKOUT / name, CACHE / "incoming"))
        os.utime(incoming, ns=(now, now))
        (SOURCE / name).parent.mkdir(parents=True, exist_ok=True)
        incoming.replace(SOURCE / name)


def _claim() -> None:
    """Creates the cache. A folder with other contents is refused, because updates delete files."""
    try:
        CACHE.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        sys.exit(f"the build cache '{CACHE}' cannot be created ({error.strerror}): set BUILD_CACHE to a new folder")
    contents = set(CACHE.iterdir())
    # CI may restore the passes into a cache that was never used.
    if contents and not (LOCK.is_file() and (LAST_USE.is_file() or contents <= {LOCK, PASSED})):
        sys.exit(f"'{CACHE}' is not a build cache, and is not empty: set BUILD_CACHE to a new folder")


def _acquire(lock: IO[str]) -> None:
    """Returns with a shared lock, under which the copy equals the checkout."""
    waits = 0
    while True:
        fcntl.flock(lock, fcntl.LOCK_SH)
        if not any(_differences()):
            return
        fcntl.flock(lock, fcntl.LOCK_UN)
        try:
            # This does not block, because the command that holds the lock may be making the same update.
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            waits += 1
            if waits == 2:
                print(f"Waiting for a command that uses {CACHE} with other sources.", file=sys.stderr, flush=True)
            time.sleep(min(waits, 10))
        else:
            _update()


def _discard_interrupted_work() -> None:
    """Removes a crate's incremental state if rustc was killed while it generated code.

    By then rustc has overwritten files that it shares with its last finished run, and the next build fails to link.
    """
    for working in TARGET.glob("*/incremental/*/*-working"):
        # The folder can vanish meanwhile, and a running rustc holds the lock.
        with suppress(OSError), open(str(working).removesuffix("-working") + ".lock", "r+") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            began = os.fstat(lock.fileno()).st_mtime_ns
            shared = [*working.glob("*.bc"), *working.glob("thin-lto-*")]
            if any(file.stat().st_mtime_ns > began for file in shared):
                shutil.rmtree(working.parent)


@contextmanager
def synchronized() -> Iterator[None]:
    """Makes the copy equal to the checkout, and keeps it so. Commands for equal sources run side by side."""
    _claim()
    with LOCK.open("a") as lock:
        _acquire(lock)
        _discard_interrupted_work()
        try:
            yield
        finally:
            _next_time()


def cargo(arguments: Sequence[str], output: IO[bytes] | None = None) -> int:
    """Runs Cargo in the copy, which must be `synchronized`, and returns its exit code."""
    environment = {**os.environ, "CARGO_TARGET_DIR": str(TARGET), "PWD": str(SOURCE)}
    try:
        return wait_for(["cargo", *arguments], SOURCE, environment, output)
    except FileNotFoundError:
        sys.exit("cargo is missing: install Rust 1.100 or newer")


def cargo_output(arguments: Sequence[str]) -> str:
    """Like `cargo`, but returns what it prints. If it fails, this process ends too."""
    with tempfile.TemporaryFile() as output:
        if code := cargo(arguments, output):
            sys.exit(code)
        output.seek(0)
        return output.read().decode()


def wait_for(
    command: Sequence[str], folder: Path, variables: Mapping[str, str], output: IO[bytes] | None = None
) -> int:
    """Runs a command that uses the cache, and returns its exit code, which is above 128 after a signal."""
    child = subprocess.Popen(command, cwd=folder, env=variables, stdout=output)
    # The lock must outlast the command. A terminal sends Ctrl-C to both processes.
    on_interrupt = signal.signal(signal.SIGINT, lambda *_: None)
    on_terminate = signal.signal(signal.SIGTERM, lambda *_: child.terminate())
    code = child.wait()
    signal.signal(signal.SIGINT, on_interrupt)
    signal.signal(signal.SIGTERM, on_terminate)
    return code if code >= 0 else 128 - code


def clean() -> None:
    """Removes all that was built, once no command uses it."""
    _claim()
    with LOCK.open("a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        for folder in filter(Path.is_dir, [SOURCE, TARGET, PASSED, PASSED_IN_FULL_RUN]):
            shutil.rmtree(folder)
