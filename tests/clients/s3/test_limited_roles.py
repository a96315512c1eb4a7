"""A writer of one folder, with clients that treat the bucket as a file system."""

import itertools

import pyarrow.dataset
import pyarrow.fs
import pytest
import s3fs
from harness import Key
from servers import Lake

NUMBERS = itertools.count()
ROWS = pyarrow.table({"id": [1, 2], "day": ["a", "b"]})


class Team:
    """A new repository, whose user may write `org/teams/ml/`. `org/teams/hr/pay` is another team's."""

    def __init__(self, lake: Lake) -> None:
        self.lake, self.name = lake, f"teams-{next(NUMBERS)}"
        self.root = f"{self.name}/main"
        self.folder = f"{self.root}/org/teams/ml"
        lake.braid("repo", "create", self.name)
        lake.braid("user", "create", self.name, "--role", "none")
        lake.braid("grant", "writer", "--user", self.name, "--repo", self.name, "--path", "org/teams/ml/")
        self.key = Key.printed_in(lake.braid("user", "key", "create", self.name))
        self.s3fs(lake.key).pipe(f"{self.root}/org/teams/hr/pay", b"secret")

    def s3fs(self, key: Key) -> s3fs.S3FileSystem:
        options = {"endpoint_url": self.lake.endpoint, "region_name": "us-east-1"}
        return s3fs.S3FileSystem(
            key=key.id, secret=key.secret, client_kwargs=options, use_listings_cache=False, skip_instance_cache=True
        )

    def keys_outside(self) -> list[str]:
        """Returns the keys of all objects outside the user's folder, markers included."""
        listed = self.s3fs(self.lake.key).call_s3("list_objects_v2", Bucket=self.name, Prefix="main/")
        return [item["Key"] for item in listed["Contents"] if not item["Key"].startswith("main/org/teams/ml/")]


@pytest.fixture
def team(lake: Lake) -> Team:
    return Team(lake)


def test_pyarrow_writes_and_reads_its_folder(team: Team) -> None:
    files = pyarrow.fs.S3FileSystem(
        access_key=team.key.id, secret_key=team.key.secret, endpoint_override=team.lake.endpoint, region="us-east-1"
    )
    files.create_dir(f"{team.folder}/empty")
    options = {"filesystem": files, "format": "parquet"}
    pyarrow.dataset.write_dataset(ROWS, f"{team.folder}/out", partitioning=["day"], **options)
    assert pyarrow.dataset.dataset(team.folder, **options).count_rows() == 2
    pyarrow.dataset.write_dataset(ROWS[:1], team.folder, existing_data_behavior="delete_matching", **options)
    assert pyarrow.dataset.dataset(f"{team.root}/org/", **options).count_rows() == 1
    assert files.get_file_info(f"{team.root}/org/teams").type == pyarrow.fs.FileType.Directory
    for refused in files.create_dir, files.get_file_info:
        with pytest.raises(OSError, match="ACCESS_DENIED"):
            refused(f"{team.root}/org/teams/hr")
    files.delete_dir(team.folder)
    assert team.keys_outside() == ["main/org/teams/hr/pay"]


def test_s3fs_writes_and_reads_its_folder(team: Team) -> None:
    files = team.s3fs(team.key)
    assert not files.exists(team.folder)
    files.makedirs(f"{team.folder}/out", exist_ok=True)
    files.pipe(f"{team.folder}/out/a", b"1")
    assert files.info(team.folder)["type"] == files.info(f"{team.root}/org")["type"] == "directory"
    assert files.glob(f"{team.root}/org/**/a") == [f"{team.folder}/out/a"]
    assert files.ls(f"{team.root}/org/teams") == [team.folder]
    with pytest.raises(PermissionError):
        files.info(f"{team.root}/org/teams/hr/pay")
    files.rm(f"{team.folder}/out", recursive=True)
    assert team.keys_outside() == ["main/org/teams/hr/pay"]
