"""The switch from a real lakeFS on Azurite, and longer runs of the model."""

import os

import lakefs
import pytest
from azure_lake import Lake, attempt, run_model
from harness import BUCKET, LakeFs, Postgres, program
from harness.azurite import ACCOUNT, CONTAINER_URL, KEY, Blobs, start_azurite
from harness.connection import Connection
from harness.lakefs import SECRET_KEY

# lakeFS writes a stream in blocks of 1 MiB, and such a blob has no MD5.
FILES = {"small": b"tea,3", "blocks": bytes(range(256)) * 10_000}
IMPORTED = "day=1%3A2/a b.csv"


@pytest.fixture
def old(cluster):
    """A lakeFS with the repository `shop`, which has uploads, an import, a tag and an uncommitted file."""
    # lakeFS names a newer version of the API than Azurite knows.
    start_azurite(cluster, "--skipApiVersionCheck")
    azure = {"storage_account": ACCOUNT, "storage_access_key": KEY}
    azure["test_endpoint_url"] = cluster.variables["BRAID_AZURE_ENDPOINT"]
    postgres = Postgres(cluster, settings={"fsync": "off"})
    server = LakeFs(cluster, {"blockstore": {"type": "azure", "azure": azure}}, postgres=postgres)
    client = lakefs.Client(host=server.url, username=server.key.id, password=server.key.secret)
    repository = lakefs.Repository("shop", client=client).create(f"{CONTAINER_URL}/shop")
    main = repository.branch("main")
    for path, data in FILES.items():
        main.object(path).upload(data, pre_sign=False)
    main.commit("Add files")
    Blobs(Connection(cluster.s3_address)).send("PUT", f"{BUCKET}/landing/{IMPORTED}", b"imported")
    main.import_data("Import").prefix(f"{CONTAINER_URL}/landing/", "raw/").run()
    repository.tag("v1").create("main")
    main.object("staged").upload(b"staged", pre_sign=False)
    return server


def assert_taken_over(lake):
    for path, data in (FILES | {f"raw/{IMPORTED}": b"imported"}).items():
        assert lake.get(f"braid://shop/v1/{path}") == data
        assert lake.gateway.get_object(Bucket="shop", Key=f"v1/{path}", Range="bytes=1-3")["Body"].read() == data[1:4]
    lake.put("braid://shop/main/new", FILES["blocks"])
    lake.run("commit", "braid://shop/main", "-m", "Go on")
    lake.run("fsck", "shop", "--data")


def test_an_installation_is_migrated(cluster, old):
    dump, secret, data = cluster.folder / "kv.json", cluster.folder / "secret", str(cluster.folder / "braid")
    old.dump_kv(dump)
    secret.write_text(SECRET_KEY)
    source = ["--from", old.url, "--kv-dump", str(dump), "--secret-key-file", str(secret)]
    code, said = attempt(cluster, "migrate", *source, "--data", data, "--last-pass", "--yes", BRAID_MASTER_KEY=None)
    assert code == 0, said
    old.process.stop()
    lake = Lake(cluster, cluster.up("--data", data), old.key)
    assert lake.get("braid://shop/main/staged") == b"staged"
    assert_taken_over(lake)


def test_a_repository_is_restored_from_its_dump(cluster, old):
    login = {"LAKECTL_CREDENTIALS_ACCESS_KEY_ID": old.key.id, "LAKECTL_CREDENTIALS_SECRET_ACCESS_KEY": old.key.secret}
    login["LAKECTL_SERVER_ENDPOINT_URL"] = old.url
    manifest = cluster.folder / "manifest.json"
    manifest.write_text(cluster.execute([program("LAKECTL"), "refs-dump", "lakefs://shop"], login))
    old.process.stop()
    lake = Lake(cluster, cluster.up())
    lake.run(
        "restore", "shop", "--storage-namespace", f"az://{BUCKET}/shop", "--take-over", "--manifest", str(manifest)
    )
    assert_taken_over(lake)


@pytest.mark.parametrize("seed", ["1", "4"])
def test_the_model_passes(seed):
    run_model(FIRST_SEED=seed, STEPS=os.environ.get("STEPS", "150"), KV="tikv")
