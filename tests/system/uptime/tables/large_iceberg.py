"""A large Iceberg table, whose manifests are written here after the pattern of pyiceberg's."""

import io
import random
import struct
import time
import uuid
from types import SimpleNamespace

import fastavro
from engines import PATH, TABLE, catalog, load, place, vended
from fastavro.write import Writer
from shape import DAYS, FILES, SCHEMA, file_name, files_of, rows

EXISTING, ADDED, DELETED = range(3)
COUNTS = {EXISTING: "existing", ADDED: "added", DELETED: "deleted"}
ENTRIES_A_BLOCK = 50


class Pattern:
    """An Avro file with one record, from which others are made."""

    def __init__(self, data):
        reader = fastavro.reader(io.BytesIO(data))
        self.schema, (self.record,) = reader.writer_schema, reader
        self.parsed = fastavro.parse_schema(self.schema)
        self.metadata = {key: value for key, value in reader.metadata.items() if not key.startswith("avro.")}

    def encode(self, **fields):
        fastavro.schemaless_writer(data := io.BytesIO(), self.parsed, self.record | fields)
        return data.getvalue()

    def file(self, encoded):
        writer = Writer(data := io.BytesIO(), self.schema, "deflate", metadata=self.metadata, compression_level=1)
        for first in range(0, len(encoded), ENTRIES_A_BLOCK):
            block = encoded[first : first + ENTRIES_A_BLOCK]
            writer.write_block(SimpleNamespace(num_records=len(block), bytes_=io.BytesIO(b"".join(block))))
        writer.flush()
        return data.getvalue()


class Iceberg:
    """One snapshot adds all files, with a manifest for each day."""

    path = PATH

    def __init__(self, lake):
        self.lake = lake

    def get(self, table, location):
        return vended(table).get_object(**place(location))["Body"].read()

    def put(self, path, data):
        location = f"{self.location}/{path}"
        self.s3.put_object(**place(location), Body=data)
        return location

    def sample(self, name, data):
        """Lets pyiceberg write a table of one file. Returns that file's entry and data."""
        table = self.create_table(name)
        table.append(data)
        self.list = Pattern(self.get(table, table.current_snapshot().manifest_list))
        self.entries = Pattern(self.get(table, self.list.record["manifest_path"]))
        file = self.entries.record["data_file"]
        return file, self.get(table, file["file_path"])

    def create_table(self, name):
        table = catalog(self.lake).create_table(name, SCHEMA)
        table.update_spec().add_identity("day").commit()
        return table

    def create(self):
        catalog(self.lake).create_namespace("db")
        self.file, data = self.sample("db.first", rows())
        self.changed_file, changed_data = self.sample("db.changed", rows(cell=7))
        table = self.create_table(TABLE)
        self.location, self.s3 = table.location(), vended(table)
        self.put(f"data/{file_name(0)}", data)
        self.put(f"data/{file_name(FILES + 1)}", changed_data)
        self.base = {"snapshot-id": 1, "sequence-number": 1}
        self.manifests = [self.manifest(self.base, day, {ADDED: files_of(day)}) for day in DAYS]
        self.commit("main", self.base, "append", self.manifests)

    def next_snapshot(self):
        return {"snapshot-id": random.getrandbits(62), "sequence-number": 2, "parent-snapshot-id": 1}

    def manifest(self, snapshot, day, numbers, file=None):
        """Writes a manifest with these files by status, and returns its record for a list."""
        file = (file or self.file) | {"file_path": f"{self.location}/data/{file_name(0)}", "partition": {"day": day}}
        for bounds in ("lower_bounds", "upper_bounds"):
            file[bounds] = [bound for bound in file[bounds] if bound["key"] != 1]
        encoded, counts = [], {}
        for status, name in COUNTS.items():
            writer, sequence = self.base if status == EXISTING else snapshot, None if status == ADDED else 1
            fields = {
                "snapshot_id": writer["snapshot-id"],
                "sequence_number": sequence,
                "file_sequence_number": sequence,
            }
            first = self.entries.encode(status=status, data_file=file, **fields)
            own = numbers.get(status, [])
            encoded += [first.replace(file_name(0).encode(), file_name(number).encode()) for number in own]
            counts |= {f"{name}_files_count": len(own), f"{name}_rows_count": 2 * len(own)}
        data, bound = self.entries.file(encoded), struct.pack("<q", day)
        return counts | {
            "manifest_path": self.put(f"metadata/{uuid.uuid4()}-m0.avro", data),
            "manifest_length": len(data),
            "added_snapshot_id": snapshot["snapshot-id"],
            "sequence_number": snapshot["sequence-number"],
            "min_sequence_number": 1 if EXISTING in numbers else snapshot["sequence-number"],
            "partitions": [{"contains_null": False, "contains_nan": False, "lower_bound": bound, "upper_bound": bound}],
        }

    def commit(self, branch, snapshot, operation, manifests):
        data = self.list.file([self.list.encode(**manifest) for manifest in manifests])
        rest = {
            "timestamp-ms": int(time.time() * 1000),
            "manifest-list": self.put(f"metadata/snap-{uuid.uuid4()}.avro", data),
            "summary": {"operation": operation},
            "schema-id": 0,
        }
        updates = [
            {"action": "add-snapshot", "snapshot": snapshot | rest},
            {
                "action": "set-snapshot-ref",
                "ref-name": "main",
                "type": "branch",
                "snapshot-id": snapshot["snapshot-id"],
            },
        ]
        self.lake.iceberg("POST", branch, "namespaces/db/tables/t", {"updates": updates, "requirements": []})

    def append(self, branch):
        snapshot = self.next_snapshot()
        self.commit(branch, snapshot, "append", [self.manifest(snapshot, len(DAYS), {ADDED: [FILES]}), *self.manifests])

    def without_first_file(self, snapshot):
        return [self.manifest(snapshot, 0, {DELETED: [0], EXISTING: files_of(0)[1:]}), *self.manifests[1:]]

    def remove(self, branch):
        snapshot = self.next_snapshot()
        self.commit(branch, snapshot, "delete", self.without_first_file(snapshot))

    def change_cell(self, branch):
        snapshot = self.next_snapshot()
        added = self.manifest(snapshot, 0, {ADDED: [FILES + 1]}, self.changed_file)
        self.commit(branch, snapshot, "overwrite", [added, *self.without_first_file(snapshot)])

    def check_first_file_is_removed(self, branch):
        table = load(self.lake, branch)
        manifests = table.current_snapshot().manifests(table.io)
        assert sum(manifest.added_files_count + manifest.existing_files_count for manifest in manifests) == FILES
        for day, numbers in (0, files_of(0)[1:]), (len(DAYS), [FILES]):
            names = sorted(task.file.file_path.rpartition("/")[2] for task in table.scan(f"day = {day}").plan_files())
            assert names == [file_name(number) for number in numbers]
