"""A person's files, whose bytes spread through two repositories in all the ways that Braid copies or shares data."""

from ..families.merges import apply_changes
from ..families.refs import add_branch, commit_branch, remove_branch
from ..families.writes import append_to, set_new_label
from ..objects import WRITERS, File, read_by_grpc, record_file, write_by_grpc, write_by_s3, write_file
from ..state import Repository, with_directory_moved
from ..world import PATHS, World

INLINE_LIMIT = 4096
STORED_BYTES = 6000


class Planted:
    """All that an erasure of `path` in `home` must cover. Some of it ends at `PATHS`, where other steps meet it."""

    def __init__(self, world: World, home: Repository, other: Repository) -> None:
        self.world = world
        self.home = home
        self.other = other
        self.name = world.unique("person")
        self.path = f"{self.name}/file"
        self.contents: dict[str, bytes] = {}
        # Each object that has or had the data, with its repository and path.
        self.objects: list[tuple[Repository, str, File]] = []
        # The repositories and paths of unfinished uploads with the data. Clients do not learn their addresses.
        self.unfinished: list[tuple[str, str]] = []
        # The addresses of content that stays, by the kind of remnant that the receipt must list.
        self.remnants: dict[str, str] = {}
        self._main = home.branches["main"]
        self._free_paths = world.random.sample(PATHS, len(PATHS))
        for repository in (home, other):
            world.touch(repository, repository.branches["main"])

    def spread(self) -> None:
        self._write("overwritten before a commit")
        self._write("copied and then overwritten")
        self._copy_by_s3(in_parts=False)
        self._upload_twice()
        self._tag_and_copy()
        self._write("linked")
        self._link_into_other()
        self._copy_by_s3(in_parts=True)
        commit_branch(self.world, self.other, self.other.branches["main"])
        self._move_and_merge()
        self._move_directory()
        self._write("uncommitted")
        self._leave_part()

    def add_inline(self) -> None:
        """It is also in the key-value store, and a presigned URL makes a copy in the bucket."""
        world = self.world
        node = world.node()
        node.call("UpdateOptions", self.home, options={"inline_limit": INLINE_LIMIT})
        data = self._new_content("inline", 900)
        write_by_s3(world, node, self.home, "main", self.path, data)
        self.remnants["inline"] = self._record(self.home, self.path, data).address
        read_by_grpc(world, world.node(), self.home, "main", self.path)

    def add_imported(self) -> None:
        data = self._new_content("imported")
        uri = self.remnants["imported"] = f"{self.world.bucket_uri}/external-{self.name}"
        checksum = self.world.bucket.send("PUT", uri, data).headers["etag"].strip('"')
        linked = {"physical_address": uri, "checksum": checksum, "size": len(data)}
        self.world.node().call("LinkObject", self.home, branch="main", path=self.path, **linked)
        self._record(self.home, self.path, data)
        commit_branch(self.world, self.home, self._main)

    def add_duplicate(self) -> None:
        """Someone uploads equal bytes to another path, where they must stay."""
        world = self.world
        data = self._new_content("duplicate")
        twin = self._free_paths.pop()
        for path in (self.path, twin):
            write_by_grpc(world, world.node(), self.home, "main", path, data)
        self._record(self.home, self.path, data)
        self.remnants["duplicate"] = record_file(world, self.home, self._main, twin, data).address
        set_new_label(world, self.home, self._main, twin)
        commit_branch(world, self.home, self._main)

    def _new_content(self, name: str, size: int = STORED_BYTES) -> bytes:
        self.contents[name] = self.world.random.randbytes(size)
        return self.contents[name]

    def _record(self, repository: Repository, path: str, data: bytes) -> File:
        file = record_file(self.world, repository, repository.branches["main"], path, data)
        self.objects.append((repository, path, file))
        return file

    def _write(self, name: str) -> File:
        data = self._new_content(name)
        self.world.choose(WRITERS)(self.world, self.world.node(), self.home, "main", self.path, data)
        return self._record(self.home, self.path, data)

    def _upload_twice(self) -> None:
        """The second upload has an address of its own, but its commit shows only the change of another path."""
        world = self.world
        data = self._new_content("uploaded twice")
        writer = world.choose(WRITERS)
        files = []
        for _ in range(2):
            writer(world, world.node(), self.home, "main", self.path, data)
            files.append(self._record(self.home, self.path, data))
            self._main.tree[self.path] = files[0]
            write_file(world, self.home, self._main, self._free_paths[0])
            commit_branch(world, self.home, self._main)

    def _tag_and_copy(self) -> None:
        world = self.world
        file = self._write("tagged")
        commit_branch(world, self.home, self._main)
        world.node().call("CreateTag", self.home, name=self.name, reference="main")
        self.home.tags[self.name] = self._main.head
        path = self._free_paths.pop()
        world.node().call("CopyObject", self.home, reference=self.name, source=self.path, branch="main", path=path)
        self._main.tree[path] = file
        commit_branch(world, self.home, self._main)
        append_to(world, self.home, self._main, path)
        self.objects += [(self.home, path, file), (self.home, path, self._main.tree[path])]

    def _link_into_other(self) -> None:
        file = self._main.tree[self.path]
        path = self._free_paths.pop()
        linked = {"physical_address": file.address, "checksum": file.checksum, "size": file.size}
        self.world.node().call("LinkObject", self.other, branch="main", path=path, **linked)
        self._record(self.other, path, file.data)

    def _copy_source(self) -> dict[str, str]:
        return {"x-amz-copy-source": f"{self.home}/main/{self.path}"}

    def _copy_by_s3(self, in_parts: bool) -> None:
        path = self._free_paths.pop()
        if in_parts:
            self.world.node().s3.upload_one_part(f"{self.other}/main/{path}", b"", self._copy_source())
        else:
            self.world.node().s3.send("PUT", f"{self.other}/main/{path}", headers=self._copy_source())
        self._record(self.other, path, self._main.tree[self.path].data)
        set_new_label(self.world, self.other, self.other.branches["main"], path)

    def _leave_part(self) -> None:
        s3 = self.world.node().s3
        path = f"unfinished-{self.name}"
        self.unfinished.append((self.other.name, path))
        uri = f"{self.other}/main/{path}"
        upload = s3.send("POST", uri, uploads="").elements("UploadId")[0]
        s3.send("PUT", uri, headers=self._copy_source(), uploadId=upload, partNumber="1")

    def _move_and_merge(self) -> None:
        world = self.world
        file = self._write("moved and merged")
        commit_branch(world, self.home, self._main)
        side = add_branch(world, self.home, "moving", self._main.head)
        path = self._free_paths.pop()
        world.node().call("MoveObject", self.home, branch=side.name, source=self.path, destination=path, overwrite=True)
        side.tree[path] = side.tree.pop(self.path)
        commit_branch(world, self.home, side)
        request = {"source": side.name, "destination": "main"}
        apply_changes(world, self.home, self._main, self._main.head.tree, side.tree, "Merge", request, side.head)
        remove_branch(world, self.home, side.name)
        self.objects.append((self.home, path, file))

    def _move_directory(self) -> None:
        """No commit has this version at the erased path."""
        file = self._write("moved with its directory")
        source = f"{self.name}/"
        target = f"moved-{source}"
        self.world.node().call("MoveDirectory", self.home, branch="main", source=source, destination=target)
        self._main.tree = with_directory_moved(self._main.tree, source, target)
        self.objects.append((self.home, f"moved-{self.path}", file))
        if self.world.random.choice([False, True]):
            commit_branch(self.world, self.home, self._main)
