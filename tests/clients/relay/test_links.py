"""What a client with only the generated messages may leave out, with the gateway's URLs and with the bucket's."""

import pytest
import requests
from harness.client import Client, Refused


@pytest.fixture(scope="module", params=["gateway", "bucket"])
def client(request, lake):
    node = lake.node
    if request.param == "bucket":
        node = lake.cluster.server("metadata", variables=dict.fromkeys(["BRAID_NO_PRESIGN", "BRAID_S3_PUBLIC_URL"]))
    with Client([node.grpc], lake.key, f"by-{request.param}") as client:
        client.create_repository()
        yield client


@pytest.mark.parametrize("without_headers", [False, True])
def test_a_link_needs_only_its_path_and_intent_and_restores_a_deleted_path(client, without_headers):
    path = f"bare-{without_headers}"
    upload = client.call("CreateUpload", branch="main", target={"path": path}, without_headers=without_headers)
    link = {"branch": "main", "link": {"path": path, "intent": upload.intent}}
    with pytest.raises(Refused, match="nothing was uploaded"):
        client.call("LinkUpload", **link)
    requests.put(upload.url, b"data", headers=dict(upload.headers)).raise_for_status()
    linked = client.call("LinkUpload", **link)
    client.call("DeleteObject", branch="main", path=path)
    assert client.call("LinkUpload", **link).checksum == linked.checksum
    assert (linked.size, client.get("main", path)) == (4, b"data")


def test_the_etag_of_a_part_is_taken_as_http_gives_it(client):
    at = {"repository": client.repository, "branch": "main", "path": "parts"}
    upload = at | {"upload_id": client.call("CreateMultipartUpload", **at).upload_id}
    (part,) = client.call("PresignParts", upload=upload, parts=[{"number": 1}]).parts
    etag = requests.put(part.url, b"data").headers["ETag"]
    assert etag.startswith('"')
    client.call("CompleteMultipartUpload", upload=upload, parts=[{"number": 1, "etag": etag}])
    assert client.get("main", "parts") == b"data"


def test_a_branch_is_emptied_only_on_purpose(client):
    with pytest.raises(Refused, match="allow_empty_prefix"):
        client.call("DeletePrefix", branch="main")
    assert client.call("DeletePrefix", branch="main", allow_empty_prefix=True).existed
