"""What the fields of an entry in tests/suites.ini do."""

import shutil

from project import TOOLS, ProjectTest

LOCK = "# The groups a and b.\none==1  # a\nthree==3 ; os_name == 'nt'  # a-b b a\ntwo==2  # a-b b\n"


class EntriesTest(ProjectTest):
    def setUp(self):
        super().setUp()
        shutil.copytree(TOOLS.parent / "tests/harness", self.checkout / "tests/harness")
        self.write("tests/pyproject.toml", "[dependency-groups]\n")
        self.write("tests/python.lock", LOCK)
        shutil.copy(TOOLS.parent / ".python-version", self.checkout)

    def define(self, *fields):
        self.write("tests/suites.ini", "\n".join(["[suite]", "help =", "job = all", *fields]))

    def refusal(self, *arguments):
        return self.tool("suites", "run", "suite", *arguments, fails=True)[1]

    def test_arguments_reach_pytest_after_those_of_the_entry(self):
        self.define('setup = run_pytest() { printf "%s," "$@"; }', "pytest = folder -x")
        self.assertEqual(self.tool("suites", "run", "suite", "-k", "a or b")[0], "folder,-x,-k,a or b,")

    def test_arguments_that_a_command_would_ignore_are_refused(self):
        self.define("run = true")
        self.assertIn("takes no arguments", self.refusal("-k", "a"))

    def test_an_entry_that_cannot_run_says_why(self):
        self.variables["BRAID"] = "absent"
        for field, reason in [
            ("pytest = folder", "either 'pytest' or 'run'"),
            ("tools = absent", "absent is missing"),
            ("debug = braid", "BRAID must name a binary"),
            ("python = absent", "has no group 'absent'"),
        ]:
            self.define(field, "run = true")
            self.assertIn(reason, self.refusal())

    def test_a_group_has_only_its_own_packages(self):
        self.define("python = a b", "run = locked_packages a")
        self.assertEqual(self.tool("suites", "run", "suite")[0], "one==1\nthree==3 ; os_name == 'nt'\n")

    def test_a_suite_runs_again_only_when_its_own_packages_change(self):
        self.define("python = a c", "run = true")
        for lock, runs in [(LOCK, True), (LOCK.replace("==2", "==4"), False), (LOCK.replace("==1", "==4"), True)]:
            self.write("tests/python.lock", lock)
            self.assertEqual("Running suite" in self.tool("suites", "all", "--cached")[0], runs, lock)
