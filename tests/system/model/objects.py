"""Ordinary objects, and how each protocol writes and reads them."""

import hashlib
import json
import re
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass, field

from harness import Failure
from harness.client import Refused
from harness.clock import MINUTE
from harness.connection import Connection, HttpError

from .expectations import expect, expect_equal
from .state import Entry

BINARY = {"content-type": "application/octet-stream"}
# The skew up to which a server's presigned URLs must work. S3 accepts 15 minutes, and a URL lasts as long.
SIGNATURE_SKEW = 10 * MINUTE


def send_presigned(world, method, url, data=b"", headers=None):
    """Returns the bucket's response, or None if it refuses the time of a server whose clock is far off."""
    try:
        # Concurrent writers cannot share a connection.
        with closing(Connection(world.cluster.s3_address)) as bucket:
            return bucket.send(method, url, data, headers)
    except HttpError as error:
        is_far_off = world.clock.largest_skew() > SIGNATURE_SKEW
        if not (is_far_off and re.search("RequestTimeTooSkewed|Request has expired", error.text)):
            raise
    world.totals["URLs with a wrong time"] += 1
    return None


def write_by_grpc(world, node, repository, branch, path, data):
    upload = node.call("CreateUpload", repository, branch=branch, target={"path": path, "size": len(data)})
    if stored := send_presigned(world, "PUT", upload.url, data, dict(upload.headers)):
        link = {"path": path, "intent": upload.intent, "checksum": stored.headers["etag"].strip('"'), "size": len(data)}
        node.call("LinkUpload", repository, branch=branch, link=link)
    else:
        write_by_rest(world, node, repository, branch, path, data)
    return upload.url, dict(upload.headers)


def write_by_rest(world, node, repository, branch, path, data):
    node.http("POST", f"/api/v1/repositories/{repository}/branches/{branch}/objects?path={path}", data, BINARY)


def write_by_presigned_rest(world, node, repository, branch, path, data):
    target = f"/api/v1/repositories/{repository}/branches/{branch}/staging/backing?path={path}"
    staging = json.loads(node.http("GET", f"{target}&presign=true").body)
    # lakeFS's clients add this header by themselves.
    headers = {"x-ms-blob-type": "BlockBlob"} if world.layout.is_on_azure else {}
    if stored := send_presigned(world, "PUT", staging["presigned_url"], data, headers):
        link = {"staging": staging, "checksum": stored.headers["etag"].strip('"'), "size_bytes": len(data)}
        node.http("PUT", target, json.dumps(link).encode(), {"content-type": "application/json"})
    else:
        write_by_rest(world, node, repository, branch, path, data)
    return staging["presigned_url"], headers


def write_by_s3(world, node, repository, branch, path, data):
    node.s3.send("PUT", f"{repository}/{branch}/{path}", data)


def write_by_s3_multipart(world, node, repository, branch, path, data):
    node.s3.upload_one_part(f"{repository}/{branch}/{path}", data)


def write_by_webhdfs(world, node, repository, branch, path, data):
    webhdfs(node, "PUT", f"{repository}/{branch}/{path}?op=CREATE&overwrite=true", data)


def webhdfs(node, method, target, data=b""):
    response = node.http(method, f"/webhdfs/v1/{target}")
    return node.http(method, response.headers["location"], data, BINARY) if response.status == 307 else response


def read_by_grpc(world, node, repository, ref, path, headers=None):
    url = node.call("GetDownloadUrl", repository, reference=ref, path=path).url
    response = send_presigned(world, "GET", url, headers=headers)
    return response.body if response else read_by_rest(world, node, repository, ref, path, headers)


def read_by_rest(world, node, repository, ref, path, headers=None):
    return node.http("GET", f"/api/v1/repositories/{repository}/refs/{ref}/objects?path={path}", headers=headers).body


def read_by_s3(world, node, repository, ref, path, headers=None):
    return node.s3.send("GET", f"{repository}/{ref}/{path}", headers=headers).body


def read_by_webhdfs(world, node, repository, ref, path, headers=None):
    first, last = map(int, re.findall(r"\d+", headers["range"])) if headers else (0, 0)
    part = f"&offset={first}&length={last + 1 - first}" if headers else ""
    return webhdfs(node, "GET", f"{repository}/{ref}/{path}?op=OPEN{part}").body


WRITERS = [write_by_grpc, write_by_rest, write_by_presigned_rest, write_by_s3, write_by_s3_multipart, write_by_webhdfs]
# A presigned download does not pass through Braid, so only these can notice damage.
VERIFYING_READERS = [read_by_rest, read_by_s3, read_by_webhdfs]


@contextmanager
def damage_may_show(world, *addresses):
    """Lets an HTTP request fail if one of these objects is damaged. It must not say that the path is absent."""
    try:
        yield
    except HttpError as error:
        if not world.damaged.keys() & addresses:
            raise
        if error.status == 404:
            raise Failure(f"damaged data is reported as a path that does not exist: {error}") from None
        world.totals["refusals of damaged data"] += 1


@contextmanager
def must_be_erased(what: str, receipt: str) -> Iterator[None]:
    """The block must fail with an error that names this receipt."""
    try:
        yield
    except (Refused, HttpError) as error:
        is_erased = error.reason == "erased" if isinstance(error, Refused) else error.status == 410
        is_named = re.search(rf"was erased on \S+ \(receipt {receipt}\)", str(error))
        expect(is_erased and is_named, f"{what} does not fail as erased by {receipt}: {error}")
    else:
        raise Failure(f"{what} succeeded, although its data is erased")


@dataclass(frozen=True, eq=False)
class File(Entry):
    data: bytes = field(repr=False)

    @property
    def is_inline(self):
        return self.address.startswith("data:")

    def check(self, world, node, repository, ref, path):
        readers = VERIFYING_READERS + ([] if self.address in world.damaged else [read_by_grpc])
        self.check_by(world.sampling.choice(readers), world, node, repository, ref, path)

    def check_by(self, reader, world, node, repository, ref, path, part=None):
        headers = {"range": f"bytes={part.start}-{part.stop - 1}"} if part else None
        if receipt := world.erased.receipt_of(repository, self):
            with must_be_erased(f"{reader.__name__} of {repository}/{ref}/{path}", receipt):
                reader(world, node, repository, ref, path, headers)
            world.totals["refusals of erased data"] += 1
            return
        with damage_may_show(world, self.address):
            found = reader(world, node, repository, ref, path, headers)
            what = f"{reader.__name__} of {repository}/{ref}/{path} ({headers or 'whole'}, at {self.address:.200})"
            expect(found == self.data[part or slice(None)], f"{what} returned wrong bytes without an error")
            world.totals["reads"] += 1


def new_data(world):
    """Returns bytes that no other object has."""
    size = world.random.choices([16, 900, 6_000, 300_000], [8, 8, 8, 1])[0]
    world.note(f"{size} B")
    return world.random.randbytes(size)


def has_azure_etag(world, file):
    """An import from Azure records an ETag, which no later write can have again."""
    return world.layout.is_on_azure and "/external-" in file.address and file.checksum.startswith("0x")


def record_file(world, repository, branch, path, data):
    """Enters an acknowledged write into the model, with the address that the server chose."""
    file = File.of(world.node().call("StatObject", repository, reference=branch.name, path=path), data)
    expect_equal(f"the size of {path}", file.size, len(data))
    if "-" not in file.checksum and not has_azure_etag(world, file):
        expect_equal(f"the checksum of {path}", file.checksum, hashlib.md5(data).hexdigest())
    branch.tree[path] = file
    return file


def write_file(world, repository, branch, path, writers=WRITERS):
    data = new_data(world)
    world.choose(writers)(world, world.node(), repository, branch.name, path, data)
    return record_file(world, repository, branch, path, data)


def choose_file(world, tree, fits=lambda file: True, or_erased=False):
    files = {path: entry for path, entry in tree.items() if isinstance(entry, File) and fits(entry)}
    path = world.choose(sorted(path for path, file in files.items() if or_erased or not world.erased.may_cover(file)))
    return path, tree[path]
