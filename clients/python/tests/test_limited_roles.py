"""Readers who are limited to a ref or to a path."""

import json
import pickle

import fsspec
import pytest
from lakes import fill

import braid


@pytest.fixture
def reader(lake, repository, main):
    fill(main, ["teams/hr/a", "teams/ml/a"])

    def client(*limit):
        token = json.loads(lake.run("token", "reader", "--repo", repository.name, *limit, "-o", "json"))["token"]
        return braid.Client(token=token)

    return client


def test_a_reader_of_a_ref_pins_and_compares_its_commits(reader, repository, root, main):
    client = reader("--ref", "main")
    limited, fs = client.repository(repository.name), fsspec.filesystem("braid", client=client)
    pinned, unmerged = limited.ref("main").pin(), fill(repository.create_branch("side"), ["secret"])
    fill(main, ["new"])
    assert [change.path for change in pinned.diff("main")] == ["new"]
    assert fs.cat(f"{repository.name}/{pinned.name}/teams/hr/a") == b"x"
    assert root in fs.ls(repository.name, detail=False)
    with pytest.raises(braid.PermissionDeniedError):
        limited.ref(unmerged).read("secret")


def test_clients_with_other_credentials_do_not_share_a_file_system(reader, root):
    clients = [reader("--path", f"teams/{team}/") for team in ["hr", "ml"]]
    hr, ml = (fsspec.filesystem("braid", client=client) for client in clients)
    assert hr.cat(f"{root}/teams/hr/a") == b"x"
    with pytest.raises(braid.PermissionDeniedError):
        ml.cat(f"{root}/teams/hr/a")
    assert fsspec.filesystem("braid", client=pickle.loads(pickle.dumps(clients[0]))) is hr


def test_a_reader_of_a_path_walks_down_to_it(reader, repository, root, tmp_path):
    client = reader("--path", "teams/ml/")
    fs = fsspec.filesystem("braid", client=client)
    assert fs.isdir(f"{root}/teams")
    assert fs.glob(f"{root}/teams/*") == [f"{root}/teams/ml"]
    assert fs.find(f"{root}/teams", maxdepth=2) == [f"{root}/teams/ml/a"]
    ref = client.repository(repository.name).ref("main")
    assert ref.download("teams/ml", tmp_path / "down").files == 1
    for hidden in ["teams/hr", "teams/hr/a", "teams/absent"]:
        with pytest.raises(braid.PermissionDeniedError):
            fs.exists(f"{root}/{hidden}")
        with pytest.raises(braid.PermissionDeniedError):
            ref.download(hidden, tmp_path / "hidden")
