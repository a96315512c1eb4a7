"""A mount is read by ordinary tools, while the server restarts and the store has faults."""

import errno
import json
import mmap
import os
import random
import signal
import subprocess
import threading
import time
from datetime import UTC, datetime
from functools import partial

import pytest
from mounted_lake import MIB, Lake, checksums, commit_large_files, eventually, measure_memory_of_reads, shell


@pytest.fixture(scope="module")
def lake(module_cluster):
    lake, chance = Lake(module_cluster), random.Random(1)
    sizes = {"empty": 0, "block": 4 * MIB, "a/above": 4 * MIB + 1, "a/b/large": 21 * MIB + 7, "a.txt": 1, "é 'x'\\": 9}
    sizes |= {f"many/{number:04}": chance.randrange(1, 3000) for number in range(1100)}
    lake.run("repo", "create", "lake")
    lake.commit("lake/main", {name: chance.randbytes(size) for name, size in sizes.items()})
    lake.run("get", "braid://lake/main/", lake.folder / "got")
    return lake


def test_tools_agree_with_get_while_the_store_has_faults_and_the_server_restarts(lake, tmp_path):
    got, names = lake.folder / "got", r"find . -type f -printf '%p %s\n' -o -printf '%p\n' | sort"
    faults = {"slow_down": 0.02, "cut_body": 0.02, "flipped_bit": 0.05}
    with lake.faults(**faults), lake.mount("lake/main/", "--cache-size", "6MiB") as folder:
        assert shell(names, folder) == shell(names, got)
        # While nobody reads its output, tar waits in the middle of its work.
        with subprocess.Popen(["tar", "-cf", "-", "."], cwd=folder, stdout=subprocess.PIPE) as tar:
            first = tar.stdout.read(MIB)
            lake.server.kill()
            restart = threading.Timer(4, lake.up)
            restart.start()
            (tmp_path / "all.tar").write_bytes(first + tar.stdout.read())
            restart.join()
        assert tar.returncode == 0
        assert checksums(folder) == checksums(got)
    shell("mkdir tar && tar -xf all.tar -C tar", tmp_path)
    assert checksums(tmp_path / "tar") == checksums(got)
    with lake.faults(**faults), lake.mount("lake/main/") as folder:
        shell(f"rsync -a ./ '{tmp_path}/rsync/'", folder)
    assert checksums(tmp_path / "rsync") == checksums(got)


@pytest.mark.parametrize("name", ["a.txt", "a/above", "a/b/large"])
def test_data_that_is_always_damaged_is_an_error_until_it_is_not(lake, name):
    with lake.mount("lake/main/") as folder:
        with lake.faults(flipped_bit=1), pytest.raises(OSError) as failure:
            (folder / name).read_bytes()
        assert failure.value.errno == errno.EIO
        assert (folder / name).read_bytes() == (lake.folder / "got" / name).read_bytes()


def test_only_what_is_read_is_fetched_and_only_once(lake):
    with lake.mount("lake/main/") as folder:
        assert (folder / "many/1099").is_file() and not (folder / "many/2000").exists()
        assert len(os.listdir(folder / "many")) == 1100
        before = lake.gets()
        for number in (500, 100, 900):
            with (folder / f"many/{number:04}").open("rb") as file:
                file.read()
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
                file.seek(0)
                file.read()
        assert lake.gets() - before == 3
        with (folder / "a/b/large").open("rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as mapped:
            assert mapped[-5:] == (lake.folder / "got/a/b/large").read_bytes()[-5:]
        assert lake.gets() - before == 3 + 2
        for number in range(200, 210):
            (folder / f"many/{number:04}").read_bytes()
        eventually(lambda: lake.gets() - before > 3 + 2 + 30)


def list_tree(folder, order):
    """Returns the size at each path, or None for a directory. `order` arranges the entries of each directory."""
    sizes = {}
    for entry in order(list(os.scandir(folder))):
        sizes[entry.name] = None if entry.is_dir() else entry.stat().st_size
        if entry.is_dir():
            sizes |= {f"{entry.name}/{path}": size for path, size in list_tree(entry.path, order).items()}
    return sizes


def test_a_walk_takes_few_calls_in_either_direction_and_one_listing_fetches_nothing_more(lake):
    def count_calls():
        page = lake.server.metrics()
        return [page.total("braid_requests_total", operation=name) for name in ("ListDirectory", "ListObjects")]

    lake.run("repo", "create", "deep")
    lake.commit("deep/main", {f"00/{number // 10}/{number % 10}/file": b"x" * number for number in range(100)})
    for number in range(1, 12):
        lake.run("cp", "braid://deep/main/00/", f"braid://deep/main/{number:02}/")
    lake.run("commit", "braid://deep/main", "-m", "Copies")
    with lake.mount("deep/main/") as folder:
        first = list_tree(folder / "00", list)
    assert [first[f"{number // 10}/{number % 10}/file"] for number in range(100)] == list(range(100))
    assert len(first) == 210
    expected = {f"{number:02}/{path}": size for number in range(12) for path, size in first.items()}
    expected |= {f"{number:02}": None for number in range(12)}
    for order in list, reversed:
        before = count_calls()
        with lake.mount("deep/main/") as folder:
            assert len(os.listdir(folder / "05")) == 10
            assert count_calls()[1] == before[1]
            assert list_tree(folder, order) == expected
        calls = sum(count_calls()) - sum(before)
        assert calls <= 40, f"{calls} calls for 1,333 directories"


def test_random_reads_fetch_one_block_each_and_sequential_reads_fetch_ahead(lake):
    data = random.Random(2).randbytes(48 * MIB)
    lake.run("repo", "create", "records")
    lake.commit("records/main", {"all": data})
    with lake.mount("records/main/") as folder, (folder / "all").open("rb", buffering=0) as file:
        before = lake.gets()
        for offset in (34 * MIB, 18 * MIB, 42 * MIB, 26 * MIB):
            assert os.pread(file.fileno(), 4096, offset) == data[offset : offset + 4096]
        # Without TLS, each block is fetched twice.
        assert lake.gets() - before == 2 * 4
        assert b"".join(file.read(MIB) for _ in range(3)) == data[: 3 * MIB]
        eventually(lambda: lake.gets() - before >= 2 * (4 + 3))


def test_a_mount_needs_no_route_to_the_bucket_of_a_server_that_does_not_presign(cluster):
    cluster.variables |= {"BRAID_NO_PRESIGN": "true", "BRAID_S3_PUBLIC_URL": f"http://{cluster.address()}"}
    lake, data = Lake(cluster), random.Random(1).randbytes(9 * MIB)
    lake.run("repo", "create", "lake")
    lake.commit("lake/main", {"file": data})
    with lake.mount("lake/main") as folder:
        assert (folder / "file").read_bytes() == data


def test_all_names_switch_at_once(lake):
    lake.run("repo", "create", "pairs")
    lake.commit("pairs/main", {"a": b"0", "d/b": b"0", "0/c": b""})
    with lake.mount("pairs/main/", "--follow") as folder:

        def has_reached(number):
            signs = [int((folder / name).read_bytes()) == number for name in ("a", "d/b")]
            signs += [(folder / str(number)).exists(), not (folder / str(number - 1)).exists()]
            signs += [str(number) in os.listdir(folder), int((folder / "a").read_bytes()) == number]
            assert signs == sorted(signs), "the old commit was seen after the new one"
            return all(signs)

        for number in range(1, 5):
            lake.run("rm", f"braid://pairs/main/{number - 1}/c")
            assert not has_reached(number)
            lake.commit("pairs/main", {"a": b"%d" % number, "d/b": b"%d" % number, f"{number}/c": b""})
            eventually(partial(has_reached, number))


def test_a_missing_ref_is_not_a_missing_file(lake):
    lake.run("repo", "create", "brief")
    lake.commit("brief/main", {"d/a": b"1", "e/a": b"2", "unread": b"3"})
    lake.run("branch", "create", "braid://brief/job")
    with lake.mount("brief/job/", "--follow") as folder, (folder / "unread").open("rb") as opened:
        lake.run("branch", "delete", "braid://brief/job", "--yes")
        assert (folder / "d/a").read_bytes() == b"1"
        lake.run("repo", "delete", "brief", "--yes")
        for read in ((folder / "e/a").stat, partial(os.listdir, folder / "e"), opened.read):
            with pytest.raises(OSError) as failure:
                read()
            assert failure.value.errno == errno.EIO


def test_a_file_hides_a_directory_which_can_still_be_mounted(lake):
    lake.run("branch", "create", "braid://lake/hidden")
    # Pages of 1,000 paths end between "0998.x" and "0998/", and those of 1,024 before "0998a/".
    for name in ["0998.x", "0998/hidden", "0998a/shown", *(f"0998a.{number}" for number in range(25))]:
        lake.run("cp", "braid://lake/hidden/a.txt", f"braid://lake/hidden/many/{name}")
    lake.run("commit", "braid://lake/hidden", "-m", "Names around the ends of pages")
    names = [*os.listdir(lake.folder / "got/many"), "0998.x", "0998a", *(f"0998a.{number}" for number in range(25))]
    lake.commit("lake/hidden", {"many": b"a file"})
    with lake.mount("lake/hidden/") as folder:
        assert os.listdir(folder).count("many") == 1 and (folder / "many").is_file()
    for ref in ["hidden~1", "hidden"]:
        with lake.mount(f"lake/{ref}/many/") as folder:
            assert (folder / "0998").is_file() and (folder / "1099").is_file() and not (folder / "109").exists()
            assert os.listdir(folder / "0998a") == ["shown"]
            assert os.listdir(folder) == sorted(names)


def test_a_program_runs_and_df_shows_the_cache(lake):
    lake.run("repo", "create", "tools")
    lake.commit("tools/main", {"program": b"#!/bin/sh\necho ran", "text": b""})
    lake.run("attr", "set", "braid://tools/main/program", "hdfs.permission=755")
    lake.run("commit", "braid://tools/main", "-m", "Mode")
    with lake.mount("tools/main/", "--cache-size", "8MiB") as folder:
        assert shell("./program", folder) == b"ran\n"
        assert not os.access(folder / "text", os.X_OK)
        assert shell("df -k --output=size,used .", folder).split()[-2:] == [b"8192", b"16"]


def test_a_branch_is_mounted_as_of_a_time_but_not_followed(lake, tmp_path) -> None:
    lake.run("repo", "create", "past")
    lake.commit("past/main", {"a": b"old"})
    then = f"past/main@{{{datetime.now(UTC).isoformat()}}}/"
    lake.commit("past/main", {"a": b"new"})
    assert "only a branch" in lake.run("mount", f"braid://{then}", tmp_path, "--follow", succeeds=False)
    with lake.mount(then) as folder:
        assert (folder / "a").read_bytes() == b"old"


def test_a_mount_stays_at_its_commit_unless_it_follows_and_open_files_keep_their_version(lake):
    lake.run("repo", "create", "moving")
    lake.commit("moving/main", {"d/changed": b"old", "d/removed": b"x"})
    with lake.mount("moving/main/d") as folder:
        lake.commit("moving/main", {"d/changed": b"second"})
        time.sleep(2)
        assert (folder / "changed").read_bytes() == b"old"
    with lake.mount("moving/main/", "--follow") as folder, (folder / "d/changed").open("rb") as opened:
        directory = os.open(folder / "d", os.O_RDONLY)
        assert not (folder / "d/added").exists()
        lake.run("rm", "braid://moving/main/d/removed")
        lake.commit("moving/main", {"d/changed": b"the third", "d/added": b"y"})
        eventually(lambda: (folder / "d/changed").read_bytes() == b"the third" and (folder / "d/added").exists())
        assert sorted(os.listdir(directory)) == ["added", "changed"]
        assert opened.read() == b"second"
        os.close(directory)


def test_attributes_are_extended_attributes_and_nothing_can_be_written(lake):
    lake.run("branch", "create", "braid://lake/labels")
    lake.run("attr", "set", "braid://lake/labels/a.txt", "label=cat")
    lake.run("attr", "set", "braid://lake/labels/a/", "owner=ml")
    lake.run("commit", "braid://lake/labels", "-m", "Labels")
    with lake.mount("lake/labels/") as folder:
        assert os.listxattr(folder / "a.txt") == ["user.braid.checksum", "user.label"]
        assert [os.getxattr(folder / "a.txt", "user.label"), os.getxattr(folder / "a", "user.owner")] == [b"cat", b"ml"]
        assert os.getxattr(folder, "user.braid.commit").decode() in lake.run("log", "braid://lake/labels", "-o", "json")
        for change in (
            lambda: (folder / "new").touch(),
            (folder / "a.txt").unlink,
            lambda: (folder / "a.txt").open("a"),
        ):
            with pytest.raises(OSError, match="Read-only"):
                change()


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGKILL])
def test_a_signal_leaves_no_dead_mount_even_while_it_is_in_use(lake, number):
    with lake.mount("lake/main/") as folder:
        in_use = os.open(folder, os.O_RDONLY)
        lake.mounting.send_signal(number)
        lake.mounting.wait(60)
        eventually(lambda: os.path.isdir(folder) and not os.path.ismount(folder))
        os.close(in_use)
    assert not list((lake.folder / ".cache/braid").glob(".tmp*"))


def test_a_killed_mount_leaves_a_later_one_at_its_folder(lake):
    with lake.mount("lake/main/") as folder:
        first, in_use = lake.mounting, os.open(folder, os.O_RDONLY)
        watchdog = int(shell(f"cat /proc/{first.pid}/task/*/children", "/"))
        lake.run("umount", folder)
        with lake.mount("lake/main/"):
            first.kill()
            # A process that has ended has no program, also before its parent has waited for it.
            eventually(lambda: not os.path.exists(f"/proc/{watchdog}/exe"))
            assert (folder / "a.txt").is_file()
        first.wait(60)
        os.close(in_use)


def test_the_next_start_removes_a_mount_that_was_killed_with_its_watchdog_even_if_it_fails(lake):
    def kill_with_watchdog(folder):
        os.kill(int(shell(f"cat /proc/{lake.mounting.pid}/task/*/children", "/")), signal.SIGKILL)
        lake.mounting.kill()
        lake.mounting.wait(60)
        with pytest.raises(OSError, match="not connected"):
            os.listdir(folder)

    with lake.mount("lake/main/") as folder:
        kill_with_watchdog(folder)
    with lake.mount("lake/main/") as folder:
        assert "already a mount" in lake.run("mount", "braid://lake/main/", folder, succeeds=False)
        assert (folder / "a.txt").read_bytes() == (lake.folder / "got/a.txt").read_bytes()
        kill_with_watchdog(folder)
    assert "cannot read" in lake.run("mount", "braid://lake/main/", folder, "--ca-file", "absent", succeeds=False)
    assert os.listdir(folder) == []


def test_many_readers_stay_within_the_memory_budget(lake, notes):
    expected = commit_large_files(lake, "videos", 16)
    with lake.mount("videos/main/", "--memory-budget", "192MiB") as folder:
        peak = measure_memory_of_reads(lake.mounting.pid, [folder], expected)
    notes.append(f"With 24 readers, the mount took {peak // MIB} of 192 MiB.")
    assert peak < 192 * MIB


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can make the kernel drop files")
def test_the_kernel_is_made_to_drop_files_when_their_inodes_exceed_the_budget(lake):
    lake.run("branch", "create", "braid://lake/wide")
    for number in range(20):
        lake.run("cp", "braid://lake/wide/many/", f"braid://lake/wide/copy-{number}/")
    lake.run("commit", "braid://lake/wide", "-m", "Copies")
    with lake.mount("lake/wide/", "--memory-budget", "128MiB", "--cache-size", "0") as folder:
        first = (folder / "a.txt").read_bytes()
        # From now on, only the kernel has that file.
        (folder / "a/b/large").read_bytes()
        with (folder / "block").open("rb") as opened:
            assert sum(len(names) for _, _, names in os.walk(folder)) > 22_000
            assert opened.read() == (lake.folder / "got/block").read_bytes()

        def is_fetched_again():
            before = lake.gets()
            return (folder / "a.txt").read_bytes() == first and lake.gets() > before

        eventually(is_fetched_again)


def test_what_cannot_be_mounted_is_refused_by_its_cause(lake, tmp_path):
    for words, cause in [
        (["mount", "braid://lake/main/absent/", tmp_path], "no directory 'absent/'"),
        (["mount", "braid://lake/main~0/", tmp_path, "--follow"], "only a branch"),
        (["mount", "braid://lake/main$/", tmp_path], "uncommitted"),
        (["mount", "braid://lake/main/", tmp_path, "--write"], "braid clone"),
        (["mount", "braid://lake/main/", lake.folder / "got"], "not empty"),
        (["mount", "braid://lake/main/", tmp_path, "--memory-budget", "64MiB"], "needs 128 MiB of memory"),
        (["mount", "braid://lake/main/a.txt", tmp_path], "'a.txt' is a file"),
        (["mount", "braid://lake/main/", tmp_path, "--cache-dir", tmp_path / "cache"], "another --cache-dir"),
        (["umount", tmp_path], "mounted nothing"),
    ]:
        assert cause in lake.run(*words, succeeds=False)


def test_a_reader_of_paths_finds_a_directory_beyond_the_first_page(lake, monkeypatch):
    lake.run("branch", "create", "braid://lake/limited")
    lake.commit("lake/limited", {"many/z/a": b"1"})
    lake.run("user", "create", "limited", "--role", "none")
    for path in ["many/0", "many/1", "many/z/"]:
        lake.run("grant", "reader", "--user", "limited", "--repo", "lake", "--ref", "limited", "--path", path)
    key = json.loads(lake.run("user", "key", "create", "limited", "-o", "json"))
    for name in ["access_key_id", "secret_access_key"]:
        monkeypatch.setitem(lake.variables, f"BRAID_{name.upper()}", key[name])
    with lake.mount("lake/limited/") as folder:
        assert (folder / "many/z/a").read_bytes() == b"1"
        assert os.listdir(folder) == ["many"]


def test_an_erased_file_is_listed_and_its_read_fails_with_the_receipt(lake):
    lake.run("repo", "create", "erasing")
    lake.commit("erasing/main", {"secret": b"s" * 9000, "other": b"o"})
    with lake.mount("erasing/main/") as folder:
        assert (folder / "secret").read_bytes() == b"s" * 9000
    lake.run("erase", "erasing", "secret", "--reason", "A request", "--yes")
    with lake.mount("erasing/main/") as folder:
        assert (folder / "secret").stat().st_size == 9000
        with pytest.raises(OSError) as raised:
            (folder / "secret").read_bytes()
        assert raised.value.errno == errno.EIO
        assert (folder / "other").read_bytes() == b"o"
    assert "the data of 'secret' was erased on" in lake.mount_log.read_text()
