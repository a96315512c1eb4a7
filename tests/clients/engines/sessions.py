"""SQL in an engine that runs in a JVM.

The program `Statements` reads one statement from each line of its input. It answers with a line `row VALUE` for the
first column of each row, and then with `done` or with `error MESSAGE`.
"""

import os
import subprocess
import threading
from contextlib import contextmanager

from harness import Failure

STATEMENT_SECONDS = 600


class SqlError(Exception):
    """The engine has refused a statement."""


@contextmanager
def session(folder, classes, *options, variables=None):
    """Starts the engine, and yields a function that runs a statement and returns its first column as texts."""
    log = folder / "engine.log"
    command = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx2g", f"-Djava.io.tmpdir={folder}", *options]
    own = os.environ | {"CLASSPATH": classes, **(variables or {})}
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with (
        log.open("w") as errors,
        subprocess.Popen([*command, "Statements"], cwd=folder, env=own, stderr=errors, **pipes) as engine,
    ):
        try:
            yield lambda statement: run(engine, statement, log)
        finally:
            engine.kill()


def run(engine, statement, log):
    limit = threading.Timer(STATEMENT_SECONDS, engine.kill)
    limit.start()
    try:
        print(statement.replace("\n", " "), file=engine.stdin, flush=True)
        values = []
        for line in engine.stdout:
            kind, _, text = line.rstrip("\n").partition(" ")
            if kind == "done":
                return values
            if kind == "error":
                raise SqlError(text)
            values.append(text)
        raise Failure(f"the engine ended or took too long: see {log}")
    finally:
        limit.cancel()
