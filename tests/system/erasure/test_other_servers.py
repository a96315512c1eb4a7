"""Servers that did not run an erasure honour it."""

import json
from collections.abc import Callable

from leak import PATH, RECEIPT, Leak
from system.model.families.backups import back_up, restore
from system.model.families.gc import collect_all_garbage
from system.model.installation import poll
from system.model.trees import check_all
from system.model.world import World


def test_a_second_node_knows_an_erasure_once_it_has_finished(start: Callable[..., World]) -> None:
    world = start(has_tikv=True)
    leak = Leak(world)
    check_all(world, world.live.nodes[1], leak.sales)
    leak.erase()
    leak.check(world.live)
    leak.run(world.live, f"erase verify {RECEIPT}")


def test_an_older_backup_is_sound_and_can_take_over(start: Callable[..., World]) -> None:
    world = start()
    leak = Leak(world)
    back_up(world)
    erasure = leak.erase()
    world.live.kill()
    world.cluster.execute([world.cluster.braid, "backup", "verify", world.backups[0].location])
    restored = world.new_installation("restored")
    restore(world, world.backups[0], restored)
    world.live = restored
    restored.start()
    leak.check(restored)
    leak.run(restored, f"erase verify {RECEIPT}")

    leak.run(restored, "backup take-over --yes")
    collect_all_garbage(world)
    leak.check(restored)
    assert erasure.id in leak.run(restored, "erase list sales -o json")
    leak.run(restored, f"erase verify sales {erasure.id}")
    back_up(world)
    leak.run(restored, f"backup verify {world.backups[1].location}")


def test_one_repository_from_an_older_backup_keeps_the_erasure(start: Callable[..., World]) -> None:
    world = start()
    leak = Leak(world)
    back_up(world)
    leak.erase()
    leak.run(world.live, "repo delete sales --yes")
    world.live.kill()
    restore(world, world.backups[0], world.live, "--repository", "sales")
    world.live.start()
    world.notify("repository_restored", leak.sales)
    leak.check(world.live)
    leak.run(world.live, f"erase verify {RECEIPT}")
    back_up(world)
    leak.run(world.live, f"backup verify {world.backups[1].location}")


def test_another_installation_adopts_the_erasure_with_an_older_dump(start: Callable[..., World]) -> None:
    world = start()
    leak = Leak(world)
    leak.run(world.live, "dump sales")
    signer = json.loads(leak.erase().signed)["public_key"]
    world.live.kill()
    with world.new_installation("other") as other:
        other.variables["BRAID_MASTER_KEY"] = world.random.randbytes(32).hex()
        other.variables["BRAID_NEW_INSTALLATION"] = "true"
        other.start()
        leak.run(other, f"restore sales --storage-namespace {leak.sales.namespace} --take-over")
        leak.check(other)
        assert "does not know the key" in leak.run(other, f"erase verify {RECEIPT} -o json")
        leak.run(other, f"erase verify {RECEIPT} --public-key {signer}")
        backup = json.loads(leak.run(other, "backup -o json"))
        leak.run(other, f"backup verify {backup['location']}")


def test_a_running_standby_learns_of_a_later_erasure(start: Callable[..., World]) -> None:
    world = start()
    leak = Leak(world)
    back_up(world)
    with world.new_installation("standby") as standby:
        restore(world, world.backups[0], standby)
        standby.start()
        check_all(world, standby.nodes[0], leak.sales)
        leak.erase()

        def is_known() -> bool:
            world.clock.advance_timers(20)
            shown = standby.nodes[0].call("StatObject", leak.sales, reference="main", path=PATH)
            return shown.physical_address.startswith("erased://")

        poll("the standby knows the erasure", is_known)
        standby.reconnect()
        leak.check(standby)
        leak.run(standby, f"erase verify {RECEIPT}")


def test_a_standby_that_was_off_knows_the_erasure_when_it_has_taken_over(start: Callable[..., World]) -> None:
    world = start()
    leak = Leak(world)
    back_up(world)
    with world.new_installation("standby") as standby:
        restore(world, world.backups[0], standby)
        leak.erase()
        world.live.kill()
        standby.start()
        leak.run(standby, "backup take-over --yes")
        leak.check(standby)
        leak.run(standby, f"erase verify {RECEIPT}")
