"""The merge of an imported directory into an unchanged branch, and into one that has added a file beside it.

Both are timed by REST on `braid up`: right after a restart, and again with the caches that this has filled.
With a neighbour, the merge rewrites the range at the directory's edge. Its floor is a commit of that file alone.
"""

import statistics
import time
from collections import defaultdict

from harness import Cluster, Failure, counts, figure
from import_source import PREFIX, Source, SourceProxy
from rest import Rest

REPOSITORY = "lake"


def timed_merge(client: Rest, destination: str, inside: str) -> float:
    """Returns the milliseconds of merging the load."""
    client.call(f"branches/{destination}")
    began = time.monotonic()
    client.call(f"refs/load/merge/{destination}", {})
    milliseconds = (time.monotonic() - began) * 1000
    if client.send(f"{client.repository}/refs/{destination}/objects/stat?path={inside}", None)[0] != 200:
        raise Failure(f"'{destination}' lacks '{inside}' after the merge")
    return milliseconds


def timed_commit(client: Rest, branch: str) -> float:
    """Returns the milliseconds of committing one file beside the load."""
    client.call(f"branches/{branch}/objects?path=z/y-{branch}", b"beside")
    began = time.monotonic()
    client.call(f"branches/{branch}/commits", {"message": "beside"})
    return (time.monotonic() - began) * 1000


def measure_merges(braid: str, source: Source) -> None:
    with Cluster(braid) as cluster:
        cluster.s3()
        with SourceProxy(cluster.s3_address, source) as proxy:
            cluster.variables["BRAID_S3_ENDPOINT"] = proxy.url
            node = cluster.node()
            key = node.first_key()
            cluster.command(node, key, "repo", "create", REPOSITORY)
            client = Rest(node.http, key, REPOSITORY)
            for path in ("a/x", "z/x"):
                client.commit("main", path, b"around")
            client.call("branches", {"name": "load", "source": "main"})
            cluster.command(node, key, "import", PREFIX, f"braid://{REPOSITORY}/load/m/", "-m", "load")
            node.stop()
        # The proxy would add to the time of each request.
        cluster.variables["BRAID_S3_ENDPOINT"] = f"http://{cluster.s3_address}"
        inside = "m/" + source.keys[len(source.keys) // 2].partition("/")[2]
        times: dict[tuple[str, str], list[float]] = defaultdict(list)
        node = cluster.node(like=node)
        for number in range(counts("ROUNDS", "5")[0]):
            for case in ("alone", "neighbour", "commit"):
                branches = {caches: f"{case}-{caches}-{number}" for caches in ("cold", "warm")}
                client = Rest(node.http, key, REPOSITORY)
                for branch in branches.values():
                    client.call("branches", {"name": branch, "source": "load" if case == "commit" else "main"})
                    if case == "neighbour":
                        client.commit(branch, f"z/y-{branch}", b"beside")
                node.stop()
                node = cluster.node(like=node)
                client = Rest(node.http, key, REPOSITORY)
                for caches, branch in branches.items():
                    took = timed_commit(client, branch) if case == "commit" else timed_merge(client, branch, inside)
                    times[caches, case].append(took)
        cluster.check_logs()
    medians = {name: statistics.median(measured) for name, measured in times.items()}
    for (caches, case), median in medians.items():
        figure(f"import.merge.{caches}.{case}", median, "ms")
    for caches in ("cold", "warm"):
        figure(f"import.merge.{caches}.ratio", medians[caches, "neighbour"] / medians[caches, "alone"], "x")
