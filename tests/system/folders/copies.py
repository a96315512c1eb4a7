"""The commands of a working copy, each with what it may and must do."""

from disk import clashes, is_below, rebase
from verdict import Verdict


def create(world, copy, command):
    """Makes a working copy by `clone` or `init`."""
    outcome = world.run(f"braid {command} braid://{copy.repository}/main/{copy.prefix} {copy.folder}")
    world.copies[copy.folder.rpartition("/")[2]] = copy
    with Verdict(world, outcome, copy.folder) as verdict:
        judge_update(world, verdict, outcome, copy, copy.branch, "")
        if not outcome.is_done:
            verdict.add("refused", command)


def pull(world, copy, option="", kill=None):
    return update(world, copy, "pull", copy.branch, option, kill)


def checkout(world, copy, branch, option="", kill=None):
    return update(world, copy, f"checkout {branch}", branch, option, kill)


def update(world, copy, command, branch, option, kill):
    outcome = run_in(world, copy, f"braid {command} {option}", kill)
    name = command.split()[0]
    with Verdict(world, outcome, copy.folder) as verdict:
        judge_update(world, verdict, outcome, copy, branch, f"{name} {option}")
    world.forget_covered()
    world.count(f"{name} {option}".strip(), outcome, copy.folder)
    return outcome


def commit(world, copy, only=None, kill=None):
    """Commits all changes, or those at or below the path `only`."""
    paths = f"-- {only[len(copy.folder) + 1 :]}" if only else ""
    outcome = run_in(world, copy, "braid commit -m Work", kill, paths)
    before, after = outcome.disk_before, outcome.disk
    with Verdict(world, outcome, copy.folder) as verdict:
        was_tracked = {path for path in after.files if copy.tracks(path)}
        was_tracked |= copy.place(outcome.branches_before[copy.repository, copy.branch].committed).keys()
        ignored = before.find_ignored(copy.folder) | after.find_ignored(copy.folder)
        left_out = ignored | {path for _, path in world.uncovered}
        judge_update(world, verdict, outcome, copy, copy.branch, "")

        def is_meant(path):
            is_own = before.name_own(path, copy.folder) or after.name_own(path, copy.folder)
            return is_below(path, copy.folder) and not is_own and (not only or path == only or is_below(path, only))

        files = {path: after.files[path] for path in world.edited & after.files.keys() if is_meant(path)}
        allowed = {path: files[path] for path in files if path in was_tracked or path not in left_out}
        wanted = {path: files[path] for path in files.keys() - left_out - after.read_held_back()}
        deleted = rebase(dict.fromkeys(filter(is_meant, world.deleted)), f"{copy.folder}/", copy.prefix)
        objects = rebase(allowed, f"{copy.folder}/", copy.prefix)
        verdict.allow_on_branch(copy.repository, copy.branch, objects, deleted.__contains__)
        committed = copy.place(outcome.branches[copy.repository, copy.branch].committed)
        verdict.require("not committed", wanted, committed)
    if outcome.is_done:
        world.edited -= {path for path in files if committed.get(path) == files[path]}
        world.deleted -= {path for path in world.deleted if is_meant(path) and path not in committed}
    world.forget_covered()
    world.count("commit", outcome, copy.folder)
    return outcome


def reset(world, copy, path, branch):
    """Takes a file from a branch, which is a change like one that the user has made."""
    outcome = run_in(world, copy, f"braid reset --from {branch} {path[len(copy.folder) + 1 :]}", None)
    with Verdict(world, outcome, copy.folder) as verdict:
        source = copy.place(outcome.branches[copy.repository, branch].committed)
        verdict.allow_on_disk({(path, source.get(path))}, lambda lost: lost == path and path in source)
    world.note_edits(outcome.disk_before)
    world.count("reset", outcome, copy.folder)


def merge(world, copy, branch, strategy):
    outcome = world.run(f"braid merge {branch} --strategy {strategy}", copy.folder)
    with Verdict(world, outcome, copy.folder) as verdict:
        source = outcome.branches[copy.repository, branch].committed
        verdict.allow_on_branch(copy.repository, copy.branch, source, lambda path: path not in source)
    world.count("merge", outcome, copy.folder)


def run_in(world, copy, line, kill, paths=""):
    # One transfer at a time, so that a count of requests means the same moment in each run.
    words = [*line.split(), *(["--parallel", "1"] if kill else []), *paths.split()]
    return world.run(" ".join(words), copy.folder, kill)


def judge_update(world, verdict, outcome, copy, branch, command):
    """Judges the disk after a command that brings the copy to the head of `branch`, and moves the model on."""
    head = outcome.branches_before[copy.repository, branch].committed
    target, bases = copy.place(head), [copy.place(base) for base in copy.bases]
    before, after, link = outcome.disk_before, outcome.disk, outcome.disk.read_link(copy.folder)
    history = world.lake.history[copy.repository]

    def may_lose(path):
        versions = {tree.get(path) for tree in [target, *bases]}
        if command.endswith("--force") and clashes(path, target):
            return True
        if versions == {None}:
            return False
        is_forced = command == "checkout --force" or (command == "pull --force" and len(versions) > 1)
        return is_forced or (copy.prefix + path[len(copy.folder) + 1 :], before.files[path]) in history

    verdict.allow_on_disk(target.items(), may_lose)
    changed = set(outcome.list_changed_files())
    if any(path in world.edited and path in before.files for path in changed) and command.endswith("--force"):
        world.seen["an edit is given up by force"] += 1
    if outcome.status == 1 and "changed here and on" in outcome.said:
        world.seen["a conflict stops an update"] += 1
    world.edited -= changed
    world.deleted -= after.files.keys()
    if command == "pull --keep":
        # The user has chosen a file over a folder, or the reverse.
        world.deleted |= {path for path in target if clashes(path, before.files)}
    arriving = target.keys() - world.edited - world.deleted
    fitting = (path for path in arriving if not after.name_own(path, copy.folder) and not clashes(path, target))
    verdict.require("not downloaded", {path: target[path] for path in fitting}, after.files)

    if outcome.is_done or link.get("src") == f"lakefs://{copy.repository}/{branch}/{copy.prefix}":
        copy.branch = branch
    latest = outcome.branches[copy.repository, branch].committed
    if outcome.is_done:
        copy.bases = [latest]
    elif changed or outcome.is_killed or link != before.read_link(copy.folder):
        copy.bases += [head, latest]
