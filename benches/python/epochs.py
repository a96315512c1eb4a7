"""An epoch by the data set, by lakeFS's SDK and by plain GETs, with the same number of processes.

The data set's time has its listing, its URLs and its checksums. The plain GETs are those of `http.client`, in as many
threads, with URLs that were signed before, and verify nothing. The SDK reads file by file through Braid's REST API,
by presigned URLs.
"""

import http.client
import random
import shutil
from collections.abc import Iterable
from contextlib import closing
from functools import partial
from statistics import median
from urllib.parse import urlsplit

import lakefs
from harness import Cluster, counts, figure
from lake import Lake, latencies
from readers import Epoch, in_threads, time_epoch

import braid

THREADS = 32


def by_dataset(lake: Lake, seed: int, number: int, count: int) -> int:
    dataset = braid.Dataset(lake.main.pin(), "files/", seed=seed, rank=number, world_size=count, parallel=THREADS)
    return sum(len(sample.data) for sample in dataset)


def by_sdk(lake: Lake, commit: str, paths: list[str], number: int, count: int) -> int:
    client = lakefs.Client(host=f"http://{lake.node.http}", username=lake.key.id, password=lake.key.secret)
    ref, size = lakefs.Repository("lake", client=client).ref(commit), 0
    for path in paths[number::count]:
        with ref.object(path).reader(pre_sign=True) as file:
            size += len(file.read())
    return size


def by_gets(address: str, targets: list[str], threads: int, number: int, count: int) -> int:
    def get(targets: Iterable[str]) -> int:
        size = 0
        with closing(http.client.HTTPConnection(address, timeout=60)) as connection:
            for target in targets:
                connection.request("GET", target)
                size += len(connection.getresponse().read())
        return size

    return in_threads(get, targets[number::count], threads)


def one_round(lake: Lake, seed: int) -> dict[str, Epoch]:
    urls = list(lake.main.urls("files/"))
    random.Random(seed).shuffle(urls)
    targets = [urlsplit(url.url)._replace(scheme="", netloc="").geturl() for url in urls]
    paths = [url.object.path for url in urls[: counts("SDK_FILES", "400")[0]]]
    return {
        "dataset": time_epoch(partial(by_dataset, lake, seed), len(urls)),
        "plain_gets": time_epoch(partial(by_gets, lake.cluster.s3_address, targets, THREADS), len(urls)),
        "lakefs_sdk": time_epoch(partial(by_sdk, lake, lake.main.head().id, paths), len(paths)),
    }


def measure(cluster: Cluster) -> None:
    lake = Lake(cluster)
    shutil.rmtree(lake.commit_files())
    for latency in latencies():
        cluster.set_s3(latency_ms=latency)
        rounds = [one_round(lake, seed) for seed in range(counts("ROUNDS", "3")[0])]
        name = f"epoch.{latency}ms"
        for side in rounds[0]:
            figure(f"{name}.{side}", median(each[side].files_a_second for each in rounds), "files/s")
            figure(f"{name}.{side}.cpu", median(each[side].cpu_micros_a_file for each in rounds), "us/file")
        for side in ("plain_gets", "lakefs_sdk"):
            ratios = (each["dataset"].files_a_second / each[side].files_a_second for each in rounds)
            figure(f"{name}.dataset.to_{side}", median(ratios), "x")
