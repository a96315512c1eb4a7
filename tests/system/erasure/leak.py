"""A small erasure, and the command line."""

import pytest
from harness import Failure
from system.model.erasure.checks import check_reads
from system.model.erasure.job import Erasure
from system.model.families.refs import commit_branch
from system.model.installation import Installation
from system.model.objects import write_file
from system.model.trees import check_all
from system.model.world import World

PATH = "leaked.key"
RECEIPT = "receipt.json"


class Leak:
    """Two committed versions of `PATH` in `sales`."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.sales = world.state.repositories["sales"]
        main = self.sales.branches["main"]
        world.touch(self.sales, main)
        self.files = []
        for _ in range(2):
            self.files.append(write_file(world, self.sales, main, PATH))
            commit_branch(world, self.sales, main)

    def erase(self) -> Erasure:
        """Also saves the receipt as `RECEIPT`."""
        erasure = Erasure(self.world, self.sales, paths=[PATH])
        erasure.run()
        assert erasure.objects() == {("sales", PATH, file.address) for file in self.files}
        (self.world.cluster.folder / RECEIPT).write_text(erasure.signed)
        return erasure

    def run(self, installation: Installation, line: str) -> str:
        return self.world.cluster.command(installation.nodes[-1].server, installation.key, *line.split())

    def refused(self, installation: Installation, line: str, status: int) -> str:
        """Returns what a failing command prints."""
        with pytest.raises(Failure, match=f"` ended with {status}: ") as failure:
            self.run(installation, line)
        return str(failure.value).split("` ended with ", 1)[1]

    def check(self, installation: Installation) -> None:
        """On the last node, the versions are erased and all else reads rightly."""
        check_reads(self.world, installation.nodes[-1], self.sales)
        check_all(self.world, installation.nodes[-1], self.sales)
        assert "was erased on" in self.refused(installation, f"cat braid://sales/main/{PATH}", 1)
