"""The erasure of one person's row. The verdict must be true, and no other row may be lost afterwards."""

from harness import BUCKET

from ..erasure.checks import search_everywhere
from ..erasure.job import Erasure
from ..erasure.rows import FILE, REMNANTS, People
from ..erasure.search import Search
from ..expectations import expect, expect_equal, must_fail
from ..registry import opening, step
from ..world import NotNow, World
from .damage import repair_objects

STEPS_APART = 100


def places_named(people: People, erasure: Erasure) -> set[str]:
    """Returns the addresses at which the receipt says that the row may be."""
    named = set()
    for remnant in erasure.receipt["plan"]["remnants"]:
        if remnant["kind"] == "table_branch":
            # The branch has the first version of both tables, with its statistics.
            named |= {*people.addresses["t/first"], *people.addresses[f"t/_delta_log/{0:020}.json"]}
            named |= {people.iceberg_file, people.iceberg_file.removesuffix(".data") + "-manifest.avro"}
        elif remnant["has_content"]:
            named.update(people.addresses.get(remnant["subject"], [remnant["subject"]]))
    return named


def check_verdict(world: World, people: People, erasure: Erasure, search: Search) -> None:
    kinds = erasure.remnants_with_content()
    expected = {kind for leak in people.leaks for kind in REMNANTS[leak]}
    expect_equal("the remnants with content", kinds - {"worker"}, expected)
    verdict = "incomplete" if "statistics" in people.leaks else "unknown" if kinds else "complete"
    expect_equal("the verdict", erasure.receipt["verdict"], verdict)
    found = search_everywhere(world, search).keys() - places_named(people, erasure)
    if "check_log" in kinds:
        found = {place for place in found if place.startswith("s3://") and "/_backups/" not in place}
    expect_equal("the places with the row that the receipt does not name", sorted(found), [])
    world.totals[f"erased rows with the verdict {verdict}"] += 1


def check_no_way_back(people: People, loaded: str, deletion: str) -> None:
    """The files of the second version are erased in any case."""
    earlier = f"{deletion}~1"
    people.call("RestoreBranch", branch="deleted")
    for method, fields in {
        "Revert": {"branch": "main", "reference": deletion},
        "Rollback": {"branch": "main", "reference": earlier},
        "HardResetBranch": {"branch": "main", "reference": earlier},
    }.items():
        with must_fail(f"{method} to erased files", "erased"):
            people.call(method, **fields)
    if "forgotten branch" not in people.leaks:
        events = people.world.node().items("Fsck", people.repository)
        faults = [event.fault for event in events if event.HasField("fault")]
        expect_equal("the branches whose tables fsck names", [fault.subject for fault in faults], ["deleted"] * 2)
        people.call("CreateBranch", name="empty", source=f"{loaded}~{3 if 'former path' in people.leaks else 1}")
        with must_fail("a merge of erased files", "erased"):
            people.call("Merge", source="deleted", destination="empty")
    expect_equal("the rows on main", people.rows("main"), [people.others] * 2)


def erase_row(world: World, leaks: list[str]) -> None:
    repair_objects(world)
    people = People(world, leaks)
    loaded = people.load()
    people.call("CreateBranch", name="deleted", source="main")
    people.call("DeleteBranch", branch="deleted")
    if "forgotten branch" in leaks:
        people.call("CreateBranch", name="forgotten", source="main")
    deletion = people.delete_person()
    search = Search(world.bucket, {"row": people.person.encode()})
    expect(people.iceberg_file in search.in_bucket(BUCKET), "the search misses the row")

    erasure = Erasure(world, people.repository, paths=[FILE], tables=["t/", "shop.orders"])
    erasure.run()
    check_verdict(world, people, erasure, search)
    if "forgotten branch" in leaks:
        expect_equal("the rows on a branch", people.rows("forgotten"), [[people.person, *people.others]] * 2)
    check_no_way_back(people, loaded, deletion)
    people.call("DeleteRepository")
    erasure.verify(world.node())


@opening
@step(1)
def erase_planted_row(world: World) -> None:
    if len(world.history) < world.totals["planted rows"] * STEPS_APART:
        raise NotNow
    leaks = [leak for leak in REMNANTS if world.random.random() < 0.25]
    world.note(*leaks)
    erase_row(world, leaks)
    world.totals["planted rows"] += 1
