"""read_tables.py OPTIONS ADDRESS...: prints the version and the rows of these Delta tables as JSON.

It is a process of its own so that it signs its requests by the cluster's clock.
"""

import json
import sys

import deltalake

options, *addresses = sys.argv[1:]
found = {}
for address in addresses:
    table = deltalake.DeltaTable(address, storage_options=json.loads(options))
    # After a scan by PyArrow, its threads can keep the process from ending.
    query = deltalake.QueryBuilder().register("orders", table)
    rows = query.execute("select day, n from orders order by day, n").read_all()
    found[address] = [table.version(), list(zip(rows["day"].to_pylist(), rows["n"].to_pylist(), strict=True))]
print(json.dumps(found))
