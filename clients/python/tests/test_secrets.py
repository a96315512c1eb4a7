"""The secrets and allowed hosts of a repository."""

import pytest
from lakes import Lake, Proxy

import braid


def test_a_secret_is_stored_listed_and_deleted(client, repository):
    repository.set_secret("KEY", "a value")
    (secret,) = repository.secrets()
    assert (secret.name, secret.source) == ("KEY", "stored")
    assert secret.user and secret.set_at
    assert client.create_repository(f"{repository.name}-other").secrets() == []
    repository.delete_secret("KEY")
    assert repository.secrets() == []
    with pytest.raises(braid.NotFoundError):
        repository.delete_secret("KEY")


def test_a_change_whose_response_is_lost_is_not_sent_again(lake, repository):
    with Proxy(lake.node.grpc) as proxy:
        proxy.cut_at_word = b"LOST_ANSWER"
        with pytest.raises(braid.UnavailableError) as raised:
            lake.client(proxy.endpoint).repository(repository.name).set_secret("LOST_ANSWER", "a value")
    assert raised.value.may_have_happened
    assert [secret.name for secret in repository.secrets()] == ["LOST_ANSWER"]


def test_a_bound_host_is_allowed_only_in_its_repository(cluster):
    host = "ci.example.com"
    with Lake(cluster, "--webhook-hosts", host).client() as client:
        ours, theirs = client.create_repository("ours"), client.create_repository("theirs")
        assert theirs.allowed_hosts() == [braid.AllowedHost(host, "server-wide")]
        ours.bind_host(host)
        assert (ours.allowed_hosts(), theirs.allowed_hosts()) == ([braid.AllowedHost(host, "bound")], [])
        ours.unbind_host(host)
        assert (ours.allowed_hosts(), theirs.allowed_hosts()) == ([], [])
