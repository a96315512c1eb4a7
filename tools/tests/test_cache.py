"""The build cache compiles what has changed, and nothing else."""

import fcntl
import os
import shutil
import time

from project import MAIN, ProjectTest


class CacheTest(ProjectTest):
    def assert_prints(self, text, compiles=True):
        output, errors = self.tool("cargo", "run", "--locked")
        self.assertEqual((output, "Compiling" in errors), (text, compiles), errors)

    def test_a_fresh_clone_a_change_of_docs_and_an_archive_compile_nothing(self):
        self.assert_prints("one.")
        self.move_to_fresh_clone()
        self.assert_prints("one.", compiles=False)
        self.write("docs/page.md", "new")
        shutil.rmtree(self.checkout / ".git")
        self.assert_prints("one.", compiles=False)

    def test_a_change_of_equal_size_and_time_is_compiled_and_so_is_its_undoing(self):
        for word in ["one", "two", "one"]:
            self.set_word(word)
            self.assert_prints(f"{word}.")
        self.write("app/src/mark.txt", "!")
        self.assert_prints("one!")

    def test_a_removed_file_is_missed_and_a_folder_can_become_a_file(self):
        self.write("notes/a", "")
        self.assert_prints("one.")
        (self.checkout / "app/src/word.rs").unlink()
        shutil.rmtree(self.checkout / "notes")
        self.write("notes", "")
        self.assertIn("file not found for module", self.tool("cargo", "run", fails=True)[1])

    def test_a_change_is_compiled_after_the_clock_was_set_back(self):
        self.assert_prints("one.")
        for path in self.cache.rglob("*"):
            os.utime(path, (time.time(), path.stat().st_mtime + 3600) if path.stat().st_nlink == 1 else None)
        self.set_word("two")
        self.assert_prints("two.")

    def test_other_sources_wait_for_a_running_command_and_equal_ones_do_not(self):
        waiting = 'println!("ready"); std::io::stdin().lines().next(); print!'
        self.write("app/src/main.rs", MAIN.replace("print!", waiting))
        with self.start("cargo", "run", "--locked") as first:
            self.assertEqual(first.stdout.readline(), "ready\n")
            self.move_to_fresh_clone()
            self.assert_prints("ready\none.", compiles=False)
            self.set_word("two")
            second = self.start("cargo", "run", "--locked")
            self.assertIn("Waiting for a command", second.stderr.readline())
            self.assertIn("one", (self.cache / "source/app/src/word.rs").read_text())
            first.communicate()
        self.assertEqual(second.communicate()[0], "ready\ntwo.")

    def test_incremental_state_is_discarded_only_after_a_compiler_died_in_code_generation(self):
        self.assert_prints("one.")
        written = {"killed": "a.pre-lto.bc", "running": "a.pre-lto.bc", "type-error": "dep-graph.part.bin"}
        incremental = self.cache / "target/debug/incremental"
        for crate, name in written.items():
            (incremental / crate / "s-1-working").mkdir(parents=True)
            (incremental / crate / "s-1-working" / name).touch()
            (incremental / crate / "s-1.lock").touch()
            os.utime(incremental / crate / "s-1.lock", (1e9, 1e9))
        with open(incremental / "running/s-1.lock", "w") as lock:
            os.utime(lock.name, (1e9, 1e9))
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.assert_prints("one.", compiles=False)
        self.assertEqual([crate for crate in written if (incremental / crate).exists()], ["running", "type-error"])

    def test_a_folder_with_other_files_is_not_taken_as_the_cache(self):
        self.cache = self.checkout / "app"
        for command in ["build", "clean"]:
            self.assertIn("is not a build cache", self.tool("cargo", command, fails=True)[1])
        self.assertTrue((self.cache / "src/main.rs").exists())

    def test_commands_that_would_change_only_the_copy_are_refused(self):
        for command in [["fmt"], ["-q", "fmt"], ["generate-lockfile"], ["clippy", "--fix"]]:
            self.assertIn("only the cache's copy", self.tool("cargo", *command, fails=True)[1])

    def test_a_file_named_lock_does_not_make_a_folder_a_cache(self):
        self.write("app/lock", "")
        self.write("app/source/notes", "")
        self.cache = self.checkout / "app"
        for command in ["version", "clean"]:
            self.assertIn("is not a build cache", self.tool("cargo", command, fails=True)[1])
        self.cache = self.checkout / "app/lock"
        self.assertIn("set BUILD_CACHE", self.tool("cargo", "version", fails=True)[1])

    def test_clean_removes_only_the_folders_of_the_cache(self):
        self.tool("cargo", "version")
        (self.cache / "notes").mkdir()
        self.tool("cargo", "clean")
        self.assertEqual([path.name for path in self.cache.iterdir() if path.is_dir()], ["notes"])

    def test_a_relative_cache_starts_at_the_checkout(self):
        self.cache = "built"
        self.tool("cargo", "version")
        self.assertTrue((self.checkout / "built/source/Cargo.toml").exists())
