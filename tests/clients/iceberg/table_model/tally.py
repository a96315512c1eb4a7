"""How many requests were refused, and why."""

from collections import Counter


class Tally:
    def __init__(self):
        # These two count by the group of requests, and by the group and the reason.
        self.requests, self.refusals = Counter(), Counter()
        # What was special about requests that were accepted.
        self.accepted = Counter()

    def count(self, group, refusal):
        self.requests[group] += 1
        if refusal:
            self.refusals[group, refusal] += 1

    def add(self, other):
        self.requests += other.requests
        self.refusals += other.refusals
        self.accepted += other.accepted

    def lines(self):
        for group, total in sorted(self.requests.items()):
            reasons = Counter({reason: n for (of, reason), n in self.refusals.items() if of == group})
            yield f"{reasons.total()} of {total} {group} were refused ({reasons.total() / total:.1%})"
            yield from (f"{n:6} {n / total:6.1%}  {reason}" for reason, n in reasons.most_common())
        yield from (f"{n} were accepted {what}" for what, n in self.accepted.most_common())
