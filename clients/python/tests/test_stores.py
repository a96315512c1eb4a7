"""Responses that the local S3 never gives, from a scripted store."""

import hashlib
import io
import socketserver
import threading
import time

import pytest
from lakes import data

import braid
from braid import _upload
from braid._download import Download
from braid._http import Http
from braid.v1 import object_pb2

CONTENT = data(2 << 20)
SIZE, MD5, OTHER_MD5 = len(CONTENT), hashlib.md5(CONTENT).hexdigest(), "0" * 32


class Store(socketserver.TCPServer):
    """Gives each connection the next of its `responses`, and keeps the heads of the requests."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), None)
        self.responses, self.requests = [], []
        self.origin = f"http://127.0.0.1:{self.server_address[1]}"
        self.url = f"{self.origin}/key?signature=secret"

    def finish_request(self, connection, _):
        with connection.makefile("rb") as file:
            head = b"".join(iter(file.readline, b"\r\n")).decode()
            file.read(int(head.partition("content-length: ")[2].partition("\r")[0] or 0))
        self.requests.append(head)
        connection.sendall(self.responses.pop(0))

    def handle_error(self, *_):
        """A client that refuses a response does not read it."""


def response(status, body=b"", etag=MD5, **headers):
    headers = {"etag": f'"{etag}"', "content_length": len(body)} | headers
    lines = "".join(f"{name.replace('_', '-')}: {value}\r\n" for name, value in headers.items() if value is not None)
    return f"HTTP/1.1 {status} Text\r\n{lines}\r\n".encode() + body


@pytest.fixture
def store():
    with Store() as store:
        threading.Thread(target=store.serve_forever, args=[0.01], daemon=True).start()
        yield store
        store.shutdown()


@pytest.fixture
def download(lake, repository, store):
    """Makes the download of an imported object that gets these responses."""
    place = lake.client(attempts=2).repository(repository.name).ref("main")._place

    def make(*responses, checksum=MD5):
        store.responses += responses
        entry = object_pb2.Object(path="a", physical_address="s3://imported/a", size=SIZE, checksum=checksum)
        return Download(place, entry, store.url, time.time() + 600)

    return make


def test_a_store_may_ignore_ranges_and_send_chunks(download):
    assert download(response(200, CONTENT)).read(5, 10) == CONTENT[5:10]
    chunks = b"".join(b"%x;x\r\n%s\r\n" % (len(chunk), chunk) for chunk in (CONTENT[:7], CONTENT[7:], b""))
    assert download(response(200, chunks, content_length=None, transfer_encoding="chunked")).read() == CONTENT


def test_a_short_response_goes_on_at_its_byte(download, store):
    rest = response(206, CONTENT[100:], content_range=f"bytes 100-{SIZE - 1}/{SIZE}")
    assert download(response(200, CONTENT[:100], content_length=None), rest).read() == CONTENT
    assert f"Range: bytes=100-{SIZE - 1}" in store.requests[1]


@pytest.mark.parametrize(
    "wrong",
    [
        response(206, CONTENT[:5], content_range=f"bytes 0-4/{SIZE}"),
        response(206, CONTENT[5:10], content_range=f"bytes 5-9/{SIZE + 1}"),
        response(206, CONTENT[5:11], content_range=f"bytes 5-9/{SIZE}"),
        response(206, b"other", etag=OTHER_MD5, content_range=f"bytes 5-9/{SIZE}"),
        response(200, CONTENT[5:10]),
    ],
    ids=["range", "size", "length", "version", "status"],
)
def test_other_bytes_than_those_asked_for_are_an_error(download, wrong):
    with pytest.raises(braid.CorruptError):
        download(wrong).read(5, 10)


def test_without_an_md5_the_tag_decides(download):
    encrypted = response(200, CONTENT, etag=OTHER_MD5, x_amz_server_side_encryption="aws:kms")
    assert download(encrypted, checksum=OTHER_MD5).read() == CONTENT
    with pytest.raises(braid.CorruptError, match="source was overwritten"):
        download(*[response(200, CONTENT, etag="new-2")] * 2, checksum="old-2").read()


def test_an_error_names_the_store_and_not_the_signature(download, store):
    with pytest.raises(braid.UnavailableError, match=store.origin) as raised:
        download(b"no HTTP\r\n\r\n", b"").read()
    assert "secret" not in str(raised.value)


def test_an_upload_gives_its_md5_on_demand_and_is_repeated_if_the_tag_differs(main, store):
    store.responses += [response(400, b"Content-MD5 is required"), response(200, etag=OTHER_MD5), response(200)]
    upload = object_pb2.Upload(url=store.url, physical_address="s3://bucket/a")
    link = _upload.put(main._place, _upload.Target("a"), _upload.Body(io.BytesIO(CONTENT)), upload)
    assert link.checksum == MD5
    assert ["content-md5" in request for request in store.requests] == [False, True, True]


def test_other_machines_are_reached_by_the_proxy(store, monkeypatch):
    monkeypatch.setenv("http_proxy", store.origin.replace("//", "//me:word@"))
    monkeypatch.setenv("no_proxy", "exempt.invalid")
    store.responses += [response(200)] * 2
    for url in ("http://store.invalid/key", store.url):
        assert Http(None).request("GET", url, {}).status == 200
    assert store.requests[0].startswith("GET http://store.invalid/key ") and "Basic bWU6d29yZA==" in store.requests[0]
    assert store.requests[1].startswith("GET /key?") and "Basic" not in store.requests[1]
