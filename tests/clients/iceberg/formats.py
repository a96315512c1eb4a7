"""The model's table in each format, written and read by real clients. The seed chooses its properties."""

import pyarrow
import pyiceberg.manifest
from deltalake import DeltaTable, Field, QueryBuilder, write_deltalake
from engines import PATH, SCHEMA, TABLE, catalog, delta_options, load, s3, stored
from pyiceberg.transforms import TruncateTransform
from pyiceberg.types import StringType


def arrow(state):
    columns = [(name, pyarrow.string()) for _, name in state.columns]
    return pyarrow.Table.from_pylist(state.visible(), pyarrow.schema([*SCHEMA, *columns]))


class Iceberg:
    name, path = TABLE, PATH
    combines_schemas = True
    schema_changes = ("add", "add", "rename", "drop")

    def __init__(self, lake, duck, seed):
        self.lake, self.duck = lake, duck
        self.format = 1 if seed % 4 == 3 else 2
        self.partitioned = seed % 2 == 1
        properties = {"format-version": str(self.format)}
        if seed % 3 == 1:
            # Manifests then hold old files beside the new, as Java's do.
            properties |= {"commit.manifest-merge.enabled": "true", "commit.manifest.min-count-to-merge": "2"}
        main = catalog(lake)
        main.create_namespace("db")
        table = main.create_table(TABLE, SCHEMA, properties=properties)
        if self.partitioned:
            table.update_spec().add_field("n", TruncateTransform(100), "hundreds").commit()

    def by_duckdb(self, step):
        return self.format == 2 and not self.partitioned and step % 3 == 0

    def append(self, branch, step, state):
        if self.by_duckdb(step):
            self.duck.attach(self.lake, branch).connection.register("appended", arrow(state))
            self.duck.sql(f"INSERT INTO lake.{TABLE} BY NAME SELECT * FROM appended")
        else:
            load(self.lake, branch).append(arrow(state))

    def delete(self, branch, step, n):
        """DuckDB adds a file of deletes, and pyiceberg rewrites the file of the row."""
        if self.by_duckdb(step):
            self.duck.attach(self.lake, branch).sql(f"DELETE FROM lake.{TABLE} WHERE n = {n}")
        else:
            load(self.lake, branch).delete(f"n = {n}")

    def change_schema(self, branch, old, new):
        with load(self.lake, branch).update_schema() as update:
            if old and new:
                update.rename_column(old, new)
            elif new:
                update.add_column(new, StringType())
            else:
                update.delete_column(old)

    def clean_up(self, branch):
        table = load(self.lake, branch)
        if old := [snapshot.snapshot_id for snapshot in table.snapshots() if snapshot != table.current_snapshot()]:
            table.maintenance.expire_snapshots().by_ids(old).commit()

    def entries(self, ref):
        return frozenset([self.lake.iceberg("GET", ref, "namespaces/db/tables/t")["metadata-location"]])

    def count_files(self):
        return len(stored(load(self.lake)))

    def read(self, ref):
        """Returns the rows by reader."""
        # A manifest that is deleted must be missed.
        pyiceberg.manifest.clear_manifest_cache()
        result = self.duck.attach(self.lake, ref).connection.execute(f"SELECT * FROM lake.{TABLE}")
        names = [column[0] for column in result.description]
        return {
            "DuckDB": [dict(zip(names, row, strict=True)) for row in result.fetchall()],
            "pyiceberg": load(self.lake, ref).scan().to_arrow().to_pylist(),
        }


class Delta:
    name, path = "events", "events/"
    combines_schemas = False
    schema_changes = ("add",)

    def __init__(self, lake, duck, seed):
        self.lake, self.options = lake, delta_options(lake)
        self.s3 = s3(lake.url, lake.key.id, lake.key.secret)
        partitions = ["n"] if seed % 2 == 1 else None
        schema = pyarrow.schema([*SCHEMA, ("unused", pyarrow.string())])
        DeltaTable.create(self.uri("main"), schema, partition_by=partitions, storage_options=self.options)

    def uri(self, ref):
        return f"s3://{self.lake.name}/{ref}/{self.name}"

    def open(self, ref):
        return DeltaTable(self.uri(ref), storage_options=self.options)

    def append(self, branch, step, state):
        data = arrow(state).add_column(1, "unused", pyarrow.nulls(len(state.rows), pyarrow.string()))
        write_deltalake(self.uri(branch), data, mode="append", storage_options=self.options)
        if step % 5 == 0:
            self.open(branch).create_checkpoint()

    def delete(self, branch, step, n):
        self.open(branch).delete(f"n = {n}")

    def change_schema(self, branch, old, new):
        self.open(branch).alter.add_columns([Field(new, "string")])

    def clean_up(self, branch):
        self.open(branch).vacuum(retention_hours=0, enforce_retention_duration=False, dry_run=False)

    def entries(self, ref):
        pages = self.s3.get_paginator("list_objects_v2").paginate(Bucket=self.lake.name, Prefix=f"{ref}/{self.path}")
        return frozenset((file["Key"].removeprefix(ref), file["ETag"]) for page in pages for file in page["Contents"])

    def count_files(self):
        """Its files are uploads, which collections keep for a day."""
        return 0

    def read(self, ref):
        batches = QueryBuilder().register("t", self.open(ref)).execute("SELECT * FROM t").read_all()
        return {"deltalake": pyarrow.table(batches).drop_columns("unused").to_pylist()}
