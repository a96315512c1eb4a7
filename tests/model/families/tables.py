"""An Iceberg table, whose files only its metadata names."""

from dataclasses import dataclass, field

from ..expectations import expect_equal
from ..iceberg import NAMESPACE_PATH, TABLE_PATH, Catalog, LoadedTable
from ..objects import damage_may_show
from ..registry import on, step
from ..state import Entry
from .refs import add_branch, commit_branch, make_clean, record_commit, remove_branch


@dataclass(frozen=True, eq=False)
class Namespace(Entry):
    def check(self, world, node, repository, ref, path):
        expect_equal("the namespaces", Catalog(node, repository, ref).call("")["namespaces"], [["shop"]])


@dataclass(frozen=True, eq=False)
class Table(Entry):
    rows: tuple = field(repr=False)

    def check(self, world, node, repository, ref, path):
        with damage_may_show(world, self.address):
            rows = LoadedTable(Catalog(node, repository, ref)).scan()
            expect_equal(f"the rows of the table in {repository}/{ref}", sorted(rows), sorted(self.rows))


def stat(world, repository, branch, path):
    return world.node().call("StatObject", repository, reference=branch.name, path=path)


@on("started")
def create_table(world):
    repository = world.state.repositories["sales"]
    main = repository.branches["main"]
    Catalog(world.node(), repository, "main").create_table()
    main.tree[NAMESPACE_PATH] = Namespace.of(stat(world, repository, main, NAMESPACE_PATH))
    main.tree[TABLE_PATH] = Table.of(stat(world, repository, main, TABLE_PATH), ())
    commit_branch(world, repository, main)


def branch_with_table(world):
    repository = world.state.repositories["sales"]
    branch = world.choose(one for one in repository.branches.values() if TABLE_PATH in one.tree)
    world.touch(repository, branch)
    return repository, branch


def write_row(world, repository, branch, overwrite=False):
    row = LoadedTable(Catalog(world.node(), repository, branch.name)).write(world.random.getrandbits(60), overwrite)
    kept = () if overwrite else branch.tree[TABLE_PATH].rows
    branch.tree[TABLE_PATH] = Table.of(stat(world, repository, branch, TABLE_PATH), (*kept, row))
    return row


@step(4)
def write_table(world):
    write_row(world, *branch_with_table(world), world.choose(["append", "overwrite"]) == "overwrite")


@step(1)
def combine_appends(world):
    repository, branch = branch_with_table(world)
    make_clean(world, repository, branch)
    source = add_branch(world, repository, "appender", branch.head)
    rows = branch.tree[TABLE_PATH].rows
    for side in (source, branch):
        rows += (write_row(world, repository, side),)
        commit_branch(world, repository, side)
    metadata = {".braid.merge.tables": "combine"}
    made = world.node().call("Merge", repository, source=source.name, destination=branch.name, metadata=metadata)
    combined = Table.of(stat(world, repository, branch, TABLE_PATH), rows)
    record_commit(world, repository, branch, made, branch.tree | {TABLE_PATH: combined}, source.head)
    remove_branch(world, repository, source.name)
