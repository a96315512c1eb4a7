"""The manual's table of differences from lakeFS: the text of each area."""

import re
from pathlib import Path

PAGE = Path(__file__).parents[3] / "docs/reference/lakefs-api.md"
SECTION = PAGE.read_text().split("## Differences from lakeFS")[1]
DIFFERENCES = dict(re.findall(r"^\| (.+?) \| (.+) \|$", SECTION, re.MULTILINE)[1:])
