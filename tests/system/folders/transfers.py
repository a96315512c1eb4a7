"""Uploads and downloads by the command line and by Python, each with what it may and must do."""

import glob
import posixpath
from dataclasses import dataclass
from posixpath import basename, dirname

from disk import RULES, clashes, is_below, rebase
from verdict import Verdict

UPLOADERS = ["put", "upload", "fsspec's put", "fsspec's put of a pattern"]
DOWNLOADERS = ["get", "download", "fsspec's get"]


@dataclass(frozen=True)
class Directory:
    """`prefix` is empty or ends in a slash, unless a user has mistyped it."""

    repository: str
    branch: str
    prefix: str

    def __str__(self):
        return f"braid://{self.repository}/{self.branch}/{self.prefix}"

    def call(self, method):
        """Returns the command that calls a method of its branch in Python."""
        branch = f"braid.Client().repository('{self.repository}').branch('{self.branch}')"
        return f'python -c "import braid; {branch}.{method}"'


def call_fsspec(method):
    return f'python -c "from braid.filesystem import BraidFileSystem; BraidFileSystem().{method}"'


def upload_folder(world, client, folder, to, option="", kill=None):
    lines = {
        "put": f"braid put {folder} {to} {option}",
        "upload": to.call(f"upload('{folder}', '{to.prefix}')"),
        "fsspec's put": call_fsspec(f"put('{folder}/', '{to}', recursive=True)"),
        "fsspec's put of a pattern": call_fsspec(f"put('{folder}/*', '{to}', recursive=True)"),
    }
    outcome = world.run(lines[client].strip(), kill=kill)
    with Verdict(world, outcome, folder) as verdict:
        meant = posixpath.normpath(f"{to.prefix}x").removesuffix("x")
        if meant != to.prefix and not client.startswith("fsspec"):
            verdict.require_refusal("accepted a name that no download takes")
            verdict.allow_on_branch(to.repository, to.branch, {}, lambda _: False)
            world.seen[f"{client} refuses a mistyped destination"] += not outcome.is_killed
            return
        is_skipped = client == "put" and is_left_out(world, folder)
        files = {} if is_skipped else select_files(world, folder)
        entries = [path for path in [*world.disk.files, *world.disk.folders] if dirname(path) == folder]
        # Every file system of fsspec drops a folder that is the only match of a pattern.
        is_dropped = client.endswith("pattern") and len(entries) == 1 and entries[0] in world.disk.folders
        top = entries[0] if is_dropped else folder
        judge_upload(verdict, outcome, Directory(to.repository, to.branch, meant), top, files, option)
    world.count(f"{client} {option}".strip(), outcome, folder)


def put_pattern(world, folder, pattern, to, kill=None):
    """Uploads what the shell finds for a pattern in `folder`."""
    sources = [f"{folder}/{name}" for name in glob.glob(pattern, root_dir=world.home / folder)]
    outcome = world.run(f"braid put {pattern} {to}", folder, kill)
    kept = [source for source in sources if not is_left_out(world, source)]
    has_folder = any(source in world.disk.folders for source in kept)
    root = sources[0] if has_folder and len(sources) == 1 else dirname(f"{folder}/{pattern}")
    with Verdict(world, outcome, root) as verdict:
        if has_folder and len(sources) > 1:
            files, situation = {}, "a folder among several sources"
            verdict.require_refusal("accepted a folder among several sources")
        elif has_folder:
            files, situation = select_files(world, root), "a pattern that matches one folder"
        else:
            files = {path: world.disk.files[path] for path in kept if not world.disk.name_own(path, root)}
            situation = "an ignored file among the sources" if files and kept != sources else "a pattern of files"
        judge_upload(verdict, outcome, to, root, files, "")
    world.seen[f"put meets {situation}"] += not outcome.is_killed


def is_left_out(world, source):
    """Returns whether the rules above a source of `braid put` cover it."""
    return source in world.disk.find_ignored(world.disk.find_top(source)) or world.is_uncovered(source)


def select_files(world, folder):
    disk, ignored = world.disk, world.disk.find_ignored(folder)
    paths = (path for path in disk.list_files(folder) if path not in ignored and not world.is_uncovered(path))
    return {path: disk.files[path] for path in paths if not disk.name_own(path, folder)}


def judge_upload(verdict, outcome, to, folder, files, option):
    def may_delete(path):
        local = f"{folder}/{path[len(to.prefix) :]}"
        is_surplus = local not in outcome.disk.files and not outcome.disk.name_own(local, folder)
        return option == "--delete" and path.startswith(to.prefix) and is_surplus

    verdict.allow_on_branch(to.repository, to.branch, rebase(files, f"{folder}/", to.prefix), may_delete)
    wanted = {path: files[path] for path in files.keys() - outcome.disk.read_held_back()}
    found = rebase(outcome.branches[to.repository, to.branch].objects, to.prefix, f"{folder}/")
    verdict.require("not uploaded", wanted, found)


def download_directory(world, client, source, folder, option="", kill=None):
    lines = {
        "get": f"braid get {source} {folder} {option}".strip() + (" --parallel 1" if kill else ""),
        "download": source.call(f"download('{source.prefix}', '{folder}')"),
        "fsspec's get": call_fsspec(f"get('{str(source).rstrip('/')}/', '{folder}/', recursive=True)"),
    }
    spared = world.disk.find_ignored(folder) | {path for _, path in world.uncovered}
    objects = rebase(world.branches[source.repository, source.branch].objects, source.prefix, f"{folder}/")
    outcome = world.run(lines[client], kill=kill)

    def may_lose(path):
        is_surplus = is_below(path, folder) and path not in spared and basename(path) != RULES
        return path in outcome.disk.files if path in objects else option == "--delete" and is_surplus

    judge_download(world, outcome, folder, objects, may_lose)
    world.count(f"{client} {option}".strip(), outcome, folder)
    for kind in {outcome.disk_before.name_own(path, folder) for path in objects} - {None}:
        world.seen[f"{client} meets an object in place of: {kind}"] += not outcome.is_killed


def download_object(world, client, source, name, folder):
    """Downloads the object `name` of a directory to the file of that name in `folder`."""
    lines = {
        "get": f"braid get {source}{name} {folder}/{name}",
        "download": source.call(f"download('{source.prefix}{name}', '{folder}/{name}')"),
        "fsspec's get": call_fsspec(f"get_file('{source}{name}', '{folder}/{name}')"),
    }
    objects = {f"{folder}/{name}": world.branches[source.repository, source.branch].objects[source.prefix + name]}
    outcome = world.run(lines[client])
    judge_download(world, outcome, folder, objects, objects.__contains__)
    world.count(client, outcome, folder)


def judge_download(world, outcome, folder, objects, may_lose):
    with Verdict(world, outcome, folder) as verdict:
        verdict.allow_on_disk(objects.items(), may_lose)
        fitting = (path for path in objects if not outcome.disk.name_own(path, folder) and not clashes(path, objects))
        verdict.require("not downloaded", {path: objects[path] for path in fitting}, outcome.disk.files)
    world.note_edits(outcome.disk_before)
