"""Which commands and methods the tests exercise. `unexercised.py` has all others."""

import functools
import inspect
from contextlib import contextmanager

import pytest

import braid
from braid.filesystem import BraidFile, BraidFileSystem

CLASSES = {name: found for name in braid.__all__ if inspect.isclass(found := getattr(braid, name))}
CLASSES |= {"fs": BraidFileSystem, "BraidFile": BraidFile}

# The names that tests claim, once their files are imported.
EXERCISED = set()
# The command lines and methods that have run.
_used = set()


def exercises(*names):
    """Marks a test that runs commands such as `braid pr diff`, or methods such as `Ref.ls`, on large inputs."""
    EXERCISED.update(names)
    return pytest.mark.exercises(*names)


def note_use(name):
    _used.add(name)


@contextmanager
def check_claims(names):
    """Fails unless the block calls these methods, and it or a fixture has run these commands."""

    def spy_on(name, method):
        @functools.wraps(method)
        def call(*arguments, **options):
            note_use(name)
            return method(*arguments, **options)

        return call

    with pytest.MonkeyPatch.context() as patch:
        for name in names:
            if not name.startswith("braid "):
                owner, method = name.split(".")
                _used.discard(name)
                patch.setattr(CLASSES[owner], method, spy_on(name, getattr(CLASSES[owner], method)))
        yield
    unused = [name for name in names if not any(f"{use} ".startswith(f"{name} ") for use in _used)]
    assert not unused, "the test does not run all that it claims"
