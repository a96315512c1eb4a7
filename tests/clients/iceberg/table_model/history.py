"""The commits of a run."""


class History:
    """Commits with their parents and states."""

    def __init__(self):
        self.parents, self.states = {}, {}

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

    def merge_bases(self, left, right):
        """Returns the latest common ancestors. Merges both ways can leave several."""
        common = self.ancestors(left) & self.ancestors(right)
        return common - self.ancestors(*(parent for commit in common for parent in self.parents[commit]))
