"""The request itself: its refs, permissions and limits, and the command line."""

import base64
import json
import os
import re
import signal
from contextlib import suppress
from pathlib import Path

import pytest
from engines import PATH, create, rows
from harness import wait_until
from harness.connection import Connection
from lakes import Lake
from reviews import Review, counts, parquet

import braid

OLD, NEW = "id,price\n1,10\n2,20\n", "id,price\n1,11\n2,20\n3,30\n"
# A latency of the store that no test outlasts.
STALLED_MS = 600_000


def decoders(lake):
    """Returns the ids of the server's running children."""
    found = []
    for file in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError, ValueError):
            state, parent = file.read_text().rpartition(")")[2].split()[:2]
            is_child = int(parent) == lake.node.child.pid and state != "Z"
            if is_child and b"--serve-rows" in file.with_name("cmdline").read_bytes():
                found.append(int(file.parent.name))
    return found


@pytest.fixture
def stalled(cluster):
    """A server of its own with a changed `t.csv`, of which every read waits. The tree is in the server's cache."""
    cluster.s3()
    node = cluster.node()
    review = Review(Lake(cluster, node, node, node.first_key()).create_repository("lake"))
    review.replace("t.csv", OLD, NEW)
    review.diff("t.csv")
    wait_until("no decoder runs", lambda: not decoders(review.lake))
    cluster.set_s3(latency_ms=STALLED_MS)
    return review


def preview(lake, path):
    login = {"Authorization": "Basic " + base64.b64encode(lake.credential.encode()).decode()}
    target = f"/ui/r/{lake.name}/object?ref=main&path={path}"
    return Connection(lake.gateway.http).send("GET", target, headers=login).body.decode()


def test_refs_mean_what_they_mean_in_a_diff_of_paths(review):
    review.replace("t.csv", OLD, OLD + "9,90\n")
    side = review.repository.create_branch("side", "main@")
    review.commit()
    side.write("t.csv", NEW)
    side.commit("Change")
    side.write("t.csv", NEW + "4,40\n")
    cases = [("side@", True, (1, 0, 1)), ("side@", False, (1, 1, 1)), ("side$", True, (2, 0, 1))]
    for right, merge, expected in cases:
        assert counts(review.main.diff_rows(right, "t.csv", key="id", merge=merge)) == expected
        _, output = review.run("t.csv", right, "--rows", "--key=id", "-ojson", *([] if merge else ["--two-dot"]))
        assert tuple(json.loads(output)[name] for name in ("added", "removed", "changed")) == expected
    with pytest.warns(RuntimeWarning, match="'side' has uncommitted changes"):
        assert counts(review.main.diff_rows("side", "t.csv", key="id")) == (1, 1, 1)


def test_one_side_may_be_missing(review):
    review.main.write("t.csv", OLD)
    added = review.diff("t.csv", key="id")
    review.commit()
    review.main.delete("t.csv")
    removed = review.diff("t.csv", key="id")
    assert (counts(added), added.before, counts(removed), removed.after) == ((2, 0, 0), None, (0, 2, 0), None)
    review.main.write("empty.csv", "id,price\n")
    assert review.diff("empty.csv").differs
    with pytest.raises(braid.NotFoundError, match="ends in '/'"):
        review.diff("t")


def test_exit_codes(review):
    review.replace("t.csv", OLD, NEW)
    for code, options in [
        (0, ["main", "--rows"]),
        (4, ["--rows"]),
        (3, ["--rows", "--max-bytes=1"]),
        (1, ["--rows", "--key=sku"]),
        (2, ["--rows", "--summary"]),
        (2, []),
    ]:
        assert review.run("t.csv", *options)[0] == code, options
    assert [review.run("", "--key=id", *more)[0] for more in ([], ["--summary"])] == [2, 2]


def test_cells_stay_text_in_a_terminal(review):
    sides = [[None, "a", "b"], ["null", "a ", "\x1b[2J\nsame rows\u202e"]]
    review.replace("t.parquet", *(parquet({"id": [1, 2, 3], "\x1b[1m": cells}) for cells in sides))
    _, output = review.run("t.parquet", "--rows", "--key=id")
    assert 'null -> "null"' in output and 'a -> "a "' in output
    assert not re.search("\x1b|\u202e|\nsame rows", output)


def test_a_caller_gets_only_the_rows_that_it_may_read(review, lake):
    for folder in ("open", "hidden"):
        review.main.write(f"t/{folder}/a.parquet", parquet({"text": [folder]}))
    limited = Review(lake.create_user("ada", "reader", "--path", "t/open/"))
    assert counts(limited.diff("t/open/")) == (1, 0, 0)
    diff = limited.diff("t/")
    assert diff.added == 1 and "may not read" in str(diff.not_compared) and "hidden" not in str(diff)
    for path in ("t/hidden/", "t/hidden/a.parquet"):
        with pytest.raises(braid.PermissionDeniedError):
            limited.diff(path)

    def audited():
        return {(record["operation"], record["path"], record["result"]) for record in lake.json("audit", "--user=ada")}

    expected = {("row.diff_rows", "t/open/", "ok"), ("row.diff_rows", "t/hidden/", "permission_denied")}
    wait_until("the audit log has the diffs", lambda: expected <= audited())


def test_the_right_to_list_does_not_give_rows(review, lake):
    for folder in ("open", "listed"):
        review.main.write(f"t/{folder}/a.parquet", parquet({"text": [folder]}))
    limited = Review(lake.create_user("bo", "reader", "--path", "t/open/"))
    statement = {"effect": "allow", "action": ["fs:ListObjects"], "resource": "*"}
    lake.call("POST", "/api/v1/auth/policies", {"id": "lists", "statement": [statement]})
    lake.call("PUT", "/api/v1/auth/users/bo/policies/lists")
    wait_until("the policy applies", lambda: len(list(limited.main.objects("t/"))) == 2)
    assert [row.after for row in limited.diff("t/").examples] == [{"text": "open"}]


def test_both_refs_must_be_readable(review, lake):
    table = create(lake, 1)
    lake.branch("side")
    table.append(rows(2))
    limited = Review(lake.create_user("cy", "reader", "--ref", "main", "--path", PATH))
    assert counts(limited.diff(PATH)) == (1, 0, 0)
    for left, right in [("main", "side"), ("side", "main")]:
        with pytest.raises(braid.PermissionDeniedError):
            limited.repository.ref(left).diff_rows(right, PATH)


def test_a_limit_of_bytes_tells_how_much_was_compared(review):
    sides = [{"id": range(start, start + 400_000)} for start in (0, 10)]
    review.replace("t.parquet", *(parquet(side, row_group_size=20_000) for side in sides))
    limit = review.diff("t.parquet").bytes_read // 3
    diff = review.diff("t.parquet", max_bytes=limit)
    assert 0 < diff.bytes_read <= limit and f"limit of {limit} bytes" in diff.not_compared[0]
    assert "of 400000 rows" in str(diff.not_compared) and diff.added <= 10 and diff.removed <= 10


def test_large_examples_are_left_out_to_fit_a_message(review):
    review.main.write("t.parquet", parquet({f"c{index}": ["x" * 900] * 600 for index in range(10)}))
    diff = review.diff("t.parquet", examples=1000)
    assert diff.added == 600 and 0 < len(diff.examples) * 9000 < 4 << 20


def test_a_limit_of_time_gives_a_result(stalled):
    reports = []
    diff = stalled.diff("t.csv", max_seconds=10, progress=reports.append)
    assert "limit of 10 s" in diff.not_compared[0] and len(reports) > 1


def test_the_diffs_of_one_user_leave_a_decoder_to_another(stalled):
    lake = stalled.lake
    other = Review(lake.create_user("light", "reader"))
    clients = [stalled.start("t.csv", "--rows") for _ in range(3)]
    try:
        wait_until("two decoders run", lambda: len(decoders(lake)) == 2)
        clients.append(other.start("t.csv", "--rows"))
        wait_until("a third decoder runs", lambda: len(decoders(lake)) == 3)
    finally:
        for client in clients:
            client.kill()
            client.communicate()


def test_long_diffs_leave_room_for_others_and_end_with_their_clients(stalled):
    review, lake = stalled, stalled.lake
    clients = [review.start("t.csv", "--rows") for _ in range(3)]
    try:
        wait_until("two decoders run", lambda: len(decoders(lake)) == 2)
        for decoder in decoders(lake):
            os.kill(decoder, signal.SIGSTOP)
        lake.cluster.set_s3(latency_ms=0)
        assert counts(review.diff("t.csv", max_seconds=30)) == (2, 1, 0)
        assert "3 rows" in preview(lake, "t.csv")
    finally:
        for client in clients:
            client.kill()
            client.communicate()
    wait_until("no decoder runs", lambda: not decoders(lake))
    wait_until("all memory is returned", lambda: lake.node.metric("braid_memory_pool_used_bytes") == 0)


def test_nodes_and_gateways_of_a_cluster_decode_rows(cluster):
    cluster.tikv()
    cluster.s3()
    lake = Lake(cluster, cluster.node(), cluster.server("gateway"), cluster.create_key()).create_repository("lake")
    review = Review(lake)
    review.replace("t.csv", OLD, NEW)
    assert counts(review.diff("t.csv", key="id")) == (1, 0, 1)
    assert "3 rows" in preview(lake, "t.csv")
