"""Hadoop's contract suites. Each test that a real HDFS passes over WebHDFS must pass."""

import os
import re
from collections import Counter

import pytest
from servers import Hdfs

# The classes of java/Suites.java, with their numbers of tests.
SUITES = {
    "Mkdir": 8,
    "Rename": 10,
    "Delete": 8,
    "GetFileStatus": 20,
    "ContentSummary": 2,
    "Append": 8,
    "Concat": 5,
    "SetTimes": 1,
    "Create": 16,
    "BulkDelete": 19,
    "Open": 27,
    "Seek": 18,
    "FileSystemContract": 43,
    "FSMainOperations": 50,
    "FileContextMainOperations": 73,
    "DistCp": 13,
}

RACE = "looks at a file before it is closed; HDFS passes only if its data node has created the file by then"
ONE_PATH = "skipped: the client deletes one path at a time"
ROOT = "skipped: needs a root that can be changed"
SUPERUSER = "wants a directory that cannot be read, but the superuser reads all"

# What a real HDFS does not pass over WebHDFS, and why.
EXCUSED = {
    "Create.testCreatedFileIsImmediatelyVisible": RACE,
    "Create.testCreatedFileIsVisibleOnFlush": RACE,
    "FileContextMainOperations.testSetVerifyChecksum": RACE,
    "BulkDelete.testChildPaths": ONE_PATH,
    "BulkDelete.testDeletePathsDirectory": ONE_PATH,
    "BulkDelete.testDeleteSamePathsMoreThanOnce": ONE_PATH,
    "Seek.testNegativeSeek": "the client accepts the seek, and throws an unchecked exception at the next read",
    "Seek.testSeekPastEndOfFileThenReseekAndRead": "the read past the end is refused, but not as an EOFException",
    "Seek.testSeekReadClosedFile": "the client accepts a seek on a closed stream",
    "FileSystemContract.testLSRootDir": ROOT,
    "FileSystemContract.testListStatusRootDir": ROOT,
    "FileSystemContract.testRenameRootDirForbidden": ROOT,
    "FSMainOperations.testGlobStatusThrowsExceptionForUnreadableDir": SUPERUSER,
    "FSMainOperations.testListStatusThrowsExceptionForUnreadableDir": SUPERUSER,
}

# Braid must pass these, though HDFS does not.
LATE = "HDFS refuses to open a directory only in the second step"
EXCUSED_FOR_HDFS = EXCUSED | {"Open.testOpenReadDir": LATE, "Open.testOpenReadDirWithChild": LATE}


def brief(trace):
    """Returns a stack trace without the frames of JUnit and Java."""
    return "\n".join(line for line in trace.splitlines() if not re.match(r"\s+at (org\.junit|java\.|jdk\.)", line))


@pytest.fixture(scope="module")
def totals(notes):
    totals = Counter()
    yield totals
    for name in ("contract", "DistCp"):
        if ran := totals[name, True] + totals[name, False]:
            notes.append(f"{name}: {totals[name, True]} of {ran} tests passed")


@pytest.mark.parametrize("suite", SUITES)
def test_suite(hadoop, server, folder, totals, suite):
    method = os.environ.get("METHOD", "")
    outcomes = hadoop.call("suite", suite, method, server.uri + folder)
    failed = {test: outcome for test, outcome in outcomes.items() if outcome != "passed"}
    totals.update(("DistCp" if suite == "DistCp" else "contract", test not in failed) for test in outcomes)

    reasons = EXCUSED_FOR_HDFS if isinstance(server, Hdfs) else EXCUSED
    excused = {test: reasons[name] for test in outcomes if (name := f"{suite}.{test}") in reasons}
    if faults := sorted(failed.keys() - excused.keys()):
        traces = "".join(f"\n\n{suite}.{test}: {brief(failed[test])}" for test in faults)
        pytest.fail(f"{len(faults)} of {len(outcomes)} did not pass: {', '.join(faults)}{traces}", pytrace=False)
    assert len(outcomes) == (1 if method else SUITES[suite])
    if isinstance(server, Hdfs):
        needless = [test for test, reason in excused.items() if test not in failed and reason != RACE]
        assert not needless, "HDFS passes a test that is excused"
