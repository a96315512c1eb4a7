"""Tests for a table that Braid cannot combine, and therefore treats as one unit.

The module of a subclass has the fixture `engine`. That has a repository of its own in `lake`, and these methods:

    create(branch, rows)    The rows are texts by their keys.
    upsert(branch, rows)
    maintain(branch)        Afterwards no new file has the name of one that another branch writes.
    read(ref)
"""

import itertools
from typing import NamedTuple

import pytest
from files import Files
from harness import Failure

FOLDER = "events"
NUMBERS = itertools.count()
BASE = {1: "base", 2: "base"}
# The rows at each tag. `left` and `right` follow `base`, and `later` follows `left`.
ROWS = {
    "base": BASE,
    "left": BASE | {1: "left"},
    "right": BASE | {2: "right", 3: "right"},
    "later": BASE | {1: "left", 4: "later"},
}


class Request(NamedTuple):
    """A command with a tag, on a branch at `destination`. It asks for the table of the tag `source`."""

    verb: str
    tag: str
    destination: str
    source: str

    def __str__(self):
        return self.verb


ONE_SIDED = [
    Request("merge", "right", destination="base", source="right"),
    Request("cherry-pick", "right", destination="base", source="right"),
    Request("revert", "later", destination="later", source="left"),
]
TWO_SIDED = [
    Request("merge", "right", destination="left", source="right"),
    Request("cherry-pick", "right", destination="left", source="right"),
    Request("revert", "left", destination="later", source="base"),
]


def branch_with_notes(lake, tag):
    """Returns a new branch that has changed a file beside the table."""
    branch = f"branch-{next(NUMBERS)}"
    lake.branch(branch, tag)
    Files(lake).write(branch, {f"{FOLDER}.txt": b"notes"})
    lake.commit(branch)
    return branch


def run(lake, request, branch, *options):
    if request.verb == "merge":
        lake.run("merge", lake.address(request.tag), branch, *options)
    else:
        lake.run(request.verb, lake.address(branch), request.tag, *options)


def check_is_table_of(engine, branch, tag):
    files = Files(engine.lake)
    assert engine.read(branch) == ROWS[tag]
    assert files.read(f"{branch}/{FOLDER}") == files.read(f"{tag}/{FOLDER}")
    assert files.read(branch)[f"{FOLDER}.txt"] == b"notes"


class WholeTable:
    @pytest.fixture(scope="class")
    @classmethod
    def lake(cls, engine):
        """The engine's repository, with the tags of ROWS."""
        lake = engine.lake
        engine.create("main", BASE)
        lake.tag("base", lake.commit("main"))
        for tag, parent in ("left", "base"), ("right", "base"), ("later", "left"):
            branch = f"write-{tag}"
            lake.branch(branch, parent)
            engine.upsert(branch, dict(ROWS[tag].items() - ROWS[parent].items()))
            if tag == "right":
                engine.maintain(branch)
            lake.tag(tag, lake.commit(branch))
        return lake

    @pytest.mark.parametrize("asked", ONE_SIDED, ids=str)
    def test_a_change_of_one_side_is_taken(self, lake, engine, asked):
        branch = branch_with_notes(lake, asked.destination)
        run(lake, asked, branch)
        check_is_table_of(engine, branch, asked.source)

    @pytest.mark.parametrize("options", [[], ["--tables", "combine"]], ids=["default", "combine"])
    @pytest.mark.parametrize("asked", TWO_SIDED, ids=str)
    def test_changes_of_both_sides_conflict(self, lake, asked, options):
        branch = branch_with_notes(lake, asked.destination)
        head = lake.head(branch)
        with pytest.raises(Failure, match=rf"(?s)ended with(?=.*conflict)(?=.*{FOLDER}/)"):
            run(lake, asked, branch, *options)
        assert lake.head(branch) == head

    @pytest.mark.parametrize("strategy", ["source-wins", "dest-wins"])
    @pytest.mark.parametrize("asked", TWO_SIDED, ids=str)
    def test_a_chosen_side_is_taken_whole(self, lake, engine, asked, strategy):
        branch = branch_with_notes(lake, asked.destination)
        run(lake, asked, branch, "--strategy", strategy, "--allow-empty")
        check_is_table_of(engine, branch, asked.source if strategy == "source-wins" else asked.destination)

    def test_the_engine_writes_on_after_a_side_was_chosen(self, lake, engine):
        branch = branch_with_notes(lake, "later")
        lake.run("merge", lake.address("right"), branch, "--take", f"theirs:{FOLDER}/**")
        engine.upsert(branch, {2: "again"})
        assert engine.read(branch) == ROWS["right"] | {2: "again"}
