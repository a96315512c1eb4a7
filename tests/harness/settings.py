"""Reads the settings of a run from environment variables."""

import os
import re
import shutil

from .failures import Failure


def program(variable: str) -> str:
    """Returns the absolute path of the program that a variable names."""
    found = shutil.which(os.environ.get(variable, ""))
    if not found:
        raise Failure(f"{variable} must name a program, but is '{os.environ.get(variable, '')}'")
    return os.path.abspath(found)


def programs() -> dict[str, str]:
    """Returns the programs to measure by the prefix of their figures: BEFORE if it is set, and BRAID."""
    before = {"before.": program("BEFORE")} if os.environ.get("BEFORE") else {}
    return before | {"": program("BRAID")}


def setting(variable: str, default: float) -> float:
    """Returns the positive number in a variable."""
    text = os.environ.get(variable) or str(default)
    if not re.fullmatch(r"\d+(\.\d+)?", text) or float(text) == 0:
        raise Failure(f"{variable} must be a positive number, but is '{text}'")
    return float(text)


def counts(variable: str, default: str, least: int = 1) -> list[int]:
    """Returns the whole numbers in a variable, which spaces separate."""
    words = os.environ.get(variable, "").split() or default.split()
    if not all(word.isdecimal() and int(word) >= least for word in words):
        raise Failure(f"{variable} must be whole numbers from {least} on, but is '{' '.join(words)}'")
    return [int(word) for word in words]
