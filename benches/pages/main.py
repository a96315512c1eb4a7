"""The time to open pages of large things, beside that of small ones on the same server.

Each time is the median of requests that alternate between the two, over one connection. A ratio is large to small.

Variables, besides those of tests/harness/cluster.py:
    BRAID    the program
    OBJECTS  in the large folder, all of which the large diff changes: 1000000; the small one has 100
    COMMITS  in the long log: 100000; the short one has 100
"""

import base64
import http.client
import json
import statistics
import subprocess
import time

from harness import Cluster, Failure, counts, figure, program, run

SMALL = 100
ROUNDS = 101
TRANSACTION = 10000


class Server:
    def __init__(self, cluster: Cluster) -> None:
        self.braid, self.folder = cluster.braid, cluster.folder
        server = cluster.up()
        self.variables = cluster.variables | server.first_key().variables() | {"BRAID_ENDPOINT": server.endpoint}
        key = "{BRAID_ACCESS_KEY_ID}:{BRAID_SECRET_ACCESS_KEY}".format(**self.variables)
        self.headers = {"Authorization": f"Basic {base64.b64encode(key.encode()).decode()}"}
        self.connection = http.client.HTTPConnection(server.http)

    def command(self, line: str, lines: str = "") -> None:
        words = [self.braid, "-q", *line.split()]
        subprocess.run(words, env=self.variables, input=lines, text=True, stdout=subprocess.DEVNULL, check=True)

    def request(self, path: str, body: bytes | None = None) -> tuple[float, str]:
        """Returns the milliseconds and the response."""
        start = time.perf_counter()
        self.connection.request("POST" if body else "GET", path, body, self.headers)
        response = self.connection.getresponse()
        text = response.read().decode()
        if response.status >= 300:
            raise Failure(f"{path}: {response.status}: {text[-500:]}")
        return (time.perf_counter() - start) * 1000, text

    def fill(self, branch: str, objects: int, text: str) -> None:
        """Commits a folder of objects that share their data."""
        (self.folder / "file").write_text(text)
        self.command(f"put {self.folder}/file braid://{branch}/seed")
        for first in range(0, objects, TRANSACTION):
            numbers = range(first, min(objects, first + TRANSACTION))
            copy = {"op": "copy", "from": f"braid://{branch}/seed"}
            lines = (json.dumps({**copy, "address": f"braid://{branch}/flat/{n:08}.bin"}) for n in numbers)
            self.command("apply -", "\n".join(lines))
        self.command(f"commit braid://{branch} -m Fill")

    def create(self, name: str, objects: int, commits: int) -> None:
        self.command(f"repo create {name}")
        self.command(f"branch create braid://{name}/log")
        self.fill(f"{name}/main", objects, "old")
        self.command(f"branch create braid://{name}/changed")
        self.fill(f"{name}/changed", objects, "new")
        self.connection.close()
        for _ in range(commits):
            body = b'{"message": "Empty", "allow_empty": true}'
            self.request(f"/api/v1/repositories/{name}/branches/log/commits", body)


def compare(server: Server, name: str, page: str, expected: str, rounds: int = ROUNDS) -> None:
    times: dict[str, list[float]] = {"small": [], "large": []}
    for _ in range(rounds):
        for repository, samples in times.items():
            milliseconds, text = server.request(f"/ui/r/{repository}/{page}")
            if expected not in text:
                raise Failure(f"{page} of {repository} lacks '{expected}'")
            samples.append(milliseconds)
    small, large = (statistics.median(samples) for samples in times.values())
    figure(f"pages.{name}.small", small, "ms")
    figure(f"pages.{name}.large", large, "ms")
    figure(f"pages.{name}.large.first", times["large"][0], "ms")
    figure(f"pages.{name}.ratio", large / small, "times")


def main() -> None:
    objects, commits = counts("OBJECTS", "1000000", least=SMALL)[0], counts("COMMITS", "100000", least=SMALL)[0]
    with Cluster(program("BRAID")) as cluster:
        server = Server(cluster)
        server.create("small", SMALL, SMALL)
        server.create("large", objects, commits)
        compare(server, "folder", "?path=flat/", "00000049.bin")
        compare(server, "folder_sorted", "?path=flat/&order=largest", "00000049.bin")
        compare(server, "diff", "compare?ref=changed", "flat/")
        compare(server, "diff_in_folder", "compare?ref=changed&path=flat/", "00000049.bin")
        compare(server, "log", "commits?ref=log", "Next page")
        compare(server, "folder_details", "?path=flat/&details=1", "00000049.bin", 5)
        compare(server, "diff_details", "compare?ref=changed&details=1", "0 changed", 5)


if __name__ == "__main__":
    run(main)
