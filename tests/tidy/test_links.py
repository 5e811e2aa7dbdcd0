"""No link in a document is dead, in the tree or where `make install` puts the documents."""

import os
import pathlib
import re
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]
GENERATED = {"build", "node_modules", "target", "__pycache__"}


def files(root):
    for folder, subfolders, names in os.walk(root):
        subfolders[:] = [
            name
            for name in subfolders
            if name not in GENERATED
            and (name == ".github" or not name.startswith("."))
            and pathlib.Path(folder, name) not in (root / "cluster", root / "web/dist")
        ]
        yield from (pathlib.Path(folder, name) for name in names)


def documents(root):
    return (path for path in files(root) if path.suffix == ".md")


def prose(path):
    return re.sub(r"^```.*?^```", "", path.read_text(), flags=re.MULTILINE | re.DOTALL)


def links(path):
    text = re.sub(r"(?<=\n\n)(?:    .*\n)+|`[^`]*`|\\.", "", prose(path))  # without code and escaped characters
    return [link for link in re.findall(r"\]\(([^)\s]+)\)", text) if not re.match(r"\w+:", link)]


def anchors(path):
    """As GitHub makes them."""
    titles = re.findall(r"^#+ (.*)", prose(path), re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-") for title in titles}


def dead_links(root):
    dead = []
    for path in documents(root):
        for link in links(path):
            file, _, anchor = link.partition("#")
            target = (path.parent / file).resolve() if file else path
            if not target.exists() or not target.is_relative_to(root) or (anchor and anchor not in anchors(target)):
                dead.append(f"{path.relative_to(root)}: {link}")
    return dead


def test_in_the_tree():
    assert not (dead := dead_links(ROOT)), "\n".join(dead)


def test_where_they_are_installed(tmp_path):
    project = f'cmake_minimum_required(VERSION 3.16)\nproject(docs NONE)\ninclude("{ROOT}/cmake/Install.cmake")\n'
    (tmp_path / "CMakeLists.txt").write_text(project)
    for arguments in (["-G", "Ninja", "-B", "out"], ["--install", "out", "--prefix", tmp_path, "--component", "docs"]):
        subprocess.run(["cmake", *arguments], cwd=tmp_path, check=True, stdout=subprocess.DEVNULL)
    installed = (tmp_path / "share/doc/graft").resolve()
    assert (installed / "docs/start/tutorial.md").exists()
    assert not (dead := dead_links(installed)), "\n".join(dead)


def test_each_index_lists_every_page():
    for page in set(documents(ROOT / "docs")) - {ROOT / "docs/README.md"}:
        indexes = (folder / "README.md" for folder in page.parents)
        index = next(path for path in indexes if path.exists() and path != page)
        assert str(page.relative_to(index.parent)) in {link.partition("#")[0] for link in links(index)}, index


def missing_pages(text):
    named = re.findall(r"\b(docs/[\w/-]+\.(?:md|png))(?:#([\w-]+))?", re.sub(r"https?://\S+", "", text))
    return [
        f"{page}#{anchor}".rstrip("#")
        for page, anchor in named
        if not (ROOT / page).exists() or (anchor and anchor not in anchors(ROOT / page))
    ]


def test_messages_alerts_and_comments_name_only_pages_that_exist():
    texts = ((path, path.read_text(errors="replace")) for path in files(ROOT) if path.is_file())
    missing = [f"{path}: {page}" for path, text in texts if "docs/" in text for page in missing_pages(text)]
    assert not missing, "\n".join(missing)


def test_a_missing_page_is_noticed():
    named = ["docs/" + name for name in ("README.md#operate", "README.md#nowhere", "start/nothing.md")]
    assert missing_pages("See {}, {} ({}).".format(*named)) == named[1:]


def test_the_page_of_errors_names_only_codes_that_the_server_has():
    known = "".join(path.read_text() for path in (ROOT / "src/base").glob("error*"))
    codes = re.findall(r"^\| `(\w+\.\w+)`", (ROOT / "docs/reference/errors.md").read_text(), re.MULTILINE)
    assert codes and [code for code in codes if f'.{code}"' not in known] == []


def test_a_dead_link_is_noticed(tmp_path):
    (tmp_path / "a.md").write_text("# At 3 a.m.\n[a](#at-3-am) [b](a.md#noon) [`c`](c.md) `x[0](y)` [d](https://d)\n")
    assert dead_links(tmp_path.resolve()) == ["a.md: a.md#noon", "a.md: c.md"]
