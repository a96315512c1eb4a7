"""The model's table in Iceberg, written and read by pyiceberg and DuckDB. The seed chooses its properties."""

import json
from functools import cache, partial

import pyiceberg.manifest
from engines import PATH, TABLE, catalog, stored
from pyiceberg.io.pyarrow import _dataframe_to_data_files
from pyiceberg.types import StringType

from .iceberg_follower import IcebergFollower
from .state import Expiry, Kind, State


class Iceberg:
    name, path = TABLE, PATH
    follower = IcebergFollower
    schema_changes = ("add", "add", "rename", "drop")
    upkeep = ("compact", "compact", "expire", "expire_oldest")
    repartitioning = (Kind.REPARTITION,)

    def __init__(self, lake, duck, seed):
        self.lake, self.duck, self.catalog = lake, duck, cache(partial(catalog, lake))
        self.format = 1 if seed % 8 in (3, 6) else 2
        properties = {"format-version": str(self.format)}
        if seed % 5 in (1, 2):
            # Manifests then hold old files beside the new, as Java's do.
            properties |= {"commit.manifest-merge.enabled": "true", "commit.manifest.min-count-to-merge": "2"}
        main = self.catalog("main")
        main.create_namespace("db")
        table = main.create_table(TABLE, State().arrow().schema, properties=properties)
        if seed % 2 == 1:
            table.update_spec().add_identity("day").commit()

    def open(self, ref):
        return self.catalog(ref).load_table(TABLE)

    def by_duckdb(self, table, step):
        return self.format == 2 and len(table.specs()) == 1 and step % 3 == 0

    def append(self, branch, step, data):
        table = self.open(branch)
        if self.by_duckdb(table, step):
            self.duck.attach(self.lake, branch).connection.register("appended", data)
            self.duck.sql(f"INSERT INTO lake.{TABLE} BY NAME SELECT * FROM appended")
        else:
            table.append(data)

    def begin_write(self, branch, data):
        """Writes data files, and returns the function that adds them to the table."""
        table = self.open(branch)
        files = list(_dataframe_to_data_files(table.metadata, data, table.io))

        def finish():
            with table.refresh().transaction() as change, change.update_snapshot().fast_append() as append:
                for file in files:
                    append.append_data_file(file)

        return finish

    def delete(self, branch, step, condition):
        """DuckDB adds a file of deletes, and pyiceberg rewrites the files of the rows."""
        table = self.open(branch)
        if self.by_duckdb(table, step):
            self.duck.attach(self.lake, branch).sql(f"DELETE FROM lake.{TABLE} WHERE {condition}")
        else:
            table.delete(condition)

    def update(self, branch, step, row, data):
        table = self.open(branch)
        if self.by_duckdb(table, step):
            change = f"SET n = {row.n}, day = '{row.day}' WHERE key = {row.key}"
            self.duck.attach(self.lake, branch).sql(f"UPDATE lake.{TABLE} {change}")
        else:
            # `upsert` writes the same snapshots, but fails after a change of the schema.
            table.overwrite(data, f"key = {row.key}")

    def overwrite(self, branch, condition, data):
        self.open(branch).overwrite(data, condition)

    def change_schema(self, branch, old, new):
        with self.open(branch).update_schema() as update:
            if old and new:
                update.rename_column(old, new)
            elif new:
                update.add_column(new, StringType())
            else:
                update.delete_column(old)

    def repartition(self, branch, state):
        with self.open(branch).update_spec() as update:
            (update.add_identity if state.is_partitioned else update.remove_field)("day")

    def compact(self, branch):
        """pyiceberg has no compaction, so this sends an overwrite with the same rows as a `replace`."""
        table = self.open(branch)
        change = table.transaction()
        with change.update_snapshot().overwrite() as rewrite:
            for task in table.scan().plan_files():
                rewrite.delete_data_file(task.file)
            for file in _dataframe_to_data_files(table.metadata, table.scan().to_arrow(), table.io):
                rewrite.append_data_file(file)
        updates = [json.loads(update.model_dump_json()) for update in change._updates]
        updates[0]["snapshot"]["summary"]["operation"] = "replace"
        self.lake.iceberg("POST", branch, "namespaces/db/tables/t", {"updates": updates, "requirements": []})

    def expire(self, branch, keep=1):
        table = self.open(branch)
        snapshots = sorted(table.snapshots(), key=lambda snapshot: snapshot.timestamp_ms)
        if old := [snapshot.snapshot_id for snapshot in snapshots[:-keep]]:
            table.maintenance.expire_snapshots().by_ids(old).commit()
        return Expiry(frozenset(old), snapshots[-keep].timestamp_ms) if old else None

    def entries(self, ref):
        return frozenset([self.lake.iceberg("GET", ref, "namespaces/db/tables/t")["metadata-location"]])

    def is_partitioned(self, ref):
        return any(str(field.transform) == "identity" for field in self.open(ref).spec().fields)

    def count_files(self):
        return len(stored(self.open("main")))

    def read(self, ref):
        """Returns the rows that new clients see, by client."""
        # A manifest that is deleted must be missed.
        pyiceberg.manifest.clear_manifest_cache()
        result = self.duck.attach(self.lake, ref).connection.execute(f"SELECT * FROM lake.{TABLE}")
        names = [column[0] for column in result.description]
        return {
            "DuckDB": [dict(zip(names, row, strict=True)) for row in result.fetchall()],
            "pyiceberg": self.open(ref).scan().to_arrow().to_pylist(),
        }
