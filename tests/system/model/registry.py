"""The decorators with which a family adds steps, checks and queries to the model."""

import importlib
import pkgutil
from collections import defaultdict

from harness import Failure

from . import families

EVENTS = {
    "starting": "(world): no server runs yet, so `world.cluster.variables` reach all",
    "started": "(world): the first installation runs",
    "repository_created": "(world, repository)",
    "settled": "(world, repository): it may have changed; sent every few steps, and before the clock moves",
    "time_passed": "(world): the clock has moved, or the state was replaced by an older one",
    "restored": "(world, lost_state): a restored installation has taken over",
    "repository_restored": "(world, repository): one repository was restored into the live installation",
    "finishing": "(world): the last step has ended",
    "finished": "(world): nothing needs the live installation or its bucket any more",
}
_functions = defaultdict(list)


def _register(kind, times=1):
    def add(function):
        _functions[kind] += [function] * times
        return function

    return add


def step(weight):
    """Registers `function(world)`, which changes both the product and the model, `weight` times in each round.

    For a seed to repeat, its choices may depend only on `world.random` and the model, never on ids or timing.
    """
    return _register("step", weight)


def opening(function):
    """Makes each seed begin with this step, if it applies, so that no seed passes without it."""
    return _register("opening")(function)


def invariant(function):
    """Registers `function(world, node, repository)`, which compares a live or restored node with the model."""
    return _register("invariant")(function)


def query(function):
    """Registers `function(node, repository)`, whose result must be the same after a restore as at the backup."""
    return _register("query")(function)


def on(event):
    """Registers a function for one of `EVENTS`."""
    assert event in EVENTS, event
    return _register(event)


def _names(function):
    return {function.__module__.rpartition(".")[2], function.__name__}


class Registry:
    """The registered functions, except the families and functions named in `without`."""

    def __init__(self, without):
        for module in pkgutil.iter_modules(families.__path__):
            importlib.import_module(f"{families.__name__}.{module.name}")
        known = {name for functions in _functions.values() for function in functions for name in _names(function)}
        if unknown := without - known:
            raise Failure(f"WITHOUT names {sorted(unknown)}, but only these exist: {' '.join(sorted(known))}")
        self._without = without

    def functions(self, kind):
        kept = (function for function in _functions[kind] if not _names(function) & self._without)
        return sorted(kept, key=lambda function: function.__module__)
