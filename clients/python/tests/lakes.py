"""Servers for tests, and data to put into them."""

import io
import json
import random
import socket
import threading
from contextlib import contextmanager, suppress

from harness import request

import braid
from braid import _transaction, _upload


class Lake:
    """A node over the local S3."""

    no_faults = dict.fromkeys(["slow-down", "lost-reply", "cut-body", "flipped-bit"], 0)

    def __init__(self, cluster, *options):
        self.cluster, self.options = cluster, options
        if not cluster.s3_address:
            cluster.s3()
        self.node = cluster.node(*options)
        self.key = cluster.create_key() if "BRAID_KV" in cluster.variables else self.node.first_key()
        self.endpoint = f"http://{self.node.grpc}"
        self.variables = self.key.variables() | {"BRAID_ENDPOINT": self.endpoint}

    def client(self, endpoint=None, **options):
        login = {"access_key_id": self.key.id, "secret_access_key": self.key.secret}
        return braid.Client(endpoint or self.endpoint, **login, **options)

    def run(self, *arguments):
        return self.cluster.command(self.node, self.key, *arguments)

    def start_again(self):
        self.node = self.cluster.node(*self.options, like=self.node)

    def faults(self, **rates):
        self.cluster.set_s3(faults=self.no_faults | {name.replace("_", "-"): rate for name, rate in rates.items()})

    def calls(self, operation):
        return self.node.metric("braid_requests_total", api="grpc", operation=operation)

    def store_requests(self, operation):
        counters = json.loads(request(self.cluster.s3_address, "GET", "/_dev/counters")[1])
        return sum(count["requests"] for count in counters["operations"] if count["operation"] == operation)


@contextmanager
def counting(count, *operations):
    """Yields a dictionary that has, after the block, how much each count has grown."""
    grown = {operation: count(operation) for operation in operations}
    yield grown
    grown.update({operation: count(operation) - before for operation, before in grown.items()})


def places_of(caught):
    """Returns the file and the line of each of the package's warnings. The garbage collector may add others."""
    return [(each.filename, each.lineno) for each in caught if each.category is RuntimeWarning]


def files_of(caught):
    return [file for file, _ in places_of(caught)]


def data(size, seed=0):
    return random.Random(seed).randbytes(size)


def contents(ref):
    return {found.path: found.read() for found in ref.objects()}


def stage(branch, paths, content=b"x", **options):
    """Stages objects that share one small piece of data."""
    with branch.transaction():
        branch.write(paths[0], content, **options)
        for path in paths[1:]:
            branch.copy(paths[0], path)


def fill(branch, paths, content=b"x", **options):
    stage(branch, paths, content, **options)
    return branch.commit("Fill")


def plant(branch, path, content=b"x"):
    """Stages an object at any path, as the S3 API can."""
    link = _upload.put(branch._place, _upload.Target(path, source=path), _upload.Body(io.BytesIO(content)))
    _transaction.stage(branch._place, [link], branch._current())


def make(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content.encode() if isinstance(content, str) else content)
    return folder


def files_in(folder):
    return {str(file.relative_to(folder)): file.read_bytes() for file in folder.rglob("*") if file.is_file()}


class Proxy:
    """Passes connections on. Once `cut_after` more bytes of responses have passed, it ends that connection."""

    def __init__(self, address):
        host, port = address.split(":")
        self.target, self.cut_after, self.cuts = (host, int(port)), None, 0
        self.cut_at_word, self.is_frozen = None, False
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.endpoint = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with suppress(OSError):
            while True:
                near, far = self.listener.accept()[0], socket.create_connection(self.target)
                for ends in [(near, far, False), (far, near, True)]:
                    threading.Thread(target=self.pass_on, args=ends, daemon=True).start()

    def pass_on(self, source, sink, is_response):
        with suppress(OSError):
            while (chunk := source.recv(16384)) and not (is_response and self.is_cut(chunk)):
                if not self.is_frozen:
                    sink.sendall(chunk)
        for end in (source, sink):
            with suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
        source.close()

    def is_cut(self, chunk):
        if self.cut_after is not None:
            self.cut_after -= len(chunk)
        if (self.cut_at_word and self.cut_at_word in chunk) or (self.cut_after or 0) < 0:
            self.cut_after, self.cut_at_word, self.cuts = None, None, self.cuts + 1
            return True
        return False

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()
