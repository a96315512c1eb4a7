"""Lance's tables in merges, reverts and cherry-picks."""

from datetime import timedelta

import lance
import pyarrow
import pytest
from engines import delta_options
from whole_tables import FOLDER, WholeTable


class Lance:
    def __init__(self, lake):
        self.lake = lake
        self.options = {name.lower(): value for name, value in delta_options(lake).items()} | {"allow_http": "true"}

    def uri(self, ref):
        return f"s3://{self.lake.name}/{ref}/{FOLDER}"

    def open(self, ref):
        return lance.dataset(self.uri(ref), storage_options=self.options)

    def create(self, branch, rows):
        lance.write_dataset(arrow(rows), self.uri(branch), storage_options=self.options)

    def upsert(self, branch, rows):
        merge = self.open(branch).merge_insert("key")
        merge.when_matched_update_all().when_not_matched_insert_all().execute(arrow(rows))

    def maintain(self, branch):
        """Compacts, and removes the versions whose names another branch would use too."""
        self.open(branch).optimize.compact_files()
        assert self.open(branch).cleanup_old_versions(timedelta(0)).old_versions >= 2

    def read(self, ref):
        rows = self.open(ref).to_table().to_pylist()
        texts = {row["key"]: row["text"] for row in rows}
        assert len(texts) == len(rows)
        return texts


def arrow(rows):
    return pyarrow.table({"key": list(rows), "text": list(rows.values())})


@pytest.fixture(scope="module")
def engine(server):
    return Lance(server.create_repository("lance"))


class TestLance(WholeTable):
    pass
