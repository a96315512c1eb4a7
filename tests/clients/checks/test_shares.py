"""Users share the processes for scripts."""

from concurrent.futures import ThreadPoolExecutor

from lakes import Lake, action, lua
from servers import Server, eventually


def hooked(user, script):
    """Returns a repository whose next commit runs a script."""
    lake = Lake.on(user)
    lake.put("main", "_lakefs_actions/guard.yaml", action("pre-commit", lua(script, timeout="5m")))
    return lake


def test_the_scripts_of_one_user_leave_a_process_to_another(cluster, endpoint):
    host = endpoint.url.removeprefix("http://")
    with Server(cluster, "--webhook-hosts", host, "--hook-processes", 2) as server, ThreadPoolExecutor(3) as pool:
        light = hooked(server.create_user("light", "admin"), "x = 1")
        heavy = [hooked(server.admin, f"require('net/http').request('{endpoint.url}/held')") for _ in range(3)]
        commits = [pool.submit(lake.commit) for lake in heavy]
        try:
            eventually(lambda: len(endpoint.calls) == 2)
            light.commit()
            assert len(endpoint.calls) == 2
        finally:
            endpoint.released.set()
        assert all(commit.result() for commit in commits)
