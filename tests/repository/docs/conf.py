"""Sphinx settings for the manual. Its pages are plain GitHub Markdown, so the navigation comes from their lists."""

import re

from docutils import nodes
from sphinx.application import Sphinx
from sphinx.util import logging

INTERNALS = "docs/internals/README"
FORMATS = "docs/internals/formats/README"
LISTED_PAGE = re.compile(r"^[*|] \[(.+?)\]\((.+?)\.md\)", re.MULTILINE)

project = "Braid"
extensions = ["myst_parser"]
root_doc = "docs/README"
include_patterns = ["*.md", "docs/**", "helm/*/README.md", "tests/README.md"]
exclude_patterns = [".git", "target", "**/target", "**/node_modules"]
myst_heading_anchors = 4
highlight_language = "text"
smartquotes = False

html_theme = "furo"
html_title = "Braid manual"
html_static_path = ["site.css"]
html_css_files = ["site.css"]
html_extra_path = ["index.html"]
html_copy_source = False
html_show_copyright = False
html_use_index = False


def toctree(text: str, caption: str = "") -> str:
    """Returns a sidebar section with the pages that begin the list items or table rows of `text`."""
    options = ":hidden:\n" + (f":caption: {caption}\n" if caption else "")
    entries = "".join(f"{title} <{page}>\n" for title, page in LISTED_PAGE.findall(text))
    return f"\n```{{toctree}}\n{options}\n{entries}```\n"


def add_navigation(_app: Sphinx, page: str, source: list[str]) -> None:
    if page == root_doc:
        sections = source[0].split("\n## ")[1:]
        source[0] += "".join(toctree(section, caption=section.splitlines()[0]) for section in sections)
    elif page == INTERNALS:
        # As an orphan, it keeps the pages that it lists out of the users' sidebar.
        source[0] = "---\norphan: true\n---\n" + source[0] + toctree(source[0])
    elif page == FORMATS:
        source[0] += toctree(source[0])
    elif page in {"README", "tests/README"}:
        source[0] = "---\norphan: true\nno-search: true\n---\n" + source[0]


def refuse_remote_images(_app: Sphinx, document: nodes.document) -> None:
    for image in document.findall(nodes.image):
        if "//" in image["uri"]:
            logging.getLogger(__name__).warning("the site must load nothing from other hosts", location=image)


def setup(app: Sphinx) -> None:
    app.connect("source-read", add_navigation)
    app.connect("doctree-read", refuse_remote_images)
