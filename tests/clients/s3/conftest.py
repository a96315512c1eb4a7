"""A server of our own, and a repository in it, for all tests."""

import re

import pytest
from clients import CLIENTS
from servers import start


@pytest.fixture(scope="session")
def lake(shared_cluster):
    lake = start(shared_cluster)
    yield lake
    print(f"\nmost resident memory of the server: {lake.most_resident():.0f} MiB")
    lake.stop()


@pytest.fixture
def fresh_lake(cluster):
    """A server whose memory shows what one test needs.

    It has no background work left from other tests, and its budget turns huge pages off on every machine.
    """
    lake = start(cluster, "--memory-budget", "4GiB")
    yield lake
    lake.stop()


def pytest_terminal_summary(terminalreporter):
    """The matrix of clients and operations."""
    rows = {}
    for outcome, sign in [("passed", "yes"), ("failed", "FAILED"), ("skipped", "-")]:
        for report in terminalreporter.stats.get(outcome, []):
            match = re.search(r"::test_(\w+)\[(\w+)\]$", report.nodeid)
            if match and match.group(2) in CLIENTS and getattr(report, "when", "call") in ("call", "setup"):
                rows.setdefault(match.group(2), {})[match.group(1)] = sign
    if not rows:
        return
    operations = sorted({operation for row in rows.values() for operation in row})
    terminalreporter.write_line("")
    terminalreporter.write_line("| client | " + " | ".join(operations) + " |")
    terminalreporter.write_line("|---" * (len(operations) + 1) + "|")
    for client, row in sorted(rows.items()):
        cells = " | ".join(row.get(operation, "") for operation in operations)
        terminalreporter.write_line(f"| {client} | {cells} |")
