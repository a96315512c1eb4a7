"""A repository on each server, and the same requests for both. A deviation that is not known fails the test."""

import hashlib
import itertools
import json

import known
from answers import Reader, find_deviations
from description import OPERATIONS, ask
from harness import BUCKET
from lake import Each, use_url

# Objects outside of all repositories. The content of each is its key.
OUTSIDE = ["outside/one/a", "outside/one/b", "outside/two/c"]
NUMBERS = itertools.count()


def compute_md5(text):
    return hashlib.md5(text.encode()).hexdigest()


def locate(key):
    return f"s3://{BUCKET}/{key}"


class Scene:
    """`lakes` is lakeFS and Braid, or Braid alone. lakeFS drops out when a known difference gives it another state."""

    def __init__(self, lakes, bucket):
        self.lakes, self._bucket = lakes, bucket
        self.name = f"repository-{next(NUMBERS):05}"
        self._readers = {lake.name: Reader(lake, self.name) for lake in lakes}
        # The known differences that have occurred, all requests, and the writes that have succeeded.
        self.differences, self.sent, self.writes = set(), [], []
        self.answers, self.cleaned, self.listings = {}, {}, []

    @property
    def is_compared(self):
        return len(self.lakes) > 1

    @property
    def all_succeeded(self):
        return all(answer.ok for answer in self.answers.values())

    def send(self, request):
        """Compares the answers, and returns Braid's in its comparable form."""
        self.sent.append(request)
        self.answers = {lake.name: lake.send(self.name, request) for lake in self.lakes}
        self.cleaned = {name: self._readers[name].read(request, answer) for name, answer in self.answers.items()}
        assert self.answers["Braid"].status != 500, f"{request}: {self.answers['Braid']}"
        if self.is_compared:
            self._judge(request)
        if self.answers["Braid"].ok and OPERATIONS[request.operation].method not in ("GET", "HEAD"):
            self.writes.append(request)
        if self.answers["Braid"].ok and request.operation == "listObjects":
            self.listings.append(self.answers["Braid"].body["results"])
        return self.cleaned["Braid"]

    def peek(self, server, request):
        """Returns one server's answer to a read, in its comparable form."""
        lake = next(lake for lake in self.lakes if lake.name == server)
        return self._readers[server].read(request, lake.send(self.name, request))

    def _judge(self, request):
        met = set()
        for deviation in find_deviations(self.cleaned["lakeFS"], self.cleaned["Braid"]):
            difference = known.explain(known.Case(self, request, deviation))
            answers = "".join(f"\n{name}: {answer}" for name, answer in self.answers.items())
            assert difference, f"{request}\n{deviation}{answers}"
            met.add(difference)
        self.differences |= met
        if any(difference.diverges for difference in met):
            self.lakes = self.lakes[1:]

    def call(self, operation, /, *segments, **fields):
        """Sends a request that must succeed."""
        answer = self.send(ask(operation, *segments, **fields))
        assert answer.ok, f"{self.sent[-1]}: {self.answers}"
        return answer.body

    def pick(self, *keys):
        """Returns a value from each server's last answer."""
        picked = Each()
        for name, answer in self.answers.items():
            picked[name] = answer.body
            for key in keys:
                picked[name] = picked[name][key]
        return picked

    def locate(self, suffix=""):
        """Returns the storage namespace with this suffix."""
        return Each({lake.name: f"{lake.storage}/{self.name}{suffix}" for lake in self.lakes})

    def create(self, **fields):
        self.call("createRepository", name=self.name, storage_namespace=self.locate(), **fields)

    def put(self, branch, path, data=None):
        self.call("uploadObject", branch, path=path, data=data or f"{path} on {branch}", **{"X-Lakefs-Meta-K": "v"})

    def commit(self, branch, *paths, **fields):
        """Writes and commits objects, and returns the commit's id."""
        for path in paths:
            self.put(branch, path)
        self.call("commit", branch, message=f"{' '.join(paths)} on {branch}", **fields)
        return self.pick("id")

    def add_hooks(self, branch):
        hooks = [{"id": name, "type": "lua", "properties": {"script": "print(1)"}} for name in ("first", "second")]
        action = {"name": "check", "on": {"pre-commit": None}, "hooks": hooks}
        self.put(branch, "_lakefs_actions/check.yaml", json.dumps(action))

    def upload(self, branch, path, data, presign=True):
        """Writes data past the server, and returns the fields that link it."""
        self.call("getPhysicalAddress", branch, path=path, presign=presign)
        address = self.pick("physical_address")
        for target in (self.pick("presigned_url") if presign else address).values():
            use_url("PUT", target, data) if presign else self._bucket.send("PUT", target, data.encode())
        staging = {"physical_address": address}
        return {"path": path, "staging": staging, "checksum": compute_md5(data), "size_bytes": len(data)}

    def begin_parts(self, branch, path, data):
        """Begins a multipart upload, writes its first part, and returns its id and the fields that name it."""
        self.call("createPresignMultipartUpload", branch, path=path, parts=1)
        for url in self.pick("presigned_urls", 0).values():
            use_url("PUT", url, data)
        return self.pick("upload_id"), {"path": path, "physical_address": self.pick("physical_address")}

    def dump_and_empty(self):
        """Replaces the repository by a bare one, and returns the fields that restore it."""
        trees = {key: self.pick(key) for key in self.call("dumpRefs")}
        default_branch = self.call("getRepository")["default_branch"]
        self.call("deleteRepository")
        self.create(bare=True, default_branch=default_branch)
        return trees
