"""Calls of the REST protocol on ten tables: all of a small catalog, and ten from all over a large one.

Variables:
    TABLES  in the large catalog: 100000
    CALLS   of each kind in each catalog: 300
"""

import uuid
from concurrent.futures import ThreadPoolExecutor

from harness import figure, setting
from lakes import Lake
from turns import compare, seconds

FEW = 10
BATCH = 100
SCHEMA = {"type": "struct", "schema-id": 0, "fields": [{"id": 1, "name": "n", "type": "long", "required": False}]}


def creation(number: int) -> dict[str, object]:
    return {
        "identifier": {"namespace": ["db"], "name": f"t{number}"},
        "requirements": [{"type": "assert-create"}],
        "updates": [
            {"action": "assign-uuid", "uuid": str(uuid.uuid4())},
            {"action": "add-schema", "schema": SCHEMA},
            {"action": "set-current-schema", "schema-id": -1},
            {"action": "add-spec", "spec": {"spec-id": 0, "fields": []}},
            {"action": "set-default-spec", "spec-id": -1},
            {"action": "add-sort-order", "sort-order": {"order-id": 0, "fields": []}},
            {"action": "set-default-sort-order", "sort-order-id": -1},
        ],
    }


def fill(lake: Lake, tables: int) -> None:
    def create(first: int) -> None:
        changes = [creation(number) for number in range(first, min(first + BATCH, tables))]
        lake.iceberg("POST", "main", "transactions/commit", {"table-changes": changes})

    lake.iceberg("POST", "main", "namespaces", {"namespace": ["db"]})
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(create, range(0, tables, BATCH)))
    lake.commit("main")


def measure(server: Lake) -> None:
    tables = {"small": FEW, "large": int(setting("TABLES", 100_000))}
    lakes = {size: server.create_repository(size) for size in tables}
    fill(lakes["small"], FEW)
    figure("tables.catalog.create", tables["large"] / seconds(fill, lakes["large"], tables["large"]), "tables/s")

    def path(size: str, turn: int) -> str:
        return f"namespaces/db/tables/t{turn % FEW * tables[size] // FEW}"

    def load(size: str, turn: int) -> float:
        return seconds(lakes[size].iceberg, "GET", "main", path(size, turn))

    def commit(size: str, turn: int) -> float:
        change = {"requirements": [], "updates": [{"action": "set-properties", "updates": {"turn": str(turn)}}]}
        return seconds(lakes[size].iceberg, "POST", "main", path(size, turn), change)

    calls = int(setting("CALLS", 300))
    compare("tables.catalog.load", load, calls)
    compare("tables.catalog.commit", commit, calls)
