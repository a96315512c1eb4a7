"""Compares the output that a page shows with the real one, apart from ids and times."""

import re

# Group 1 is what the short and the long form of a commit id have in common.
COMMIT = r"\b([0-9a-f]{12})(?:[0-9a-f]{52})?\b"
VARYING = {
    "uuid": r"\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b",
    "backup": r"\b\d{8}T\d{6}Z-[0-9a-f]{4}\b",
    "generation": r"(?<=generation:) +\d+",
    "repository": r"(?<=\bid:) +[0-9a-f]{32}\b",
    "erasure": r"(?:(?<=erasure )|(?<=receipt ))[0-9a-f]{32}\b",
    "namespace": r"(?<=\w-)[0-9a-f]{8}\b",
    "id": r"\b[0-9a-v]{20}\b",
    "key": r"\bAKIA[0-9A-Z]{16}\b",
    "time": r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::[\d.]+)?Z?",
    "duration": r"\b[\d.]+ ?(?:µs|ms|s)\b",
}
# Parallel transfers report their files in any order.
TRANSFERS = re.compile(r"(?:^\S+ \([\d.]+ \w*B\)\n)+", re.MULTILINE)


def tidy(text: str) -> str:
    """Removes what a reader cannot see: trailing spaces and blank lines at either end."""
    return "".join(f"{line.rstrip()}\n" for line in text.strip("\n").splitlines())


def masked(text: str) -> str:
    for name, pattern in VARYING.items():
        text = re.sub(pattern, f"<{name}>", text)
    return TRANSFERS.sub(lambda lines: "".join(sorted(lines[0].splitlines(keepends=True))), tidy(text))


def line_pattern(line: str) -> str:
    if line == "...":
        return r"(?:.*\n)*?"
    literals = re.split(COMMIT, line)[::2]
    return COMMIT.join(re.escape(literal).replace(r"\.\.\.", ".*") for literal in literals) + r"\n"


class Comparison:
    """Compares the outputs of one page, and remembers which real commit each shown id stands for."""

    def __init__(self) -> None:
        self.commits: dict[str, str] = {}

    def matches(self, shown: str, real: str) -> bool:
        shown = masked(shown)
        match = re.fullmatch("".join(map(line_pattern, shown.splitlines())), masked(real))
        if not match:
            return False
        pairs = zip(re.findall(COMMIT, shown), match.groups(), strict=True)
        if not all(self.commits.setdefault(shown_id, real_id) == real_id for shown_id, real_id in pairs):
            return False
        # A page must not show one commit under two ids.
        return len(set(self.commits.values())) == len(self.commits)
