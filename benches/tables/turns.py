"""Times the same call on a small and a large subject. They take turns, so that other load slows both alike."""

import time
from collections.abc import Callable
from statistics import median

from harness import figure

SIZES = ("small", "large")


def seconds(call: Callable[..., object], *arguments: object) -> float:
    began = time.perf_counter()
    call(*arguments)
    return time.perf_counter() - began


def compare(name: str, turn: Callable[[str, int], float], rounds: int) -> None:
    """Prints the median times and their ratio. `turn` takes a size and the round, and returns seconds."""
    times = [[turn(size, number) for size in SIZES] for number in range(rounds)]
    small, large = (median(column) for column in zip(*times, strict=True))
    figure(f"{name}.small", 1000 * small, "ms")
    figure(f"{name}.large", 1000 * large, "ms")
    figure(f"{name}.large_to_small", large / small, "x")
