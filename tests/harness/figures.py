"""Computes and prints the results of benchmarks."""

from collections.abc import Sequence

from .failures import Failure

MIB = 1 << 20


def figure(name: str, value: float, unit: str) -> None:
    """Prints a result."""
    digits = 0 if value == round(value, 0) or abs(value) >= 1000 else 1 if abs(value) >= 10 else 3
    print(f"figure {name} {value:.{digits}f} {unit}", flush=True)


def quantile(values: Sequence[float], share: float) -> float:
    """Returns the value that this share of the values does not exceed."""
    if not values:
        raise Failure("nothing was measured")
    return sorted(values)[min(int(share * len(values)), len(values) - 1)]
