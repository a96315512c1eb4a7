"""The time and the bytes of a switch between two branches of pictures, with Braid, DVC and `lakectl local`.

Both branches have the same paths, and each picture differs. All tools use the local S3 and their default settings.
Each starts with a fresh clone of `main`. `first` switches to the other branch, which the machine has never seen, and
`back` returns. DVC's cache is warm by then, so it runs `dvc checkout` in place of `dvc pull`. Bytes and requests are
those that the store has served, also to the servers. Braid's time includes a sync of the disk, which the others
leave out.

Variables, besides those of tests/harness/cluster.py:
    BRAID, LAKEFS, LAKECTL  the programs; DVC is a module of this Python
    FILES                   10000
    SIZE_KIB                32
    LATENCY_MS              30, the median of the store
    ROUNDS                  1, the number of switches back, of which the median counts
    TOOLS                   braid dvc lakectl
"""

import json
import os
import random
import shlex
import shutil
import statistics
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

from harness import BUCKET, MIB, Cluster, Failure, figure, program, request, run, setting
from harness.with_servers import start_lakefs, start_up

MAIN, OTHER = "main", "other"


class Tool(NamedTuple):
    """Shell commands. `{branch}` is a branch, and the folder `up` has its pictures when it is published."""

    prepare: str
    publish: dict[str, str]
    clone: str
    first: str
    back: str


class Cost(NamedTuple):
    wall: float
    downloaded: float
    requests: float


UNITS = {"wall": "ms", "downloaded": "MiB", "requests": "requests"}


def prepare_braid(cluster: Cluster) -> Tool:
    cluster.variables |= start_up(cluster, [])
    braid, address = shlex.quote(cluster.braid), "braid://pictures/{branch}"
    publish = f"{braid} put -q up/pictures {address}/pictures/ && {braid} commit {address} -m Pictures"
    switch = f"{braid} checkout -q {{branch}} copy"
    return Tool(
        prepare=f"{braid} repo create pictures",
        publish={MAIN: publish, OTHER: f"{braid} branch create {address} && {publish}"},
        clone=f"{braid} clone -q {address} copy",
        first=switch,
        back=switch,
    )


def prepare_lakectl(cluster: Cluster) -> Tool:
    cluster.variables |= start_lakefs(cluster, [])
    lakectl, address = shlex.quote(program("LAKECTL")), "lakefs://pictures/{branch}"
    upload = f"{lakectl} fs upload --no-progress --recursive --source up/pictures {address}/pictures/"
    publish = f"{upload} && {lakectl} commit {address} -m Pictures"
    switch = f"{lakectl} local checkout --no-progress --yes --ref {address} copy"
    return Tool(
        prepare=f"{lakectl} repo create lakefs://pictures s3://{BUCKET}/lakefs",
        publish={MAIN: publish, OTHER: f"{lakectl} branch create {address} -s lakefs://pictures/{MAIN} && {publish}"},
        clone=f"{lakectl} local clone --no-progress --gitignore=false {address}/ copy",
        first=switch,
        back=switch,
    )


def prepare_dvc(cluster: Cluster) -> Tool:
    # DVC must not call other hosts.
    settings = cluster.folder / "dvc"
    settings.mkdir()
    (settings / "config").write_text("[core]\nanalytics = false\ncheck_update = false\n")
    (cluster.folder / ".gitconfig").write_text("[user]\nname = test\nemail = test@example.com\n")
    cluster.variables |= {
        "DVC_NO_ANALYTICS": "1",
        "DVC_GLOBAL_CONFIG_DIR": str(settings),
        "DVC_SITE_CACHE_DIR": str(settings / "site"),
    }
    dvc = f"{shlex.quote(sys.executable)} -m dvc"
    remote = f"{dvc} remote add -q -d store s3://{BUCKET}/dvc"
    endpoint = f"{dvc} remote modify -q store endpointurl http://{cluster.s3_address}"
    publish = f"{dvc} add -q pictures && git add . && git commit -qm Pictures && {dvc} push -q"
    return Tool(
        prepare=f"cd up && git init -qb {MAIN} && {dvc} init -q && {remote} && {endpoint}",
        publish={MAIN: f"cd up && {publish}", OTHER: f"cd up && git switch -qc {OTHER} && {publish}"},
        clone=f"git clone -qb {{branch}} up copy && cd copy && {dvc} pull -q",
        first=f"cd copy && git switch -q {{branch}} && {dvc} pull -q",
        back=f"cd copy && git switch -q {{branch}} && {dvc} checkout -q",
    )


TOOLS: dict[str, Callable[[Cluster], Tool]] = {"braid": prepare_braid, "dvc": prepare_dvc, "lakectl": prepare_lakectl}


def make_pictures(branch: str) -> Iterator[tuple[str, bytes]]:
    """Yields the paths and the data of a branch. Like that of real pictures, it cannot be compressed."""
    numbers, size = random.Random(branch), int(setting("SIZE_KIB", 32) * 1024)
    # lakectl compares sizes and times, so it would miss a picture that kept both.
    size += branch == OTHER
    for number in range(int(setting("FILES", 10_000))):
        yield f"pictures/{number % 20}/{number}.jpg", numbers.randbytes(size)


def write_pictures(folder: Path, branch: str) -> None:
    shutil.rmtree(folder / "pictures", ignore_errors=True)
    for path, data in make_pictures(branch):
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_bytes(data)


def run_shell(cluster: Cluster, command: str, branch: str) -> None:
    cluster.execute(["sh", "-c", command.replace("{branch}", branch)])


def measure(cluster: Cluster, command: str, branch: str) -> Cost:
    """Runs a switch, and compares all files."""
    # No tool pays for what an earlier step has written.
    os.sync()
    request(cluster.s3_address, "DELETE", "/_dev/counters")
    start = time.perf_counter()
    run_shell(cluster, command, branch)
    wall = time.perf_counter() - start
    counts = json.loads(request(cluster.s3_address, "GET", "/_dev/counters")[1])["operations"]
    for path, data in make_pictures(branch):
        if (cluster.folder / "copy" / path).read_bytes() != data:
            raise Failure(f"`{command}` has left other data than that of {branch} in {path}")
    downloaded = sum(count["bytes_out"] for count in counts)
    return Cost(wall * 1000, downloaded / MIB, sum(count["requests"] for count in counts))


def measure_tool(name: str) -> dict[str, list[Cost]]:
    """Each tool gets a store of its own, which has no latency until the clone is made."""
    with Cluster(program("BRAID")) as cluster:
        cluster.variables["XDG_CACHE_HOME"] = str(cluster.folder / "cache")
        cluster.s3()
        tool = TOOLS[name](cluster)
        (cluster.folder / "up").mkdir()
        run_shell(cluster, tool.prepare, MAIN)
        for branch, command in tool.publish.items():
            write_pictures(cluster.folder / "up", branch)
            run_shell(cluster, command, branch)
        run_shell(cluster, tool.clone, MAIN)
        shutil.rmtree(cluster.folder / "up")
        cluster.set_s3(latency_ms=setting("LATENCY_MS", 30))
        first = measure(cluster, tool.first, OTHER)
        branches = [(MAIN, OTHER)[number % 2] for number in range(int(setting("ROUNDS", 1)))]
        return {"first": [first], "back": [measure(cluster, tool.back, branch) for branch in branches]}


def main() -> None:
    names = os.environ.get("TOOLS", "").split() or list(TOOLS)
    if not set(names) <= TOOLS.keys():
        raise Failure(f"TOOLS must be among '{' '.join(TOOLS)}', but is '{' '.join(names)}'")
    walls: dict[str, dict[str, float]] = {}
    for name in names:
        for switch, costs in measure_tool(name).items():
            for kind, unit in UNITS.items():
                figure(f"{switch}.{name}.{kind}", statistics.median(getattr(cost, kind) for cost in costs), unit)
            walls.setdefault(switch, {})[name] = statistics.median(cost.wall for cost in costs)
    for switch, by_tool in walls.items():
        ours = by_tool.pop("braid", None)
        if ours and by_tool:
            figure(f"{switch}.braid.speed_to_fastest_other", min(by_tool.values()) / ours, "x")


if __name__ == "__main__":
    run(main)
