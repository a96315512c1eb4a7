"""Role × protocol × job. What the manual allows succeeds; all else is refused and changes nothing.

`-k 'writer_by_path and WebUi'` selects roles and clients.
"""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import pytest
from harness import Cluster
from matrix_browser import WebUi
from matrix_clients import Boto3, CommandLine, Grpc, Iceberg, LakeFsSdk, PyArrow, PythonPackage, StockClient, WebHdfs
from matrix_jobs import JOBS, Job, Scene, Setting
from matrix_lake import FILES, TABLES, Area, Lake, content
from matrix_promises import INSIDE, OTHER_PATH, OTHER_REF, ROLES, WORK_WITH_REFS, Place, Role
from servers import Server

CLIENTS = [CommandLine, Grpc, LakeFsSdk, Boto3, PyArrow, WebHdfs, Iceberg, WebUi, PythonPackage]


@dataclass(frozen=True)
class Cell:
    job: Job
    place: Place
    is_allowed: bool

    def __str__(self) -> str:
        return f"{self.job.prepare.__name__} {self.place.name}"


def cells(role: Role, kind: type[StockClient]) -> Iterator[Cell]:
    """Yields each job in its first place, and in the others if a limit of the role can make a difference there.

    The writer without limits goes everywhere, which shows that nothing but a limit stands in the way.
    """
    for job in (job for job in JOBS if hasattr(kind, job.method)):
        first, *others = job.places
        yield Cell(job, first, job.promise.allows(role, first))
        for place in others if job.promise.allows(role, first) else []:
            if role.name == "writer" or {OTHER_PATH: role.by_path, OTHER_REF: role.by_ref}[place]:
                yield Cell(job, place, job.promise.allows(role, place))


class Stage:
    """Runs cells. A scene serves again until a job has changed it, so most refusals need no preparation."""

    def __init__(self, lake: Lake) -> None:
        self.lake, self.counts = lake, Counter()
        self._unchanged: dict[Setting, dict[Job, Scene]] = {}

    def prepare(self, cell: Cell, role: Role, area: Area) -> tuple[dict[Job, Scene], Scene]:
        owner = None
        if cell.job.has_own_branch:
            owner = self.lake.login(role, area) if WORK_WITH_REFS.allows(role, INSIDE) else self.lake.admin
        setting = Setting(self.lake, cell.place, area, owner)
        scenes = self._unchanged.setdefault(setting, {})
        if cell.job not in scenes:
            scenes[cell.job] = cell.job.prepare(setting)
        return scenes, scenes[cell.job]

    def faults(self, client: StockClient, cells: list[Cell], role: Role, area: Area) -> Iterator[str]:
        forbidden = [cell for cell in cells if not cell.is_allowed]
        for cell in forbidden:
            self.prepare(cell, role, area)
        self.lake.new_events()
        for cell in forbidden:
            yield from self.try_cell(client, cell, role, area)
        for event in self.lake.new_events():
            # A transaction may be refused after it has begun.
            if not event.reference.startswith("tx-"):
                yield f"a forbidden job caused {event.kind} of {event.reference}/{event.path}"
        for cell in (cell for cell in cells if cell.is_allowed):
            yield from self.try_cell(client, cell, role, area)
        for branch in self.lake.call("ListBranches", prefix="tx-", include_hidden=True).branches:
            self.lake.call("DeleteBranch", branch=branch.name)
            yield "a transaction left its branch behind"

    def try_cell(self, client: StockClient, cell: Cell, role: Role, area: Area) -> Iterator[str]:
        scenes, scene = self.prepare(cell, role, area)
        result, error = None, None
        try:
            result = getattr(client, cell.job.method)(*scene.arguments)
        except Exception as raised:
            error = raised
        is_done = scene.shows in str(result) if scene.shows else bool(scene.is_done())
        if not scene.shows and (is_done or cell.is_allowed):
            del scenes[cell.job]
        self.counts[cell.is_allowed] += 1
        if fault := judge(client, cell, is_done, error):
            yield f"{cell}: {fault}" + (f": {error!r:.400}" if error else "")


def judge(client: StockClient, cell: Cell, is_done: bool, error: Exception | None) -> str:
    """Returns what is wrong with the outcome of a cell, if anything."""
    if cell.is_allowed:
        return "is allowed, but failed" if error else "" if is_done else "succeeded, but was not done"
    if is_done:
        return "is forbidden, but was done"
    if not error:
        return "" if cell.job.is_listing else "is forbidden, but reported no error"
    if content(cell.place.team) in str(error):
        return "is refused with the forbidden data"
    return "" if client.is_refusal(error) else "is forbidden, but failed for another reason"


@pytest.fixture(scope="module")
def stage(module_cluster: Cluster, notes: list[str]) -> Iterator[Stage]:
    with Server(module_cluster) as server:
        stage = Stage(Lake(server))
        with stage.lake.grpc, stage.lake.author:
            yield stage
    notes.append(f"The matrix ran {stage.counts[True]} allowed and {stage.counts[False]} forbidden cells.")


@pytest.mark.parametrize("role", ROLES, ids=lambda role: role.name)
@pytest.mark.parametrize("kind", CLIENTS)
def test_jobs(stage: Stage, kind: Any, role: Role) -> None:
    area = TABLES if kind is Iceberg else FILES
    login = stage.lake.login(role, area)
    with kind(login, stage.lake.browser) if kind is WebUi else kind(login) as client:
        faults = list(stage.faults(client, list(cells(role, kind)), role, area))
    if faults:
        pytest.fail("\n".join(faults), pytrace=False)


def test_each_job_has_a_client() -> None:
    assert not [job.method for job in JOBS if not any(hasattr(kind, job.method) for kind in CLIENTS)]
