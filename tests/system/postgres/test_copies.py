"""A fail-over without loss needs no take-over, and a clone of the database does."""

from harness import Postgres
from harness.postgres import DATABASE
from lake import Lake


def test_a_promoted_standby_collects_and_its_clone_does_not(cluster):
    primary = Postgres(cluster)
    standby = primary.standby()
    lake = Lake(cluster, primary.url)
    lake.put("monday")
    primary.crash()
    standby.promote()
    lake.restart(standby.url)
    lake.run("gc", "run", "lake")

    lake.node.stop()
    standby.sql(f"create database clone template {DATABASE}", database="postgres")
    lake.restart(standby.url.replace(f"{standby.address}/{DATABASE}", f"{standby.address}/clone"))
    assert "shares its storage with a copy" in lake.attempt("gc", "run", "lake").stderr
    lake.put("tuesday")
    lake.run("backup", "take-over", "--yes")
    lake.run("gc", "run", "lake")
    lake.check()
