"""Uncommitted changes, by every protocol."""

from dataclasses import replace

from ..objects import (
    VERIFYING_READERS,
    choose_file,
    damage_may_show,
    new_data,
    record_file,
    webhdfs,
    write_file,
)
from ..registry import on, step
from ..state import with_directory_moved, without_prefix
from ..world import DIRECTORIES, PATHS


@on("repository_created")
def write_first_files(world, repository):
    for path in PATHS[::4]:
        write_file(world, repository, repository.branches["main"], path)


@step(20)
def put(world):
    write_file(world, *world.branch(), world.choose(PATHS))


@step(2)
def read_range(world):
    repository, branch = world.branch()
    path, file = choose_file(world, branch.tree, or_erased=True)
    part = slice(*sorted(world.random.sample(range(file.size + 1), 2)))
    for reader in VERIFYING_READERS:
        file.check_by(reader, world, world.node(), repository, branch.name, path, part)


@step(8)
def delete(world):
    repository, branch = world.branch()
    path, _ = choose_file(world, branch.tree, or_erased=True)
    match world.choose(["gRPC", "REST", "S3"]):
        case "gRPC":
            world.node().call("DeleteObject", repository, branch=branch.name, path=path)
        case "REST":
            world.node().http("DELETE", f"/api/v1/repositories/{repository}/branches/{branch}/objects?path={path}")
        case "S3":
            world.node().s3.send("DELETE", f"{repository}/{branch}/{path}")
    del branch.tree[path]


def append_to(world, repository, branch, path):
    file, more = branch.tree[path], new_data(world)
    with damage_may_show(world, file.address):
        webhdfs(world.node(), "POST", f"{repository}/{branch}/{path}?op=APPEND", more)
        record_file(world, repository, branch, path, file.data + more)


@step(2)
def append(world):
    repository, branch = world.branch()
    append_to(world, repository, branch, choose_file(world, branch.tree)[0])


def set_new_label(world, repository, branch, path):
    label = world.unique("label")
    world.node().call("SetObjectMetadata", repository, branch=branch.name, path=path, metadata={"label": label})
    branch.tree[path] = replace(branch.tree[path], label=label)


@step(4)
def set_attributes(world):
    repository, branch = world.branch()
    set_new_label(world, repository, branch, choose_file(world, branch.tree, or_erased=True)[0])


@step(4)
def copy_from_commit(world):
    repository, branch = world.branch()
    commit = world.choose(repository.choosable())
    (source, file), path = choose_file(world, commit.tree), world.choose(PATHS)
    world.node().call("CopyObject", repository, reference=commit.id, source=source, branch=branch.name, path=path)
    branch.tree[path] = file


def copy_elsewhere(world, origin, ref, source, file):
    """Copies a file's data to another repository by the S3 API."""
    repository, branch = world.branch(world.choose(one for one in world.open_repositories() if one is not origin))
    path, headers = world.choose(PATHS), {"x-amz-copy-source": f"{origin}/{ref}/{source}"}
    with damage_may_show(world, file.address):
        if world.choose(["CopyObject", "UploadPartCopy"]) == "CopyObject":
            world.node().s3.send("PUT", f"{repository}/{branch}/{path}", headers=headers)
        else:
            world.node().s3.upload_one_part(f"{repository}/{branch}/{path}", b"", headers)
        record_file(world, repository, branch, path, file.data)
        # Merges and diffs would treat two copies of one file as equal, although their addresses differ.
        set_new_label(world, repository, branch, path)


@step(2)
def copy_between_repositories(world):
    repository, branch = world.branch()
    copy_elsewhere(world, repository, branch.name, *choose_file(world, branch.tree))


@step(4)
def move_directory(world):
    repository, branch = world.branch()
    source = world.choose(one for one in DIRECTORIES if any(path.startswith(one) for path in branch.tree))
    target = world.choose(one for one in DIRECTORIES if one != source)
    world.node().call(
        "MoveDirectory", repository, branch=branch.name, source=source, destination=target, overwrite=True
    )
    branch.tree = with_directory_moved(branch.tree, source, target)


@step(1)
def delete_directory(world):
    repository, branch = world.branch()
    prefix = world.choose(DIRECTORIES)
    world.node().call("DeletePrefix", repository, branch=branch.name, prefix=prefix)
    branch.tree = without_prefix(branch.tree, prefix)


@step(1)
def reset_directory(world):
    repository, branch = world.branch()
    prefix = world.choose(DIRECTORIES)
    world.node().call("ResetBranch", repository, branch=branch.name, prefix=prefix)
    committed = {path: entry for path, entry in branch.head.tree.items() if path.startswith(prefix)}
    branch.tree = without_prefix(branch.tree, prefix) | committed


@step(1)
def set_inline_limit(world):
    world.node().call("UpdateOptions", world.repository(), options={"inline_limit": world.choose([0, 100, 4096])})
