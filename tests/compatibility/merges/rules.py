"""What Braid's merge owes to lakeFS's. Each rule yields its faults, as a kind and the details.

Both servers are held to the plain merge of `Case`, and so to each other. That tells whose fault a difference is, and
leaves a judge for the few paths that lakeFS misreads.
"""

import hashlib
import re

from cases import differences

MERGED, UNCHANGED, REFUSED = 200, 400, 409
DOUBTS = ".braid.merge.doubts"
# The reasons for which Braid may refuse what lakeFS merges.
REASONS = {
    "a move": re.compile("it looks as if (the source|the destination|both sides) moved"),
    "two rewrites": re.compile("both sides rewrote"),
}


def faults(case, braid, lakefs):
    yield from lakefs_is_plain(case, lakefs)
    yield from braid_is_plain_or_refuses(case, braid)
    yield from the_preview_is_the_merge(case, braid)
    if braid.status == REFUSED:
        yield from a_refusal_explains_itself(case, braid)
    if braid.status == MERGED:
        yield from doubts_are_recorded(case, braid)


def plain_status(case):
    if case.source.tree == case.base.tree:
        return UNCHANGED
    return REFUSED if case.conflicts() and not case.strategy else MERGED


def plain_tree(case, status):
    """Returns the checksums that the destination must have after a response with this status."""
    tree = case.merged() if status == MERGED else case.destination.tree
    return {path: hashlib.md5(content.encode()).hexdigest() for path, content in tree.items()}


def is_plain(case, outcome):
    return outcome.status == plain_status(case) and outcome.tree == plain_tree(case, outcome.status)


def wrong_paths(case, outcome, excused=frozenset()):
    expected, found = plain_tree(case, outcome.status), outcome.tree
    return ", ".join(
        f"'{path}' {'is missing' if path not in found else 'differs' if path in expected else 'is extra'}"
        for path in sorted(differences(expected, found) - excused)
    )


def named_paths(outcome):
    return re.findall(r"(?<!\w)(?<!branch )'([^'\s]+)'", outcome.refusal.get("message", ""))


def reasons(outcome):
    return [name for name, words in REASONS.items() if words.search(outcome.refusal.get("message", ""))]


def only_braid_objects(case, braid):
    return bool(braid.previewed) and not case.conflicts()


def lakefs_is_plain(case, lakefs):
    misread, expected = case.misread_by_lakefs(), plain_status(case)
    overlooked = (expected, lakefs.status) == (REFUSED, MERGED) and case.conflicts() <= misread
    if lakefs.status != expected and not overlooked:
        yield "lakeFS differs from the plain merge", f"it answers {lakefs.status}, not {expected}"
    if wrong := wrong_paths(case, lakefs, misread):
        yield "lakeFS differs from the plain merge", wrong


def braid_is_plain_or_refuses(case, braid):
    expected = plain_status(case)
    may_refuse = expected == MERGED and not case.strategy
    if braid.status != expected and not (may_refuse and braid.status == REFUSED):
        yield "wrong status", f"Braid answers {braid.status}, not {expected}"
    if wrong := wrong_paths(case, braid):
        yield "wrong tree", wrong
    if braid.head_moved != (braid.status == MERGED):
        yield "wrong head", f"after {braid.status}, the destination has {'a' if braid.head_moved else 'no'} new commit"


def the_preview_is_the_merge(case, braid):
    if missing := case.conflicts() - braid.previewed:
        yield "wrong preview", f"the diff lacks the conflicts {sorted(missing)}"
    elif not case.strategy and bool(braid.previewed) != (braid.status == REFUSED):
        yield "wrong preview", f"the merge answers {braid.status}, and the diff has {len(braid.previewed)} conflicts"
    elif (named := named_paths(braid)) and braid.status == REFUSED and named[0] not in braid.previewed:
        yield "wrong preview", f"the refusal begins with '{named[0]}', which is no conflict in the diff"


def a_refusal_explains_itself(case, braid):
    if braid.refusal.get("reference") != "":
        yield "unclear refusal", "its `reference` is not the empty string"
    if not case.changed() & set(named_paths(braid)):
        yield "unclear refusal", "it names no path that a side has changed"
    if not case.conflicts() and not reasons(braid):
        yield "unclear refusal", "only Braid refuses, and gives neither of its reasons"


def doubts_are_recorded(case, braid):
    if case.strategy and only_braid_objects(case, braid):
        if not braid.warnings:
            yield "silent doubt", "the response has no braid-warning"
        if DOUBTS not in braid.metadata:
            yield "silent doubt", f"the commit has no {DOUBTS}"
    if DOUBTS in braid.metadata and not braid.previewed:
        yield "wrong preview", f"the commit has {DOUBTS}, and the diff has no conflict"
