"""Each snippet on an object's page runs unchanged after the README's set-up, and reads that object."""

import gzip
import html
import io
import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pyarrow
import pyarrow.parquet
import pytest
import requests
from harness import Cluster, Server
from pyiceberg.catalog.rest import RestCatalog
from pyspark.sql import SparkSession

import braid

ROWS = [{"item": 'thé "vert"', "price": 3}, {"item": "coffee", "price": 4}]
CSV = 'item,price\n"thé ""vert""",3\ncoffee,4\n'
JSON_LINES = '{"item": "thé \\"vert\\"", "price": 3}\n{"item": "coffee", "price": 4}\n'
ODD = 'it\'s "$(a)" [1]*é.bin'
ICEBERG = "_tables/sales/price-list"


def parquet() -> bytes:
    file = io.BytesIO()
    pyarrow.parquet.write_table(pyarrow.Table.from_pylist(ROWS), file)
    return file.getvalue()


TABLES = {
    "prices.csv": CSV.encode(),
    "excel.csv": CSV.replace(",", ";").encode("windows-1252"),
    "marked.csv": CSV.encode("utf-8-sig"),
    "wide.tsv": CSV.replace(",", "\t").encode("utf-16"),
    "prices.csv.gz": gzip.compress(CSV.encode()),
    "prices.jsonl": JSON_LINES.encode(),
    "prices.jsonl.gz": gzip.compress(JSON_LINES.encode()),
    "prices.parquet": parquet(),
}
# What the user chooses on the page.
ENCODINGS = {"excel.csv": "windows-1252"}
FILES = TABLES | {"units.json": b'{\n"price": "EUR"\n}', ODD: b"\0\1"}


@pytest.fixture(scope="session")
def server(shared_cluster: Cluster) -> Iterator[Server]:
    server = shared_cluster.up()
    key = server.first_key()
    with pytest.MonkeyPatch.context() as patch:
        for name in list(os.environ):
            if re.fullmatch(r"(AWS_(?!EC2_METADATA_DISABLED)|BRAID_|PYICEBERG_).*|.*_proxy", name, re.IGNORECASE):
                patch.delenv(name)
        patch.setenv("HOME", str(shared_cluster.folder))
        for name, value in (key.variables() | {"BRAID_ENDPOINT": server.endpoint}).items():
            patch.setenv(name, value)
        patch.chdir(shared_cluster.folder)
        yield server


@pytest.fixture(scope="session")
def spark(server: Server) -> Iterator[None]:
    """A session as `pyspark --packages` starts it, which knows nothing of the server."""
    settings = {
        "spark.driver.extraClassPath": os.environ["SPARK_JARS"],
        "spark.driver.extraJavaOptions": "-XX:TieredStopAtLevel=1",
        "spark.ui.enabled": "false",
    }
    with SparkSession.builder.master("local[1]").config(map=settings).getOrCreate():
        yield


@pytest.fixture(scope="session", autouse=True)
def shop(server: Server, spark: None) -> None:
    """Waits for Spark, because after a call the threads of gRPC can abort the process that PySpark forks for Java."""
    key = server.first_key()
    repository = braid.Client().create_repository("my-shop")
    main = repository.branch("main")
    for path, data in FILES.items():
        main.write(path, data)
    settings = {"uri": f"{server.url}/iceberg", "warehouse": "my-shop/main", "credential": f"{key.id}:{key.secret}"}
    catalog, rows = RestCatalog("shop", **settings), pyarrow.Table.from_pylist(ROWS)
    catalog.create_namespace("sales")
    table = catalog.create_table("sales.price-list", rows.schema)
    repository.create_tag("v1.0", main.commit("Add prices"))
    table.append(rows)


def snippet(server: Server, language: str, path: str, ref: str = "main") -> str:
    key = server.first_key()
    query = {"ref": ref, "path": path, "encoding": ENCODINGS.get(path)}
    page = requests.get(f"{server.url}/ui/r/my-shop/object", query, auth=(key.id, key.secret))
    (code,) = re.findall(f"<summary>{language}</summary><pre data-copy>(.*?)</pre>", page.text, re.DOTALL)
    return html.unescape(code)


def run(server: Server, language: str, path: str, ref: str = "main") -> dict[str, Any]:
    """Runs a snippet, and returns its variables."""
    code = snippet(server, language, path, ref)
    for artifact, version in re.findall(r"org\.apache\.\w+:([^:]+):([\d.]+)", code):
        assert f"{artifact}-{version}.jar" in os.environ["SPARK_JARS"]
    variables: dict[str, Any] = {}
    exec(code, variables)
    return variables


def spark_rows(server: Server, path: str, ref: str = "main") -> list[dict[str, Any]]:
    return [row.asDict() for row in run(server, "Spark", path, ref)["frame"].collect()]


@pytest.mark.parametrize("path", TABLES)
def test_python_reads_the_rows(server: Server, path: str) -> None:
    assert run(server, "Python", path)["table"].to_dict("records") == ROWS


def test_python_reads_other_objects_and_refs(server: Server) -> None:
    assert run(server, "Python", "units.json", "v1.0")["value"] == {"price": "EUR"}
    assert run(server, "Python", ODD, "main~0")["data"] == FILES[ODD]
    assert run(server, "Python", ICEBERG)["table"].to_pylist() == ROWS


@pytest.mark.parametrize("path", TABLES)
def test_spark_reads_the_rows(server: Server, spark: None, path: str) -> None:
    assert [row | {"price": int(row["price"])} for row in spark_rows(server, path)] == ROWS


def test_spark_reads_other_objects_and_refs_in_one_session(server: Server, spark: None) -> None:
    assert spark_rows(server, "units.json", "v1.0") == [{"price": "EUR"}]
    assert [row["content"] for row in spark_rows(server, ODD, "main~0")] == [FILES[ODD]]
    assert [spark_rows(server, ICEBERG, ref) for ref in ["main", "v1.0"]] == [ROWS, []]


def test_the_shell_gets_an_object_and_shows_a_table(server: Server, tmp_path: Path) -> None:
    def shell(path: str) -> str:
        script = 'braid() { "$BRAID" "$@"; }\n' + snippet(server, "Shell", path)
        return subprocess.check_output(["sh", "-c", script], cwd=tmp_path, text=True)

    shell(ODD)
    assert (tmp_path / ODD).read_bytes() == FILES[ODD]
    assert "price-list" in shell(ICEBERG)
