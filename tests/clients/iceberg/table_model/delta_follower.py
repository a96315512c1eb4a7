"""A client that keeps a branch's Delta table open, and checks that the table only moves forward."""

import io
import json
import re
from urllib.parse import unquote

import pyarrow.parquet
from deltalake import QueryBuilder

from .state import Kind, kinds


class DeltaFollower:
    def __init__(self, table, branch, state):
        self.files, self.branch, self.table = table, branch, table.open(branch)
        self.entries, self.etags = state.entries, log_files(state.entries, "json")
        # The row numbers of the versions that time travel must reach.
        self.past = {self.position: state.numbers}

    @property
    def position(self):
        return self.table.version()

    def rows(self):
        return select(self.table)

    def travel(self, version):
        return sorted(row["n"] for row in select(self.files.open(self.branch, version)))

    def advance(self, state, changes, source):
        """Catches up. Returns the inserted and the deleted row numbers, by each consumer that could continue."""
        done, versions = kinds(changes), log_files(state.entries, "json")
        if source and Kind.UNDO in kinds(state.changes):
            # A cleanup that a strategy once left out arrives when the source's table is taken as it is.
            done |= kinds(source.changes) & {Kind.EXPIRE, Kind.VACUUM}
        new = range(self.position + 1, max(versions) + 1)
        self.check_versions(versions)
        self.check_deletions(state.entries, done)
        self.entries = state.entries
        self.table.update_incremental()
        assert self.position == max(versions)
        if source:
            self.check_checkpoints(is_written=bool(new) and (new[-1], versions[new[-1]]) not in source_log(source))
        if done & {Kind.EXPIRE, Kind.VACUUM}:
            self.past.clear()
        assert self.past.setdefault(self.position, state.numbers) == state.numbers
        if not new or (Kind.EXPIRE in done and not versions.keys() >= set(new)):
            return {}
        return self.consume(new, done)

    def check_versions(self, versions):
        assert max(versions) >= self.position, "the version went down"
        assert sorted(versions) == list(range(min(versions), max(versions) + 1)), "the log has a gap"
        for version, etag in versions.items():
            assert self.etags.setdefault(version, etag) == etag, f"version {version} has changed"

    def check_deletions(self, entries, done):
        for path in dict(self.entries).keys() - dict(entries).keys():
            if not path.startswith("_delta_log/"):
                assert Kind.VACUUM in done, f"{path} is gone without a VACUUM"
            elif path.endswith(".json"):
                assert Kind.EXPIRE in done, f"{path} is gone without a cleanup"

    def check_checkpoints(self, is_written):
        checkpoints, hint = log_files(self.entries, "checkpoint.parquet"), "_delta_log/_last_checkpoint"
        if hint in dict(self.entries):
            assert json.loads(self.files.get(self.branch, hint))["version"] in checkpoints
        if is_written:
            interval = int(self.table.metadata().configuration.get("delta.checkpointInterval", 10))
            assert self.position - max(checkpoints, default=0) < interval, "a checkpoint is due"

    def consume(self, versions, done):
        logs = (self.files.get(self.branch, f"_delta_log/{version:020}.json") for version in versions)
        actions = [json.loads(line) for log in logs for line in log.splitlines()]
        added, removed, feed = (changed_files(actions, name) for name in ("add", "remove", "cdc"))
        if missing := {*added, *removed, *feed} - dict(self.entries).keys():
            assert Kind.VACUUM in done, f"new versions need {missing}"
            return {}
        feeds = {"a stream of the log": (self.numbers(added), self.numbers(removed))}
        # deltalake reads the whole feed with the latest partition columns.
        if "delta.enableChangeDataFeed" in self.table.metadata().configuration and Kind.REPARTITION not in done:
            rows = pyarrow.table(self.table.load_cdf(versions[0]).read_all()).to_pylist()
            types = ("insert", "update_postimage"), ("delete", "update_preimage")
            by_type = ([row["n"] for row in rows if row["_change_type"] in names] for names in types)
            feeds["the change data feed"] = tuple(by_type)
        return feeds

    def numbers(self, paths):
        files = (pyarrow.parquet.ParquetFile(io.BytesIO(self.files.get(self.branch, path))) for path in paths)
        return [n for file in files for n in file.read()["n"].to_pylist()]


def changed_files(actions, name):
    files = (action[name] for action in actions if name in action)
    return [unquote(file["path"]) for file in files if name == "cdc" or file["dataChange"]]


def log_files(entries, ending):
    """Returns the ETags of the log's files with this ending, by version."""
    matches = ((re.fullmatch(rf"_delta_log/(\d+)\.{ending}", path), etag) for path, etag in entries)
    return {int(match[1]): etag for match, etag in matches if match}


def source_log(source):
    return log_files(source.entries, "json").items()


def select(table):
    return pyarrow.table(QueryBuilder().register("t", table).execute("SELECT * FROM t").read_all()).to_pylist()
