"""A large Delta table, whose log is written here."""

import io
import json

import pyarrow
import pyarrow.parquet
from deltalake import DeltaTable
from engines import delta_options, s3
from shape import COLUMNS, DAYS, FILES, FILES_A_DAY, SCHEMA, file_name, files_of, parquet, rows

FIELDS = [{"name": name, "type": "long", "nullable": True, "metadata": {}} for name in SCHEMA.names]
PROTOCOL = {"minReaderVersion": 1, "minWriterVersion": 2}
METADATA = {
    "id": "5e3f0c7a-d884-460f-996e-469fbfafd7d6",
    "format": {"provider": "parquet", "options": {}},
    "schemaString": json.dumps({"type": "struct", "fields": FIELDS}),
    "partitionColumns": ["day"],
    "configuration": {},
}
BOUNDS = {kind: dict.fromkeys(COLUMNS, 1_234_567) for kind in ("minValues", "maxValues")}
COUNTS = {"numRecords": 2, "nullCount": dict.fromkeys(COLUMNS, 0)}
STATISTICS = json.dumps(COUNTS | BOUNDS, separators=(",", ":"))
APPEND = {"commitInfo": {"operation": "WRITE", "operationParameters": {"mode": "Append"}}}

TEXT, TEXTS = pyarrow.string(), pyarrow.map_(pyarrow.string(), pyarrow.string())
FILE = {"path": TEXT, "partitionValues": TEXTS, "size": pyarrow.int64(), "dataChange": pyarrow.bool_()}
ACTIONS = {
    "add": FILE | {"modificationTime": pyarrow.int64(), "stats": TEXT},
    "remove": FILE | {"deletionTimestamp": pyarrow.int64()},
    "protocol": dict.fromkeys(PROTOCOL, pyarrow.int32()),
    "metaData": {
        "id": TEXT,
        "format": pyarrow.struct({"provider": TEXT, "options": TEXTS}),
        "schemaString": TEXT,
        "partitionColumns": pyarrow.list_(TEXT),
        "configuration": TEXTS,
    },
}
CHECKPOINT = pyarrow.schema({name: pyarrow.struct(fields) for name, fields in ACTIONS.items()})
FILES_A_ROW_GROUP = 50_000
# It keeps a whole table in memory.
READ_BY_DELTALAKE = 150_000


def data(cell=1_234_567):
    return parquet(rows(cell).drop_columns("day"))


def add(number, day, size):
    # Each file has other statistics, so that a checkpoint cannot keep them in a dictionary.
    statistics = STATISTICS.replace('"minValues":{', f'"minValues":{{"key":{-number},')
    file = {"path": f"day={day}/{file_name(number)}", "partitionValues": {"day": str(day)}, "size": size}
    return {"add": file | {"modificationTime": 1, "dataChange": True, "stats": statistics}}


class DeltaVersions:
    """Each day is a version, and there is no checkpoint."""

    path = "events/"

    def __init__(self, lake):
        self.lake, self.s3 = lake, s3(lake.url, lake.key.id, lake.key.secret)
        self.size = len(data())
        self.first = add(0, 0, self.size)["add"]
        # The number of the version that each branch writes next.
        self.next = len(DAYS) + 1

    def put(self, branch, path, body):
        self.s3.put_object(Bucket=self.lake.name, Key=f"{branch}/{self.path}{path}", Body=body)

    def put_version(self, branch, version, actions):
        self.put(branch, f"_delta_log/{version:020}.json", "\n".join(map(json.dumps, actions)))

    def create(self):
        self.put("main", self.first["path"], data())
        self.write_log()

    def write_log(self):
        self.put_version("main", 0, [{"protocol": PROTOCOL}, {"metaData": METADATA}])
        for day in DAYS:
            self.put_day(day)

    def put_day(self, day):
        self.put_version("main", day + 1, [APPEND, *(add(number, day, self.size) for number in files_of(day))])

    def append(self, branch):
        action = add(FILES, len(DAYS), self.size)
        self.put(branch, action["add"]["path"], data())
        self.put_version(branch, self.next, [APPEND, action])

    def removal(self, *optional):
        file = {name: self.first[name] for name in ("path", "dataChange", *optional)}
        return {"remove": file | {"deletionTimestamp": 1, "extendedFileMetadata": bool(optional)}}

    def remove(self, branch):
        self.put_version(branch, self.next, [self.removal("partitionValues", "size")])

    def remove_without_partition(self, branch):
        self.put_version(branch, self.next, [self.removal()])

    def change_cell(self, branch):
        changed = data(cell=7)
        action = add(FILES + 1, 0, len(changed))
        del action["add"]["stats"]
        self.put(branch, action["add"]["path"], changed)
        self.put_version(branch, self.next, [self.removal("partitionValues", "size"), action])

    def check_first_file_is_removed(self, branch):
        """Checks the version after that of `append`."""
        key = f"{branch}/{self.path}_delta_log/{self.next + 1:020}.json"
        actions = map(json.loads, self.s3.get_object(Bucket=self.lake.name, Key=key)["Body"].read().splitlines())
        files = [(kind, file["path"]) for action in actions for kind, file in action.items() if "path" in file]
        assert files == [("remove", self.first["path"])]
        if FILES <= READ_BY_DELTALAKE:
            table = DeltaTable(f"s3://{self.lake.name}/{branch}/{self.path}", storage_options=delta_options(self.lake))
            assert len(table.file_uris()) == FILES


class DeltaCheckpoint(DeltaVersions):
    """The last version has a checkpoint, and the earlier ones are cleaned up."""

    def write_log(self):
        file, version = io.BytesIO(), len(DAYS)
        with pyarrow.parquet.ParquetWriter(file, CHECKPOINT) as writer:
            writer.write_table(pyarrow.Table.from_pylist([{"protocol": PROTOCOL}, {"metaData": METADATA}], CHECKPOINT))
            for first in range(0, FILES, FILES_A_ROW_GROUP):
                numbers = range(first, min(FILES, first + FILES_A_ROW_GROUP))
                actions = [add(number, number // FILES_A_DAY, self.size) for number in numbers]
                writer.write_table(pyarrow.Table.from_pylist(actions, CHECKPOINT))
        self.put_day(DAYS[-1])
        self.put("main", f"_delta_log/{version:020}.checkpoint.parquet", file.getvalue())
        self.put("main", "_delta_log/_last_checkpoint", json.dumps({"version": version, "size": FILES + 2}))
