"""An erasure whose node is killed ends like any other. Each test also restores an older backup."""

from collections.abc import Callable

import pytest
from system.model.erasure.job import kills_of
from system.model.families.erasures import REMNANTS, plant_and_erase
from system.model.world import World


@pytest.mark.parametrize("kill", kills_of(has_tikv=False))
def test_the_restarted_node_finishes_and_the_late_request_does_no_harm(start: Callable[..., World], kill: str) -> None:
    plant_and_erase(start(), kill, arrives_late=True, remnants=())


def test_a_receipt_that_was_stored_but_not_acknowledged_lists_what_remains(start: Callable[..., World]) -> None:
    plant_and_erase(start(), "receipt", arrives_late=False, remnants=REMNANTS)


def test_a_cluster_finishes_and_purges_a_worker_that_was_away(start: Callable[..., World]) -> None:
    plant_and_erase(start(has_tikv=True, has_workers=True), "wait", arrives_late=True, remnants=())
