"""The programs that write to a repository of lakeFS, each used as its manual shows."""

import contextlib
import itertools
from datetime import timedelta

import deltalake
import lakefs
import pyarrow
from harness import BUCKET, program
from lakefs_spec import LakeFSFileSystem
from switch import credentials, s3_client
from workload import CONTENT_TYPES, METADATA, PATHS

# These are also names of local files, and keys that S3's clients leave as they are.
FILE_NAMES = ["a.csv", "b.csv", "two words.txt", "x=1/part-0", "żółć/🙂.png", "a+b&c.json", ".hidden", "it's (1)"]


def delta_options(url, key):
    login = {"access_key_id": key.id, "secret_access_key": key.secret}
    return {"endpoint": url, "region": "us-east-1", "allow_http": "true", **login}


class JobFailed(Exception):
    """Ends a transaction halfway."""


class RealClients:
    """Each method whose name begins with a client's changes the objects of a branch.

    No rewrite keeps the content: lakeFS's diff would omit it, so its later time would stay behind.
    """

    def __init__(self, switch, name, random):
        self.switch, self.name, self.random = switch, name, random
        self.numbers = itertools.count()
        url, key = switch.old.url, switch.key
        login = {"host": url, "username": key.id, "password": key.secret}
        self.sdk = lakefs.Repository(name, client=lakefs.Client(**login))
        self.files = LakeFSFileSystem(**login, create_branch_ok=False, skip_instance_cache=True)
        self.s3 = s3_client(url, key.id, key.secret)
        self.folder = switch.cluster.folder / "work" / name
        # The Delta table that each branch writes. With one writer, a merge cannot mix two logs.
        self.tables = {}

    def make_name(self, kind):
        return f"{kind}-{next(self.numbers)}"

    def make_data(self):
        return self.random.randbytes(self.random.choice([20, 20, 3000]))

    def address(self, ref, path=None):
        return f"lakefs://{self.name}/{ref}" + ("" if path is None else f"/{path}")

    def try_lakectl(self, *arguments, **variables):
        variables |= {"LAKECTL_SERVER_ENDPOINT_URL": self.switch.old.url, **credentials(self.switch.key)}
        return self.switch.run([program("LAKECTL"), *map(str, arguments)], **variables)

    def lakectl(self, *arguments, **variables):
        ended = self.try_lakectl(*arguments, **variables)
        assert ended.code == 0, ended.said

    def list_paths(self, ref, prefix=""):
        return [found.path for found in self.sdk.ref(ref).objects(prefix=prefix)]

    def fill_folder(self, folder):
        for name in self.random.sample(FILE_NAMES, 3):
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_bytes(self.make_data())

    def lakectl_upload(self, branch):
        folder = self.folder / self.make_name("upload")
        self.fill_folder(folder)
        presign = f"--pre-sign={self.random.choice(['true', 'false'])}"
        self.lakectl("fs", "upload", "--recursive", presign, "--source", folder, self.address(branch, "files/"))

    def lakectl_local(self, branch):
        """Commits from a working copy. With permissions, lakectl also stores each directory as an object."""
        folder, has_permissions = self.folder / "copies" / branch, self.random.random() < 0.3
        variables = {"LAKECTL_EXPERIMENTAL_LOCAL_POSIX_PERMISSIONS_ENABLED": str(has_permissions)}
        variables["LAKECTL_LOCAL_SYMLINK_SUPPORT"] = "true"
        # With nothing to download, lakectl can stop its progress bar before that has started, and then never ends.
        self.sdk.branch(branch).object("work/shared.csv").upload(self.make_data(), "wb")
        self.sdk.branch(branch).commit("A colleague's change")
        if folder.exists():
            self.lakectl("local", "pull", "--force", folder, **variables)
        else:
            folder.mkdir(parents=True)
            self.lakectl("local", "clone", "--gitignore=false", self.address(branch, "work/"), folder, **variables)
        (folder / self.random.choice(FILE_NAMES)).unlink(missing_ok=True)
        self.fill_folder(folder)
        (folder / self.make_name("empty")).touch()
        (folder / self.make_name("link")).symlink_to("a.csv")
        self.lakectl("local", "commit", folder, "--message", self.make_name("local"), **variables)

    def lakectl_import(self, branch):
        source, destination = self.fill_bucket(), self.address(branch, "imported/")
        self.lakectl("import", "--no-progress", "--from", source, "--to", destination)

    def sdk_import(self, branch):
        job = self.sdk.branch(branch).import_data("import", {"source": "landing"})
        source = self.fill_bucket()
        job.prefix(source, self.make_name("batch")).object(f"{source}a.csv", "single.csv")
        job.run(poll_interval=timedelta(seconds=0.1))

    def fill_bucket(self):
        """Writes files to import, and the markers that S3's console makes for folders."""
        folder = f"outside/{self.name}/{self.make_name('landing')}/"
        for name in [FILE_NAMES[0], *self.random.sample(FILE_NAMES[1:], 2)]:
            self.switch.bucket.put_object(Bucket=BUCKET, Key=folder + name, Body=self.make_data())
        for marker in self.random.sample(["", "x=1/"], self.random.randrange(3)):
            self.switch.bucket.put_object(Bucket=BUCKET, Key=folder + marker)
        return f"s3://{BUCKET}/{folder}"

    def upload(self, branch):
        choose = self.random.choice
        options = {
            "content_type": choose(CONTENT_TYPES),
            "metadata": choose(METADATA),
            "pre_sign": choose([True, False]),
        }
        branch.object(choose(PATHS)).upload(self.make_data(), "wb", **options)

    def sdk_upload(self, branch):
        for _ in range(2):
            self.upload(self.sdk.branch(branch))

    def sdk_delete(self, branch):
        paths = [path for path in self.list_paths(branch) if path in PATHS or path.startswith(("files/", "imported/"))]
        self.sdk.branch(branch).delete_objects(self.random.sample(paths, min(2, len(paths))) or ["absent"])

    def sdk_transaction(self, branch):
        tag = self.random.choice([None, self.make_name("run")])
        with self.sdk.branch(branch).transact("transaction", {"job": self.make_name("job")}, tag=tag) as transaction:
            self.upload(transaction)

    def sdk_failed_transaction(self, branch):
        """Leaves a hidden branch with uncommitted changes."""
        begun = self.sdk.branch(branch).transact("never", delete_branch_on_error=False)
        with contextlib.suppress(JobFailed), begun as transaction:
            self.upload(transaction)
            raise JobFailed

    def spec_transaction(self, branch):
        options = {"squash_merge": self.random.random() < 0.5}
        with self.files.transaction(self.name, branch, merge_kwargs=options) as transaction:
            for name in self.random.sample(FILE_NAMES, 2):
                self.files.pipe(self.address(transaction.branch.id, f"spec/{name}"), self.make_data())
                transaction.commit(message=f"Write {name}")

    def spec_move(self, branch):
        source = self.address(branch, self.make_name("spec/draft"))
        with self.files.open(source, "wb") as file:
            file.write(self.make_data())
        self.files.mv(source, self.address(branch, self.make_name("spec/final")))

    def boto3_put(self, branch):
        key = f"{branch}/files/{self.random.choice(FILE_NAMES)}"
        self.s3.put_object(Bucket=self.name, Key=key, Body=self.make_data(), Metadata=self.random.choice(METADATA))
        self.s3.put_object(Bucket=self.name, Key=f"{branch}/{self.make_name('marker')}/")
        copy = f"{branch}/{self.make_name('copies/copy')}"
        self.s3.copy_object(Bucket=self.name, Key=copy, CopySource={"Bucket": self.name, "Key": key})

    def boto3_multipart(self, branch):
        place = {"Bucket": self.name, "Key": f"{branch}/files/parts.bin"}
        place["UploadId"] = self.s3.create_multipart_upload(**place)["UploadId"]
        etag = self.s3.upload_part(**place, PartNumber=1, Body=self.make_data())["ETag"]
        self.s3.complete_multipart_upload(**place, MultipartUpload={"Parts": [{"ETag": etag, "PartNumber": 1}]})

    def delta_write(self, branch):
        """deltalake commits to a branch of its own, and squashes that into this one."""
        address = self.address(branch, self.tables.setdefault(branch, self.make_name("tables/orders")))
        rows = pyarrow.table({"day": ["mon", "two words"], "n": [self.random.randrange(10**6) for _ in range(2)]})
        options = delta_options(self.switch.old.url, self.switch.key)
        mode = self.random.choice(["append", "append", "overwrite"])
        deltalake.write_deltalake(address, rows, mode=mode, partition_by=["day"], storage_options=options)
        return deltalake.DeltaTable(address, storage_options=options)

    def delta_maintain(self, branch):
        self.delta_write(branch)
        table = self.delta_write(branch)
        self.random.choice([table.optimize.compact, lambda: table.delete("day = 'mon'"), table.create_checkpoint])()
        if self.random.random() < 0.5:
            table.vacuum(retention_hours=0, enforce_retention_duration=False, dry_run=False)
