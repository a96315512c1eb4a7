"""A backup whose node is killed, and which another node finishes at the same timestamp."""

from copy import deepcopy

from ..expectations import expect
from ..installation import poll
from ..objects import write_file
from ..registry import opening, step
from ..world import PATHS, NotNow
from .backups import Backup, ask_queries, listed_backups, remove_backup
from .deadlines import node_with_slow_bucket

# Seconds without a heartbeat after which another node takes a backup.
SILENCE = 30


@opening
@step(1)
def resume_backup_of_killed_node(world):
    if not world.layout.is_shared:
        raise NotNow
    repository = world.choose(world.open_repositories())
    held = world.random.choice([b"/_backups/_parts/", b"/parts/index-", b"/manifest.json"])

    def writes_backup(method, request):
        return method == "PUT" and b"/_backups/" in request and held in request

    world.settle()
    state = deepcopy(world.state)
    answers = ask_queries(world, world.node(), world.state)
    with node_with_slow_bucket(world, writes_backup) as (node, proxy):
        name = node.call("StartBackup").name
        poll("the backup is being written", proxy.is_holding.is_set)
        node.server.kill()
        world.touch(repository, repository.branches["main"])
        write_file(world, repository, repository.branches["main"], PATHS[0])
        world.pass_time(SILENCE)
        poll("the backup has ended", lambda: listed_backups(world)[name].state != "running")
    # The killed node's last request now reaches the bucket, which must do no harm.
    made = listed_backups(world)[name]
    expect(made.state == "finished", f"the backup was not resumed: {made.failure}")
    world.backups.append(Backup(world.unique("backup"), name, made.location, state, answers))
    remove_backup(world, world.backups[-1])
