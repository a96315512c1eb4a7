"""The chart on the TiKV mock. on-tikv.sh has the steps."""


def test_clients_work_through_upgrades_lost_pods_and_routes(tikv_scenario, notes):
    status = tikv_scenario.process.wait(timeout=3600)
    log = tikv_scenario.log.read_text()
    notes.append(f"On TiKV:\n{log}")
    assert status == 0
    assert log.endswith("all of it worked\n")
