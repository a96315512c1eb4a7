"""A server of our own for the whole run, and a repository for each test."""

import itertools

import lakefs
import pytest
from lakefs.client import Client


class Server:
    def __init__(self, process):
        key = process.first_key()
        self.url, self.key, self.secret = process.url, key.id, key.secret

    def client(self, **other):
        keys = {"username": self.key, "password": self.secret, **other}
        return Client(host=self.url, **keys)


@pytest.fixture(scope="session")
def server(shared_cluster):
    process = shared_cluster.up()
    yield Server(process)
    assert process.stop() == 0


@pytest.fixture(scope="session")
def client(server):
    return server.client()


numbers = itertools.count()


@pytest.fixture
def repo(client):
    name = f"repo-{next(numbers)}"
    return lakefs.Repository(name, client=client).create(storage_namespace=f"s3://braid.local/{name}")


@pytest.fixture
def main(repo):
    return repo.branch("main")
