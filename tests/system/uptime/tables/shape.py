"""What the large tables have in common. They are partitioned by day, and only their first file has data."""

import io

import pyarrow
import pyarrow.parquet
from harness import setting

FILES = int(setting("FILES", 150_000))
# Delta keeps statistics of 32 columns by default.
COLUMNS = [f"column_{number}" for number in range(int(setting("STATISTICS", 32)))]
FILES_A_DAY = 1000
DAYS = range(-(-FILES // FILES_A_DAY))
SCHEMA = pyarrow.schema([(name, pyarrow.int64()) for name in ("day", "key", *COLUMNS)])


def files_of(day):
    """Returns the numbers of a day's files."""
    return range(day * FILES_A_DAY, min(FILES, (day + 1) * FILES_A_DAY))


def file_name(number):
    return f"part-{number:08}-5e3f0c7a-d884-460f-996e-469fbfafd7d6.c000.parquet"


def rows(cell=1_234_567):
    """Returns the two rows of the first file. The second has this value in one column."""
    first = dict.fromkeys(COLUMNS, 1_234_567) | {"day": 0, "key": 1}
    return pyarrow.Table.from_pylist([first, first | {"key": 2, COLUMNS[0]: cell}], SCHEMA)


def parquet(table):
    file = io.BytesIO()
    pyarrow.parquet.write_table(table, file)
    return file.getvalue()
