"""The model's table in Delta, written and read by deltalake. The seed chooses its properties."""

import io
import json
import time

import pyarrow.parquet
from deltalake import DeltaTable, Field, write_deltalake
from deltalake.transaction import AddAction
from engines import delta_options, s3

from .delta_follower import DeltaFollower, select
from .state import Kind, State


class Delta:
    name, path = "events", "events/"
    follower = DeltaFollower
    schema_changes = ("add",)
    upkeep = ("compact", "compact", "checkpoint", "expire", "vacuum")
    repartitioning = (Kind.REPARTITION, Kind.DELETE)

    def __init__(self, lake, duck, seed):
        self.lake, self.options = lake, delta_options(lake)
        self.s3 = s3(lake.url, lake.key.id, lake.key.secret)
        properties = {"delta.logRetentionDuration": "interval 0 seconds", "delta.enableExpiredLogCleanup": "false"}
        if seed % 4 < 2:
            properties["delta.enableChangeDataFeed"] = "true"
        if seed % 5 in (1, 2):
            properties["delta.checkpointInterval"] = "3"
        layout = {"schema": State().arrow().schema, "partition_by": ["day"] if seed % 2 == 1 else None}
        DeltaTable.create(self.uri("main"), **layout, configuration=properties, storage_options=self.options)

    def uri(self, ref):
        return f"s3://{self.lake.name}/{ref}/{self.name}"

    def open(self, ref, version=None):
        return DeltaTable(self.uri(ref), version, self.options)

    def get(self, ref, path):
        return self.s3.get_object(Bucket=self.lake.name, Key=f"{ref}/{self.path}{path}")["Body"].read()

    def append(self, branch, step, data):
        write_deltalake(self.open(branch), data, mode="append")

    def begin_write(self, branch, data):
        """Writes a data file, and returns the function that adds it to the log."""
        table, file, path = self.open(branch), io.BytesIO(), f"part-{data['n'][0]}.parquet"
        partition = {name: data[name][0].as_py() for name in table.metadata().partition_columns}
        pyarrow.parquet.write_table(data.drop_columns(list(partition)), file)
        self.s3.put_object(Bucket=self.lake.name, Key=f"{branch}/{self.path}{path}", Body=file.getvalue())
        statistics = json.dumps({"numRecords": len(data)})
        added = AddAction(path, len(file.getvalue()), partition, int(time.time() * 1000), True, statistics)

        def finish():
            table.update_incremental()
            table.create_write_transaction([added], "append", table.schema(), list(partition))

        return finish

    def delete(self, branch, step, condition):
        self.open(branch).delete(condition)

    def update(self, branch, step, row, data):
        table = self.open(branch)
        if step % 2:
            table.update(new_values={"n": row.n, "day": row.day}, predicate=f"key = {row.key}")
        else:
            table.merge(data, "old.key = new.key", "new", "old").when_matched_update_all().execute()

    def overwrite(self, branch, condition, data):
        write_deltalake(self.open(branch), data, mode="overwrite", predicate=condition)

    def change_schema(self, branch, old, new):
        self.open(branch).alter.add_columns([Field(new, "string")])

    def repartition(self, branch, state):
        by = ["day"] if state.is_partitioned else []
        write_deltalake(self.open(branch), state.arrow(), mode="overwrite", schema_mode="overwrite", partition_by=by)

    def compact(self, branch):
        self.open(branch).optimize.compact()

    def checkpoint(self, branch):
        self.open(branch).create_checkpoint()

    def expire(self, branch):
        self.checkpoint(branch)
        self.open(branch).cleanup_metadata()

    def vacuum(self, branch):
        self.open(branch).vacuum(retention_hours=0, enforce_retention_duration=False, dry_run=False, full=True)

    def entries(self, ref):
        prefix = f"{ref}/{self.path}"
        pages = self.s3.get_paginator("list_objects_v2").paginate(Bucket=self.lake.name, Prefix=prefix)
        files = (file for page in pages for file in page["Contents"])
        return frozenset((file["Key"].removeprefix(prefix), file["ETag"]) for file in files)

    def is_partitioned(self, ref):
        return bool(self.open(ref).metadata().partition_columns)

    def count_files(self):
        """Its files are uploads, which collections keep for a day."""
        return 0

    def read(self, ref):
        """Returns the rows that new clients see, by client."""
        return {"deltalake": select(self.open(ref))}
