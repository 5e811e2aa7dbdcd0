"""The users' pages stay short. A condition that few users meet belongs in docs/reference/details."""

from pathlib import Path

DOCS = Path(__file__).resolve().parents[2] / "docs"
UNLIMITED = {"cypher", "reference", "internals"}
MOST_WORDS = 40_000


def test_the_users_pages_are_short():
    pages = [page for page in DOCS.rglob("*.md") if page.relative_to(DOCS).parts[0] not in UNLIMITED]
    words = sum(len(page.read_text().split()) for page in pages)
    assert 0 < words <= MOST_WORDS
