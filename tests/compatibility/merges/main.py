"""Takes the same random steps on Braid and on lakeFS's server, and compares their merges.

1. With a strategy, both give the same tree.
2. Without one, both give the same tree, or both refuse, or only Braid refuses. It then names a changed path and its
   reason: a suspected move, or two rewrites of a directory. A refusal changes nothing.
3. Braid's three-dot diff has conflicts exactly if its merge without a strategy is refused, and the first path that the
   refusal names is among them.
4. If a strategy overrides what only Braid would refuse, the response warns and the commit records the doubts.

`cases.py` describes the mix of changes, and `rules.py` has the checks.

Variables:
    SEED         chooses the cases
    MERGES       their number. From 1,000 on, each kind of result must occur.
    FIRST_MERGE  the number of the first case
"""

import time
import traceback
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import rules
from cases import Case, base_number, new_base
from harness import Cluster, Failure, LakeFs, counts, program, run
from lake import Lake

THREADS = 4
FULL_RUN = 1000
# Further failures get one line each.
SHOWN_IN_FULL = 3
# The lines of the report. A full run needs each of them.
KINDS = (
    "without a strategy",
    "  both merged",
    "  both refused",
    "  only Braid refused",
    *(f"    for {reason}" for reason in rules.REASONS),
    "with source-wins",
    "with dest-wins",
    "with a strategy, and Braid warned of doubts that only it has",
    "with nothing to merge",
)
MISREAD = "in which lakeFS misread a new path, so that only the plain merge judged it"


def kinds_of(case, braid, lakefs):
    """Yields the lines of the report in which a merge counts."""
    yield f"with {case.strategy}" if case.strategy else "without a strategy"
    if not rules.is_plain(case, lakefs) and case.misread_by_lakefs():
        yield MISREAD
    if braid.status == rules.UNCHANGED:
        yield "with nothing to merge"
    elif case.strategy:
        if rules.only_braid_objects(case, braid) and braid.warnings and rules.DOUBTS in braid.metadata:
            yield "with a strategy, and Braid warned of doubts that only it has"
    elif braid.status == rules.REFUSED and not case.conflicts():
        yield "  only Braid refused"
        yield from (f"    for {reason}" for reason in rules.reasons(braid))
    elif braid.status == lakefs.status:
        yield "  both merged" if braid.status == rules.MERGED else "  both refused"


def command_for(case):
    return f"SEED={case.seed} FIRST_MERGE={case.number} MERGES=1 make test-merges-lakefs"


def print_steps(case):
    print(f"\nMerge {case.number} of seed {case.seed}, with {case.strategy or 'no strategy'}:")
    for name, side in [("base", case.base), ("source", case.source), ("destination", case.destination)]:
        for step in side.steps:
            print(f"  {name:<12}{step}")


def print_failure(case, braid, lakefs, faults):
    print_steps(case)
    for name, outcome in [("Braid", braid), ("lakeFS", lakefs)]:
        said = " ".join([outcome.refusal.get("message", ""), *outcome.warnings]).strip()
        print(f"  {name} previews the conflicts {sorted(outcome.previewed)}, and answers {outcome.status} {said}")
    for kind, details in faults:
        print(f"  {kind}: {details}")
    print(f"To repeat it: {command_for(case)}\n", flush=True)


def outcomes(pool, lakes, seed, numbers):
    """Yields each case in order, with its outcome on each server."""

    def commit_base(number):
        return [lake.branch(f"base-{number}", "main", new_base(seed, number).steps) for lake in lakes]

    def play(case):
        return [lake.play(case, base) for lake, base in zip(lakes, bases[base_number(case.number)], strict=True)]

    needed = sorted(set(map(base_number, numbers)))
    bases = dict(zip(needed, pool.map(commit_base, needed), strict=True))
    cases = [Case(seed, number) for number in numbers]
    for case, played in [(case, pool.submit(play, case)) for case in cases]:
        try:
            yield case, *played.result()
        except Exception:
            traceback.print_exc()
            print_steps(case)
            raise Failure(f"a request of merge {case.number}. To repeat it: {command_for(case)}") from None


def compare(lakes, seed, numbers):
    """Prints the failures and the report, and fails if there was a fault."""
    seen, faulty, failed, start = Counter(), Counter(), 0, time.monotonic()
    pool = ThreadPoolExecutor(THREADS)
    try:
        for case, braid, lakefs in outcomes(pool, lakes, seed, numbers):
            seen.update(kinds_of(case, braid, lakefs))
            if faults := list(rules.faults(case, braid, lakefs)):
                kinds = sorted({kind for kind, _ in faults})
                faulty.update(kinds)
                failed += 1
                if failed <= SHOWN_IN_FULL:
                    print_failure(case, braid, lakefs, faults)
                else:
                    print(f"{', '.join(kinds)}: {command_for(case)}", flush=True)
    finally:
        pool.shutdown(cancel_futures=True)
    print(f"{len(numbers):6} merges of seed {seed}, in {time.monotonic() - start:.0f} s")
    for kind in (*KINDS, MISREAD):
        print(f"{seen[kind]:6}   {kind}", flush=True)
    if failed:
        by_kind = ", ".join(f"{kind} in {count}" for kind, count in faulty.most_common())
        raise Failure(f"{failed} of {len(numbers)} merges: {by_kind}")
    if len(numbers) >= FULL_RUN and (absent := [kind.strip() for kind in KINDS if not seen[kind]]):
        raise Failure(f"no merge counts as {absent}")


def main():
    seed, first, merges = counts("SEED", "1", least=0)[0], counts("FIRST_MERGE", "1")[0], counts("MERGES", "150")[0]
    with Cluster(program("BRAID")) as cluster:
        braid, lakefs = cluster.up(), LakeFs(cluster, {"logging.level": "ERROR"})
        lakes = [Lake(braid.http, braid.first_key()), Lake(lakefs.http, lakefs.key)]
        compare(lakes, seed, range(first, first + merges))
        cluster.check_logs()


if __name__ == "__main__":
    run(main)
