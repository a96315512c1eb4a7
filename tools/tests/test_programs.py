"""Which test programs `tools/test` runs, and which it skips."""

import os
import shutil
import signal
import subprocess
import time
import unittest
from pathlib import Path

from project import TOOLS, ProjectTest

INPUTS = """
[every program]
variables = HOME CARGO_HOME RUSTUP_HOME RUSTUP_TOOLCHAIN RUST_TEST_THREADS SEEDS
stores = STORE
commands = cargo judge

[core_library]
files = fixtures
"""
# Each test notes that it ran. Files beside the log make it fail or wait, as a flake would.
NOTE = """
#[cfg(test)]
fn note(name: &str) {
    use std::io::Write;
    let folder = std::path::Path::new(FOLDER);
    let mut log = std::fs::OpenOptions::new().append(true).open(folder.join("log")).unwrap();
    log.write_all(format!("{name}\\n").as_bytes()).unwrap();
    while folder.join(format!("{name}.waits")).exists() {
        std::thread::sleep(std::time::Duration::from_millis(20));
    }
    assert!(!folder.join(format!("{name}.fails")).exists());
}
"""
CORE = """
pub const WORD: &str = "right";
#[test]
fn quick() {
    note("core");
    assert_eq!(std::fs::read_to_string("../fixtures/word").unwrap(), WORD);
    assert!(std::env::var_os("UNLISTED").is_none());
}
#[cfg(test)]
mod tests {
    mod long {
        #[test]
        fn model() { crate::note("long"); }
    }
}
"""
USER = '#[test] fn one() { note("user"); assert_eq!(core_library::WORD, "right"); }\n'
ALL = """
#[test]
fn started() {
    note("all");
    let server = std::path::Path::new(env!("CARGO_BIN_EXE_braid-tests"));
    for program in [server, &server.with_file_name("examples/example"), "judge".as_ref()] {
        assert!(std::process::Command::new(program).status().unwrap().success());
    }
}
"""
NEXTEST = shutil.which("cargo-nextest")


class ProgramsTest(ProjectTest):
    """Without nextest, as a newcomer runs them."""

    def setUp(self):
        super().setUp()
        self.write("Cargo.toml", '[workspace]\nmembers = ["core", "user", "all"]\nresolver = "3"\n')
        self.write("tests/rust/inputs/inputs.ini", INPUTS)
        self.write(".config/nextest.toml", (TOOLS.parent / ".config/nextest.toml").read_text().partition("\n\n")[0])
        self.write(".gitignore", "/target\n")
        self.write("fixtures/word", "right")
        self.note = NOTE.replace("FOLDER", f'"{self.folder}"')
        self.add_crate("core", "core-library", "", {"src/lib.rs": CORE + self.note})
        dependency = '[dependencies]\ncore-library.path = "../core"\n'
        self.add_crate("user", "user", dependency, {"src/lib.rs": USER + self.note})
        programs = dict.fromkeys(["src/main.rs", "examples/example.rs"], "fn main() {}")
        self.add_crate("all", "braid-tests", "", {**programs, "tests/all.rs": ALL + self.note})
        subprocess.run(["cargo", "generate-lockfile", "--quiet", "--offline"], cwd=self.checkout, check=True)

        self.commands = self.folder / "commands"
        self.commands.mkdir()
        self.set_judge("exit 0")
        (self.commands / "cargo").symlink_to(shutil.which("cargo"))
        (self.commands / "rustc").symlink_to(shutil.which("rustc"))
        (self.commands / "rustdoc").symlink_to(shutil.which("rustdoc"))
        others = [folder for folder in os.get_exec_path() if not Path(folder, "cargo-nextest").exists()]
        path = os.pathsep.join([str(self.commands), *others])
        self.variables = {"PATH": path, "XDG_CACHE_HOME": str(self.folder), "CACHED": "1"}

    def add_crate(self, folder, name, rest, files):
        self.write(f"{folder}/Cargo.toml", f'[package]\nname = "{name}"\nversion = "0.1.0"\nedition = "2024"\n{rest}')
        for file, text in files.items():
            self.write(f"{folder}/{file}", text)

    def set_judge(self, command):
        (self.commands / "judge").write_text(f"#!/bin/sh\n{command}\n")
        (self.commands / "judge").chmod(0o755)

    def ran(self):
        return sorted((self.folder / "log").read_text().split())

    def assert_runs(self, tests, *arguments, fails=False):
        (self.folder / "log").write_text("")
        output = "".join(self.tool("test", *arguments, fails=fails))
        self.assertEqual(self.ran(), tests.split(), output)
        return output

    def test_each_tier_is_skipped_once_it_has_passed_until_skipping_is_turned_off(self):
        self.assert_runs("all core user")
        self.move_to_fresh_clone()
        self.write("README.md", "changed")
        self.assertIn("Skipped 3 tests in 3 programs", self.assert_runs(""))
        self.assert_runs("", "--crate", "tests")
        self.assert_runs("long", "--long")
        self.assert_runs("", "--long")
        self.variables["CACHED"] = "0"
        self.assert_runs("all core user")

    def test_a_fault_in_any_input_makes_a_skipped_test_run_and_fail(self):
        self.assert_runs("all core user")
        for file, fault, tests in [
            ("core/src/lib.rs", CORE.replace('"right"', '"wrong"') + self.note, "core user"),
            ("fixtures/word", "wrong", "core"),
            ("all/src/main.rs", "fn main() { panic!() }", "all"),
            ("all/examples/example.rs", "fn main() { panic!() }", "all"),
        ]:
            right = (self.checkout / file).read_text()
            self.write(file, fault)
            self.assert_runs(tests, fails=True)
            self.write(file, right)
            self.tool("test")
        self.set_judge("exit 1")
        self.assert_runs("all core user", fails=True)

    def test_tests_get_only_listed_variables_and_each_is_an_input(self):
        self.variables |= {"SEEDS": "1", "UNLISTED": "1"}
        self.assert_runs("all core user")
        del self.variables["UNLISTED"]
        self.assert_runs("")
        del self.variables["SEEDS"]
        self.assert_runs("all core user")
        self.write("user/proptest-regressions/lib.txt", "")
        self.assert_runs("user")
        self.variables["STORE"] = "127.0.0.1:1"
        for _ in range(2):
            self.assert_runs("all core user")

    def test_only_a_whole_pass_is_remembered_and_a_failure_takes_it_back(self):
        self.assert_runs("core long", "--crate", "core-library", "--", "quick", "model")
        self.assertIn("no test matches", self.assert_runs("", "--", "absent", fails=True))
        (self.folder / "user.fails").touch()
        self.assert_runs("all core user", fails=True)
        (self.folder / "user.fails").rename(self.folder / "core.fails")
        self.assert_runs("user")
        self.assert_runs("core", "--", "quick", fails=True)
        self.assert_runs("core", fails=True)

    def test_a_test_that_ends_its_process_hides_no_other(self):
        self.variables["RUST_TEST_THREADS"] = "1"
        self.write("user/src/lib.rs", "#[test] fn first() { std::process::exit(0) }\n#[test] fn second() { panic!() }")
        for _ in range(2):
            self.tool("test", "--crate", "user", fails=True)

    def test_what_would_escape_the_rules_is_refused(self):
        for path in "fixtures/", "absent":
            self.write("tests/rust/inputs/inputs.ini", INPUTS.replace("= fixtures", f"= {path}"))
            self.assertIn(f"names '{path}'", self.assert_runs("", fails=True))
        self.write("tests/rust/inputs/inputs.ini", INPUTS)
        self.write("user/src/lib.rs", "mod long { #[test] fn model() {} }")
        self.assertIn("must be inside another", self.assert_runs("", fails=True))

    def test_an_interrupted_program_has_not_passed(self):
        self.write("user/src/lib.rs", USER + '#[test] fn two() { note("waiting"); }' + self.note)
        (self.folder / "waiting.waits").touch()
        (self.folder / "log").write_text("")
        with self.start("test", "--crate", "user") as run:
            while self.ran() != ["user", "waiting"] and run.poll() is None:
                time.sleep(0.05)
            run.send_signal(signal.SIGTERM)
            run.communicate(timeout=60)
        self.assertNotEqual(run.returncode, 0)
        (self.folder / "waiting.waits").unlink()
        self.assert_runs("user waiting", "--crate", "user")


@unittest.skipUnless(NEXTEST or os.environ.get("REQUIRE_TOOLS"), "cargo-nextest is missing")
class NextestTest(ProgramsTest):
    def setUp(self):
        super().setUp()
        (self.commands / "cargo-nextest").symlink_to(NEXTEST)

    def test_the_time_of_each_test_is_kept_also_when_it_is_skipped(self):
        self.assertRegex(self.assert_runs("all core user"), r"The slowest tests\n +\d+\.\d  ")
        self.write("fixtures/new", "")
        self.assert_runs("core")
        rows = (self.checkout / "target/test-times-first-tier.tsv").read_text().splitlines()
        self.assertEqual(sorted(row.split("\t")[2] for row in rows), ["one", "quick", "started"])
