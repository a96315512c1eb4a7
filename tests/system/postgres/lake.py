"""A node with a repository, and commands that are expected to fail."""

import subprocess

from harness import START_SECONDS

URI = "braid://lake/main"


def attempt(cluster, *arguments, **variables):
    """Runs the command line to its end, whatever its status."""
    own = cluster.variables | variables
    options = {"input": "", "capture_output": True, "text": True, "timeout": START_SECONDS}
    return subprocess.run([cluster.braid, *arguments], env=own, cwd=cluster.folder, **options)


def refusal(cluster, *arguments, **variables):
    """Returns all that a failing command prints."""
    ended = attempt(cluster, *arguments, **variables)
    assert ended.returncode > 0 and "panicked" not in ended.stderr, ended
    return ended.stdout + ended.stderr


def refusal_of_node(cluster, url):
    """Returns all that a node prints which does not start on this store."""
    return refusal(cluster, "metadata", BRAID_KV=url, BRAID_GRPC=cluster.address(), BRAID_HTTP=cluster.address())


class Lake:
    """A node on the store at `url`, with a new repository. `written` has what was acknowledged."""

    def __init__(self, cluster, url):
        self.cluster, self.url, self.written = cluster, url, {}
        if not cluster.s3_address:
            cluster.s3()
        cluster.variables["BRAID_KV"] = url
        self.key = cluster.create_key()
        # Some tests have several of these in one bucket.
        self.node = cluster.node("--new-installation")
        self.run("repo", "create", "lake", "--storage-namespace", f"s3://lake/{self.node.name}")

    def attempt(self, *arguments):
        return attempt(self.cluster, *arguments, BRAID_ENDPOINT=self.node.endpoint, **self.key.variables())

    def run(self, *arguments):
        return self.cluster.command(self.node, self.key, *arguments)

    def attempt_put(self, path, text):
        (self.cluster.folder / "upload").write_text(text)
        ended = self.attempt("put", "upload", f"{URI}/{path}")
        if ended.returncode == 0:
            self.written[path] = text
        return ended

    def put(self, path):
        ended = self.attempt_put(path, f"{path} by {self.node.name}")
        assert ended.returncode == 0, ended.stderr

    def commit(self):
        self.run("commit", URI, "-m", "commit")

    def restart(self, url=None):
        self.node.kill()
        self.cluster.variables["BRAID_KV"] = url or self.url
        self.node = self.cluster.node(like=self.node)

    def check(self):
        assert self.written
        assert {path: self.run("cat", f"{URI}/{path}") for path in self.written} == self.written
        self.run("fsck", "lake", "--history")
