"""File checksums beside those of a real HDFS, and DistCp, which compares them."""

import random
from itertools import pairwise

import pytest
from protocol import must, tree

MIB = 1 << 20


@pytest.mark.parametrize("size", [0, 1, 512, 513, 3 * MIB, 128 * MIB, 256 * MIB + 1])
def test_a_checksum_is_that_of_hdfs(hadoop, braid, hdfs, folder, size):
    data, printed = (random.Random(1).randbytes(MIB + 1) * (size // MIB + 1))[:size], []
    for server in (braid, hdfs):
        must(server, "CREATE", folder, data)
        printed.append(hadoop.call("fs", "-checksum", server.uri + folder)["output"].split()[1:])
    assert printed[0] == printed[1] != []


def test_copies_to_and_from_hdfs_and_a_local_folder(hadoop, braid, hdfs, folder, tmp_path):
    native = hdfs.native.removesuffix("/lake/main") + folder
    must(hdfs, "CREATE", f"{folder}/a/small-blocks", b"x" * 3000, blocksize=1024)
    must(hdfs, "CREATE", f"{folder}/a/usual", b"1111")
    ours = braid.uri + folder
    stations = [f"{native}/a", f"{ours}/b", f"file://{tmp_path}/c", f"{ours}/d", f"{native}/e"]
    for source, target in pairwise(stations):
        assert hadoop.call("distcp", "-update", source, target) == 0
    assert tree(hdfs, f"{folder}/e") == tree(hdfs, f"{folder}/a")

    # Only the checksum tells that the newer copy differs.
    must(braid, "CREATE", f"{folder}/b/usual", b"2222", overwrite="true")
    assert hadoop.call("distcp", "-update", *stations[:2]) == 0
    assert tree(braid, f"{folder}/b") == tree(hdfs, f"{folder}/a")


def test_an_update_from_a_branch_sees_a_merge_and_its_revert(hadoop, braid, folder):
    for branch, source, data in [("served", "main", b"1111"), ("trained", "served", b"2222")]:
        braid.run("branch", "create", f"braid://lake/{branch}", "--from", source)
        must(braid, "CREATE", f"/lake/{branch}/model/weights", data, overwrite="true")
        braid.run("commit", f"braid://lake/{branch}", "-m", "Weights")
    update = ["distcp", "-update", f"{braid.uri}/lake/served/model", braid.uri + folder]
    assert hadoop.call(*update) == 0
    braid.run("merge", "braid://lake/trained", "served")
    assert hadoop.call(*update) == 0
    assert tree(braid, folder) == {"weights": "2222"}
    braid.run("revert", "braid://lake/served", "trained")
    assert hadoop.call(*update) == 0
    assert tree(braid, folder) == {"weights": "1111"}
