"""The list of an installation's processes."""

import json

from harness import wait_until
from lake import Lake


def test_a_node_is_listed_by_the_others_until_it_stops(cluster, database, new_schema):
    lake = Lake(cluster, database.url_with(schema=new_schema()))

    def list_states():
        nodes = map(json.loads, lake.run("admin", "nodes", "-o", "json").splitlines())
        return {node["address"]: (node["role"], node["state"]) for node in nodes}

    other, running = cluster.node(), ("metadata", "running")
    wait_until("the second node is listed", lambda: len(list_states()) == 2)
    assert list_states() == {lake.node.grpc: running, other.grpc: running}
    other.stop()
    assert list_states() == {lake.node.grpc: running}
