"""A file outside of Braid is erased whichever checksum its entries have."""

import base64
import hashlib
import json

import pytest
from harness import BUCKET
from harness.connection import Connection, HttpError

FOLDER = f"s3://{BUCKET}/theirs/"
FILE = f"{FOLDER}a"
SECRET = b"hunter2"
MD5 = hashlib.md5(SECRET).hexdigest()
# The local S3 has no SSE-KMS, with which the ETag is not the MD5. So the link has another MD5 instead.
with_a_checksum_that_is_no_etag = pytest.mark.parametrize(
    ("kind", "checksum"), [("whole", "claimed"), ("multipart", MD5), ("encrypted", MD5[::-1])]
)


def write(lake, kind, data):
    if kind == "multipart":
        lake.bucket.upload_one_part(FILE, data)
    else:
        lake.bucket.send("PUT", FILE, data)
    if kind == "encrypted":
        lake.proxy.response_headers[FILE.removeprefix("s3:/")] = {"x-amz-server-side-encryption": "aws:kms"}


def rest(lake, method, target, body=b""):
    key = lake.keys["admin"]
    login = base64.b64encode(f"{key.id}:{key.secret}".encode()).decode()
    connection = Connection(lake.node.url.removeprefix("http://"))
    return connection.send(method, f"/api/v1/repositories/lake/{target}", body, {"Authorization": f"Basic {login}"})


def link(lake, path, checksum):
    body = json.dumps({"physical_address": FILE, "checksum": checksum, "size_bytes": len(SECRET)})
    rest(lake, "PUT", f"branches/main/objects?path={path}", body.encode())


def erase(lake, path):
    lake.fails(f"erase lake {path} --reason Leaked --yes --receipt receipt.json", 3, "")
    lake.fails("erase verify receipt.json", 3, "is valid")
    plan = json.loads((lake.cluster.folder / "receipt.json").read_text())["receipt"]["plan"]
    assert [remnant["subject"] for remnant in plan["remnants"] if remnant["has_content"]] == [FILE]
    return {each["path"] for each in plan["objects"]}


@with_a_checksum_that_is_no_etag
def test_a_linked_file_does_not_come_back_until_it_is_replaced(lake, kind, checksum):
    write(lake, kind, SECRET)
    link(lake, "linked", checksum)
    assert erase(lake, "linked") == {"linked"}
    with pytest.raises(HttpError, match="was erased"):
        link(lake, "again", "another")
    lake.run(f"import {FOLDER} braid://pond/main/")
    lake.fails("cat braid://pond/main/a", 1, "was erased")

    write(lake, kind, b"revoked")
    lake.run(f"import {FOLDER} braid://pond/main/")
    assert lake.run("cat braid://pond/main/a") == "revoked"


@with_a_checksum_that_is_no_etag
@pytest.mark.parametrize("selected", ["linked", "imported/a"])
def test_a_link_and_an_import_of_one_file_are_erased_together(lake, kind, checksum, selected):
    write(lake, kind, SECRET)
    lake.run(f"import {FOLDER} @/imported/")
    link(lake, "linked", checksum)
    plan = lake.json(f"erase lake {selected} --dry-run")["plan"]
    assert (plan["files"], plan["bytes"]) == (1, len(SECRET))
    assert erase(lake, selected) == {"linked", "imported/a"}
    for path in ("linked", "imported/a"):
        lake.fails(f"cat @/{path}", 1, "was erased")


@pytest.mark.parametrize("kind", ["whole", "multipart"])
def test_a_replacement_of_the_same_size_is_not_erased(lake, kind):
    for folder, data in (("old", SECRET), ("new", b"revoked")):
        write(lake, kind, data)
        lake.run(f"import {FOLDER} @/{folder}/")
    assert erase(lake, "old/a") == {"old/a"}
    assert lake.run("cat @/new/a") == "revoked"


@pytest.mark.parametrize("earlier", [b"revoked", b"of another size"])
def test_an_earlier_file_gets_no_url_while_the_erased_one_is_at_its_address(lake, earlier):
    for folder, data in (("old", earlier), ("new", SECRET)):
        write(lake, "whole", data)
        lake.run(f"import {FOLDER} @/{folder}/")
    assert erase(lake, "new/a") == {"new/a"}
    with pytest.raises(HttpError, match="was erased"):
        rest(lake, "GET", "refs/main/objects?path=old/a&presign=true")
    listed = json.loads(rest(lake, "GET", "refs/main/objects/ls?prefix=old/&presign=true").body)["results"]
    assert [each["physical_address"].partition(":")[0] for each in listed] == ["erased"]

    write(lake, "whole", earlier)
    assert lake.run("cat @/old/a") == earlier.decode()


def test_an_address_that_cannot_be_checked_gets_no_url_and_does_not_fail_a_listing(lake):
    for folder, data in (("old", b"revoked"), ("new", SECRET)):
        write(lake, "whole", data)
        lake.run(f"import {FOLDER} @/{folder}/")
    lake.put("old/b", "public")
    lake.run("commit @ -m Imports")
    erase(lake, "new/a")
    lake.proxy.denied_paths.add(FILE.removeprefix("s3:/"))
    with pytest.raises(HttpError, match="may not read 'old/a'"):
        rest(lake, "GET", "refs/main/objects?path=old/a&presign=true")
    lake.fails("clone @/old/ copy", 3, "may not read 'old/a'")
    assert (lake.cluster.folder / "copy/b").read_text() == "public"
    listed = json.loads(rest(lake, "GET", "refs/main/objects/ls?prefix=old/&presign=true").body)["results"]
    assert [each["physical_address"].partition(":")[0] for each in listed] == ["s3", "http"]


def test_the_receipt_says_that_an_etag_could_not_be_read(lake):
    write(lake, "multipart", SECRET)
    link(lake, "linked", MD5)
    lake.proxy.denied_paths.add(FILE.removeprefix("s3:/"))
    lake.fails("erase lake linked --reason Leaked --yes --receipt denied.json", 3, "")
    remnants = json.loads((lake.cluster.folder / "denied.json").read_text())["receipt"]["plan"]["remnants"]
    [unchecked] = [remnant for remnant in remnants if remnant["kind"] == "unchecked"]
    assert unchecked["has_content"]
    assert FILE in unchecked["what"]

    lake.proxy.denied_paths.clear()
    erase(lake, "linked")
    lake.run(f"import {FOLDER} braid://pond/main/")
    lake.fails("cat braid://pond/main/a", 1, "was erased")


def test_holds_and_approvals_cover_every_checksum_of_a_file(lake):
    write(lake, "multipart", SECRET)
    lake.run(f"import {FOLDER} @/imported/")
    link(lake, "linked", MD5)
    request = "erase lake linked --reason Leaked --yes"
    lake.run("erase hold add lake imported/ --reason Case")
    lake.fails(request, 1, "legal hold")
    lake.run("erase hold release lake imported/")
    lake.run("erase approval lake on")
    lake.fails(request, 3, "approv")
    lake.fails(f"erase approve lake {lake.json('erase list lake')['id']} --yes", 3, "has finished", "ada")
    lake.fails("cat @/imported/a", 1, "was erased")
