"""A person's row in a Delta table, an Iceberg table and a plain file, and the other places to which it can get."""

import json

from ..iceberg import Catalog, LoadedTable
from ..world import World

# Each of these makes the receipt list these kinds of remnants.
REMNANTS = {
    "statistics": {"table_log", "table_statistics"},
    "forgotten branch": {"table_branch"},
    "former path": {"former_path"},
    "unfinished write": {"table_file"},
    "hook": {"check_log"},
}
FILE = "customers/person"
SCHEMA = {"type": "struct", "fields": [{"name": "row", "type": "string", "nullable": True, "metadata": {}}]}
METADATA = {"id": "1", "format": {"provider": "parquet"}, "partitionColumns": [], "schemaString": json.dumps(SCHEMA)}
SCRIPT = f'print(require("lakefs").get_object(action.repository_id, "main", "{FILE}"))'


class People:
    """A repository of its own. Each data file has one row on each line, and `main` always has the rows `others`."""

    def __init__(self, world: World, leaks: list[str]) -> None:
        self.world = world
        self.leaks = leaks
        self.repository = world.new_repository(world.unique("people"))
        self.person, *self.others = (world.random.randbytes(32).hex() for _ in range(3))
        # The addresses that each path has had, and that of the Iceberg file with the person.
        self.addresses: dict[str, list[str]] = {}
        self.iceberg_file = ""
        self._versions = 0

    def call(self, method: str, **fields):
        return self.world.node().call(method, self.repository, **fields)

    def commit(self) -> str:
        return self.call("Commit", branch="main", message="Change").id

    def put(self, path: str, text: str) -> None:
        self.world.node().s3.send("PUT", f"{self.repository}/main/{path}", text.encode())
        address = self.call("StatObject", reference="main", path=path).physical_address
        self.addresses.setdefault(path, []).append(address)

    def load(self) -> str:
        """Returns the commit that has the person everywhere."""
        self.put("readme", "It stays.")
        if "former path" in self.leaks:
            self.put("inbox/person", f"{self.person} before a correction")
            self.commit()
            self.put("inbox/person", self.person)
            self.commit()
            self.call("MoveObject", branch="main", source="inbox/person", destination=FILE)
        else:
            self.put(FILE, self.person)
        if "hook" in self.leaks:
            hook = {"id": "quote", "type": "lua", "properties": {"script": SCRIPT}}
            action = {"name": "audit", "on": {"pre-commit": None}, "hooks": [hook]}
            self.put("_lakefs_actions/a.yaml", json.dumps(action))
        Catalog(self.world.node(), self.repository, "main").create_table()
        start = [{"protocol": {"minReaderVersion": 1, "minWriterVersion": 2}}, {"metaData": METADATA}]
        self.iceberg_file = self._overwrite("first", [self.person, *self.others], start)
        return self.commit()

    def delete_person(self) -> str:
        """Rewrites both tables twice, so that there is history even if a branch needs the first files."""
        self._overwrite("second", [self.person, *reversed(self.others)], [self._removal("first")])
        self.commit()
        self._overwrite("third", self.others, [self._removal("second")])
        if "unfinished write" in self.leaks:
            self.put("t/unfinished", f"{self.person} in a write")
        return self.commit()

    def rows(self, ref: str) -> list[list[str]]:
        """Returns those of both tables."""
        node, files = self.world.node(), set()

        def read(path: str) -> str:
            return node.s3.send("GET", f"{self.repository}/{ref}/t/{path}").body.decode()

        listed = node.s3.send("GET", self.repository.name, prefix=f"{ref}/t/_delta_log/").elements("Key")
        for version in range(len(listed)):
            for action in map(json.loads, read(f"_delta_log/{version:020}.json").splitlines()):
                files |= {action["add"]["path"]} if "add" in action else set()
                files -= {action["remove"]["path"]} if "remove" in action else set()
        tables = [map(read, files), LoadedTable(Catalog(node, self.repository, ref)).scan()]
        return [[row for file in table for row in file.splitlines()] for table in tables]

    def _removal(self, name: str) -> dict:
        return {"remove": {"path": name, "dataChange": True, "deletionTimestamp": 1}}

    def _overwrite(self, name: str, rows: list[str], actions: list[dict]) -> str:
        content = "\n".join(rows)
        bound = rows[0] if "statistics" in self.leaks else None
        self.put(f"t/{name}", content)
        statistics = json.dumps({"numRecords": len(rows), "minValues": {"row": bound}})
        added = {"path": name, "partitionValues": {}, "size": len(content), "modificationTime": 1, "dataChange": True}
        lines = [*actions, {"add": added | {"stats": statistics}}]
        self.put(f"t/_delta_log/{self._versions:020}.json", "\n".join(map(json.dumps, lines)))
        self._versions += 1
        table = LoadedTable(Catalog(self.world.node(), self.repository, "main"))
        return table.write(self.world.random.getrandbits(60), True, content, bound)
