"""Single random actions of the users. Their choices depend only on `world.random`, the disk and the branches."""

from posixpath import basename

import copies
import transfers
from disk import DATA_FOLDER_FORMAT, HELD_BACK, LINK, RULES, list_above
from kills import MESSAGE, TRANSFER, Kill
from transfers import DOWNLOADERS, UPLOADERS, Directory

BRANCHES = ["main", "side"]
FOLDERS = ["", "", "d/", "d/e/", "tmp/"]
# `d/e` is both a file and a folder.
FILES = [
    "a.csv",
    "b.csv",
    "x.log",
    ".env",
    "d/a.csv",
    "d/x.log",
    "d/.env",
    "d/e",
    "d/e/b.csv",
    "d/e/x.log",
    "tmp/a.csv",
]
PATTERNS = ["*.log", ".env", "tmp/", "/a.csv", "*.csv", "e/", "d/e", "**/e/*.log", "!x.log", "!b.csv", "!tmp/"]
SHELL_PATTERNS = ["*", "*.*", "*.log", ".[a-z]*", "d/*", "d/*.*", "t*", "i*", "b*"]
PLACES = ["", "ann/", "ann/d/", "ben/", "loose/"]
UNFINISHED = ".braid-0123456789abcdef.part"

STEPS = {}


def step(weight=1, variants=(None,)):
    """Registers `function(world)`, or `function(world, variant)` for each variant, `weight` times in each round."""

    def register(function):
        for variant in variants:
            name = function.__name__ + (f"({variant})" if variant else "")
            STEPS[name] = (weight, (lambda world, variant=variant: function(world, variant)) if variant else function)
        return function

    return register


def choose_copy(world):
    return world.copies[world.random.choice(["ann", "ann", "ben", "ben", "inputs"])]


def choose_top(world):
    return choose_copy(world).folder if world.random.random() < 0.8 else "loose"


def choose_folder(world):
    folder = f"{choose_top(world)}/{world.random.choice(FOLDERS)}".rstrip("/")
    return next(each for each in [folder, *list_above(folder)] if each in world.disk.folders)


def choose_directory(world):
    repository = world.random.choice(["shared", "shared", "lake"])
    if repository == "shared":
        return Directory(repository, "main", world.random.choice(["x/", "y/", "x/d/"]))
    return Directory(repository, world.random.choice(BRANCHES), world.random.choice(["", "d/"]))


def choose_kill(world, most_messages):
    kills = [Kill(MESSAGE, world.random.randint(1, most_messages)), Kill(TRANSFER, world.random.randint(1, 3))]
    return world.random.choice([*kills, None, None, None, None])


def choose_patterns(world):
    return "".join(f"{pattern}\n" for pattern in world.random.sample(PATTERNS, world.random.randint(0, 4)))


def commit_upload(world, to):
    """Uncommitted changes would stop the commits of working copies."""
    if to.repository == "lake":
        world.change_branch(to.repository, to.branch, {})


@step(6)
def write_files(world):
    top = choose_top(world)
    for name in world.random.sample(FILES, 3):
        world.write(f"{top}/{name}")


@step(2)
def delete_files(world):
    files = [path for path in sorted(world.disk.files) if not world.disk.name_own(path, world.disk.find_top(path))]
    world.edit(f"rm {' '.join(world.random.sample(files, min(2, len(files))))}")


@step(4)
def write_rules(world):
    world.write(f"{choose_top(world)}/{world.random.choice(FOLDERS)}{RULES}", choose_patterns(world))


@step()
def move_inner_copy(world):
    move_anywhere(world, "inputs")


@step()
def move_data_folder(world):
    move_anywhere(world, "braid-data")


def move_anywhere(world, name):
    places = [place for place in PLACES if place + name != locate(world, name)]
    move_to(world, name, world.random.choice(places))


def locate(world, name):
    return world.copies[name].folder if name in world.copies else world.data_folder


def move_to(world, name, place):
    """Moves the inner working copy or the server's data folder, in place of whatever is there."""
    old, new = locate(world, name), place + name
    if old == new:
        return
    # An unfinished update is known only to the index, which belongs to the old place.
    if name in world.copies and len(world.copies[name].bases) > 1:
        copies.checkout(world, world.copies[name], "main", "--force")
    if new in world.disk.folders:
        world.edit(f"rm -r {new}")
    world.move(old, new)
    if name not in world.copies:
        world.data_folder = new


@step(3)
def commit_as_colleague(world):
    copy, branch = choose_copy(world), world.random.choice(BRANCHES)
    objects = {copy.prefix + name: world.make_content() for name in world.random.sample(FILES, 2)}
    objects[copy.prefix + world.random.choice(FOLDERS) + RULES] = world.make_content(choose_patterns(world))
    present = sorted(world.branches[copy.repository, branch].objects)
    objects |= dict.fromkeys(world.random.sample(present, min(2, len(present))))
    world.change_branch(copy.repository, branch, objects)


def make_own_objects(world, prefix):
    """Returns objects with the names of Braid's own files, as an earlier release has uploaded them."""
    link = f"src: lakefs://shared/main/\nat_head: {world.branches['shared', 'main'].commit}\n"
    texts = dict.fromkeys([LINK, f"d/{LINK}", f"inputs/{LINK}", LINK.upper()], link)
    texts |= dict.fromkeys([HELD_BACK, f"keys/{HELD_BACK}", "inputs/a.csv", "braid-data/master.key"], "")
    texts |= {UNFINISHED: "planted\n", "braid-data/FORMAT": DATA_FOLDER_FORMAT.decode()}
    return {prefix + name: world.make_content(text) for name, text in texts.items()}


@step()
def plant_own_names(world):
    to = choose_directory(world)
    objects = world.random.sample(sorted(make_own_objects(world, to.prefix).items()), 3)
    world.change_branch(to.repository, to.branch, dict(objects))


@step(5)
def commit(world):
    copy = choose_copy(world)
    only = world.random.choice([None, None, None, f"{copy.folder}/{world.random.choice(['d', *FILES])}"])
    copies.commit(world, copy, only, choose_kill(world, 30))


@step(3)
def pull(world):
    copies.pull(world, choose_copy(world), world.random.choice(["", "--keep", "--force"]), choose_kill(world, 8))


@step(4)
def checkout(world):
    branch, option = world.random.choice(BRANCHES), world.random.choice(["", "--force"])
    copies.checkout(world, choose_copy(world), branch, option, choose_kill(world, 8))


@step()
def merge(world):
    copy = choose_copy(world)
    other = next(branch for branch in BRANCHES if branch != copy.branch)
    world.change_branch(copy.repository, other, {f"{copy.prefix}merged.txt": world.make_content()})
    copies.merge(world, copy, other, world.random.choice(["source-wins", "dest-wins"]))
    copies.pull(world, copy)


@step()
def reset(world):
    copy, branch = choose_copy(world), world.random.choice(BRANCHES)
    paths = [f"{copy.folder}/a.csv", *sorted(copy.place(world.branches[copy.repository, branch].committed))]
    copies.reset(world, copy, world.random.choice(paths), branch)


@step(3)
def upload_folder(world):
    client, to = world.random.choice(["put", "put", *UPLOADERS]), choose_directory(world)
    option = world.random.choice(["", "--changed", "--delete"]) if client == "put" else ""
    transfers.upload_folder(world, client, choose_folder(world), to, option, choose_kill(world, 8))
    commit_upload(world, to)


@step(2)
def put_pattern(world):
    to = choose_directory(world)
    transfers.put_pattern(world, choose_top(world), world.random.choice(SHELL_PATTERNS), to, choose_kill(world, 8))
    commit_upload(world, to)


@step(3)
def download_directory(world):
    client = world.random.choice(["get", "get", *DOWNLOADERS])
    option = world.random.choice(["", "--changed", "--delete"]) if client == "get" else ""
    transfers.download_directory(
        world, client, choose_directory(world), choose_folder(world), option, choose_kill(world, 8)
    )


@step()
def download_object(world):
    path = world.random.choice(sorted(world.branches["shared", "main"].objects))
    source, client = Directory("shared", "main", path.removesuffix(basename(path))), world.random.choice(DOWNLOADERS)
    transfers.download_object(world, client, source, basename(path), choose_folder(world))
