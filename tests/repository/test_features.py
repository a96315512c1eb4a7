"""All commands of a profile ask for the same features. Otherwise one compiles again what another has built."""

import subprocess
import unittest
from pathlib import Path

CHECKOUT = Path(__file__).resolve().parents[2]


def features(edges, *selection):
    """Returns the features of each package that is linked into the selected ones."""
    command = ["cargo", "tree", "--locked", "--color=never", "--prefix=none", "--format={p}|{f}|"]
    tree = subprocess.check_output([*command, f"--edges={edges}", *selection], cwd=CHECKOUT, text=True)
    found = {}
    for package, names, _ in (line.split("|") for line in tree.splitlines() if line):
        found.setdefault(" ".join(package.split()[:2]), set()).update(filter(None, names.split(",")))
    return found


def added(edges, base, more):
    """Returns the features that a larger selection turns on in the packages of a smaller one."""
    found = {}
    # Macros and build scripts have features of their own, which could hide a difference in the rest.
    for kinds in [f"{edges},no-proc-macro", f"{edges},build"]:
        before, after = features(kinds, *base), features(kinds, *more)
        found |= {name.split()[0]: after[name] - before[name] for name in before if after[name] != before[name]}
    return found


class FeaturesTest(unittest.TestCase):
    def test_the_tests_of_one_crate_have_the_features_of_the_workspace(self):
        # As a root of the tree, the macro would count as linked.
        workspace = ["--workspace", "--exclude=braid-boxed"]
        self.assertEqual(added("normal,dev", ["-pbraid-tests"], workspace), {}, "add these to tests/rust/Cargo.toml")

    def test_benchmarks_use_the_libraries_of_the_binary_that_ships(self):
        tools = ["-pbraid", "-pbraid-bench", "-pbraid-benches", "-pbraid-history"]
        self.assertEqual(added("normal", ["-pbraid"], tools), {})
        self.assertEqual(added("normal", ["-pbraid"], ["-pbraid", "-pbraid-tikv-mock"]), {"braid-tikv": {"testing"}})

    def test_no_benchmark_is_built_with_the_dependencies_of_tests(self):
        command = ["git", "grep", "-lE", r'^[^#]*cargo"? bench ', "--", ":!*.md", ":!*.rs", ":!*/test_features.py"]
        found = subprocess.run(command, cwd=CHECKOUT, capture_output=True, text=True, check=False).stdout.split()
        self.assertEqual(found, [])

    def test_the_binary_that_ships_has_no_test_feature(self):
        shipped = features("normal", "-pbraid")
        for_tests = [name for name in shipped if shipped[name] & {"testing", "test-util"}]
        # The AWS SDK turns these on by itself.
        self.assertEqual([name for name in for_tests if not name.startswith("aws-")], [])

    def test_scripts_build_through_the_cache(self):
        command = ["git", "grep", "-lE", r"^[^#]*(^|[ (])cargo (bench|build|run|test) ", "--", ":!*.md", ":!*.rs"]
        found = subprocess.run(command, cwd=CHECKOUT, capture_output=True, text=True, check=False).stdout.split()
        # These compile with flags of their own.
        self.assertEqual(found, ["Containerfile", "benches/load/optimize", "fuzz/run.sh"])
