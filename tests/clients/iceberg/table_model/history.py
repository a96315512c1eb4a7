"""The commits of a run."""

from dataclasses import replace

from .rules import merged


class History:
    """Commits with their parents and states."""

    def __init__(self):
        self.parents, self.states = {}, {}
        # The source of each squash, and the commit that each revert undoes.
        self.squashed, self.reverted = {}, {}
        # The squashes and cherry-picks.
        self.copies = set()

    def add(self, commit, parents, state):
        self.parents[commit], self.states[commit] = parents, state

    def ancestors(self, *commits):
        """Returns these commits and all before them."""
        found, waiting = set(), list(commits)
        while waiting:
            if (commit := waiting.pop()) not in found:
                found.add(commit)
                waiting += self.parents[commit]
        return found

    def merged_into(self, *commits):
        """Like `ancestors`, but a squash counts as a merge until it is reverted."""
        found, undone = set(commits), set()
        for commit in reversed(self.parents):
            if commit in found:
                found.update(self.parents[commit])
                if commit in self.squashed and commit not in undone:
                    found.add(self.squashed[commit])
                if commit in self.reverted and commit not in undone:
                    undone.add(self.reverted[commit])
        return found

    def merge_bases(self, lefts, right):
        """Returns the latest commits that both sides have, the oldest first. Merges both ways can leave several."""
        common = self.merged_into(*lefts) & self.merged_into(right)
        older = {commit for base in common for commit in self.merged_into(base) - {base}}
        return [commit for commit in self.parents if commit in common - older]

    def base_state(self, bases):
        """Returns the state of one base, or that of several after they were merged."""
        state = self.states[bases[0]]
        for count, base in enumerate(bases[1:], 1):
            other = self.states[base]
            state = merged(self.base_state(self.merge_bases(bases[:count], base)), state, other)
            state = replace(state, changes=state.changes | other.changes, entries=frozenset(bases))
        return state
