"""Each feature works on Azure, or is refused by name."""

import hashlib
import io
import random
import re
import shutil
from pathlib import Path

import lakefs
import pytest
from azure_lake import CHECKOUT, Lake, attempt
from harness import BUCKET, Failure, Key
from harness.azurite import ACCOUNT, CONTAINER_URL, start_azurite

import braid

SMALL = random.Random(1).randbytes(50_000)
# Braid's clients send this in parts.
LARGE = random.Random(2).randbytes(1 << 20) * 65


@pytest.fixture(scope="module")
def lake(module_cluster):
    start_azurite(module_cluster)
    return Lake(module_cluster, module_cluster.up())


def test_the_quick_start_of_the_readme(lake):
    blocks = re.findall(r"```sh\n(.*?)```", (CHECKOUT / "README.md").read_text(), re.DOTALL)
    [script] = [block for block in blocks if "braid repo create shop" in block]
    path = f"{Path(lake.cluster.braid).parent}:{lake.cluster.variables['PATH']}"
    printed = lake.cluster.execute(["bash", "-ec", script], lake.variables | {"PATH": path})
    assert printed.endswith("item,price\ntea,3\n")
    assert lake.get("braid://shop/main/prices.csv").endswith(b"coffee,4\n")
    assert lake.stat("shop", "prices.csv")["physical_address"].startswith(f"{CONTAINER_URL}/braid/shop-")


def test_every_spelling_names_one_namespace(lake):
    lake.run("repo", "create", "spelled", "--storage-namespace", f"az://{BUCKET}/spelled")
    assert lake.http("GET", "/api/v1/repositories/spelled").json()["storage_namespace"] == f"{CONTAINER_URL}/spelled"
    for namespace, reason in [
        (f"abfss://{BUCKET}@{ACCOUNT}.dfs.core.windows.net/spelled/", "in use by another repository"),
        (f"az://{BUCKET}@other/a", "for one account"),
        ("az://absent/a", "no such container"),
        ("s3://lake/a", "one cloud"),
    ]:
        code, said = lake.attempt("repo", "create", "second", "--storage-namespace", namespace)
        assert code != 0 and reason in said, said


def test_no_spelling_passes_a_policy_that_denies_a_place(lake):
    lake.run("repo", "create", "guarded")
    lake.blobs.send("PUT", f"{BUCKET}/secret/a", b"secret")
    statements = [
        {"effect": "allow", "action": ["fs:*"], "resource": "*"},
        {"effect": "deny", "action": ["fs:*"], "resource": f"arn:lakefs:fs:::namespace/{CONTAINER_URL}/secret*"},
    ]
    lake.http("POST", "/api/v1/auth/users", json={"id": "limited"}).raise_for_status()
    lake.http("POST", "/api/v1/auth/policies", json={"id": "limited", "statement": statements}).raise_for_status()
    lake.http("PUT", "/api/v1/auth/users/limited/policies/limited").raise_for_status()
    key = lake.http("POST", "/api/v1/auth/users/limited/credentials").json()
    user = Lake(lake.cluster, lake.server, Key(key["access_key_id"], key["secret_access_key"]))
    user.run("repo", "create", "allowed", "--storage-namespace", f"az://{BUCKET}/allowed")
    for command in (
        ["import", f"az://{BUCKET}/secret/", "braid://guarded/main/", "-m", "Import"],
        ["repo", "create", "denied", "--storage-namespace", f"az://{BUCKET}/secret2"],
    ):
        code, said = user.attempt(*command)
        assert code != 0 and f"{CONTAINER_URL}/secret" in said, said
    link = {"physical_address": f"{CONTAINER_URL}/%73ecret/a", "checksum": "claimed", "size_bytes": 6}
    target = "/api/v1/repositories/guarded/branches/main/objects?path=a"
    assert [client.http("PUT", target, json=link).ok for client in (user, lake)] == [False, True]


def test_braids_clients_move_data_directly_and_equal_data_has_one_checksum(lake):
    lake.run("repo", "create", "direct")
    before = lake.server.metric("braid_storage_requests_total", storage="azure", operation="put")
    lake.put("braid://direct/main/small", SMALL)
    client = braid.Client(f"http://{lake.server.grpc}", access_key_id=lake.key.id, secret_access_key=lake.key.secret)
    main = client.repository("direct").branch("main")
    main.write("python", SMALL)
    lake.gateway.put_object(Bucket="direct", Key="main/gateway", Body=SMALL)
    assert lake.server.metric("braid_storage_requests_total", storage="azure", operation="put") == before + 1
    for path in ("small", "python", "gateway"):
        assert lake.stat("direct", path)["checksum"] == hashlib.md5(SMALL).hexdigest()
        assert lake.get(f"braid://direct/main/{path}") == main.read(path) == SMALL

    lake.put("braid://direct/main/large", LARGE)
    assert lake.stat("direct", "large")["checksum"].endswith("-5")
    assert lake.get("braid://direct/main/large") == LARGE
    with main.open("large", "rb") as file:
        file.seek(len(LARGE) - 9)
        assert file.read() == LARGE[-9:]
    assert lake.blobs.uris(f"{BUCKET}/_braid_uploads/") == []


def test_lakefs_sdk_moves_data_directly_and_is_told_of_no_presigned_parts(lake):
    repository = lakefs.Repository("sdk", client=lake.lakefs).create(f"{CONTAINER_URL}/sdk")
    file = repository.branch("main").object("a").upload(SMALL, pre_sign=True)
    assert file.reader(pre_sign=True).read() == SMALL
    assert file.stat().checksum == hashlib.md5(SMALL).hexdigest()
    config = lake.http("GET", "/api/v1/config").json()["storage_config"]
    assert (config["blockstore_type"], config["pre_sign_multipart_upload"]) == ("azure", False)
    refused = lake.http("POST", "/api/v1/repositories/sdk/branches/main/staging/pmpu?path=b&parts=1")
    assert refused.status_code == 400 and "S3 gateway" in refused.text


def test_the_gateway_uploads_copies_and_appends(lake):
    data, gateway = LARGE[: 9 << 20], lake.gateway
    for name in ("parts", "copies"):
        lake.run("repo", "create", name)
    gateway.upload_fileobj(io.BytesIO(data), "parts", "main/a")
    gateway.copy_object(Bucket="copies", Key="main/whole", CopySource="parts/main/a")
    gateway.copy({"Bucket": "parts", "Key": "main/a"}, "copies", "main/parts")
    appended = lake.http("POST", "/webhdfs/v1/copies/main/parts?op=APPEND", data=b"tail")
    assert appended.ok, appended.text
    for path, expected in [("whole", data), ("parts", data + b"tail")]:
        assert gateway.get_object(Bucket="copies", Key=f"main/{path}")["Body"].read() == expected
    assert gateway.get_object(Bucket="copies", Key="main/whole", Range="bytes=-3")["Body"].read() == data[-3:]
    source = lake.blobs.send("HEAD", lake.stat("copies", "whole")["physical_address"]).headers["x-ms-copy-source"]
    assert "sig=" not in source


def test_an_import_refuses_a_name_that_could_not_be_read(lake):
    lake.blobs.send("PUT", f"{BUCKET}/firms/company=Acme Inc./a", b"1")
    lake.run("repo", "create", "firms")
    code, said = lake.attempt("import", f"az://{BUCKET}/firms/", "braid://firms/main/", "-m", "Import")
    assert code != 0 and "company=Acme Inc./a' cannot be imported" in said, said


def test_an_import_keeps_odd_names_and_refuses_a_replaced_file(lake):
    names = ["day=1%3A2/a b.csv", "replaced"]
    for name in names:
        lake.blobs.send("PUT", f"{BUCKET}/landing/{name}", b"tea,3")
    lake.run("repo", "create", "imported")
    lake.run("import", f"az://{BUCKET}/landing/", "braid://imported/main/", "-m", "Import")
    assert lake.stat("imported", names[0])["physical_address"] == f"{CONTAINER_URL}/landing/day=1%253A2/a%20b.csv"
    lake.blobs.send("PUT", f"{BUCKET}/landing/replaced", b"tea,9")
    reads = [
        lake.http("GET", "/api/v1/repositories/imported/refs/main/objects", params={"path": name}) for name in names
    ]
    assert [read.status_code for read in reads] == [200, 412]
    assert lake.run("cat", f"braid://imported/main/{names[0]}") == "tea,3"
    assert lake.attempt("cat", "braid://imported/main/replaced")[0] != 0
    inventory = ["--inventory", f"az://{BUCKET}/reports/today/manifest.json"]
    assert (
        "only S3 Inventory"
        in lake.attempt("import", f"az://{BUCKET}/landing/", "braid://imported/main/", *inventory)[1]
    )


def test_tables_of_the_iceberg_catalog_are_refused_by_name(lake):
    lake.run("repo", "create", "tables")
    prefix = lake.http("GET", "/iceberg/v1/config", params={"warehouse": "tables/main"}).json()["overrides"]["prefix"]
    namespaces = f"/iceberg/v1/{prefix}/namespaces"
    assert lake.http("POST", namespaces, json={"namespace": ["db"]}).ok
    refused = lake.http(
        "POST", f"{namespaces}/db/tables", json={"name": "t", "schema": {"type": "struct", "fields": []}}
    )
    assert refused.status_code == 400 and "Iceberg catalog cannot keep tables" in refused.text


def test_gc_backups_and_the_deletion_of_a_repository(lake):
    lake.run("repo", "create", "kept", "--storage-namespace", f"az://{BUCKET}/kept")
    lake.put("braid://kept/main/a", SMALL)
    lake.run("commit", "braid://kept/main", "-m", "Add a file")
    lake.run("gc", "run", "kept")
    assert lake.json("gc", "status", "kept")["state"] == "finished"
    lake.run("fsck", "kept", "--data")
    lake.run("repo", "delete", "kept", "--data", "--yes")
    assert lake.blobs.uris(f"{BUCKET}/kept/") == []
    lake.run("backup", "create")
    code, said = attempt(lake.cluster, "backup", "list", f"az://{BUCKET}/braid/_backups")
    assert code == 0 and "finished" in said, said


def test_neither_a_data_folder_nor_its_copy_collects(lake):
    cluster = lake.cluster
    first = Lake(cluster, cluster.up("--new-installation"))
    first.run("repo", "create", "copied")
    first.server.stop()
    folder = shutil.copytree(cluster.folder / first.server.name, cluster.folder / "copy")
    servers = [cluster.up(like=first.server), cluster.up("--data", str(folder))]
    for server in servers:
        with pytest.raises(Failure, match="shares its storage with a copy"):
            cluster.command(server, first.key, "gc", "run", "copied")
        server.stop()


@pytest.mark.parametrize(("unreplicated", "verdict"), [("true", "complete"), ("false", "unknown")])
def test_an_erasure_takes_snapshots_and_knows_what_it_cannot_see(lake, unreplicated, verdict):
    variables = {"BRAID_AZURE_UNREPLICATED": unreplicated}
    own = Lake(lake.cluster, lake.cluster.up("--new-installation", variables=variables))
    own.run("repo", "create", verdict)
    own.put(f"braid://{verdict}/main/a", SMALL)
    own.run("commit", f"braid://{verdict}/main", "-m", "Add a file")
    address = own.stat(verdict, "a")["physical_address"]
    own.blobs.send("PUT", address, comp="snapshot")
    code, said = own.attempt("erase", verdict, "a", "--reason", "test", "--yes")
    assert (code == 0, "--azure-unreplicated" in said) == (verdict == "complete", verdict == "unknown"), said
    prefix = address.removeprefix(f"{CONTAINER_URL}/")
    listed = own.blobs.send("GET", BUCKET, restype="container", comp="list", include="snapshots", prefix=prefix)
    assert listed.elements("Name") == []
    own.server.stop()
