"""An open stream whose worker is lost."""

import pytest
from harness import wait_until
from protocol import must
from servers import MAIN, SHORT_RUN, Braid, Jvm, Thrown


def test_a_stream_goes_on_only_if_its_file_was_not_replaced(only_braid, cluster):
    cluster.tikv()
    cluster.s3()
    cache = ["--cache-dir", str(cluster.folder / "cache"), "--cache-disk", "256MiB", "--data-cache-bytes", "64MiB"]
    worker = cluster.server("worker", *cache, "--data-listen", cluster.address())
    gateway = cluster.server("gateway", "--workers", worker.grpc)
    braid = Braid(cluster, gateway, cluster.node(), cluster.create_key())
    wait_until("the gateway knows the worker", lambda: gateway.metric("braid_data_cache_workers") == 1)
    with Jvm(cluster, braid.variables, *SHORT_RUN, "Client") as hadoop:
        for name in ["kept", "replaced"]:
            must(braid, "CREATE", f"{MAIN}/{name}", b"a" * 100_000)
            assert hadoop.call("read", f"{braid.root}/{name}", 50_000) == "a"
        must(braid, "CREATE", f"{MAIN}/replaced", b"b" * 100_000, overwrite="true")
        assert hadoop.call("read", f"{braid.root}/replaced", 70_000) == "a"

        worker.kill()
        wait_until("the gateway misses the worker", lambda: gateway.metric("braid_data_cache_workers") == 0)
        assert hadoop.call("read", f"{braid.root}/kept", 0) == "a"
        with pytest.raises(Thrown, match="may have been replaced"):
            hadoop.call("read", f"{braid.root}/replaced", 0)
