"""Sphinx's configuration for `make docs`.

The source folder is the whole repository, so that the manual's links to the changelog, the examples and other files
work in the site too. The navigation is derived from the lists in docs/README.md, so the pages stay plain Markdown.
"""

import re
import runpy
from pathlib import Path
from typing import Any

project = "Graft"
release = runpy.run_path(str(Path(__file__).parents[1] / "version.py"))["read_version"]()
extensions = ["myst_parser"]
root_doc = "docs/README"
include_patterns = ["README.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md"]
include_patterns += [f"{folder}/**.md" for folder in ("docs", "examples", "bench", "tests")]
exclude_patterns = [".*", "**/.*", "build", "cluster", "**/node_modules", "**/target"]

myst_heading_anchors = 6
smartquotes = False  # Readers search for quoted messages and for --flags as they are written.
highlight_language = "none"
suppress_warnings = ["misc.highlighting_failure"]  # Pygments knows only a part of Cypher.

html_theme = "furo"
html_title = f"The Graft {release} manual"
html_extra_path = ["index.html"]
html_static_path = html_css_files = ["tables.css"]
html_search_scorer = str(Path(__file__).with_name("scorer.js"))
html_show_search_summary = False  # A browser cannot fetch the excerpts from file:// addresses.
html_copy_source = False
html_show_copyright = False
html_use_index = False


def toctree(option: str, entries: list[str]) -> str:
    return "\n".join(["", "```{toctree}", ":hidden:", option, "", *entries, "```", ""])


def add_navigation(app: Any, page: str, source: list[str]) -> None:
    if page == root_doc:
        for section in source[0].split("\n## ")[1:]:
            links = re.findall(r"^- \[(.*?)\]\((.*?)\.md\)", section, re.MULTILINE)
            source[0] += toctree(f":caption: {section.splitlines()[0]}", [f"{text} <{to}>" for text, to in links])
    elif not page.startswith("docs/"):
        app.env.metadata[page]["orphan"] = True  # Only the manual's own pages have to be in the navigation.
    elif page.endswith("/README") and len(list(Path(app.srcdir, page).parent.glob("*.md"))) > 1:
        source[0] += toctree(":glob:", ["*"])


def setup(app: Any) -> None:
    app.connect("source-read", add_navigation)
