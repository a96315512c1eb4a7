"""Erasing the history of a table, also while an engine writes to it."""

import json
import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from threading import Event

from harness import Failure

# A writer can outdate a plan, or give up a file that the last commit still needs.
HARMLESS = "matches nothing to erase|since the plan was made|cannot be erased"


def receipt_of(lake, *selection):
    """Erases, and returns the receipt. Only the verdict "complete" may end with 0."""
    file = lake.cluster.folder / f"{lake.name}-receipt.json"
    file.unlink(missing_ok=True)
    is_complete = True
    try:
        lake.run("erase", lake.name, *selection, "--reason", "A request", "--yes", "--receipt", str(file))
    except Failure as failure:
        if "ended with 3" not in str(failure):
            raise
        is_complete = False
    receipt = json.loads(file.read_text())["receipt"]
    assert (receipt["verdict"] == "complete") == is_complete != receipt["content_remains"]
    return receipt


def remaining(receipt):
    """Returns the subjects of the remnants with content, by kind."""
    kinds = {}
    for remnant in receipt["plan"]["remnants"]:
        if remnant["has_content"]:
            kinds.setdefault(remnant["kind"], set()).add(remnant["subject"])
    return kinds


@contextmanager
def erasing_meanwhile(lake, table, branch="main"):
    """Keeps committing the branch and erasing the table's history while the block runs. Some erasure must succeed."""
    has_ended = Event()

    def repeat():
        erasures = 0
        while not has_ended.wait(0.05):
            lake.commit(branch)
            try:
                receipt_of(lake, "--table", table)
                erasures += 1
            except Failure as failure:
                if not re.search(HARMLESS, str(failure)):
                    raise
        return erasures

    with ThreadPoolExecutor(1) as pool:
        erasures = pool.submit(repeat)
        try:
            yield
        finally:
            has_ended.set()
        assert erasures.result() > 0
    lake.commit(branch)
