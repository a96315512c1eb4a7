"""The kind of installation that a seed runs on. The periods of the features differ, so that 20 seeds mix them."""

import os
from dataclasses import dataclass

from harness.cluster import shared_store


@dataclass(frozen=True)
class Layout:
    # Two nodes share TiKV, or PostgreSQL. With neither, one has the embedded store.
    has_tikv: bool
    # The nodes serve only gRPC, beside a gateway, two workers and a coordinator.
    has_workers: bool
    has_postgres: bool = False
    has_spread_keys: bool = False
    # A dozen objects make a tree of several levels.
    has_pages: bool = False
    # The value of --durability, or None without S3 Express.
    durability: str | None = None
    has_wrong_clocks: bool = False
    # A real store in place of the local S3. Its clock cannot be moved, so no days pass.
    store: str | None = None

    @property
    def is_shared(self):
        return self.has_tikv or self.has_postgres

    @property
    def is_on_azure(self):
        return self.store == "azurite"

    @staticmethod
    def all_of(seed):
        """An even seed runs once on each shared store, unless a variable is meant for one of them."""
        if seed % 2:
            return [Layout.of(seed, None)]
        if any(map(os.environ.get, ("KV", "KV_OPTIONS", "PD"))):
            return [Layout.of(seed, shared_store())]
        return [Layout.of(seed, kv) for kv in ("tikv", "postgres")]

    @staticmethod
    def of(seed, kv):
        store = os.environ.get("STORE")
        return Layout(
            has_tikv=kv == "tikv",
            has_postgres=kv == "postgres",
            # These seeds take longer, so those of the gate are not among them.
            has_workers=seed % 8 in (4, 6),
            has_spread_keys=kv == "tikv" and seed % 6 == 4 and not os.environ.get("KV_OPTIONS"),
            has_pages=seed % 4 in (1, 2) and not store,
            durability=None if store else (None, "express", "durable")[seed % 3],
            has_wrong_clocks=seed % 7 != 0 and not store,
            store=store,
        )

    def __str__(self):
        features = {
            "TiKV": self.has_tikv,
            "PostgreSQL": self.has_postgres,
            "embedded": not self.is_shared,
            "workers": self.has_workers,
            "spread keys": self.has_spread_keys,
            "pages": self.has_pages,
            f"Express with --durability {self.durability}": self.durability,
            "wrong clocks": self.has_wrong_clocks,
            self.store: self.store,
        }
        return ", ".join(name for name, is_on in features.items() if is_on)
