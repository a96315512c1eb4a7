"""Steps of several commands. Each brings about a situation that chance would rarely reach, whatever went before."""

from posixpath import basename

import copies
import transfers
from disk import HELD_BACK, RULES
from kills import MESSAGE, TRANSFER, Kill
from steps import choose_copy, make_own_objects, move_to, step
from transfers import DOWNLOADERS, UPLOADERS, Directory

OWN_FOLDERS = ["data folder", "inner working copy"]
# What each round must meet, in the words of `world.seen`.
SITUATIONS = [
    *(f"{command} uncovers a file" for command in ["checkout --force", "pull", "commit", "reset", *DOWNLOADERS]),
    *(f"{command} succeeds beside: uncovered file" for command in ["commit", *UPLOADERS]),
    *(
        f"{command} succeeds beside: {kind}"
        for command in ["commit", "checkout --force", "get --delete", "put --delete", *UPLOADERS[1:]]
        for kind in [*OWN_FOLDERS, "link file", "ignored file"]
    ),
    *(
        f"{client} meets an object in place of: {kind}"
        for client in DOWNLOADERS
        for kind in [*OWN_FOLDERS, "link file", "unfinished download", "list of held-back files"]
    ),
    *(f"{client} refuses a mistyped destination" for client in ["put", "upload"]),
    "put meets a folder among several sources",
    "put meets a pattern that matches one folder",
    "put meets an ignored file among the sources",
    "pull is killed halfway",
    "commit is killed halfway",
    "merge succeeds",
    "a conflict stops an update",
    "an edit is given up by force",
    "a file is taken in",
    "a file is forced onto an own folder",
]


def clean(world, copy):
    """Leaves the copy on `main`, without a conflict or an unfinished update."""
    copies.checkout(world, copy, "main", "--force")
    return copy


def write_secret(world, copy):
    """Writes a file that only the rules of its own folder ignore, and returns its path."""
    name = f"{len(world.script)}.token"
    world.write(f"{copy.folder}/keys/{RULES}", f"{name}\n")
    world.write(f"{copy.folder}/keys/{name}")
    return f"{copy.folder}/keys/{name}"


def take_in(world, path):
    """Deletes a file's line from the lists of held-back files."""
    world.uncovered = {(root, file) for root, file in world.uncovered if file != path}
    if lists := [each for each in sorted(world.disk.files) if basename(each) == HELD_BACK]:
        world.edit(f"""sed -i '/["/]{basename(path)}"/d' {" ".join(lists)}""")


def choose_new_directory(world):
    """Returns a directory in which no object is in the way of an upload."""
    return Directory("shared", "main", f"new/{len(world.script)}/")


def nest(world):
    """Puts the other working copy and the data folder into `ann`."""
    for name in ("inputs", "braid-data"):
        move_to(world, name, "ann/")
    return world.copies["ann"]


@step(variants=["checkout", "pull", "commit"])
def uncover_by_update(world, command):
    copy = clean(world, choose_copy(world))
    secret, rules = write_secret(world, copy), f"{copy.prefix}keys/{RULES}"
    copies.commit(world, copy)
    branch = "side" if command == "checkout" else "main"
    world.change_branch(copy.repository, branch, {rules: world.random.choice([None, world.make_content()])})
    if command == "checkout":
        copies.checkout(world, copy, branch, "--force")
    elif command == "pull":
        copies.pull(world, copy)
    world.write(f"{copy.folder}/work.txt")
    copies.commit(world, copy)
    if command == "pull":
        take_in(world, secret)
        copies.commit(world, copy)
        world.seen["a file is taken in"] += secret in copy.place(world.branches[copy.repository, branch].committed)


@step(variants=["reset", *DOWNLOADERS])
def uncover_by_download(world, client):
    copy = clean(world, choose_copy(world)) if client == "reset" else choose_copy(world)
    source = Directory(copy.repository, "side", f"{copy.prefix}keys/")
    write_secret(world, copy)
    world.change_branch(copy.repository, "side", {source.prefix + RULES: world.make_content()})
    if client == "reset":
        copies.reset(world, copy, f"{copy.folder}/keys/{RULES}", "side")
    elif world.random.random() < 0.5:
        transfers.download_object(world, client, source, RULES, f"{copy.folder}/keys")
    else:
        transfers.download_directory(world, client, source, f"{copy.folder}/keys")
    uploader = dict(zip(["get", "download", "fsspec's get", "reset"], UPLOADERS, strict=True))[client]
    folder = world.random.choice([copy.folder, f"{copy.folder}/keys"])
    transfers.upload_folder(world, uploader, folder, choose_new_directory(world))


@step()
def kill_update_that_uncovers(world):
    copy = clean(world, choose_copy(world))
    write_secret(world, copy)
    copies.commit(world, copy)
    objects = {f"{copy.prefix}keys/{name}": world.make_content() for name in ("1.txt", "2.txt")}
    world.change_branch(copy.repository, "main", objects | {f"{copy.prefix}keys/{RULES}": None})
    copies.pull(world, copy, kill=Kill(TRANSFER, world.random.randint(1, 2)))
    world.write(f"{copy.folder}/work.txt")
    copies.commit(world, copy)


@step(variants=[TRANSFER, MESSAGE])
def kill_commit_and_ignore_its_file(world, event):
    copy = clean(world, choose_copy(world))
    name = f"{len(world.script)}.token"
    world.write(f"{copy.folder}/keys/{RULES}")
    world.write(f"{copy.folder}/keys/{name}")
    copies.commit(
        world, copy, kill=Kill(TRANSFER, 2) if event == TRANSFER else Kill(MESSAGE, world.random.randint(12, 24))
    )
    world.write(f"{copy.folder}/keys/{RULES}", f"{name}\n")
    copies.commit(world, copy)


@step()
def edit_on_both_sides(world):
    copy = clean(world, choose_copy(world))
    world.write(f"{copy.folder}/work.txt")
    world.change_branch(copy.repository, "main", {f"{copy.prefix}work.txt": world.make_content()})
    copies.pull(world, copy)
    copies.pull(world, copy, "--force")


@step()
def update_around_own_folders(world):
    copy = clean(world, nest(world))
    write_secret(world, copy)
    copies.commit(world, copy)
    world.change_branch("lake", "side", make_own_objects(world, ""))
    copies.checkout(world, copy, "side", "--force")
    world.write("ann/work.txt")
    copies.commit(world, copy)
    clean(world, copy)


@step()
def force_file_onto_own_folder(world):
    copy, name = clean(world, nest(world)), world.random.choice(["inputs", "braid-data"])
    world.change_branch("lake", "main", {name: world.make_content()})
    copies.pull(world, copy, "--force")
    world.change_branch("lake", "main", {name: None})
    world.seen["a file is forced onto an own folder"] += 1


@step(variants=UPLOADERS)
def upload_around_own_folders(world, client):
    write_secret(world, nest(world))
    to = choose_new_directory(world)
    if client == "put":
        world.change_branch("shared", "main", make_own_objects(world, to.prefix))
    transfers.upload_folder(world, client, "ann", to, "--delete" if client == "put" else "")


@step(variants=DOWNLOADERS)
def download_own_names(world, client):
    nest(world)
    source = Directory("shared", "main", "own/")
    world.change_branch("shared", "main", make_own_objects(world, source.prefix))
    transfers.download_directory(world, client, source, "ann")


@step()
def mirror_around_own_folders(world):
    write_secret(world, nest(world))
    world.change_branch("shared", "main", {"one/work.txt": world.make_content()})
    transfers.download_directory(world, "get", Directory("shared", "main", "one/"), "ann", "--delete")


@step()
def put_partitions(world):
    world.edit("rm -rf nightly")
    for day in (1, 2):
        world.write(f"nightly/out/day={day}/part.csv")
        transfers.put_pattern(world, "nightly", "out/*", Directory("shared", "main", "sales/"))


@step()
def put_ignored_source(world):
    copy = choose_copy(world)
    write_secret(world, copy)
    world.write(f"{copy.folder}/keys/{len(world.script)}.token")
    transfers.put_pattern(world, copy.folder, "keys/*.token", choose_new_directory(world))


@step(variants=["put", "upload", "fsspec's put"])
def mistype_destination(world, client):
    world.write("loose/work.txt")
    prefix = world.random.choice(["./", "./x/", "x//", "x/./d/", "x//d/", "y/../x/"])
    transfers.upload_folder(world, client, "loose", Directory("shared", "main", prefix))
