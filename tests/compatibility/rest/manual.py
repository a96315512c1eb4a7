"""The manual's tables of differences from lakeFS: the text of all rows of each area."""

import re
from pathlib import Path

PAGE = Path(__file__).parents[3] / "docs/reference/lakefs-api.md"
SECTION = PAGE.read_text().split("## Differences from lakeFS")[1]
ROWS = re.findall(r"^\| (?!area \|)(.+?) \| (.+) \|$", SECTION, re.MULTILINE)
DIFFERENCES = {area: " ".join(text for other, text in ROWS if other == area) for area, _ in ROWS}
