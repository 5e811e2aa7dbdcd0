"""The site of `make docs` has navigation and search, needs no network, and has no dead link."""

import re
import shutil
import subprocess
from html import escape
from pathlib import Path
from urllib.parse import quote, unquote, urlsplit

import pytest

ROOT = Path(__file__).resolve().parents[2]
SAMPLE = {
    "README.md": "# Manual\n\n## Start\n\n- [Guide](start/guide.md)\n- [Library](library/README.md)\n",
    "start/guide.md": "# Guide\n\nSee the [news](../../CHANGELOG.md#graft-10s-news) and [rules](../../rules.yml).\n",
    "library/README.md": "# Library\n",
    "library/calls.md": "# Calls\n\nA quorum.\n",
    "library/small.md": "# How do I do it\n\nWhy I do an install.\n",
    "../CHANGELOG.md": "# Changelog\n\n## Graft 1.0's news\n",
    "../rules.yml": "groups: []\n",
}


def write_manual(source: Path, pages: dict[str, str]) -> Path:
    for name, text in pages.items():
        path = source / "docs" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    return source


def build(source: Path, site: Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([ROOT / "scripts/docs/build", source, site], capture_output=True, text=True, check=False)


def check_site(source: Path, site: Path) -> None:
    done = build(source, site)
    assert done.returncode == 0, done.stderr
    pages = {path.resolve(): path.read_text() for path in site.rglob("*.html")}
    for path, html in pages.items():
        assert "<script>" not in html, f"{path} has an inline script, which a member's policy forbids"
        for tag, address in set(re.findall(r'<(\w+) [^>]*?\b(?:href|src)="([^"]*)"', html)):
            url = urlsplit(address)
            if url.netloc:
                assert tag == "a", f"{path} loads {address} from the network"
                continue
            target = (path.parent / unquote(url.path)).resolve() if url.path else path
            assert target.is_file(), f"{path}: {address}"
            assert not url.fragment or f'id="{url.fragment}"' in pages[target], f"{path}: {address}"
    navigation = (site / "search.html").read_text()
    for page in (source / "docs").rglob("*.md"):
        address = str(page.relative_to(source / "docs").with_suffix(".html")).replace("README", "index")
        assert f'href="{address}"' in navigation


def render(site: Path, page: str) -> str:
    """The page's HTML after its scripts have run."""
    browser = next(filter(shutil.which, ("chromium", "chromium-browser", "google-chrome")), None)
    if browser is None:
        pytest.skip("the site's scripts were not tried, because Chromium is not installed")
    options = ["--headless", "--no-sandbox", "--disable-background-networking", f"--user-data-dir={site}/profile"]
    command = [browser, *options, "--dump-dom", f"{site.as_uri()}/{page}"]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def best_match(site: Path, query: str) -> tuple[str, str]:
    """The address and the excerpt."""
    html = render(site, f"search.html?q={quote(query)}")
    return re.findall(r'<dt><a href="(.*?)".*?<dd>(.*?)</dd>', html)[0]


def test_the_button_copies_whole_commands_of_one_machine(tmp_path: Path) -> None:
    commands = ["cat <<'EOF'\none\n$ two\nEOF", "ls \\\n  -l", "true"]
    session = f"$ {commands[0]}\n# output\nnode1$ {commands[1]}\nnode1$ {commands[2]}\nmore output"
    (tmp_path / "page.html").write_text(
        f'<div class="highlight-console"><div class="highlight"><pre>{escape(session)}</pre></div></div>'
        f'<script src="{ROOT.as_uri()}/scripts/docs/copy.js"></script>'
        "<script>const parts = partsToCopy(document.querySelector('.highlight'));"
        "document.body.textContent = parts.map(({ machine, text }) => `${machine}: ${text}`).join(' | ')</script>"
    )
    copied = f": {commands[0]} | node1: {commands[1]}\n{commands[2]}"
    assert f"<body>{escape(copied, quote=False)}</body>" in render(tmp_path, "page.html")


def test_a_small_manual(tmp_path: Path) -> None:
    check_site(write_manual(tmp_path / "source", SAMPLE), tmp_path / "site")
    address, excerpt = best_match(tmp_path / "site", "quorum")
    assert address == "library/calls.html#calls" and excerpt == "A <mark>quorum</mark>."
    assert best_match(tmp_path / "site", "why do I need a quorum")[0] == address


def test_dead_links_and_unlisted_pages_fail_the_build(tmp_path: Path) -> None:
    faults = {"start/unlisted.md": "# Unlisted\n\n[a](gone.md) [b](guide.md#nowhere) [c](../../gone.yml)\n"}
    done = build(write_manual(tmp_path / "source", SAMPLE | faults), tmp_path / "site")
    assert done.returncode != 0
    for complaint in ("gone.md", "nowhere", "gone.yml", "toc.not_included"):
        assert complaint in done.stderr


@pytest.mark.slow
def test_the_whole_manual(tmp_path: Path) -> None:
    check_site(ROOT, tmp_path)
    for query, section in {
        "create index": "cypher/indexes.html#create-an-index",
        "how do I create an index": "cypher/indexes.html#create-an-index",
        "disk full": "operate/memory-and-disks.html#a-full-disk",
        "forgot password": "secure/users.html#reset-a-lost-password",
        "pagination": "cypher/reading.html#paging-pagination",
        "read only user": "cypher/recipes.html#create-a-read-only-user",
        "delete all data": "cypher/recipes.html#delete-all-data",
        "rename property": "cypher/recipes.html#rename-a-property",
        "kill query": "cypher/recipes.html#stop-or-kill-a-running-query",
        "case insensitive": "cypher/recipes.html#case-insensitive-search",
        "auto increment": "cypher/recipes.html#auto-increment-ids",
        "kafka mirror": "develop/spark-kafka.html#mirror-a-database-through-kafka",
    }.items():
        assert best_match(tmp_path, query)[0].endswith(section)
