"""Which suites the gate and the full run execute."""

import time

from project import ProjectTest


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
        self.assertIn("To run what was left out: make data", output)
        self.set_word("two")
        self.assert_runs("base data code", "--cached")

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
