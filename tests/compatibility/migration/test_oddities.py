"""What lakeFS stores although Braid never would. Each has a repository, which moves and works afterwards."""

import os

import pytest
from answers import assert_same, history
from harness import BUCKET
from real_clients import RealClients
from switch import Switch


def upload_latin_1_names(clients, repository):
    (clients.folder / os.fsdecode(b"r\xe9sum\xe9s")).mkdir(parents=True)
    for name in (b"caf\xe9.csv", b"r\xe9sum\xe9s/one.txt"):
        (clients.folder / os.fsdecode(name)).write_bytes(name)
    source = ["--recursive", "--no-progress", "--source", clients.folder]
    clients.lakectl("fs", "upload", *source, clients.address("main", ""))
    repository.commit("main")


def import_folder_marker_into_the_root(clients, repository):
    """The marker gets the empty path."""
    clients.switch.bucket.put_object(Bucket=BUCKET, Key="marked/")
    clients.switch.bucket.put_object(Bucket=BUCKET, Key="marked/sound", Body=b"sound")
    clients.lakectl("import", "--no-progress", "--from", f"s3://{BUCKET}/marked/", "--to", clients.address("main", ""))


def link_with_unknown_size(clients, repository):
    etag = clients.switch.bucket.put_object(Bucket=BUCKET, Key="unmeasured", Body=b"data")["ETag"].strip('"')
    link = {"physical_address": f"s3://{BUCKET}/unmeasured", "size_bytes": -1, "checksum": etag}
    repository.call("PUT", "branches/main/objects", link, path="unmeasured")
    repository.commit("main")


def commit_mistyped_trees(clients, repository):
    head = repository.head("main")
    for tree in ("nonsense", "ab" * 32):
        repository.call("POST", "branches/main/commits", {"message": "typo"}, source_metarange=tree)
        repository.call("PUT", "branches/main/hard_reset", ref=head)


def commit_extreme_texts(clients, repository):
    for message, date in [("a\0b", 2**40), ("m" * 1_000_000, -(2**30))]:
        repository.call("POST", "branches/main/commits", {"message": message, "date": date, "allow_empty": True})


ODDITIES = {
    "latin-1": upload_latin_1_names,
    "empty-path": import_folder_marker_into_the_root,
    "negative-size": link_with_unknown_size,
    "mistyped-trees": commit_mistyped_trees,
    "extreme-texts": commit_extreme_texts,
}


@pytest.fixture(scope="module")
def moved(module_cluster):
    switch = Switch(module_cluster)
    for name, add_oddity in ODDITIES.items():
        repository = switch.old.create(name)
        repository.put("main", "sound", b"sound")
        repository.commit("main")
        add_oddity(RealClients(switch, name, random=None), repository)
    switch.freeze(switch.first_pass())
    switch.last_pass()
    switch.start_braid()
    return switch


def list_paths(repository):
    routes = ["refs/main/objects/ls", "refs/main~1/diff/main"]
    return {
        (route, delimiter): [found["path"] for found in repository.all(route, delimiter=delimiter)]
        for route in routes
        for delimiter in ("", "/")
    }


@pytest.mark.parametrize("name", ODDITIES)
def test_logs_listings_and_diffs_are_the_same(moved, name):
    old, new = moved.old.repository(name), moved.new.repository(name)
    assert_same(history(old) | list_paths(old), history(new) | list_paths(new))


@pytest.mark.parametrize("name", ODDITIES)
def test_the_command_line_reads_and_collects_the_repository(moved, name):
    branch = f"braid://{name}/main"
    for command in [("ls", "-r", f"{branch}/"), ("find", f"{branch}/", ""), ("blame", f"{branch}/")]:
        assert "sound" in moved.braid(*command)
    moved.braid("diff", f"{branch}~1", branch)
    moved.braid("fsck", name, "--history")
    moved.braid("erase", "hold", "release", name)
    moved.braid("gc", "run", name, "--full", "--yes")
    repository = moved.new.repository(name)
    repository.put("main", "new")
    assert repository.read(repository.commit("main"), "sound") == b"sound"


def test_an_object_of_unknown_size_is_not_served_as_empty(moved):
    assert not moved.new.repository("negative-size").send("GET", "refs/main/objects", path="unmeasured").ok
    assert "the data of 'unmeasured'" in moved.try_braid("fsck", "negative-size", "--data").said
