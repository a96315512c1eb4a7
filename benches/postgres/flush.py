"""Uploads of one node and of several, with the same clients, while each flush of the log takes longer.

`commit_delay` stands in for a slow disk or a distant standby. Each client has a branch of its own. Then pgbench
takes turns without any node, which gives the limit of the database.

Variables:
    FLUSH_MS      2
    FLUSH_NODES   the size of the larger cluster, and the number of clients: 8
    SECONDS_EACH  time of a turn: 2
    ROUNDS        3, of which the median counts
"""

import re
import statistics
import time

from harness import Cluster, Key, Server, counts, figure, setting
from harness.client import Client, at_once
from harness.connection import S3, Connection
from harness.postgres import Postgres, postgres_program

# A node's message for an upload. It writes a row of the fence again, and adds an entry and a row of the log.
TURN = r"""
\set number random(0, 1000000000000)
begin isolation level read committed \; set local synchronous_commit = off \;
select * from braid.write(
  array['~f:client_id'::bytea, '~e:client_id-:number', '~l:client_id-:number'], '{null,null,null}',
  array[repeat('f', 18)::bytea, repeat('e', 170)::bytea, repeat('l', 210)::bytea], '{p,p,p}', '{f,f,f}',
  array_fill(:future::int8, '{3}'), '{1,1,1}', '{:number}', '{:future}', '{f}', '{}', '{}', null, :history) \;
commit \; select braid.confirm(true);
"""


def upload_for(seconds: float, key: Key, node: Server, branch: str) -> float:
    """Returns the rate of one client."""
    s3, begun, count = S3(Connection(node.http), key), time.monotonic(), 0
    while time.monotonic() < begun + seconds:
        s3.send("PUT", f"lake/{branch}/{begun}/{count}", b"hello")
        count += 1
    s3.connection.close()
    return count / (time.monotonic() - begun)


def count_turns(nodes: list[Server]) -> float:
    return sum(node.metrics().total("braid_postgres_statements_total", kind="write") for node in nodes)


def measure_turn_limit(cluster: Cluster, database: Postgres, writers: int, seconds: float) -> float:
    """Returns the turns a second that have written rows."""
    script, count = cluster.folder / "turn.sql", "select count(*) from braid.base where key between '~e' and '~f'"
    script.write_text(TURN)
    history, before = database.sql("select history from braid.newest"), int(database.sql(count))
    options = [f"--client={writers}", f"--time={max(1, round(seconds))}", f"--file={script}", "--no-vacuum"]
    defined = [f"--define=history={history}", f"--define=future={2**62}"]
    report = cluster.execute([postgres_program("pgbench"), *options, *defined, database.url])
    [done] = re.findall(r"actually processed: (\d+)", report)
    [rate] = re.findall(r"tps = ([\d.]+)", report)
    return float(rate) * (int(database.sql(count)) - before) / int(done)


def measure(cluster: Cluster) -> None:
    size, seconds = counts("FLUSH_NODES", "8", least=2)[0], setting("SECONDS_EACH", 2)
    delay = round(setting("FLUSH_MS", 2) * 1000)
    database = cluster.postgres(max_connections=100 + 10 * size, commit_siblings=0, commit_delay=delay)
    cluster.s3()
    key = cluster.create_key()
    nodes = [cluster.server("up", "--data", str(cluster.folder / f"data{number}")) for number in range(size)]
    with Client([nodes[0].grpc], key) as client:
        client.create_repository()
        for number in range(size):
            client.call("CreateBranch", name=f"b{number}", source="main")

    def run_round(used: int) -> tuple[float, float]:
        before, begun = count_turns(nodes), time.monotonic()
        rates = at_once(lambda number: upload_for(seconds, key, nodes[number % used], f"b{number}"), range(size))
        return sum(rates), (count_turns(nodes) - before) / (time.monotonic() - begun)

    run_round(size)
    rounds = [{used: run_round(used) for used in (1, size)} for _ in range(counts("ROUNDS", "3")[0])]
    rates = {used: statistics.median(each[used][0] for each in rounds) for used in (1, size)}
    for used, rate in rates.items():
        figure(f"postgres.flush.nodes_{used}.rate", rate, "1/s")
        figure(f"postgres.flush.nodes_{used}.turns", statistics.median(each[used][1] for each in rounds), "1/s")
    figure(f"postgres.flush.nodes_{size}.to_nodes_1", rates[size] / rates[1], "x")
    figure(f"postgres.flush.writers_{size}.turns", measure_turn_limit(cluster, database, size, 2 * seconds), "1/s")
