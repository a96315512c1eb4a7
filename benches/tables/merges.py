"""Both sides append one file, and the merge is timed. The data files are not real: no merge may read them.

The small table begins with 10 files from one append, the large one with FILES from APPENDS appends.

Variables:
    FILES    100000
    APPENDS  100
    MERGES   into each table: 15
"""

import json
import uuid

from deltalake import DeltaTable
from engines import SCHEMA, create, delta_options, load, s3
from harness import Failure, setting
from lakes import Lake
from pyiceberg.manifest import DataFile, DataFileContent, FileFormat
from pyiceberg.typedef import Record
from turns import compare, seconds


class Iceberg:
    def __init__(self, lake: Lake) -> None:
        self.lake = lake
        create(lake)

    def append(self, branch: str, files: int) -> None:
        table = load(self.lake, branch)
        with table.transaction() as transaction, transaction.update_snapshot().fast_append() as append:
            for _ in range(files):
                file = DataFile.from_args(
                    content=DataFileContent.DATA,
                    file_path=f"{table.location()}/data/{uuid.uuid4()}.parquet",
                    file_format=FileFormat.PARQUET,
                    partition=Record(),
                    record_count=1,
                    file_size_in_bytes=1,
                )
                file.spec_id = 0
                append.append_data_file(file)

    def count_files(self) -> int:
        table = load(self.lake)
        manifests = table.current_snapshot().manifests(table.io)
        return sum(manifest.added_files_count + manifest.existing_files_count for manifest in manifests)


class Delta:
    def __init__(self, lake: Lake) -> None:
        self.lake, self.uri = lake, f"s3://{lake.name}/main/events"
        self.s3 = s3(lake.url, lake.key.id, lake.key.secret)
        DeltaTable.create(self.uri, SCHEMA, storage_options=delta_options(lake))

    def append(self, branch: str, files: int) -> None:
        log = f"{branch}/events/_delta_log/"
        pages = self.s3.get_paginator("list_objects_v2").paginate(Bucket=self.lake.name, Prefix=log)
        version = sum(entry["Key"].endswith(".json") for page in pages for entry in page["Contents"])
        file = {"partitionValues": {}, "size": 1, "modificationTime": 0, "dataChange": True}
        actions: list[object] = [{"commitInfo": {"operation": "WRITE", "operationParameters": {"mode": "Append"}}}]
        paths = [f"{uuid.uuid4()}.parquet" for _ in range(files)]
        actions += [{"add": file | {"path": path}} for path in paths]
        # A merge checks that the files which it adds exist.
        self.s3.put_object(Bucket=self.lake.name, Key=f"{branch}/events/{paths[0]}", Body=b"x")
        lines = "\n".join(map(json.dumps, actions))
        self.s3.put_object(Bucket=self.lake.name, Key=f"{log}{version:020}.json", Body=lines)

    def count_files(self) -> int:
        return len(DeltaTable(self.uri, storage_options=delta_options(self.lake)).file_uris())


def measure_format(server: Lake, kind: type[Iceberg | Delta]) -> None:
    name, merges, appends = kind.__name__.lower(), int(setting("MERGES", 15)), int(setting("APPENDS", 100))
    batches = {"small": [10], "large": [int(setting("FILES", 100_000)) // appends] * appends}
    lakes = {size: server.create_repository(f"{name}-{size}") for size in batches}
    tables = {size: kind(lake) for size, lake in lakes.items()}
    for size, table in tables.items():
        for files in batches[size]:
            table.append("main", files)
        lakes[size].commit("main")

    def merge(size: str, turn: int) -> float:
        lakes[size].branch(f"job-{turn}")
        for branch in ("main", f"job-{turn}"):
            tables[size].append(branch, 1)
            lakes[size].commit(branch)
        return seconds(lakes[size].merge, f"job-{turn}")

    compare(f"tables.merge.{name}", merge, merges)
    for size, table in tables.items():
        if table.count_files() != sum(batches[size]) + 2 * merges:
            raise Failure(f"{lakes[size].name} does not have each file once")


def measure(server: Lake) -> None:
    measure_format(server, Iceberg)
    measure_format(server, Delta)
