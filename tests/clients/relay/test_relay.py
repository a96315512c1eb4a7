"""Every client moves its data through the gateway."""

import hashlib
import random
import re

import fsspec
import lakefs
import pyarrow
import pytest
import requests
from harness import EXPRESS_BUCKET, MIB, program
from pyiceberg.catalog.rest import RestCatalog

import braid

# The gateway buffers the first three for the bucket, and streams the fourth. Clients send the last one in parts.
FILES = {
    name: random.Random(size).randbytes(size)
    for name, size in {"empty": 0, "a b+é%.txt": 5, "small": 100_000, "medium": 9 * MIB, "large": 65 * MIB}.items()
}
SMALL = FILES["small"]


def digest_folder(folder):
    return {name: hashlib.md5((folder / name).read_bytes()).hexdigest() for name in FILES}


def test_a_working_copy_is_committed_and_cloned(lake, tmp_path):
    lake.run("repo", "create", "copies")
    lake.run("clone", "braid://copies/main", tmp_path / "one")
    for name, data in FILES.items():
        (tmp_path / "one" / name).write_bytes(data)
    lake.run("commit", tmp_path / "one", "-m", "Add files")
    lake.run("clone", "braid://copies/main", tmp_path / "two")
    assert digest_folder(tmp_path / "two") == digest_folder(tmp_path / "one")


def test_python_and_fsspec_write_and_read_ranges(lake):
    with lake.connect_python() as client:
        main = client.create_repository("python").branch("main")
        for name, data in FILES.items():
            main.write(name, data)
            assert main.read(name) == data
        assert main.stat("medium").checksum == hashlib.md5(FILES["medium"]).hexdigest()
        assert all(each.url.startswith(f"{lake.gateway.url}/_braid/relay?") for each in main.urls())
        fsspec.register_implementation("braid", "braid.filesystem.BraidFileSystem", clobber=True)
        files = fsspec.filesystem("braid", client=client)
        assert files.cat_file("python/main/large", 40 * MIB, 40 * MIB + 9) == FILES["large"][40 * MIB :][:9]
        files.pipe_file("python/main/piped", SMALL)
        assert files.cat_file("python/main/piped", -7) == SMALL[-7:]


def test_an_imported_file_is_read_until_it_is_replaced(lake):
    lake.write_to_bucket("landing/a", SMALL)
    lake.run("import", "s3://lake/landing/", "braid://lake/main/imported/")
    with lake.connect_python() as client:
        main = client.repository("lake").branch("main")
        assert main.read("imported/a") == SMALL
        lake.write_to_bucket("landing/a", SMALL[::-1])
        with pytest.raises(braid.CorruptError):
            main.read("imported/a")
    assert "imported/a" in lake.fail(lake.node, "cat", "braid://lake/main/imported/a")


def test_the_buckets_checksum_reaches_the_reader(lake):
    with lake.connect_grpc() as client:
        client.put("main", "summed", SMALL)
        url = client.call("GetDownloadUrl", reference="main", path="summed").url
    assert any(name.lower().startswith("x-amz-checksum-crc") for name in requests.get(url).headers)


def test_etags_that_are_no_md5_are_not_taken_for_damage(lake, tmp_path):
    lake.run("repo", "create", "express", "--storage-namespace", f"s3://{EXPRESS_BUCKET}/data")
    (tmp_path / "sent").write_bytes(SMALL)
    lake.run("put", tmp_path / "sent", "braid://express/main/a")
    lake.run("get", "braid://express/main/a", tmp_path / "got")
    assert (tmp_path / "got").read_bytes() == SMALL


@pytest.mark.parametrize("name", ["small", "medium"])
def test_an_upload_whose_answer_was_lost_is_linked_and_stays_as_it_is(lake, name):
    data = FILES[name]
    with lake.connect_grpc() as client:
        upload = client.call("CreateUpload", branch="main", target={"path": name})
        assert requests.put(upload.url.replace(lake.gateway.url, lake.other_gateway.url), data).status_code == 200
        assert requests.put(upload.url, data[::-1]).status_code == 412
        linked = client.call("LinkUpload", branch="main", link={"path": name, "intent": upload.intent})
        assert (linked.size, linked.checksum) == (len(data), hashlib.md5(data).hexdigest())
        assert client.get("main", name) == data


def test_a_streamed_upload_with_a_wrong_md5_stores_nothing(lake):
    with lake.connect_grpc() as client:
        url = client.call("CreateUpload", branch="main", target={"path": "damaged"}).url
    refused = requests.put(url, FILES["medium"], headers={"Content-MD5": "1B2M2Y8AsgTpgAmY7PhCfg=="})
    assert refused.status_code == 400 and "BadDigest" in refused.text
    assert requests.put(url, b"").status_code == 200


@pytest.mark.parametrize("pre_sign", [None, True])
def test_lakefs_clients_are_told_and_stay_at_their_gateway(lake, pre_sign):
    url, login = lake.other_gateway.url, (lake.key.id, lake.key.secret)
    told = requests.get(f"{url}/api/v1/config", auth=login).json()["storage_config"]
    assert not (told["pre_sign_support"] or told["pre_sign_support_ui"] or told["pre_sign_multipart_upload"])
    client = lakefs.Client(host=url, username=lake.key.id, password=lake.key.secret)
    file = lakefs.Repository("lake", client=client).branch("main").object("by-lakefs")
    file.upload(SMALL, mode="wb", pre_sign=pre_sign)
    assert file.reader(mode="rb", pre_sign=pre_sign).read() == SMALL
    assert file.stat(pre_sign=True).physical_address.startswith(f"{url}/_braid/relay?")


@pytest.mark.parametrize("options", [[], ["--pre-sign=true"]])
def test_lakectl_uploads_and_downloads(lake, options, tmp_path):
    variables = {
        "LAKECTL_SERVER_ENDPOINT_URL": lake.gateway.url,
        "LAKECTL_CREDENTIALS_ACCESS_KEY_ID": lake.key.id,
        "LAKECTL_CREDENTIALS_SECRET_ACCESS_KEY": lake.key.secret,
    }
    (tmp_path / "sent").write_bytes(FILES["medium"])
    address = "lakefs://lake/main/by-lakectl"
    for words in ["upload", "-s", f"{tmp_path}/sent", address], ["download", address, f"{tmp_path}/got"]:
        lake.cluster.execute([program("LAKECTL"), "fs", *words, *options], variables)
    assert (tmp_path / "got").read_bytes() == FILES["medium"]


def test_no_route_of_the_rest_api_names_the_bucket(lake):
    url, login = f"{lake.gateway.url}/api/v1/repositories/lake", (lake.key.id, lake.key.secret)
    requests.post(f"{url}/branches/main/objects?path=routed", SMALL, auth=login).raise_for_status()
    tree = requests.post(f"{url}/branches/main/commits", json={"message": "Add"}, auth=login).json()["meta_range_id"]
    for method, route in [
        ("GET", "refs/main/objects?path=routed&"),
        ("GET", "refs/main/objects/ls?"),
        ("GET", f"metadata/object/meta_range/{tree}?"),
        ("POST", "branches/main/staging/pmpu?path=parts&parts=2&"),
    ]:
        answer = requests.request(method, f"{url}/{route}presign=true", auth=login, allow_redirects=False)
        said = f"{answer.headers.get('location')} {answer.text}"
        assert set(re.findall(r"http://[^?]*", said)) == {f"{lake.gateway.url}/_braid/relay"}, (route, said)


def test_an_iceberg_table_is_written_and_read_with_vended_credentials(lake):
    login, rows = f"{lake.key.id}:{lake.key.secret}", pyarrow.table({"id": [1, 2]})
    catalog = RestCatalog("lake", uri=f"{lake.gateway.url}/iceberg", warehouse="lake/main", credential=login)
    catalog.create_namespace("db")
    table = catalog.create_table("db.rows", rows.schema)
    assert table.io.properties["s3.endpoint"] == f"{lake.gateway.url}/"
    table.append(rows)
    assert table.scan().to_arrow()["id"].to_pylist() == [1, 2]


@pytest.mark.parametrize(
    ("variable", "option"), [("BRAID_NO_PRESIGN", "--no-presign"), ("BRAID_PUBLIC_URL", "--public-url")]
)
def test_a_client_without_a_route_names_the_host_and_the_option(lake, variable, option):
    value = f"http://{lake.closed}" if option == "--public-url" else None
    node = lake.cluster.server("metadata", variables={variable: value})
    with lake.connect_python() as client:
        client.repository("lake").branch("main").write("far", SMALL)
    said = lake.fail(node, "cat", "braid://lake/main/far")
    assert lake.closed in said and option in said and "hint" not in said, said
    with lake.connect_python(node, attempts=1) as client, pytest.raises(braid.UnavailableError, match=option) as raised:
        client.repository("lake").branch("main").read("far")
    assert lake.closed in str(raised.value) and raised.value.reason == "store_unreachable"


def test_a_node_must_know_where_the_gateways_are(lake):
    node = lake.cluster.server("metadata", variables={"BRAID_PUBLIC_URL": None}, wait=False)
    assert node.child.wait(60) != 0 and "give its URL with --public-url" in node.log.read_text()


def test_the_storage_check_needs_urls_only_without_the_option(lake):
    check = ["storage", "check", "s3://lake/checked"]
    assert "sign URLs" not in lake.run(*check)
    said = lake.cluster.start("check", ["env", "-u", "BRAID_NO_PRESIGN", lake.cluster.braid, *check])
    assert said.child.wait(120) == 4 and re.search("missing  sign URLs.*--no-presign", said.log.read_text())
