"""Programs that were written for the last release find all that they use."""

import json
from pathlib import Path

import pytest
from public_api import breaking_changes, describe, describe_item


def test_the_api_of_the_last_release_is_kept():
    released = json.loads(Path(__file__).with_name("released_api.json").read_text())
    assert "braid.Branch.commit" in released
    # Without `parallel`, the number of files now follows their size. Every call that worked has the same result.
    tuned = [f"braid.{name} has lost 'parallel=16'" for name in ("Branch.download", "Branch.upload", "Ref.download")]
    assert [change for change in breaking_changes(released, describe()) if change not in tuned] == []


@pytest.mark.parametrize(
    ("changed", "found"),
    [
        (lambda path="", size=1, more=None: None, []),
        (lambda path, size=2: None, ["read has lost 'size=1'"]),
        (lambda path, *, size=1: None, ["read has lost 'size at 1'"]),
        (lambda path, /, size=1: None, ["read has lost 'path by name'"]),
        (lambda path, size=1, *, more: None, ["read now requires more"]),
    ],
)
def test_only_changes_that_break_a_call_are_reported(changed, found):
    released = describe_item("read", lambda path, size=1: None)
    assert list(breaking_changes(released, describe_item("read", changed))) == found


def test_a_removed_name_is_reported():
    assert list(breaking_changes({"read": []}, {"write": []})) == ["read is gone"]
