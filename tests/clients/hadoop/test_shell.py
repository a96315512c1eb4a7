"""`hadoop fs`, as people type it."""

import random
import shlex

import pytest
from protocol import make, must, tree

MIB = 1 << 20


@pytest.fixture
def fs(hadoop, server, folder):
    """Runs a command, in which `@` is the test's directory. Returns its output, or its errors if it must fail."""
    make(server, folder)

    def run(line, fails=False):
        done = hadoop.call("fs", *(word.replace("@", server.uri + folder) for word in shlex.split(line)))
        assert (done["status"] != 0) == fails, done
        return done["errors" if fails else "output"].replace(server.uri + folder, "@")

    return run


def rows(output):
    return [line.split() for line in output.splitlines()]


def test_put_cat_and_get(fs, tmp_path):
    data = random.Random(1).randbytes(6 * MIB + 1)
    (tmp_path / "in/deep").mkdir(parents=True)
    (tmp_path / "in/deep/large").write_bytes(data)
    (tmp_path / "in/small").write_text("grüß dich\n")
    fs(f"-put {tmp_path}/in @/data")
    assert fs("-cat @/data/small") == "grüß dich\n"
    fs(f"-get @/data {tmp_path}/out")
    assert (tmp_path / "out/deep/large").read_bytes() == data

    assert "File exists" in fs(f"-put {tmp_path}/in/small @/data/deep/large", fails=True)
    fs(f"-put -f {tmp_path}/in/small @/data/deep/large")
    assert fs("-cat @/data/deep/large") == "grüß dich\n"
    assert "No such file" in fs("-cat @/missing", fails=True)


def test_tail_reads_from_an_offset(fs, server, folder):
    text = "".join(f"{number}\n" for number in range(2000))
    must(server, "CREATE", f"{folder}/a", text.encode())
    assert fs("-tail @/a") == text[-1024:]


def test_ls(fs, server, folder):
    make(server, folder, "a/b/file", "a/empty/", "a.txt")
    listed = [(row[0][0], row[4], row[-1]) for row in rows(fs("-ls -R @"))]
    assert sorted(listed, key=lambda row: row[-1]) == [
        ("d", "0", "@/a"),
        ("-", "5", "@/a.txt"),
        ("d", "0", "@/a/b"),
        ("-", "8", "@/a/b/file"),
        ("d", "0", "@/a/empty"),
    ]
    assert fs("-ls -C @/a/*/f*") == "@/a/b/file\n"


def test_mkdir_mv_and_cp(fs, server, folder):
    make(server, folder, "a/f", "g")
    fs("-mkdir -p @/b/c")
    fs("-mv @/a @/b/c")
    fs("-cp @/g @/b/h")
    assert "File exists" in fs("-mv @/g @/b/h", fails=True)
    assert tree(server, folder) == {"b/": None, "b/c/": None, "b/c/a/": None, "b/c/a/f": "a/f", "b/h": "g", "g": "g"}


def test_rm(fs, server, folder):
    make(server, folder, "a/last", "b/c/f", "empty/")
    fs("-rm @/a/last")
    assert "Is a directory" in fs("-rm @/b", fails=True)
    assert "not empty" in fs("-rmdir @/b", fails=True)
    fs("-rm -r @/b")
    fs("-rmdir @/empty")
    assert tree(server, folder) == {"a/": None}


def test_du_and_count(fs, server, folder):
    make(server, folder, "a/b/file", "a/f", "empty/", "g")
    assert sorted((row[-1], row[0]) for row in rows(fs("-du @"))) == [("@/a", "11"), ("@/empty", "0"), ("@/g", "1")]
    assert rows(fs("-count @ @/g")) == [["4", "3", "12", "@"], ["0", "1", "1", "@/g"]]


def test_chmod_and_chown_stay_with_a_moved_directory(fs, server, folder):
    make(server, folder, "a/f")
    fs("-chmod -R 750 @/a")
    fs("-chmod u-x,o+r @/a/f")
    fs("-chown -R ada:science @/a")
    fs("-chgrp staff @/a/f")
    fs("-mv @/a @/b")
    assert rows(fs("-stat '%a %u %g' @/b @/b/f")) == [["750", "ada", "science"], ["654", "ada", "staff"]]


def test_touch(fs):
    fs("-touch @/a")
    fs("-touchz @/b")
    assert rows(fs("-stat '%F %b' @/a @/b")) == [["regular", "file", "0"]] * 2
    fs("-touch -m -t 20200102:120000 @/a")
    fs("-touch -a -t 20210304:120000 @/a")
    assert [time[:7] for time in fs("-stat %y,%x @/a").split(",")] == ["2020-01", "2021-03"]


def test_append_to_file(fs, tmp_path):
    (tmp_path / "line").write_text("line\n")
    for _ in range(3):
        fs(f"-appendToFile {tmp_path}/line @/log")
    assert fs("-cat @/log") == "line\n" * 3


def test_truncate(fs, server, folder):
    make(server, folder, "0123456789")
    fs("-truncate -w 4 @/0123456789")
    assert fs("-cat @/0123456789") == "0123"
    fs("-truncate 5 @/0123456789", fails=True)
    fs("-truncate -w 0 @/0123456789")
    assert fs("-stat %b @/0123456789") == "0\n"


def test_concat(fs, server, folder):
    make(server, folder, "one", "two", "three")
    fs("-concat @/one @/two @/three")
    assert tree(server, folder) == {"one": "onetwothree"}


@pytest.mark.parametrize("name", ["file", "directory"])
def test_setfattr_and_getfattr(fs, server, folder, name):
    make(server, folder, "file", "directory/file")
    fs(f"-setfattr -n user.state -v done @/{name}")
    fs(f"-setfattr -n user.owner -v ada @/{name}")
    assert sorted(fs(f"-getfattr -d @/{name}").splitlines()[1:]) == ['user.owner="ada"', 'user.state="done"']
    fs(f"-setfattr -x user.owner @/{name}")
    assert fs(f"-getfattr -e hex -n user.state @/{name}").splitlines()[1:] == ["user.state=0x646f6e65"]
    fs(f"-getfattr -n user.owner @/{name}", fails=True)


def test_rm_moves_to_a_trash_on_the_branch(fs, braid, folder):
    make(braid, folder, "d/f")
    fs("-D fs.trash.interval=60 -rm -r @/d")
    trash = must(braid, "GETTRASHROOT", folder).json()["Path"]
    assert trash.startswith("/lake/main/.Trash/")
    assert (tree(braid, folder), tree(braid, f"{trash}/Current{folder}/d")) == ({}, {"f": "d/f"})


def test_a_name_with_a_colon_is_listed(fs, braid, folder):
    make(braid, folder, "plain")
    for name in ["at 12:00", "t=1:2/part"]:
        braid.run("cp", f"braid:/{folder}/plain", f"braid:/{folder}/{name}")
    assert fs("-ls -C -R @").splitlines() == ["@/at 12:00", "@/plain", "@/t=1:2", "@/t=1:2/part"]
    assert tree(braid, folder)["at 12:00"] == "plain"


def test_a_missing_branch_is_no_missing_file(fs, braid):
    assert "No such file" in fs(f"-ls {braid.uri}/lake/gone", fails=True)
    said = fs(f"-ls {braid.uri}/lake/gone/a", fails=True)
    assert "'gone'" in said and "No such file" not in said
