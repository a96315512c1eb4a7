"""How `tools/test --crate` finds the tests of one crate."""

import subprocess

from project import ProjectTest


class CratesTest(ProjectTest):
    def setUp(self):
        super().setUp()
        self.write("Cargo.toml", '[workspace]\nmembers = ["tests/rust", "crates/*", "patches/*"]\nresolver = "3"\n')
        self.write("tests/rust/inputs/inputs.ini", "")
        self.add_crate("tests/rust", "braid-tests", "main.rs", "")
        self.add_crate("crates/tool", "braid-tool", "main.rs", "#[test] fn test_of_tool() {}")
        self.add_crate("patches/clock", "clock", "lib.rs", "#[test] fn test_of_clock() {}")
        subprocess.run(["cargo", "generate-lockfile", "--quiet", "--offline"], cwd=self.checkout, check=True)

    def add_crate(self, folder, name, file, test):
        self.write(f"{folder}/Cargo.toml", f'[package]\nname = "{name}"\nversion = "0.1.0"\nedition = "2024"\n')
        self.write(f"{folder}/src/{file}", f"pub fn main() {{}}\n{test}\n")

    def test_a_binary_and_a_patched_library_are_tested(self):
        for crate in "tool", "clock":
            self.assertIn(f"test_of_{crate}", "".join(self.tool("test", "--crate", crate)))

    def test_a_wrong_or_missing_name_is_refused(self):
        for name in ["other"], ["t.*"], [""]:
            self.assertIn("crates.md lists them", self.tool("test", "--crate", *name, fails=True)[1])
