"""What the parts share: the client, the local S3, and turns."""

import json
import statistics
from collections.abc import Callable, Mapping, Sequence

from harness import BUCKET, Cluster, counts, figure, request, setting
from servers import Jvm

S3_LATENCY_MS = 30
S3A_ROOT = f"s3a://{BUCKET}/s3a"
# Threads that write a data set.
WRITERS = 16


def client(cluster: Cluster, variables: Mapping[str, str]) -> Jvm:
    """Starts java/Load.java. The heap must hold a whole listing of a million entries."""
    return Jvm(cluster, variables, "-Xmx6g", "-XX:+UseParallelGC", "Load")


def s3a_settings(cluster: Cluster) -> dict[str, str]:
    """Returns where the local S3 is, and its key as the only source of credentials. All else is S3A's default."""
    return {
        "fs.s3a.endpoint": f"http://{cluster.s3_address}",
        "fs.s3a.endpoint.region": cluster.variables["AWS_REGION"],
        "fs.s3a.path.style.access": "true",
        "fs.s3a.aws.credentials.provider": "org.apache.hadoop.fs.s3a.SimpleAWSCredentialsProvider",
        "fs.s3a.access.key": cluster.variables["AWS_ACCESS_KEY_ID"],
        "fs.s3a.secret.key": cluster.variables["AWS_SECRET_ACCESS_KEY"],
    }


def pairs(settings: Mapping[str, str]) -> list[str]:
    return [f"{name}={value}" for name, value in settings.items()]


def s3_count(cluster: Cluster, field: str) -> int:
    """Returns the `requests` or `bytes_out` of the local S3 so far."""
    counters = json.loads(request(cluster.s3_address, "GET", "/_dev/counters")[1])
    return sum(int(operation[field]) for operation in counters["operations"])


def rounds() -> int:
    return int(counts("ROUNDS", "3")[0])


def compare(name: str, unit: str, sides: Sequence[str], turn: Callable[[str, float], float]) -> None:
    """Lets the sides take turns after a round of warm-up, and prints their rates and the first one's ratios.

    `turn` takes a side and seconds, and returns a rate.
    """
    seconds = setting("SECONDS_EACH", 2)
    rates: dict[str, list[float]] = {side: [] for side in sides}
    for side in sides:
        turn(side, seconds)
    for number in range(rounds()):
        for side in reversed(sides) if number % 2 else sides:
            rates[side].append(turn(side, seconds))
    for side in sides:
        figure(f"{name}.{side}", statistics.median(rates[side]), unit)
    for side in sides[1:]:
        ratios = [ours / theirs for ours, theirs in zip(rates[sides[0]], rates[side], strict=True)]
        figure(f"{name}.to_{side}", statistics.median(ratios), "x")
