"""Appends while the object store has faults. Hadoop's client repeats nothing, so the gateway must."""

import random

import pytest
from harness import Cluster, program
from protocol import must
from servers import MAIN, Up

MIB = 1 << 20
FAULTS = [("flipped-bit", 100_000), ("cut-body", 100_000), ("lost-reply", 100_000), ("lost-reply", 6 * MIB)]


@pytest.mark.parametrize(("fault", "size"), FAULTS)
def test_appends_keep_every_byte(only_braid, fault, size):
    data, path = random.Random(1).randbytes(size), f"{MAIN}/file"
    with Cluster(program("BRAID")) as cluster:
        cluster.s3()
        braid = Up(cluster)
        must(braid, "CREATE", path, data)
        cluster.set_s3(faults={fault: 0.1})
        for _ in range(25):
            must(braid, "APPEND", path, b"+")
        cluster.set_s3(faults={fault: 0})
        assert must(braid, "OPEN", path).content == data + b"+" * 25
