import itertools

import pytest
from harness import Authority, Postgres

SCHEMAS = (f"test{number}" for number in itertools.count())


def pytest_terminal_summary(terminalreporter):
    """The fixture `notes` does not reach the report from the processes of a parallel run."""
    for report in terminalreporter.getreports("passed"):
        for _, note in report.user_properties:
            terminalreporter.write_line(note)


@pytest.fixture(scope="session")
def authority(shared_cluster):
    return Authority(shared_cluster.folder)


@pytest.fixture(scope="session")
def database(shared_cluster):
    """A server without TLS, for the tests that neither stop it nor change its settings."""
    return Postgres(shared_cluster)


@pytest.fixture
def new_schema():
    """Returns names that no other test has used."""
    return lambda: next(SCHEMAS)
