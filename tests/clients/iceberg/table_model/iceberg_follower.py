"""A client that keeps a branch's Iceberg table open, and checks that the table only moves forward."""

from pyiceberg.manifest import ManifestEntryStatus
from pyiceberg.table.snapshots import Operation, ancestors_of

from .state import Kind, kinds

COUNTERS = ("last_column_id", "last_partition_id", "last_sequence_number", "last_updated_ms")


class IcebergFollower:
    def __init__(self, table, branch, state):
        self.table = table.open(branch)
        self.meanings, self.expired = {}, set()
        # The row numbers of the snapshots that time travel must reach.
        self.past = {self.position: state.numbers} if self.position else {}
        self.check_ids(state)

    @property
    def position(self):
        return self.table.metadata.current_snapshot_id

    def rows(self):
        return self.table.scan().to_arrow().to_pylist()

    def travel(self, snapshot_id):
        return numbers(self.table.scan(snapshot_id=snapshot_id))

    def advance(self, state, changes, source):
        """Catches up. Returns the inserted and the deleted row numbers, by each consumer that could continue."""
        before = self.table.metadata
        self.table.refresh()
        for counter in COUNTERS:
            assert getattr(self.table.metadata, counter, 0) >= getattr(before, counter, 0), counter
        self.check_ids(state)
        self.check_expiry(before, state, changes)
        if self.position:
            assert self.past.setdefault(self.position, state.numbers) == state.numbers
        new = self.snapshots_after(before.current_snapshot_id)
        assert new is not None or Kind.EXPIRE in kinds(changes), "the old snapshot is no ancestor"
        feeds = {} if new is None else {"an incremental scan": self.consume(new, is_merged=bool(source))}
        self.past = {snapshot: rows for snapshot, rows in self.past.items() if snapshot not in self.expired}
        return feeds

    def check_ids(self, state):
        metadata = self.table.metadata
        found = [(("column", metadata.schema().find_field(name).field_id), key) for key, name in state.columns.items()]
        found += [(("schema", schema.schema_id), schema.fields) for schema in metadata.schemas]
        for spec in metadata.partition_specs:
            found.append((("spec", spec.spec_id), spec.fields))
            found += [(("partition field", field.field_id), field.source_id) for field in spec.fields]
        for snapshot in metadata.snapshots:
            found.append((("snapshot", snapshot.snapshot_id), snapshot.manifest_list))
            if snapshot.sequence_number:
                found.append((("sequence number", snapshot.sequence_number), snapshot.snapshot_id))
        for name, meaning in found:
            assert self.meanings.setdefault(name, meaning) == meaning, f"{name} is used twice"

    def check_expiry(self, before, state, changes):
        old, new = ({snapshot.snapshot_id for snapshot in side.snapshots} for side in (before, self.table.metadata))
        asked = {snapshot for change in changes if change.expiry for snapshot in change.expiry.snapshots}
        cutoff = max((change.expiry.before_ms for change in state.changes if change.expiry), default=0)
        young = {snapshot.snapshot_id for snapshot in before.snapshots if snapshot.timestamp_ms >= cutoff}
        assert young - asked <= new, "snapshots are gone that nobody expired"
        assert not new & self.expired, "expired snapshots are back"
        if not kinds(changes) & {Kind.UNDO, Kind.COPY, Kind.SQUASH}:
            assert new & asked <= {self.position, before.current_snapshot_id}, "the expiry was dropped"
        self.expired |= old - new

    def snapshots_after(self, start):
        """Returns the snapshots that lead from `start` to the current one, or None if the chain is broken."""
        if start == self.position:
            return []
        chain = []
        for snapshot in ancestors_of(self.table.current_snapshot(), self.table.metadata):
            chain.insert(0, snapshot)
            if snapshot.parent_snapshot_id == start:
                return chain
        return None

    def consume(self, snapshots, is_merged):
        """Reads appends, skips compactions, and reloads the table after anything else."""
        inserted, deleted = [], []
        for snapshot in snapshots:
            own, parent = snapshot.snapshot_id, snapshot.parent_snapshot_id
            if own not in self.past:
                self.past[own] = self.travel(own)
            if snapshot.summary.operation == Operation.APPEND:
                span = {"from_snapshot_id_exclusive": parent, "to_snapshot_id_inclusive": own}
                inserted += numbers(self.table.incremental_append_scan(**span))
            elif snapshot.summary.operation != Operation.REPLACE:
                deleted += self.past.get(parent, [])
                inserted += self.past[own]
            if is_merged and self.table.snapshot_by_id(parent):
                self.check_manifests(snapshot, self.table.snapshot_by_id(parent))
        return inserted, deleted

    def check_manifests(self, snapshot, parent):
        """Changelog readers and writers' conflict checks rely on the entries that a snapshot marks as its own."""
        entries, gone = self.entries(snapshot), ManifestEntryStatus.DELETED
        old, new = ({path for path, status, _ in side if status != gone} for side in (self.entries(parent), entries))
        for wanted, files in ((ManifestEntryStatus.ADDED, new - old), (gone, old - new)):
            assert {path for path, *mark in entries if mark == [wanted, snapshot.snapshot_id]} == files, wanted

    def entries(self, snapshot):
        return [
            (entry.data_file.file_path, entry.status, entry.snapshot_id)
            for manifest in snapshot.manifests(self.table.io)
            for entry in manifest.fetch_manifest_entry(self.table.io, discard_deleted=False)
        ]


def numbers(scan):
    return sorted(scan.to_arrow()["n"].to_pylist())
