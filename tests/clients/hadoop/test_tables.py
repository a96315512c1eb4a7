"""Renames and errors on a real HDFS and on the server under test. Both must answer alike, and leave the same files."""

import pytest
from protocol import ask, make, must, refusal, tree
from servers import Thrown

MISSING, EXISTS, OTHER = "FileNotFoundException", "FileAlreadyExistsException", "IOException"
BELOW_A_FILE = "ParentNotDirectoryException"
OPTIONS = ["", "NONE", "OVERWRITE"]

# What exists, the source, the destination, and the outcome under each of OPTIONS.
RENAMES = {
    "file_to_a_free_name": ("a b/", "a", "b/c", "true", "done", "done"),
    "last_file_of_a_directory": ("a/f", "a/f", "b", "true", "done", "done"),
    "directory_to_a_free_name": ("a/f a/d/g a/e/ a.txt b/", "a", "b/c", "true", "done", "done"),
    "empty_directory_to_a_free_name": ("p/a/", "p/a", "b", "true", "done", "done"),
    "directory_to_a_longer_name": ("a/f", "a", "ab", "true", "done", "done"),
    "names_that_need_escapes": ("ä+;%41&=/f", "ä+;%41&=", "ö +;%42&=", "true", "done", "done"),
    "missing_source": ("c", "a", "b", "false", MISSING, MISSING),
    "file_to_a_missing_parent": ("a", "a", "b/c", "false", MISSING, MISSING),
    "directory_to_a_missing_parent": ("a/f", "a", "b/c", "false", MISSING, MISSING),
    "file_onto_a_file": ("a b", "a", "b", "false", EXISTS, "done"),
    "file_onto_an_empty_directory": ("a b/", "a", "b", "true", OTHER, OTHER),
    "file_onto_a_full_directory": ("a b/g", "a", "b", "true", OTHER, OTHER),
    "file_onto_a_directory_with_its_name": ("a b/a", "a", "b", "false", OTHER, OTHER),
    "directory_onto_an_empty_directory": ("a/f b/", "a", "b", "true", EXISTS, "done"),
    "directory_onto_a_full_directory": ("a/f b/g", "a", "b", "true", EXISTS, OTHER),
    "directory_onto_a_directory_with_its_name": ("a/f b/a/", "a", "b", "false", EXISTS, OTHER),
    "directory_onto_a_file": ("a/f b", "a", "b", "false", OTHER, OTHER),
    "directory_into_itself": ("a/f", "a", "a/b", "false", OTHER, OTHER),
    "file_onto_itself": ("a", "a", "a", "true", EXISTS, EXISTS),
    "directory_onto_itself": ("a/f", "a", "a", "false", EXISTS, EXISTS),
    "file_to_below_a_file": ("a b", "a", "b/c", BELOW_A_FILE, BELOW_A_FILE, BELOW_A_FILE),
}


@pytest.fixture
def sides(hdfs, server):
    return [hdfs] if server is hdfs else [hdfs, server]


@pytest.mark.parametrize("option", OPTIONS, ids=lambda option: option or "plain")
@pytest.mark.parametrize("case", RENAMES)
def test_rename(hadoop, sides, folder, case, option):
    names, source, destination, *outcomes = RENAMES[case]
    left = []
    for side in sides:
        make(side, folder, *names.split())
        base = side.uri + folder
        try:
            outcome = hadoop.call("rename", f"{base}/{source}", f"{base}/{destination}", option)
        except Thrown as thrown:
            outcome = thrown.kind
        assert outcome == outcomes[OPTIONS.index(option)], type(side).__name__
        left.append(tree(side, folder))
    assert left[-1] == left[0]


FS = "org.apache.hadoop.fs."
NOT_FOUND = 404, "java.io.FileNotFoundException"
TAKEN = 403, FS + EXISTS
NO_DIRECTORY = 403, FS + BELOW_A_FILE
REFUSED = 403, "java.io.IOException"
ILLEGAL = 400, "java.lang.IllegalArgumentException"
ATTRIBUTE = {"xattr.name": "user.a", "xattr.value": "0x31", "flag": "CREATE"}

# The operation, its path and parameters, and the answer. There are the files `file` and `full/file`.
ERRORS = {
    "status_of_a_missing_path": ("GETFILESTATUS", "missing", {}, NOT_FOUND),
    "status_below_a_file": ("GETFILESTATUS", "file/below", {}, NOT_FOUND),
    "list_of_a_missing_path": ("LISTSTATUS", "missing", {}, NOT_FOUND),
    "batch_of_a_missing_path": ("LISTSTATUS_BATCH", "missing", {}, NOT_FOUND),
    "summary_of_a_missing_path": ("GETCONTENTSUMMARY", "missing", {}, NOT_FOUND),
    "open_of_a_missing_path": ("OPEN", "missing", {}, NOT_FOUND),
    "open_of_a_directory": ("OPEN", "full", {}, NOT_FOUND),
    "append_to_a_missing_path": ("APPEND", "missing", {}, NOT_FOUND),
    "create_without_a_parent": ("CREATE", "missing/a", {"createparent": "false", "createflag": "create"}, NOT_FOUND),
    "create_on_a_file": ("CREATE", "file", {"overwrite": "false"}, TAKEN),
    "create_on_a_directory": ("CREATE", "full", {"overwrite": "true"}, TAKEN),
    "mkdirs_on_a_file": ("MKDIRS", "file", {}, TAKEN),
    "create_below_a_file": ("CREATE", "file/below", {}, NO_DIRECTORY),
    "create_far_below_a_file": ("CREATE", "file/far/below", {}, NO_DIRECTORY),
    "mkdirs_below_a_file": ("MKDIRS", "file/below", {}, NO_DIRECTORY),
    "delete_of_a_full_directory": ("DELETE", "full", {}, (403, FS + "PathIsNotEmptyDirectoryException")),
    "open_at_the_end": ("OPEN", "file", {"offset": len("file")}, REFUSED),
    "open_past_the_end": ("OPEN", "file", {"offset": 100}, REFUSED),
    "create_of_an_attribute_that_exists": ("SETXATTR", "file", ATTRIBUTE, REFUSED),
    "unknown_operation": ("UNKNOWN", "file", {}, ILLEGAL),
    "offset_that_is_no_number": ("OPEN", "file", {"offset": "x"}, ILLEGAL),
    "negative_offset": ("OPEN", "file", {"offset": -1}, ILLEGAL),
    "colon_in_a_name": ("MKDIRS", "a:b", {}, (400, FS + "InvalidPathException")),
}


@pytest.mark.parametrize("case", ERRORS)
def test_error(sides, folder, case):
    operation, path, parameters, expected = ERRORS[case]
    for side in sides:
        make(side, folder, "file", "full/file")
        must(side, "SETXATTR", f"{folder}/file", **ATTRIBUTE)
        assert refusal(ask(side, operation, f"{folder}/{path}", **parameters)) == expected, type(side).__name__
        assert tree(side, folder) == {"file": "file", "full/": None, "full/file": "full/file"}


def test_a_listing_is_in_the_order_of_names(sides, folder):
    """By paths, `a.txt` comes before `a/`. A batch that resumes by paths repeats or skips entries."""
    names = ["a", "a-b", "a.txt", "a0", "b"]
    for side in sides:
        make(side, folder, "a/f", "a-b/f", "a.txt", "a0", "b/")
        whole = must(side, "LISTSTATUS", folder).json()
        assert [status["pathSuffix"] for status in whole["FileStatuses"]["FileStatus"]] == names
        for number, name in enumerate(names):
            batch = must(side, "LISTSTATUS_BATCH", folder, startafter=name).json()["DirectoryListing"]
            statuses = batch["partialListing"]["FileStatuses"]["FileStatus"]
            assert [status["pathSuffix"] for status in statuses] == names[number + 1 :]
            assert batch["remainingEntries"] == 0
