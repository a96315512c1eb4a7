"""Each command and each public method is either exercised on large inputs, or listed with a reason."""

import importlib
import inspect
from collections import Counter
from pathlib import Path

import pytest
from commands import all_help
from harness import program
from listing import CLASSES, EXERCISED
from unexercised import FEWER, UNEXERCISED

import braid

# Data sets are read through these.
PUBLIC_SPECIAL_METHODS = {"__iter__", "__aiter__", "__getitem__", "__getitems__"}


def list_commands():
    """Yields the commands that do something without a further subcommand."""
    for name, text in all_help(program("BRAID"), []):
        usages = text.partition("Usage:")[2].partition("\n\n")[0].strip().splitlines()
        if any("<COMMAND>" not in usage for usage in usages):
            yield name


def list_methods():
    """Yields functions, and methods with the most general public class that has them."""
    yield from (name for name in braid.__all__ if inspect.isfunction(getattr(braid, name)))
    for owner, found in CLASSES.items():
        bases = [base for base in found.__mro__[1:] if base in CLASSES.values()]
        for name, method in inspect.getmembers(found, inspect.isroutine):
            is_public = not name.startswith("_") or name in PUBLIC_SPECIAL_METHODS
            # What exceptions and files inherit from the standard library is left out.
            package = (getattr(method, "__module__", None) or "").partition(".")[0]
            is_own = package == "braid" or (package, owner) == ("fsspec", "fs")
            if is_public and is_own and not any(getattr(base, name, None) is method for base in bases):
                yield f"{owner}.{name}"


def expand(reasons):
    """Yields the names in a table of unexercised.py."""
    for groups in reasons.values():
        for owner, names in groups.items():
            separator = " " if owner.split()[0] == "braid" else "."
            yield from (f"{owner}{separator}{name}" for name in names.split())


@pytest.fixture(scope="module")
def exercised():
    for file in Path(__file__).parent.glob("test_*.py"):
        importlib.import_module(file.stem)
    return EXERCISED


def test_each_command_and_method_is_exercised_or_listed(exercised):
    existing, listed = {*list_commands(), *list_methods()}, Counter([*exercised, *expand(UNEXERCISED)])
    assert sorted(existing - set(listed)) == [], "give each a test with `@exercises`, or a reason in unexercised.py"
    assert sorted(set(listed) - existing) == [], "these do not exist"
    assert sorted(name for name in listed if listed[name] > 1) == [], "these are listed twice"


def test_those_with_fewer_items_are_exercised(exercised):
    assert sorted(set(expand(FEWER)) - exercised) == []
