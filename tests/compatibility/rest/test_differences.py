"""The known differences are exactly those of the manual's table, and each of them still occurs."""

import known
import pytest
from description import ask
from examples import NO_TREE, PAST, fill, fork
from manual import DIFFERENCES
from scene import compute_md5, locate

# The rows that no pair of answers here can show, with the reason.
NOT_COMPARED = {
    "users": "lakeFS has none without a second server",
    "statistics": "lakeFS runs without them here",
    "fields without effect": "test_fields.py shows that",
    "garbage collection": "test_fields.py shows the refusal",
    "branch protection": "lakeFS applies rules some seconds late",
    "downloads": "the headers for browsers are not compared",
    "JSON bodies": "the requests are well-formed",
    "dumps and restores": "only the final status of a task is compared",
    "S3 API": "it is another protocol",
}

SHOWN_BY = {}


def shows(*differences):
    return lambda function: SHOWN_BY.update(dict.fromkeys(differences, function)) or function


def import_from(s, folder, **commit):
    place = {"type": "common_prefix", "path": locate(folder), "destination": "in/"}
    s.send(ask("importStart", "main", paths=[place], commit={"message": f"import {len(s.sent)}", **commit}))


@shows(known.omits_empty_field, known.adds_field, known.checks_linked_data)
def link_outside(s):
    s.create()
    fields = {"physical_address": locate("outside/one/a"), "checksum": compute_md5("outside/one/a")}
    s.call("stageObject", "main", path="a", size_bytes=13, metadata={"k": "v"}, **fields)
    s.call("statObject", "main", path="a", user_metadata=False)
    s.send(ask("stageObject", "main", path="a", size_bytes=1, **fields))


@shows(known.limits_paths, known.misses_upload, known.blames_caller)
def name_wrong_paths(s):
    s.create()
    s.send(ask("getPhysicalAddress", "main", path="a" * 4097))
    upload, fields = s.begin_parts("main", "big", "data")
    s.send(ask("uploadPart", "main", upload, "2", **fields | {"path": "other"}))
    s.send(ask("completePresignMultipartUpload", "main", upload, parts=[{"part_number": 2, "etag": "0"}], **fields))


@shows(known.has_no_empty_tree, known.takes_first_commit)
def revert_all(s):
    fill(s)
    s.call("deleteObjects", "main", paths=["a", "d/1"])
    s.commit("main")
    s.send(ask("revertBranch", "main", ref="main~2", parent_number=1, allow_empty=True))


@shows(known.words_error_otherwise, known.blames_caller_for_dump)
def restore_missing_dump(s):
    fill(s)
    trees = dict.fromkeys(s.dump_and_empty(), NO_TREE)
    s.call("restoreSubmit", **trees)
    s.send(ask("restoreRefs", **trees))


@shows(known.keeps_metadata_of_picked)
def pick_with_metadata(s):
    fork(s)
    s.commit("dev", "e", metadata={"old": "1"})
    s.call("cherryPick", "main", ref="dev", commit_overrides={"metadata": {"new": "1"}})


@shows(known.orders_one_second_otherwise)
def list_pull_requests(s):
    fork(s)
    for number in range(20):
        s.call("createPullRequest", title=str(number), source_branch="dev", destination_branch="main")
        s.call("updatePullRequest", s.pick("id"), status="closed")
    s.call("listPullRequests")


@shows(known.quotes_etag, known.gives_whole_address, known.copies_part_of_imported)
def copy_parts(s):
    fill(s)
    import_from(s, "outside/one/")
    for path in ("a", "in/a"):
        upload, fields = s.begin_parts("main", "big", "data")
        source = {"repository": s.name, "ref": "main", "path": path}
        s.call("uploadPartCopy", "main", upload, "1", copy_source=source, **fields)
        parts = [{"part_number": 1, "etag": s.pick("ETag")}] if s.all_succeeded else None
        s.send(ask("completePresignMultipartUpload", "main", upload, parts=parts, **fields))


@shows(known.announces_empty_page, known.has_no_right_side, known.skips_begun_directory)
@shows(known.refuses_reset_of_changed_branch)
def read_pages_and_reset(s):
    fork(s)
    s.call("diffRefs", "main", "dev", amount=1)
    s.call("diffRefs", "main", "dev", type="two_dot", include_right_stats=True)
    s.call("listObjects", "main", after="d/0", delimiter="/")
    s.put("main", "uncommitted")
    s.send(ask("hardResetBranch", "main", ref="dev"))


@shows(known.commits_newer_upload)
def link_again(s):
    s.create()
    fields = {"physical_address": locate("outside/one/a"), "checksum": compute_md5("outside/one/a"), "size_bytes": 13}
    for number in range(2):
        s.call("stageObject", "main", path="a", mtime=PAST + number, **fields)
        s.commit("main", f"other-{number}")
    s.call("listObjects", "main")


@shows(known.reads_past_old_commit, known.remembers_squash)
def squash_twice(s):
    fork(s)
    s.commit("main", "e", date=PAST)
    s.call("logCommits", "main", since="2020-01-01T00:00:00Z")
    s.call("mergeIntoBranch", "dev", "main", squash_merge=True)
    s.send(ask("mergeIntoBranch", "dev", "main", squash_merge=True))


@shows(known.keeps_twin_of_next_path)
def merge_copy_of_next_path(s):
    fill(s)
    s.call("createBranch", name="dev", source="main")
    s.call("copyObject", "main", dest_path="b", src_path="d/1")
    s.commit("main")
    s.commit("dev", "b")
    s.call("listObjects", "main")
    s.send(ask("mergeIntoBranch", "dev", "main"))


@shows(known.merges_metadata)
def merge_other_keys(s):
    fork(s)
    for branch in ("main", "dev"):
        s.call("updateObjectUserMetadata", branch, path="a", set={"k": "v", branch: "1"})
        s.commit(branch)
    s.call("mergeIntoBranch", "dev", "main")


@shows(known.combines_bases)
def merge_crosswise(s):
    fork(s)
    s.call("mergeIntoBranch", "dev", "main")
    s.call("mergeIntoBranch", "main^1", "dev")
    s.call("deleteObjects", "dev", paths=["b", "c"])
    s.commit("dev")
    s.call("diffRefs", "main", "dev")


@shows(known.has_branch_when_bare)
def create_bare(s):
    s.create(bare=True)
    s.call("listBranches")


@shows(known.has_other_samples)
def create_with_samples(s):
    s.create(sample_data=True)
    s.call("listObjects", "main")


@shows(known.refuses_force)
def force_write(s):
    s.create(read_only=True)
    s.send(ask("createTag", id="v1", ref="main", force=True))


@shows(known.adds_commit_metadata, known.counts_generation_from_parents, known.refuses_merge_into_itself)
def squash(s):
    fork(s)
    s.commit("dev", "e")
    s.call("mergeIntoBranch", "dev", "main", squash_merge=True)
    s.call("getCommit", "main")
    s.send(ask("mergeIntoBranch", "main", "main", force=True))


@shows(known.lacks_strategy_of_import, known.lacks_time_of_import, known.skips_empty_import)
def import_twice(s):
    s.create()
    import_from(s, "outside/one/")
    s.call("getRepositoryMetadata")
    import_from(s, "outside/one/")


@shows(known.refuses_empty_prefix)
def import_nothing(s):
    fill(s)
    import_from(s, "outside/none/")


@shows(known.refuses_date_of_import)
def import_with_date(s):
    s.create()
    import_from(s, "outside/one/", date=PAST)


@shows(known.refuses_storage_class)
def choose_storage_class(s):
    s.create()
    s.send(ask("uploadObject", "main", path="a", data="a", storageClass="GLACIER"))


@shows(known.copies_shallowly)
def copy_shallowly(s):
    fill(s)
    s.call("copyObject", "main", dest_path="b", src_path="a", shallow=True)


@shows(known.takes_dots)
def create_dotted_branch(s):
    s.create()
    s.call("createBranch", name="release-1.2", source="main")


@shows(known.keeps_order_of_merge_base, known.refuses_file_beside_directory)
def merge_directory_over_file(s):
    fork(s)
    s.commit("dev", "b/1")
    s.call("findMergeBase", "dev", "main")
    s.send(ask("mergeIntoBranch", "dev", "main"))


@shows(known.merges_empty_commits)
def merge_empty_commit(s):
    fill(s)
    s.call("createBranch", name="dev", source="main")
    s.commit("dev", allow_empty=True)
    s.call("mergeIntoBranch", "dev", "main")


@shows(known.takes_parent_zero)
def pick_with_parent_zero(s):
    fork(s)
    s.call("cherryPick", "main", ref="dev", parent_number=0)


@shows(known.picks_empty_commit)
def pick_again_and_nothing(s):
    fork(s)
    s.call("cherryPick", "main", ref="dev")
    s.call("cherryPick", "main", ref="dev")
    assert s.is_compared, "a repeated cherry-pick makes an empty commit on both servers"
    s.call("cherryPick", "dev", ref="main")


@shows(known.numbers_pull_requests, known.refuses_status_merged)
def mark_as_merged(s):
    fork(s)
    s.call("createPullRequest", title="t", source_branch="dev", destination_branch="main")
    s.send(ask("updatePullRequest", s.pick("id"), status="merged"))


@shows(known.orders_log_otherwise)
def log_parallel_branches(s):
    fork(s)
    s.commit("dev", "e")
    s.commit("dev", "f")
    s.commit("main", "g")
    s.call("mergeIntoBranch", "dev", "main")
    s.call("logCommits", "main")


@shows(known.stops_at_ancestors)
def log_up_to_newer_commit(s):
    fill(s)
    s.call("createBranch", name="dev", source="main")
    s.commit("dev", "b", date=PAST * 2)
    stop = s.commit("main", "c", date=PAST * 2 + 1)
    s.call("mergeIntoBranch", "dev", "main")
    s.call("logCommits", "main", stop_at=stop)


def test_the_manual_lists_exactly_the_known_differences():
    assert DIFFERENCES.keys() == {difference.area for difference in known.KNOWN} | NOT_COMPARED.keys()
    assert [(one.area, one.words) for one in known.KNOWN if one.words not in DIFFERENCES[one.area]] == []
    assert SHOWN_BY.keys() == {difference.explains for difference in known.KNOWN}


@pytest.mark.parametrize("show", dict.fromkeys(SHOWN_BY.values()))
def test_a_known_difference_still_occurs(new_scene, show):
    scene = new_scene()
    show(scene)
    met = {difference.explains for difference in scene.differences}
    assert met >= {difference for difference, function in SHOWN_BY.items() if function is show}
