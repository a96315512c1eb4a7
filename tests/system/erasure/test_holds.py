"""A legal hold stops every deletion, and receipts outlive their repository."""

from lake import ERASE


def test_a_hold_stops_gc_and_the_deletion_of_its_repository(lake):
    lake.run("rm @/keys/a")
    lake.run("commit @ -m Remove")
    lake.run("gc rules lake --days 0")
    lake.run("erase hold add lake keys/ --reason Case")
    for line in ("gc run lake --quarantine 0 --yes", "repo delete lake --yes", "repo delete lake --data --yes"):
        lake.fails(line, 1, "legal hold")
    assert lake.run("cat @~1/keys/a") == "secret"
    lake.put("writable", "still")
    lake.run("erase hold release lake keys/")
    lake.run("gc run lake --quarantine 0 --yes")
    lake.fails("cat @~1/keys/a", 1, "")


def test_a_receipt_is_verified_without_its_repository_but_not_by_the_owner_of_the_next(lake):
    erasure = lake.json(f"{ERASE} --receipt receipt.json")["id"]
    lake.run("repo delete lake --data --yes")
    assert lake.json("erase list lake")["id"] == erasure
    assert "verdict: complete" in lake.run("erase verify receipt.json")
    lake.run("repo create lake")
    lake.run("grant admin --user ada --repo lake")
    assert "verdict: complete" in lake.run("erase verify receipt.json")
    assert lake.run("erase list lake", "ada") == ""
    for command in ("receipt", "show", "verify"):
        lake.fails(f"erase {command} lake {erasure}", 1, "was deleted", "ada")
