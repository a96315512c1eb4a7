"""Which suites the gate and the full run execute."""

import subprocess
import time

from project import TOOLS, ProjectTest


class RunnerTest(ProjectTest):
    def setUp(self):
        super().setUp()
        self.log = self.folder / "log"
        self.write("data/file", "1")
        fields = {"base": "always = yes\nfiles = .", "code": "crates = app", "data": "files = data\nseconds = 600"}
        entry = "[{0}]\nhelp =\njob = all\nalone = yes\nrun = echo {0} >>../log; source ../{0}.sh\n{1}\n"
        self.write("tests/suites.ini", "".join(entry.format(*each) for each in fields.items()))
        for name in fields:
            self.behave(name, "true")

    def behave(self, suite, command):
        (self.folder / f"{suite}.sh").write_text(command)

    def assert_runs(self, suites, *options, fails=False):
        self.log.write_text("")
        output, _ = self.tool("suites", "all", *options, fails=fails)
        self.assertEqual(self.log.read_text().split(), suites.split(), output)
        return output

    def test_the_gate_runs_the_suites_whose_inputs_changed(self):
        self.assert_runs("base code data", "--cached")
        self.move_to_fresh_clone()
        self.write("app/src/tests.rs", "")
        self.assert_runs("base", "--cached")
        self.set_word("two")
        self.assert_runs("base code", "--cached")
        self.write("data/new", "")
        self.assert_runs("base data", "--cached")

    def test_what_does_not_fit_is_named_and_goes_first_next_time(self):
        output = self.assert_runs("base code", "--cached", "--minutes", "9")
        self.assertIn("Left out: data", output)
        self.set_word("two")
        self.assert_runs("base data code", "--cached")

    def test_a_limited_run_takes_up_what_was_left_out_only_after_its_inputs_have_changed(self):
        self.assert_runs("base code", "--cached", "--minutes", "9")
        self.write("README.md", "changed")
        self.assertIn("Left out: data", self.assert_runs("base", "--cached", "--minutes", "55"))
        self.write("data/file", "2")
        self.assert_runs("base data", "--cached", "--minutes", "55")

    def test_a_required_suite_is_skipped_like_others_but_gets_more_time(self):
        self.write("tests/suites.ini", (self.checkout / "tests/suites.ini").read_text() + "required = yes\n")
        self.assert_runs("base data code", "--cached", "--minutes", "9")
        self.assert_runs("base", "--cached", "--minutes", "9")

    def test_a_required_suite_that_does_not_fit_into_the_overtime_runs_next_time(self):
        self.write("tests/suites.ini", (self.checkout / "tests/suites.ini").read_text() + "required = yes\n")
        output = self.assert_runs("base code", "--cached", "--minutes=5", "--overtime-minutes=4")
        self.assertIn("Left out: data", output)
        self.assert_runs("base data", "--cached", "--minutes=5", "--overtime-minutes=6")

    def test_a_required_suite_is_stopped_after_the_overtime(self):
        self.write("tests/suites.ini", (self.checkout / "tests/suites.ini").read_text() + "required = yes\n")
        self.behave("data", "sleep 200")
        output, _ = self.tool("suites", "all", "--cached", "--minutes=5", "--grace-minutes=-30")
        self.assertRegex(output, r"base +passed.*\ndata +LEFT OUT: it was stopped")

    def test_a_suite_that_was_left_out_and_then_failed_runs_until_it_passes(self):
        self.assert_runs("base code", "--cached", "--minutes", "9")
        self.behave("data", "false")
        self.assert_runs("base data", "--cached", fails=True)
        self.assert_runs("base data", "--cached", "--minutes", "55", fails=True)

    def test_a_variable_that_a_suite_mentions_is_an_input(self):
        self.write("data/file", 'steps = os.environ.get("STEPS", 150)')
        self.variables = {"STEPS": "1"}
        self.assert_runs("base code data", "--cached")
        self.variables = {"UNRELATED": "1"}
        self.assert_runs("base data", "--cached")
        self.variables = {}
        self.assert_runs("base", "--cached")

    def test_the_full_run_turns_off_the_skipping_of_test_programs(self):
        self.behave("base", 'echo "cached=$CACHED" >>../log')
        self.assert_runs("base cached=0 code data")
        self.assert_runs("base cached=1", "--cached")

    def test_a_failure_is_not_hidden_by_an_earlier_pass(self):
        self.assert_runs("base code data", "--cached")
        self.behave("code", "false")
        self.assert_runs("base code data", fails=True)
        self.assert_runs("base code", "--cached", fails=True)

    def test_a_suite_whose_inputs_change_while_it_runs_is_not_recorded(self):
        self.behave("data", "echo 2 >data/file")
        self.assert_runs("base code data", "--cached")
        self.write("data/file", "1")
        self.assert_runs("base data", "--cached")

    def test_an_interrupted_full_run_resumes_and_the_next_does_everything(self):
        self.behave("data", "touch ../began; sleep 300")
        with self.start("suites", "all") as run:
            while not (self.folder / "began").exists() and run.poll() is None:
                time.sleep(0.05)
            run.terminate()
            self.assertIn("interrupted", run.communicate(timeout=60)[0])
        self.behave("data", "true")
        self.assert_runs("data")
        self.assert_runs("base code data")

    def test_the_mode_of_a_file_is_an_input(self):
        self.assert_runs("base code data", "--cached")
        (self.checkout / "data/file").chmod(0o755)
        self.assert_runs("base data", "--cached")

    def test_a_pass_that_could_skip_tests_does_not_count_when_tools_are_required(self):
        for value in "", "1":
            self.variables["REQUIRE_TOOLS"] = value
            self.assert_runs("base code data", "--cached")

    def test_a_stale_lock_file_is_explained(self):
        self.write("Cargo.lock", "version = 4\n")
        self.assertIn("cargo update --workspace", self.tool("suites", "all", fails=True)[1])

    def test_cached_0_is_the_full_run(self):
        for value in "", "0", "1":
            command = ["make", "--dry-run", "verify-all", f"CACHED={value}"]
            self.assertEqual("--cached" in subprocess.check_output(command, cwd=TOOLS.parent, text=True), value == "1")

    def test_a_suite_that_overruns_is_stopped_and_left_out_unless_it_always_runs(self):
        self.behave("base", "sleep 1")
        self.behave("code", "sleep 200")
        # The negative grace leaves time to start each suite, but none to finish it.
        output, _ = self.tool("suites", "all", "--cached", "--minutes=5", "--grace-minutes=-5")
        self.assertRegex(output, r"base +passed.*\ncode +LEFT OUT: it was stopped")
        self.assertIn("Left out: code data", output)
        self.behave("code", "true")
        self.assert_runs("base code data", "--cached")
