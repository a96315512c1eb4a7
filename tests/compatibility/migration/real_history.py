"""A seeded random history of one repository in lakeFS, made by real clients."""

import json
import random
import time
from collections import Counter

from api import Api
from harness import BUCKET, wait_until
from harness.clock import DAY
from real_clients import RealClients

BRANCH_NAMES = ["feature", "_wip", "2024", "UPPER_lower", "HEAD", "deadbeef", "b" * 200]
TAG_NAMES = ["v1.0", "v2.0_rc.1", "wersja-żółta", "第\u3000版", "a=b,c", "(rc)"]
MESSAGES = ["Load the day", "Änderung\n\nmit Text 🙂", " padded ", 'quote " and \\', "long " * 20_000]
COMMIT_METADATA = [{}, {"job": "nightly"}, {"": "", "::lakefs::Airflow::url[url:ui]": "http://airflow.invalid/?a=1"}]
REFUSE = 'if action.commit.metadata["refuse"] then error("the guard says no") end'
RELEASE = """
local tag = action.commit.metadata["release"]
if tag then require("lakefs").create_tag(action.repository_id, action.commit_id, tag) end
"""
HOOKS = {"guard": (["pre-commit", "pre-merge"], REFUSE), "release": (["post-commit"], RELEASE)}
# Each history takes so many kinds of steps in turn, so that a few seeds in a row take all of them.
KINDS_IN_TURN = 6


class RealHistory:
    """The repository `history-SEED`. `commits` has the heads after each step, and `taken` counts the steps."""

    def __init__(self, switch, seed):
        self.seed, self.name, self.random = seed, f"history-{seed}", random.Random(seed)
        self.clients = RealClients(switch, self.name, self.random)
        self.sdk, self.lakectl, self.address = self.clients.sdk, self.clients.lakectl, self.clients.address
        # A session must not be shared among threads.
        self.rest = Api(switch.old.url, switch.key).repository(self.name)
        self.default = self.random.choice(["main", "main", "production"])
        self.sdk.create(f"s3://{BUCKET}/lakefs/{self.name}", self.default)
        self.branches, self.commits, self.taken = [self.default], [self.rest.head(self.default)], Counter()
        # Reverting or picking one of these breaks no Delta table. They have no metadata, because a cherry-pick
        # changes that in lakeFS's cache, which then shows the picked commit with another id.
        self.plain_commits = []

    def list_steps(self):
        """Returns the weight of each step, and the steps that need a branch without uncommitted changes."""
        clients = self.clients
        staging = {clients.lakectl_upload: 1, clients.sdk_upload: 3, clients.sdk_delete: 3, clients.spec_move: 1}
        staging |= {clients.boto3_put: 2, clients.boto3_multipart: 1, clients.sdk_failed_transaction: 1}
        staging |= {self.commit: 3, self.commit_with_date: 1, self.reset: 1}
        staging |= {self.create_branch: 4, self.delete_branch: 1, self.tag: 2, self.empty_the_tree: 0.5}
        committing = {clients.lakectl_local: 2, clients.lakectl_import: 0.3, clients.sdk_import: 1}
        committing |= {clients.sdk_transaction: 2, clients.spec_transaction: 2}
        committing |= {clients.delta_write: 3, clients.delta_maintain: 1}
        committing |= {self.merge: 4, self.squash: 3, self.merge_nothing: 1, self.commit_nothing: 1}
        committing |= {self.revert: 1, self.cherry_pick: 1, self.hard_reset: 0.5, self.run_hooks: 1}
        return staging | committing, committing

    def begin(self, steps):
        kinds = list(self.list_steps()[0])
        self.run(steps, [kinds[(self.seed * KINDS_IN_TURN + turn) % len(kinds)] for turn in range(KINDS_IN_TURN)])

    def run(self, steps, required=()):
        weights, committing = self.list_steps()
        chosen = [*required, *self.random.choices(list(weights), list(weights.values()), k=steps - len(required))]
        self.random.shuffle(chosen)
        for step in chosen:
            branch = self.random.choice(self.branches)
            if step in committing:
                self.settle(branch)
            try:
                step(branch)
            except Exception as error:
                error.add_note(f"in {step.__name__}({branch!r}) of SEED={self.seed}")
                raise
            self.taken[step.__name__] += 1
            self.note_heads()

    def note_heads(self):
        heads = [branch["commit_id"] for branch in self.rest.all("branches")]
        self.commits = list(dict.fromkeys([*self.commits, *heads]))

    def settle(self, branch):
        if self.rest.get(f"branches/{branch}/diff", amount=1)["results"]:
            self.commits.append(self.sdk.branch(branch).commit(self.clients.make_name("settle")).id)

    def commit(self, branch, choices=COMMIT_METADATA):
        self.settle(branch)
        self.clients.sdk_upload(branch)
        metadata = self.random.choice(choices)
        self.commits.append(self.sdk.branch(branch).commit(self.random.choice(MESSAGES), metadata).id)
        if not metadata:
            self.plain_commits.append(self.commits[-1])

    def commit_plainly(self, branch):
        self.commit(branch, [{}])

    def commit_with_date(self, branch):
        """The last date is in milliseconds, by mistake."""
        now = int(time.time())
        date = self.random.choice([0, now - 100 * DAY, now - 40 * DAY, now - 3 * DAY, now + 400 * DAY, now * 1000])
        self.clients.sdk_upload(branch)
        self.lakectl("commit", self.address(branch), "--message", "dated", "--epoch-time-seconds", date)

    def commit_nothing(self, branch):
        self.lakectl("commit", self.address(branch), "--allow-empty-commit", "--allow-empty-message", "--message", "")

    def reset(self, branch):
        self.sdk.branch(branch).reset_changes("common_prefix", self.random.choice(["data/", "files/"]))

    def hard_reset(self, branch):
        self.commit_plainly(branch)
        self.rest.call("PUT", f"branches/{branch}/hard_reset", ref=self.random.choice(self.plain_commits))
        self.clients.tables.pop(branch, None)

    def create_branch(self, source):
        name = self.clients.make_name(self.random.choice(BRANCH_NAMES))
        self.sdk.branch(name).create(source, hidden=self.random.random() < 0.15)
        self.branches.append(name)
        return name

    def delete_branch(self, source):
        """Leaves commits and uploads that no ref reaches."""
        branch = self.random.choice([*self.branches[1:], self.create_branch(source)])
        self.commit(branch)
        self.clients.sdk_upload(branch)
        self.sdk.branch(branch).delete()
        self.branches.remove(branch)

    def empty_the_tree(self, source):
        """lakeFS then writes a tree without ranges. This branch has deleted the tables, so it is never merged."""
        branch = self.sdk.branch(self.clients.make_name("emptied")).create(source)
        self.clients.upload(branch)
        branch.commit("One more")
        branch.delete_objects(self.clients.list_paths(branch.id))
        branch.commit("Delete all")

    def tag(self, _):
        tag = self.sdk.tag(self.clients.make_name(self.random.choice(TAG_NAMES)))
        tag.create(self.random.choice(self.commits))
        if self.random.random() < 0.2:
            tag.delete()

    def merge(self, branch, *options):
        others = [other for other in self.branches if other != branch]
        source = self.random.choice(others) if others else self.create_branch(branch)
        self.commit(source)
        strategy = self.random.choice(["source-wins", "dest-wins"])
        self.lakectl("merge", self.address(source), self.address(branch), "--strategy", strategy, "--force", *options)

    def squash(self, branch):
        self.merge(branch, "--squash")

    def merge_nothing(self, branch):
        """Both parents of this merge are the same commit."""
        self.sdk.ref(self.rest.head(branch)).merge_into(branch, allow_empty=True)

    def revert(self, branch):
        self.commit_plainly(branch)
        self.apply_plain_commit("branch", "revert", "--yes", "--allow-empty-commit", self.address(branch), "{}")

    def cherry_pick(self, branch):
        self.commit_plainly(self.create_branch(branch))
        self.apply_plain_commit("cherry-pick", self.address("{}"), self.address(branch))

    def apply_plain_commit(self, *arguments):
        """Tries any plain commit, and after a conflict the last one, which has none."""
        commit = self.random.choice(self.plain_commits)
        ended = self.clients.try_lakectl(*(argument.format(commit) for argument in arguments))
        if ended.code != 0:
            assert "conflict" in ended.said.lower() or "no changes" in ended.said, ended.said
            self.lakectl(*(argument.format(self.plain_commits[-1]) for argument in arguments))

    def run_hooks(self, branch):
        """A refused merge leaves a commit that no ref reaches, and a refused commit leaves sealed changes."""
        for name, (events, script) in HOOKS.items():
            hooks = [{"id": name, "type": "lua", "properties": {"script": script}}]
            action = {"name": self.clients.make_name(name), "on": dict.fromkeys(events), "hooks": hooks}
            self.sdk.branch(branch).object(f"_lakefs_actions/{name}.yaml").upload(json.dumps(action))
        tag = self.clients.make_name("release")
        self.lakectl("commit", self.address(branch), "--message", "Add hooks", "--meta", f"release={tag}")
        wait_until("the hook has made its tag", lambda: self.rest.send("GET", f"tags/{tag}").ok)
        side = self.create_branch(branch)
        self.commit(side)
        refused = self.clients.try_lakectl("merge", self.address(side), self.address(branch), "--meta", "refuse=yes")
        assert "412" in refused.said, refused.said
        self.clients.sdk_upload(side)
        assert self.rest.try_commit(side, refuse="yes").status_code == 412
