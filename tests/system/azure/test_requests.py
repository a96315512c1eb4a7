"""What commits and merges cost, counted at the store."""

from azure_lake import Lake
from harness import Cluster
from harness.azurite import start_azurite
from harness.bucket_proxy import BucketProxy

SMALL = b"." * 50_000


def requests_of_commits_and_merges(cluster):
    """Returns the requests for each step's repository, by a server that has just started and has empty caches."""
    paths = []
    with BucketProxy(cluster.s3_address, lambda _, request: paths.append(request.partition(b"?")[0][:200])) as proxy:
        variable = next(name for name in ("BRAID_AZURE_ENDPOINT", "BRAID_S3_ENDPOINT") if name in cluster.variables)
        cluster.variables[variable] = cluster.variables[variable].replace(f"http://{cluster.s3_address}", proxy.url)
        lake = Lake(cluster, cluster.up())
        lake.run("repo", "create", "counted")
        lake.put("braid://counted/main/a", SMALL)
        lake.run("commit", "braid://counted/main", "-m", "First")
        lake.run("branch", "create", "braid://counted/side")
        for branch in ("main", "side"):
            lake.put(f"braid://counted/{branch}/{branch}", SMALL)
        counts = []
        for step in ("commit {}/main -m b", "commit {}/side -m c", "merge {}/side main"):
            lake.server.stop()
            lake.server = cluster.up(like=lake.server)
            paths.clear()
            lake.run(*step.format("braid://counted").split())
            # Background tasks work in other folders.
            counts.append(sum(b"/_lakefs/" in path for path in paths))
        lake.server.stop()
    return counts


def test_commits_and_merges_make_no_more_requests_than_on_s3(cluster, notes):
    start_azurite(cluster)
    on_azure = requests_of_commits_and_merges(cluster)
    with Cluster(cluster.braid) as other:
        other.s3()
        on_s3 = requests_of_commits_and_merges(other)
    notes.append(f"Requests of two commits and a merge: {on_azure} on Azure, {on_s3} on S3.")
    assert all(0 < azure <= s3 for azure, s3 in zip(on_azure, on_s3, strict=True)), (on_azure, on_s3)
