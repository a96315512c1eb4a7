"""Merges, reverts, rollbacks and cherry-picks by the command line, each held to the rules."""

import re
from dataclasses import dataclass, replace

from harness import Failure

from .rules import Verdict, applied, both_changed, has_key_twice, ids_may_clash, judge, merged
from .state import Change, Kind


@dataclass(frozen=True)
class Request:
    """A command that brings the changes from the bases to the source into the branch."""

    branch: str
    command: list
    bases: list
    source: str
    # None for a merge, whose source becomes a parent.
    kind: Kind | None
    has_merge_options: bool = True

    @property
    def is_merge(self):
        return self.kind in (None, Kind.SQUASH)


class Merges:
    def __init__(self, branches):
        self.branches, self.lake, self.history = branches, branches.lake, branches.history

    def merge(self, source, branch="main", squash=False):
        heads = self.branches.refs[branch], self.branches.refs[source]
        command = ["merge", self.lake.address(source), branch, *(["--squash"] if squash else [])]
        bases = self.history.merge_bases(heads[:1], heads[1])
        return Request(branch, command, bases, heads[1], Kind.SQUASH if squash else None)

    def cherry_pick(self, commit, branch="main"):
        parent = self.history.parents[commit][0]
        return Request(branch, self.naming("cherry-pick", branch, commit), [parent], commit, Kind.COPY)

    def revert(self, commit, branch="main"):
        parent = self.history.parents[commit][0]
        return Request(branch, self.naming("revert", branch, commit), [commit], parent, Kind.UNDO)

    def rollback(self, commit, branch="main"):
        command = ["branch", "rollback", self.lake.address(branch), commit]
        return Request(branch, command, [self.branches.refs[branch]], commit, Kind.UNDO, has_merge_options=False)

    def naming(self, verb, branch, commit):
        parent = ["--parent", "1"] if len(self.history.parents[commit]) > 1 else []
        return [verb, self.lake.address(branch), commit, *parent]

    def sides(self, request):
        """Returns the base, the destination and the source."""
        base = self.history.base_state(request.bases)
        return base, self.branches.state(request.branch), self.history.states[request.source]

    def result(self, request):
        """Returns the state that the branch must have, if the request succeeds without a strategy."""
        if request.is_merge:
            return merged(*self.sides(request))
        state = applied(*self.sides(request))
        if request.command[0] == "revert" and request.bases[0] in self.history.copies:
            # The next merge brings these rows again.
            return replace(state, deleted=state.deleted & self.branches.state(request.branch).deleted)
        return state

    def inserts_key_again(self, request):
        """Tells whether it inserts a key that the branch has in another row. That is like a job that ran twice."""
        base, ours, theirs = self.sides(request)
        return any(row.key in ours.keys - base.keys for row in theirs.rows - base.rows - ours.rows)

    def apply(self, request, combines=True):
        """Returns the new commit, or None after a conflict that the rules allow."""
        sides = self.sides(request)
        # Several bases may conflict with each other.
        verdict = judge(*sides, combines) if len(request.bases) == 1 else Verdict.EITHER
        if has_key_twice(self.result(request)):
            verdict = Verdict.CONFLICTS
        if not self.run(request, verdict, combines):
            return None
        if combined := self.lake.combined(self.lake.head(request.branch)):
            assert combined == [self.branches.table.path]
            assert combines and both_changed(*sides), "only one side changed the table"
            self.branches.tally.accepted["by combining"] += 1
        self.branches.tally.accepted["with several bases"] += len(request.bases) > 1
        return self.record(request, self.result(request), self.changes_of(request))

    def resolve(self, request, strategy, combines=True):
        """Repeats a request that has conflicted, and takes one side's table."""
        _, ours, theirs = self.sides(request)
        if not self.run(request, Verdict.SUCCEEDS, combines, "--strategy", strategy):
            return None
        undo = {Change(self.branches.next_step(), Kind.UNDO)}
        if strategy == "dest-wins":
            return self.record(request, ours, undo)
        return self.record(request, theirs, undo | self.repeated(ours.changes ^ theirs.changes))

    def changes_of(self, request):
        base, _, theirs = self.sides(request)
        changes = base.changes ^ theirs.changes
        own = {Change(self.branches.next_step(), request.kind)} if request.kind else set()
        return (changes if request.is_merge else self.repeated(changes)) | own

    def repeated(self, changes):
        return {change._replace(step=self.branches.next_step()) for change in changes}

    def record(self, request, state, changes):
        parents = [] if request.kind else [request.source]
        source = self.history.states[request.source]
        state = replace(state, changes=source.changes if request.is_merge else frozenset())
        commit = self.branches.record(request.branch, state, changes, source, parents)
        if request.kind in (Kind.SQUASH, Kind.COPY):
            self.history.copies.add(commit)
        if request.kind is Kind.SQUASH:
            self.history.squashed[commit] = request.source
        if request.command[0] == "revert":
            self.history.reverted[commit] = request.bases[0]
        return commit

    def run(self, request, verdict, combines, *options):
        """Tells whether the command succeeded."""
        of_merges = ["--tables", "combine" if combines else "refuse", "--allow-empty"]
        command = [*request.command, *(of_merges if request.has_merge_options else []), *options]
        print(f"    {' '.join(command)}, from {[base[:8] for base in request.bases]}: {verdict.value}")
        try:
            self.lake.run(*command)
        except Failure as failure:
            said, table = str(failure).partition(" ended with ")[2], self.branches.table
            print(f"    {said}")
            ids_clash = "uses the id of" in said and ids_may_clash(*self.sides(request)[1:])
            # After GC, a merge may not know what became of the rows of a cherry-pick.
            is_expired = self.branches.has_expired_copies and ".braid.merge.expired=ignore" in said
            assert is_expired or ids_clash or verdict is not Verdict.SUCCEEDS, said
            assert is_expired or ("conflict" in said and (table.name in said or table.path in said)), said
            assert self.lake.head(request.branch) == self.branches.refs[request.branch]
            self.count(request, verdict, combines, options, reason(said))
            return False
        assert verdict is not Verdict.CONFLICTS, f"it gave {self.branches.table.read(request.branch)}"
        self.count(request, verdict, combines, options, refusal=None)
        return True

    def count(self, request, verdict, combines, options, refusal):
        if options:
            group = "requests with a strategy"
        elif combines:
            group = "merges and squashes" if request.is_merge else "reverts and cherry-picks"
        else:
            group = "requests that forbid combining"
        if refusal and verdict is Verdict.CONFLICTS:
            refusal = f"(as the model demands) {refusal}"
        self.branches.tally.count(group, refusal)


def reason(message):
    """Returns the reason in a conflict's message, without names and numbers."""
    line = re.search(r"error: (.*)", message)[1]
    return re.sub(r"(?<!\w)'[^']*'|\d+", "…", line.rpartition("is not combined: ")[2])
