"""A minimal Iceberg client. Braid never parses data files, so by default each holds just its own URI."""

import io
import json

import fastavro
from harness import Key
from harness.connection import S3


def record(name, *fields):
    return {"type": "record", "name": name, "fields": [{"field-id": id, "name": n, "type": t} for id, n, t in fields]}


DATA_FILE = record(
    "r2", (100, "file_path", "string"), (103, "record_count", "long"), (104, "file_size_in_bytes", "long")
)
MANIFEST = record(
    "manifest_entry", (0, "status", "int"), (1, "snapshot_id", ["null", "long"]), (2, "data_file", DATA_FILE)
)
BOUNDS = {"type": "array", "items": record("k126_v127", (126, "key", "int"), (127, "value", "bytes"))}
FILE_WITH_BOUNDS = DATA_FILE | {"fields": DATA_FILE["fields"] + record("", (125, "lower_bounds", BOUNDS))["fields"]}
MANIFEST_WITH_BOUNDS = record(
    "manifest_entry", (0, "status", "int"), (1, "snapshot_id", ["null", "long"]), (2, "data_file", FILE_WITH_BOUNDS)
)
ADDED, DELETED = 1, 2
NUMBERS = {
    501: "manifest_length",
    502: "partition_spec_id",
    503: "added_snapshot_id",
    504: "added_files_count",
    505: "existing_files_count",
    506: "deleted_files_count",
    512: "added_rows_count",
    513: "existing_rows_count",
    514: "deleted_rows_count",
    515: "sequence_number",
    516: "min_sequence_number",
    517: "content",
}
MANIFEST_LIST = record("manifest_file", (500, "manifest_path", "string"), *((*one, "long") for one in NUMBERS.items()))
SCHEMA = {"type": "struct", "fields": [{"id": 1, "name": "item", "type": "string", "required": False}]}
NAMESPACE_PATH, TABLE_PATH = "_tables/shop/", "_tables/shop/orders"


class Catalog:
    """The catalog of one ref."""

    def __init__(self, node, repository, ref):
        self.node = node
        config = json.loads(node.http("GET", f"/iceberg/v1/config?warehouse={repository}/{ref}").body)
        self._root = f"/iceberg/v1/{config['overrides']['prefix']}/namespaces"

    def call(self, path, request=None):
        method, body = ("POST", json.dumps(request).encode()) if request else ("GET", b"")
        return json.loads(self.node.http(method, self._root + path, body, {"content-type": "application/json"}).body)

    def create_table(self):
        self.call("", {"namespace": ["shop"]})
        self.call("/shop/tables", {"name": "orders", "schema": SCHEMA})


class LoadedTable:
    def __init__(self, catalog):
        loaded = catalog.call("/shop/tables/orders")
        self._catalog, self._metadata, config = catalog, loaded["metadata"], loaded["config"]
        key = Key(config["s3.access-key-id"], config["s3.secret-access-key"])
        self._s3 = S3(catalog.node.connection, key, catalog.node.s3.now, config["s3.session-token"])
        self._snapshots = {snapshot["snapshot-id"]: snapshot for snapshot in self._metadata.get("snapshots", [])}
        self._current = self._snapshots.get(self._metadata.get("current-snapshot-id"))

    def scan(self):
        """Returns the contents of the current data files."""
        entries = [entry for manifest in self._manifests() for entry in self._read_avro(manifest["manifest_path"])]
        live = [entry["data_file"]["file_path"] for entry in entries if entry["status"] != DELETED]
        return [self._s3.send("GET", uri).body.decode() for uri in live]

    def write(self, snapshot_id, overwrite, content=None, bound=None):
        """Commits one new data file, and returns its URI. An overwrite also expires all other snapshots."""
        start, sequence = f"{self._metadata['location']}/{snapshot_id}", self._metadata["last-sequence-number"] + 1
        uri = f"{start}.data"
        self._s3.send("PUT", uri, (content or uri).encode())
        data_file = {"file_path": uri, "record_count": 1, "file_size_in_bytes": len(content or uri)}
        data_file["lower_bounds"] = [{"key": 1, "value": (bound or "").encode()}]
        schema = MANIFEST_WITH_BOUNDS if bound else MANIFEST
        entry = {"status": ADDED, "snapshot_id": snapshot_id, "data_file": data_file}
        manifest = dict.fromkeys(NUMBERS.values(), 0) | {
            "manifest_path": f"{start}-manifest.avro",
            "manifest_length": self._write_avro(f"{start}-manifest.avro", schema, [entry]),
            "added_snapshot_id": snapshot_id,
            "added_files_count": 1,
            "added_rows_count": 1,
            "sequence_number": sequence,
            "min_sequence_number": sequence,
        }
        self._write_avro(f"{start}-list.avro", MANIFEST_LIST, [manifest, *([] if overwrite else self._manifests())])
        snapshot = {
            "snapshot-id": snapshot_id,
            "parent-snapshot-id": self._current and self._current["snapshot-id"],
            "sequence-number": sequence,
            "timestamp-ms": int(self._s3.now() * 1000),
            "manifest-list": f"{start}-list.avro",
            "summary": {"operation": "overwrite" if overwrite else "append"},
        }
        updates = [
            {"action": "add-snapshot", "snapshot": snapshot},
            {"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": snapshot_id},
            {"action": "remove-snapshots", "snapshot-ids": list(self._snapshots) if overwrite else []},
        ]
        self._catalog.call("/shop/tables/orders", {"requirements": [], "updates": updates})
        return uri

    def _manifests(self):
        return self._read_avro(self._current["manifest-list"]) if self._current else []

    def _read_avro(self, uri):
        return list(fastavro.reader(io.BytesIO(self._s3.send("GET", uri).body)))

    def _write_avro(self, uri, schema, records):
        file = io.BytesIO()
        fastavro.writer(file, schema, records)
        self._s3.send("PUT", uri, file.getvalue())
        return file.tell()
