"""One person's row, in each place to which it can get."""

from system.model.erasure.rows import REMNANTS
from system.model.families.erased_rows import erase_row


def test_the_verdict_is_true_and_no_other_row_is_lost(start):
    world = start()
    for leaks in [[], *([leak] for leak in REMNANTS), list(REMNANTS)]:
        erase_row(world, leaks)
    assert [world.totals[f"erased rows with the verdict {name}"] for name in ("complete", "incomplete")] == [1, 2]
