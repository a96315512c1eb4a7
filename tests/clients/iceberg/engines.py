"""Clients of tables. Those of Iceberg are told nothing but the catalog's address and a key."""

from importlib.resources import files

import boto3
import botocore.config
import duckdb
import pyarrow
from pyiceberg.catalog.rest import RestCatalog

TABLE = "db.t"
PATH = "_tables/db/t"
SCHEMA = pyarrow.schema([("n", pyarrow.int64())])


def catalog(lake, ref="main"):
    return RestCatalog("braid", uri=f"{lake.url}/iceberg", warehouse=f"{lake.name}/{ref}", credential=lake.credential)


def rows(*numbers):
    return pyarrow.table({"n": numbers}, SCHEMA)


def create(lake, *numbers, name=TABLE, properties=None):
    """Creates a table of these numbers on `main`, and commits it."""
    main = catalog(lake)
    main.create_namespace_if_not_exists(name.rpartition(".")[0])
    table = main.create_table(name, SCHEMA, properties=properties or {})
    if numbers:
        table.append(rows(*numbers))
    lake.commit("main")
    return table


def load(lake, ref="main", name=TABLE):
    return catalog(lake, ref).load_table(name)


def append(lake, branch, *numbers):
    """Appends, and returns the branch's new commit."""
    load(lake, branch).append(rows(*numbers))
    return lake.commit(branch)


def read(lake, ref="main", name=TABLE):
    return sorted(load(lake, ref, name).scan().to_arrow()["n"].to_pylist())


class DuckDb:
    """DuckDB with the extensions of its packages. It downloads none, and keeps no file that it has read."""

    def __init__(self):
        self.url = self.connection = None

    def connect(self, url):
        self.url = url
        self.connection = duckdb.connect(config={"autoinstall_known_extensions": False})
        for name in ("httpfs", "avro", "iceberg"):
            folder = files(f"duckdb_extension_{name}") / "extensions" / f"v{duckdb.__version__}"
            self.sql(f"LOAD '{folder / name}.duckdb_extension'")
        self.sql("SET enable_external_file_cache = false")

    def attach(self, lake, ref="main"):
        """Makes a ref the database `lake`."""
        # DuckDB may reuse the HTTP client of a detached catalog, which still calls that catalog's server.
        if lake.url != self.url:
            self.connect(lake.url)
        self.sql("DETACH DATABASE IF EXISTS lake")
        login = f"CLIENT_ID '{lake.key.id}', CLIENT_SECRET '{lake.key.secret}'"
        self.sql(f"ATTACH '{lake.name}/{ref}' AS lake (TYPE iceberg, ENDPOINT '{lake.url}/iceberg', {login})")
        return self

    def sql(self, text):
        return self.connection.execute(text).fetchall()

    def read(self, name=TABLE):
        return [n for (n,) in self.sql(f"SELECT n FROM lake.{name} ORDER BY n")]


def s3(url, key_id, secret, token=None):
    once = botocore.config.Config(retries={"total_max_attempts": 1})
    keys = {"aws_access_key_id": key_id, "aws_secret_access_key": secret, "aws_session_token": token}
    return boto3.client("s3", endpoint_url=url, region_name="us-east-1", config=once, **keys)


def vended(table):
    """Returns an S3 client with the keys that came with a table."""
    names = ("endpoint", "access-key-id", "secret-access-key", "session-token")
    return s3(*(table.io.properties.get(f"s3.{name}") for name in names))


def place(location):
    """Returns the arguments that name an object to the S3 client."""
    bucket, key = location.removeprefix("s3://").split("/", 1)
    return {"Bucket": bucket, "Key": key}


def data_files(table):
    return {task.file.file_path for task in table.scan().plan_files()}


def stored(table):
    """Returns the locations of all files in a table's folder."""
    bucket, folder = place(table.location()).values()
    pages = vended(table).get_paginator("list_objects_v2").paginate(Bucket=bucket, Prefix=f"{folder}/")
    return {f"s3://{bucket}/{file['Key']}" for page in pages for file in page.get("Contents", [])}


def delta_options(lake):
    return {
        "AWS_ENDPOINT_URL": lake.url,
        "AWS_ALLOW_HTTP": "true",
        "AWS_ACCESS_KEY_ID": lake.key.id,
        "AWS_SECRET_ACCESS_KEY": lake.key.secret,
        "AWS_REGION": "us-east-1",
    }
