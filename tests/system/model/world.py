"""What a step works with: the product, the model of it, and seeded choices."""

import itertools
import os
import random
import time
from collections import Counter
from contextlib import ExitStack
from functools import partial

from harness import BUCKET, Key
from harness.azurite import ACCOUNT, CONTAINER_URL, Blobs, start_azurite
from harness.clock import MINUTE, Clock
from harness.cluster import S3_LOGIN, with_settings
from harness.connection import S3, Connection
from harness.pd_clock import PdClock
from harness.stores import start_store

from . import trees
from .erased import Erased
from .installation import Installation, poll
from .state import Branch, Repository, State

# There are few paths, so that steps often meet at one.
DIRECTORIES = ["a/", "b/", "c/"]
PATHS = [f"{directory}{name}" for directory in DIRECTORIES for name in ("w", "x", "y", "sub/z")]
SAMPLE_INTERVAL = 5
DELETING_TASKS = ("old_uploads", "events", "packs", "old_versions")


class NotNow(Exception):
    """The step does not apply to the current state, and has changed nothing."""


class World:
    def __init__(self, cluster, seed, registry, layout):
        self.cluster, self.seed, self.registry = cluster, seed, registry
        self.layout = layout
        # Checks draw from a generator of their own, because what they read can depend on timing.
        self.random, self.sampling = random.Random(f"steps {seed}"), random.Random(f"checks {seed}")
        self.state, self.history, self.totals = State(), [], Counter()
        # These describe the bucket, so a restore does not change them.
        self.backups, self.damaged = [], {}
        self.erased = Erased()
        # The names of the repositories that may have changed since the last `settle`.
        self._unsettled = set()
        self._numbers, self._touched = itertools.count(), []

        self.clock = Clock(cluster)
        if self.layout.is_on_azure:
            start_azurite(cluster)
        elif self.layout.store:
            start_store(cluster, self.layout.store)
        else:
            cluster.s3(express=bool(self.layout.durability))
        if self.layout.durability:
            cluster.variables["BRAID_DURABILITY"] = self.layout.durability
        if self.layout.has_pages:
            cluster.variables["BRAID_TEST_TINY_TREES"] = "1"
        key = Key(S3_LOGIN["AWS_ACCESS_KEY_ID"], S3_LOGIN["AWS_SECRET_ACCESS_KEY"])
        connection = Connection(cluster.s3_address)
        self.bucket = Blobs(connection) if self.layout.is_on_azure else S3(connection, key, self.clock.now)
        self.bucket_uri = CONTAINER_URL if self.layout.is_on_azure else f"s3://{BUCKET}"
        self.node_count = 2 if self.layout.is_shared else 1
        if self.layout.has_tikv:
            cluster.tikv("--stores", "1")
        if self.layout.has_postgres:
            cluster.postgres()
        self._kv = cluster.variables.pop("BRAID_KV", None)
        if self.layout.has_spread_keys:
            self._kv = with_settings(self._kv, "spread=on&batch-commands=on")
        self.live = self.new_installation("original")

    def __enter__(self):
        self._stack = ExitStack()
        if self.layout.has_tikv and (pd := os.environ.get("PD")):
            self._stack.enter_context(PdClock(pd, self.clock))
        return self

    def __exit__(self, *_):
        self.live.kill()
        self.bucket.connection.close()
        self._stack.close()

    def start(self):
        self.notify("starting")
        self.start_servers()
        for name in ("sales", "stock"):
            self.create_repository(name)
        self.notify("started")
        self.settle()
        self.check_step()

    def start_servers(self):
        self.live.start(self.node_count, self.layout.has_workers)

    def new_installation(self, purpose):
        return Installation(self.cluster, self.clock, self.unique(purpose), self._kv)

    def new_repository(self, name, namespace=""):
        """Creates a repository that no other step knows."""
        created = self.node().call("CreateRepository", name=name, storage_namespace=namespace)
        repository = Repository(name, created.storage_namespace)
        first = self.node().call("GetCommit", repository, reference="main")
        repository.branches["main"] = Branch("main", repository.add_commit(first.id, [], {}, self.clock.advanced), {})
        return repository

    def create_repository(self, name, namespace=""):
        repository = self.state.repositories[name] = self.new_repository(name, namespace)
        self.notify("repository_created", repository)
        self.touch(repository, repository.branches["main"])

    def store_at(self, url):
        """Returns the variables of a server that reaches the object store at this URL."""
        return {"BRAID_AZURE_ENDPOINT": f"{url}/{ACCOUNT}"} if self.layout.is_on_azure else {"BRAID_S3_ENDPOINT": url}

    def notify(self, event, *arguments):
        for function in self.registry.functions(event):
            function(self, *arguments)

    def note(self, *words):
        """Adds to the current step's line in the history."""
        self.history[-1] += "".join(f" {getattr(word, '__name__', word)}" for word in words)

    # Choices

    def unique(self, prefix):
        return f"{prefix}-{next(self._numbers)}"

    def choose(self, choices):
        """Chooses one and notes it. Raises `NotNow` if there is none."""
        if not (choices := list(choices)):
            raise NotNow
        chosen = self.random.choice(choices)
        self.note(chosen)
        return chosen

    def node(self):
        return self.sampling.choice(self.live.nodes)

    def repositories(self):
        return list(self.state.repositories.values())

    def major_repositories(self):
        return [repository for repository in self.repositories() if not repository.is_minor]

    def open_repositories(self):
        """Returns those whose objects and refs any step may change."""
        return [repository for repository in self.repositories() if not repository.is_reserved]

    def repository(self):
        """Chooses a repository, mostly the same one, so that its history grows long. The step's check covers it."""
        repository = self.choose([self.state.repositories["sales"]] * 2 + self.major_repositories())
        self.touch(repository)
        return repository

    def open_repository(self):
        """The same for a step that changes objects or refs."""
        repository = self.choose([self.state.repositories["sales"]] * 2 + self.open_repositories())
        self.touch(repository)
        return repository

    def branch(self, repository=None):
        """Chooses a repository and a branch. The step's check covers them."""
        repository = repository or self.open_repository()
        branch = self.choose(repository.branches.values())
        self.touch(repository, branch)
        return repository, branch

    # Time

    def pass_time(self, seconds):
        self.settle()
        self.clock.advance(0 if self.layout.store else seconds)
        self.notify("time_passed")

    def set_skews(self, skews):
        """Makes the clocks of machines jump, each to so many seconds ahead."""
        for machine, seconds in skews.items():
            if seconds != self.clock.skew_of(machine):
                self.clock.set_skew_of(machine, seconds)
                self.note(f"{machine}{seconds:+}s")
                self.totals["jumps of clocks"] += 1

    def run_background_tasks(self):
        """Makes all periodic tasks due, and waits until each server has tried those that delete something."""

        def runs(server):
            metrics = server.metrics()
            return [metrics.total("braid_background_runs_total", task=task) for task in DELETING_TASKS]

        def has_run(server):
            nonlocal next_jump
            # A node that has just started may set its timers only after the first jump.
            if time.monotonic() >= next_jump:
                self.clock.advance_timers(13 * MINUTE)
                # Otherwise nodes would conclude that the store's clock stands still.
                self.clock.advance(2)
                next_jump = time.monotonic() + 15
            return all(now > then for now, then in zip(runs(server), before[server], strict=True))

        before, next_jump = {server: runs(server) for server in self.live.schedulers()}, 0
        for server in before:
            poll(f"{server.name} has run its background tasks", partial(has_run, server))
        self.live.reconnect()

    # Checks

    def touch(self, repository, branch=None):
        """Says that the current step may change a repository, or a branch of it."""
        self._unsettled.add(repository.name)
        self._touched.append((repository, branch, dict(branch.tree) if branch else {}))

    def settle(self):
        """Lets followers catch up. The model must have all changes so far."""
        for name in sorted(self._unsettled):
            self.notify("settled", self.state.repositories[name])
        self._unsettled = {repository.name for repository, *_ in self._touched}

    def check_step(self):
        """Checks the branches that the step chose, and now and then any commit."""
        for repository, branch, before in self._touched:
            if repository in self.repositories() and branch in repository.branches.values():
                trees.check_tree(self, self.node(), repository, branch.name, branch.tree, set(before.values()))
        self._touched.clear()
        if len(self.history) % SAMPLE_INTERVAL == 0:
            trees.check_sample(self, self.node(), self.sampling.choice(self.repositories()))
            self.settle()

    def check_repository(self, node, repository):
        trees.check_all(self, node, repository)
        for check in self.registry.functions("invariant"):
            check(self, node, repository)

    def check_everything(self, namespace=""):
        """Checks all repositories, or only what they have in this storage namespace."""
        self.settle()
        for repository in self.repositories():
            if repository.namespace.startswith(namespace):
                self.check_repository(self.node(), repository)
            else:
                trees.check_entries_under(self, self.node(), repository, namespace)
