"""The kind of installation that a seed runs on. The periods of the features differ, so that 20 seeds mix them."""

import os
from dataclasses import dataclass


@dataclass(frozen=True)
class Layout:
    # Two nodes share TiKV. Otherwise one has the embedded store.
    has_tikv: bool
    # The nodes serve only gRPC, beside a gateway, two workers and a coordinator.
    has_workers: bool
    has_spread_keys: bool = False
    # A dozen objects make a tree of several levels.
    has_pages: bool = False
    # The value of --durability, or None without S3 Express.
    durability: str | None = None
    has_wrong_clocks: bool = False
    # A real store in place of the local S3. Its clock cannot be moved, so no days pass.
    store: str | None = None

    @staticmethod
    def of(seed):
        store = os.environ.get("STORE")
        return Layout(
            has_tikv=seed % 2 == 0,
            # These seeds take longer, so those of the gate are not among them.
            has_workers=seed % 8 in (4, 6),
            has_spread_keys=seed % 6 == 4 and not os.environ.get("KV_OPTIONS"),
            has_pages=seed % 4 in (1, 2) and not store,
            durability=None if store else (None, "express", "durable")[seed % 3],
            has_wrong_clocks=seed % 7 != 0 and not store,
            store=store,
        )

    def __str__(self):
        features = {
            "TiKV": self.has_tikv,
            "embedded": not self.has_tikv,
            "workers": self.has_workers,
            "spread keys": self.has_spread_keys,
            "pages": self.has_pages,
            f"Express with --durability {self.durability}": self.durability,
            "wrong clocks": self.has_wrong_clocks,
            self.store: self.store,
        }
        return ", ".join(name for name, is_on in features.items() if is_on)
