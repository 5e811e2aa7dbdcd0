"""Sphinx's configuration for `make docs`.

The source folder is the whole repository, so that the manual's links to the changelog, the examples and other files
work in the site too. The navigation is derived from the lists in docs/README.md, so the pages stay plain Markdown.
"""

import json
import re
import runpy
from collections.abc import Iterator
from pathlib import Path
from typing import Any

WEB = Path(__file__).parents[2] / "web/src"
# Furo's variables, and the tokens of Graft Browser that give them their values.
TOKENS = {
    "brand-primary": "accent",
    "brand-content": "accent",
    "brand-visited": "accent",
    "foreground-primary": "ink",
    "foreground-secondary": "ink-2",
    "background-primary": "surface",
    "background-secondary": "bg",
    "background-hover": "hover",
    "background-border": "line",
}


def colours(theme: str) -> dict[str, str]:
    block = (WEB / "styles/tokens.css").read_text().partition(f"[data-theme='{theme}']")[2].partition("}")[0]
    values = dict(re.findall(r"--([\w-]+): (.*);", block))
    return {f"color-{variable}": values[token] for variable, token in TOKENS.items()}


project = "Graft"
release = runpy.run_path(str(Path(__file__).parents[1] / "version.py"))["read_version"]()
extensions = ["myst_parser"]
root_doc = "docs/README"
include_patterns = ["README.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", "src/replication/commit/README.md"]
include_patterns += [f"{folder}/**.md" for folder in ("docs", "examples", "bench", "tests")]
exclude_patterns = [".*", "**/.*", "build", "cluster", "**/node_modules", "**/target"]

myst_heading_anchors = 6
smartquotes = False  # Readers search for quoted messages and for --flags as they are written.
highlight_language = "none"
suppress_warnings = ["misc.highlighting_failure"]  # Pygments knows only a part of Cypher.

html_theme = "furo"
html_title = f"The Graft {release} manual"
html_css_files = ["tables.css", "copy.css"]
html_js_files = [("copy.js", {"defer": "defer"})]
html_static_path = [*html_css_files, "copy.js", "search.js", "theme.js"]
html_logo = html_favicon = str(WEB / "logo.svg")
html_theme_options = {f"{theme}_css_variables": colours(theme) for theme in ("light", "dark")}
templates_path = ["templates"]
html_copy_source = False
html_show_copyright = False
html_use_index = False


def address_of(page: str) -> str:
    """The folder docs is the site's root, so that the path of a page in a message is also its path on a member."""
    if page == "search":
        return "search.html"
    path = page.removeprefix("docs/") if page.startswith("docs/") else f"project/{page}"
    return re.sub(r"\bREADME$", "index", path) + ".html"


def use_addresses(app: Any) -> None:
    app.builder.get_target_uri = lambda page, typ=None: address_of(page)
    app.builder.get_output_path = lambda page: Path(app.outdir, address_of(page))
    # search.js does not use Sphinx's own index.
    app.builder.index_page = app.builder.dump_search_index = lambda *arguments: None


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
        folder = Path(page).parent.relative_to("docs")
        if Path(app.srcdir, f"{root_doc}.md").read_text().count(f"]({folder}/") == 1:  # The index lists no other page.
            source[0] += toctree(":glob:", ["*"])


def sections(app: Any, page: str) -> Iterator[dict[str, str]]:
    for section in app.env.get_doctree(page).findall(lambda node: node.tagname == "section"):
        title, *parts = (child for child in section.children if child.tagname not in ("section", "raw"))
        parts.sort(key=lambda part: part.tagname == "literal_block")  # Prose makes a better excerpt than code.
        yield {
            "url": f"{address_of(page)}#{section['ids'][0]}",
            "page": app.env.titles[page].astext(),
            "title": title.astext(),
            "text": " ".join(word for part in parts for word in part.astext().split()),
        }


def write_search_files(app: Any, error: Exception | None) -> None:
    if error:
        return
    static, library = Path(app.outdir, "_static"), Path(__file__).with_name("node_modules") / "minisearch"
    found = [section for page in sorted(app.env.found_docs) for section in sections(app, page)]
    (static / "sections.js").write_text(f"globalThis.manualSections = {json.dumps(found)};\n")
    licence, code = ((library / name).read_bytes() for name in ("LICENSE.txt", "dist/umd/index.js"))
    (static / "minisearch.js").write_bytes(b"/*\n" + licence + b"*/\n" + code)


def setup(app: Any) -> None:
    app.connect("builder-inited", use_addresses)
    app.connect("source-read", add_navigation)
    app.connect("build-finished", write_search_files)
