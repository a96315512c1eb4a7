"""The differences from lakeFS that the manual lists. Each explains only the deviations that it must."""

from collections.abc import Callable
from dataclasses import dataclass
from itertools import pairwise

from answers import MISSING, Deviation
from description import Request, ask

SERVERS = ("lakeFS", "Braid")
MERGES = ("mergeIntoBranch", "mergePullRequest")
EMPTY = (MISSING, None, "", {}, [], False)


@dataclass(frozen=True)
class Case:
    """A deviation in the last answers of a scene."""

    scene: object
    request: Request
    deviation: Deviation

    def at(self, *ends):
        return self.deviation.place.endswith(ends)

    def of(self, *operations):
        return self.request.operation in operations

    @property
    def statuses(self):
        return (self.deviation.lakefs, self.deviation.braid) if self.deviation.place == "status" else (None, None)

    @property
    def said(self):
        """Returns the text of Braid's answer."""
        return str(self.scene.answers["Braid"].body)

    def body(self, server):
        return self.scene.cleaned[server].body

    def ask(self, request, server="Braid"):
        return self.scene.peek(server, request).body


@dataclass(frozen=True)
class Difference:
    # The row of the table, and words of its text.
    area: str
    words: str
    explains: Callable[[Case], bool]
    # Whether the servers have different states afterwards.
    diverges: bool


KNOWN = []


def known(area, words, diverges=False):
    return lambda function: KNOWN.append(Difference(area, words, function, diverges)) or function


def explain(case):
    return next((difference for difference in KNOWN if difference.explains(case)), None)


@known("answers", "An empty field")
def omits_empty_field(c):
    return c.deviation.lakefs in EMPTY and c.deviation.braid in EMPTY and not c.statuses[0]


@known("answers", "a field that lakeFS leaves out")
def adds_field(c):
    of_right_side = c.at("right.path", "right.path_type", "right.physical_address", "right.size_bytes")
    is_added = of_right_side or c.at("body.revision") or (c.of("stageObject") and c.at("body.metadata"))
    return is_added and c.deviation.lakefs in EMPTY


@known("answers", "an ETag has quotes")
def quotes_etag(c):
    return c.of("uploadPartCopy") and c.deviation.braid == f'"{c.deviation.lakefs}"'


@known("answers", "an address is whole")
def gives_whole_address(c):
    is_relative = str(c.deviation.lakefs).startswith("data/")
    return c.of("completePresignMultipartUpload") and is_relative and c.deviation.braid == "<upload>"


@known("errors", "other words")
def words_error_otherwise(c):
    return c.at("outcome.error", "outcome.error.message") and all(
        isinstance(text, str) and text != MISSING for text in (c.deviation.lakefs, c.deviation.braid)
    )


@known("errors", "400 for a dump that cannot be read", diverges=True)
def blames_caller_for_dump(c):
    return c.of("restoreRefs") and c.statuses[1] == 400 and c.statuses[0] in (404, 410, 500)


@known("errors", "where lakeFS returns 500")
def blames_caller(c):
    return c.statuses == (500, 400)


@known("answers", "A commit without objects")
def has_no_empty_tree(c):
    return c.at("meta_range_id", "metarange_id") and c.deviation.braid in EMPTY


@known("limits", "4,096 bytes")
def limits_paths(c):
    return len(c.request.get("path") or "") > 4096 and c.statuses[1] == 400


@known("multipart uploads", "An unknown upload is 404")
def misses_upload(c):
    return c.statuses == (400, 404) and "there is no upload" in c.said


@known("diffs", "an empty last page")
def announces_empty_page(c):
    if not (c.of("diffRefs", "diffBranch") and c.at("has_more", "next_offset") and c.deviation.braid):
        return False
    return not c.ask(c.request.change("after", c.body("Braid")["pagination"]["next_offset"]))["results"]


@known("diffs", "A removed path has no `right`")
def has_no_right_side(c):
    if not (c.at(".right") and c.deviation.braid == MISSING):
        return False
    return all(one["type"] in ("removed", "conflict") for one in c.body("Braid")["results"] if is_bare_object(one))


def is_bare_object(difference):
    return difference["path_type"] == "object" and "right" not in difference


@known("listings and diffs with `after`", "the directory that contains `after`")
def skips_begun_directory(c):
    if not (c.request.get("after") and c.request.get("delimiter")) or c.statuses[0]:
        return False
    listed = c.body("lakeFS")["results"]
    return listed and listed[0]["path_type"] == "common_prefix" and c.request.get("after").startswith(listed[0]["path"])


@known("hard resets", "uncommitted changes", diverges=True)
def refuses_reset_of_changed_branch(c):
    return c.of("hardResetBranch") and c.statuses == (204, 400) and "uncommitted changes" in c.said


@known("unchanged objects", "the address and `mtime`", diverges=True)
def commits_newer_upload(c):
    if not (c.of("listObjects") and c.at("physical_address", "mtime")):
        return False
    is_after_commit = c.scene.writes[-1].operation in ("commit", "mergeIntoBranch", "revertBranch", "cherryPick")
    has_same_content = any(one.operation in ("stageObject", "copyObject") for one in c.scene.writes)
    return is_after_commit and has_same_content


@known("bare repositories", "initial commit")
def has_branch_when_bare(c):
    return c.of("listBranches", "getCommit") and any(one.get("bare") for one in c.scene.sent[-3:])


@known("sample data", "other files", diverges=True)
def has_other_samples(c):
    return c.of("listObjects", "getCommit") and c.scene.sent[0].get("sample_data")


@known("`force`", "read-only repository", diverges=True)
def refuses_force(c):
    return c.request.get("force") and c.statuses[1] == 403 and "braid repo read-only" in c.said


@known("commit metadata", "`.braid.`")
def adds_commit_metadata(c):
    return ".metadata..braid." in c.deviation.place and c.deviation.lakefs == MISSING


@known("commit metadata", "`.lakefs.merge.strategy`")
def lacks_strategy_of_import(c):
    return c.at(".lakefs.merge.strategy") and (c.deviation.lakefs, c.deviation.braid) == ("source-wins", MISSING)


@known("imports", "changes nothing makes no commit", diverges=True)
def skips_empty_import(c):
    if not (c.of("importStart") and c.deviation.place.startswith("body.outcome.commit.")):
        return False
    made = c.body("Braid")["outcome"].get("commit")
    return made and made["message"] != c.request.get("commit.message")


@known("imports", "An empty prefix fails", diverges=True)
def refuses_empty_prefix(c):
    if not (c.of("importStart") and c.deviation.place.startswith("body.outcome.")):
        return False
    return "error" in c.body("Braid")["outcome"] and "none" in c.request.get("paths.path")


@known("imports", "`.lakefs.last.import.timestamp`")
def lacks_time_of_import(c):
    return c.at(".lakefs.last.import.timestamp") and c.deviation.braid == MISSING


@known("imports", "`date`", diverges=True)
def refuses_date_of_import(c):
    return c.of("importStart") and c.request.get("commit.date") and c.statuses == (202, 400)


@known("storage classes", "`storageClass`", diverges=True)
def refuses_storage_class(c):
    return c.request.get("storageClass") not in (None, "STANDARD") and c.statuses[1] == 501


@known("copies", "`shallow`", diverges=True)
def copies_shallowly(c):
    return c.request.get("shallow") and c.statuses[0] == 501


@known("copies", "a part of an imported object", diverges=True)
def copies_part_of_imported(c):
    return c.of("uploadPartCopy") and c.statuses == (500, 204) and "/outside/" in c.scene.answers["lakeFS"].body


@known("linking an existing object", "must exist, have the stated size", diverges=True)
def checks_linked_data(c):
    return c.of("stageObject", "linkPhysicalAddress") and c.statuses in ((200, 400), (201, 400))


@known("branch names", "dots", diverges=True)
def takes_dots(c):
    return c.of("createBranch") and "." in c.request.get("name") and c.statuses == (400, 201)


@known("merges", "a file beside a directory", diverges=True)
def refuses_file_beside_directory(c):
    return c.statuses == (200, 409) and "directory" in c.said


@known("merges", "only empty commits", diverges=True)
def merges_empty_commits(c):
    is_merge = c.of("mergeIntoBranch", "mergePullRequest")
    return is_merge and c.statuses == (400, 200) and "no changes" in c.scene.answers["lakeFS"].body


@known("merges", "`generation`")
def counts_generation_from_parents(c):
    has_squashed = any(one.get("squash_merge") for one in c.scene.writes)
    return c.at(".generation") and has_squashed and c.deviation.lakefs > c.deviation.braid


@known("merges", "into itself", diverges=True)
def refuses_merge_into_itself(c):
    return c.statuses == (200, 400) and "merged into itself" in c.said


@known("reverts and cherry-picks", "`parent_number` 0", diverges=True)
def takes_parent_zero(c):
    return c.of("cherryPick") and c.request.get("parent_number") == 0 and c.statuses[0] == 400


@known("reverts and cherry-picks", "a repository's first commit", diverges=True)
def takes_first_commit(c):
    said = str(c.scene.answers["lakeFS"].body)
    is_first = c.request.get("parent_number") in (None, 1) and "does not have the given parent number" in said
    return c.of("revertBranch", "cherryPick") and is_first


@known("reverts and cherry-picks", "adds to the metadata", diverges=True)
def keeps_metadata_of_picked(c):
    is_replaced = c.of("cherryPick") and c.request.get("commit_overrides.metadata") is not None
    if not is_replaced or c.deviation.lakefs != MISSING:
        return False
    origin = c.scene.answers["Braid"].body["metadata"]["cherry-pick-origin"]
    return c.ask(ask("getCommit", origin))["metadata"].get(c.deviation.place.removeprefix("body.metadata.")) is not None


@known("reverts and cherry-picks", "an empty commit", diverges=True)
def picks_empty_commit(c):
    return c.of("cherryPick") and c.statuses == (400, 201) and "no changes" in c.scene.answers["lakeFS"].body


@known("pull requests", "`number`")
def numbers_pull_requests(c):
    is_by_number = c.request.segments == ("1",) and c.statuses == (400, 200)
    return is_by_number or (c.at(".number") and c.deviation.lakefs == MISSING)


@known("pull requests", "Only a merge sets the status", diverges=True)
def refuses_status_merged(c):
    return c.of("updatePullRequest") and c.request.get("status") == "merged" and c.statuses == (204, 400)


@known("lists of pull requests and runs", "within one second")
def orders_one_second_otherwise(c):
    if not c.of("listPullRequests", "listRepositoryRuns") or c.statuses[0]:
        return False
    theirs, ours = (
        [summarize(one) for one in c.ask(ask(c.request.operation), server)["results"]] for server in SERVERS
    )
    return theirs != ours and sorted(theirs) == sorted(ours)


def summarize(item):
    return [item.get(key, "") for key in ("title", "status", "source_branch", "branch", "commit_id")]


def read_logs(c, *without):
    """Returns the ids in each server's log, when the request lacks these fields."""
    request = c.request
    for field in without:
        request = request.change(field, None)
    return [[one["id"] for one in c.ask(request, server)["results"]] for server in SERVERS]


@known("logs", "another order")
def orders_log_otherwise(c):
    if not c.of("logCommits") or c.statuses[0]:
        return False
    theirs, ours = read_logs(c, "amount", "after", "since", "stop_at", "objects", "prefixes")
    return theirs != ours and sorted(theirs) == sorted(ours)


@known("logs", "`stop_at`")
def stops_at_ancestors(c):
    if not (c.of("logCommits") and c.request.get("stop_at")) or c.statuses[0]:
        return False
    # lakeFS does not meet a commit that the request filters out.
    is_filtered = any(c.request.get(field) for field in ("objects", "prefixes", "after"))
    has_merge = any(len(one["parents"]) > 1 for one in c.ask(ask("logCommits", *c.request.segments))["results"])
    if not (is_filtered or has_merge):
        return False
    theirs, ours = read_logs(c, "stop_at")
    return theirs == ours


@known("logs", "`since`")
def reads_past_old_commit(c):
    if not (c.of("logCommits") and c.request.get("since")) or c.statuses[0]:
        return False
    theirs, ours = read_logs(c, "since")
    return theirs == ours and any(one.get("date") for one in c.scene.writes)


@known("`find-merge-base`", "request order")
def keeps_order_of_merge_base(c):
    other = {"body.source_commit_id": "destination_commit_id", "body.destination_commit_id": "source_commit_id"}
    return c.deviation.place in other and c.deviation.braid == c.body("lakeFS")[other[c.deviation.place]]


def list_earlier_merges(c):
    """Returns the merges before the one that this case is about, or none if it is about no merge."""
    merges = [one for one in c.scene.writes if one.operation in MERGES]
    if c.of(*MERGES, "findMergeBase") or (c.of("diffRefs") and c.request.get("type") != "two_dot"):
        return merges
    return merges[:-1] if c.of("listObjects") and merges and c.scene.writes[-1] is merges[-1] else []


@known("merge bases", "remembers a squash", diverges=True)
def remembers_squash(c):
    return any(one.get("squash_merge") for one in list_earlier_merges(c))


@known("merge bases", "several merge bases", diverges=True)
def combines_bases(c):
    return len(list_earlier_merges(c)) > 1


@known("merges", "the content of the next path", diverges=True)
def keeps_twin_of_next_path(c):
    merging = (*MERGES, "revertBranch", "cherryPick")
    if not (c.of(*merging, "diffRefs") or (c.of("listObjects") and c.scene.writes[-1].operation in merging)):
        return False
    pairs = (pair for listing in c.scene.listings for pair in pairwise(listing))
    return any(one["checksum"] and one["checksum"] == following["checksum"] for one, following in pairs)


@known("merges", "key by key", diverges=True)
def merges_metadata(c):
    merging = (*MERGES, "revertBranch", "cherryPick")
    is_conflict = c.statuses[0] == 409 or c.deviation.lakefs == "conflict"
    is_chosen = c.of("listObjects") and ".metadata" in c.deviation.place and c.scene.writes[-1].get("strategy")
    has_same_data = any(one.operation in ("updateObjectUserMetadata", "stageObject") for one in c.scene.writes)
    return (is_chosen or (c.of(*merging, "diffRefs") and is_conflict)) and has_same_data
