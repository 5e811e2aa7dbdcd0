"""procedure_help.py OUT FILE...: writes the examples and keys in the help.ini files and the manual as C++ to OUT.

A section of a help.ini describes the procedure that its title names, with these entries:

  procedures = a.{b,c}.* !a.b.x   The section describes these procedures instead, and its title is a heading.
  example = CALL ...              tests/procedures/test_procedure_help.py runs the examples in the file's order.
  given = ...; ...                That test runs these statements first. Their columns become parameters.
  error = WORDS                   The procedure always fails. That test expects these words in the error.
  ARGUMENT.KEY = DEFAULT | TEXT   A key of a map. Without ARGUMENT, the map is the procedure's last one. The KEY `*` stands
                                  for keys that the caller chooses. `DEFAULT |` is optional, and may be `required |`.

A procedure has the keys of all sections that describe it.

In a page of the guide (docs/cypher), a section that begins with `<!-- help: NAME, NAME -->` describes those clauses by
its first example, the paragraph after that example and its output, and its line "Syntax: `...`". Lists of entries show
the paragraph's first sentence that has the name. docs/reference/commands.md describes the administration commands in the
same way. In the guide's table with the heading "SQL's word", each word in backticks in the first column is an entry. The
example of a function is the guide's shortest reading statement that calls the function.

OUT is written only if its content changes, so that other changes of these pages compile nothing.
"""

import configparser
import json
import re
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path

CLAUSE = re.compile(
    r"<!-- help: (.*?) -->\n```cypher\n(.*?)\n```\n(?:```text\n.*?```\n)?\n(.*?)\n\n.*?Syntax: `(.*?)`", re.DOTALL
)
WRITES = re.compile(r"\b(CREATE|MERGE|SET|REMOVE|DELETE)\b")


def read_sections(file: Path) -> dict[str, dict[str, str]]:
    parser = configparser.ConfigParser(delimiters=["="], interpolation=None)
    parser.optionxform = str  # type: ignore[assignment, method-assign]  # the documented way to keep the case of keys
    parser.read_string(file.read_text(encoding="utf-8"), str(file))
    return {title: dict(parser[title]) for title in parser.sections()}


def expand_braces(pattern: str) -> list[str]:
    found = re.fullmatch(r"(.*?)\{(.*?)\}(.*)", pattern)
    if not found:
        return [pattern]
    return [whole for choice in found[2].split(",") for whole in expand_braces(found[1] + choice + found[3])]


def patterns_of(title: str, section: dict[str, str]) -> list[str]:
    return [pattern for word in section.get("procedures", title).split() for pattern in expand_braces(word)]


def literals(*texts: str) -> str:
    return ", ".join(f"{json.dumps(text)}sv" for text in texts)


def initializer(title: str, section: dict[str, str]) -> str:
    keys = []
    for entry, text in section.items():
        if "." in entry:
            default, _, meaning = " ".join(text.split()).rpartition(" | ")
            keys.append("{" + literals(*entry.split(".", 1), default, meaning) + "}")
        elif entry not in ("procedures", "example", "given", "error"):
            sys.exit(f"[{title}] has the unknown entry '{entry}'. Write a key of a map as '.{entry}'.")
    patterns = ", ".join(map(json.dumps, patterns_of(title, section)))
    return f"    {{{literals(title, section.get('example', ''))}, {{{patterns}}}, {{{', '.join(keys)}}}}},\n"


def without_links(markdown: str) -> str:
    return re.sub(r"\[([^]]*)\]\(.*?\)", r"\1", " ".join(markdown.split()))


def reference_to(page: Path, title: str) -> str:
    """The shell and the browser page turn the path into a link."""
    anchor = re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-")
    return f"See docs/{page.parent.name}/{page.name}#{anchor}"


def summary_of(name: str, names: list[str], text: str) -> str:
    sentences = re.split(r"(?<=\.) ", text)
    naming = [sentence for sentence in sentences if re.search(rf"\b{name}\b", sentence)]
    if not naming and len(names) > 1:
        sys.exit(f"The help for {', '.join(names)} needs a sentence about {name}.")
    return (naming or sentences)[0]


def clause_rows(page: Path) -> Iterator[str]:
    kind = "clause" if page.parent.name == "cypher" else "command"
    for section in page.read_text(encoding="utf-8").split("\n## "):
        title = section.partition("\n")[0]
        if "| SQL's word |" in section:
            yield from sql_rows(section, reference_to(page, title))
        if "<!-- help:" not in section:
            continue
        if not (found := CLAUSE.search(section)):
            sys.exit(f"{page}: '{title}' needs an example, a paragraph and a syntax line.")
        names, example, text, syntax = found[1].split(", "), found[2], without_links(found[3]), found[4]
        for name in names:
            description = f"{text} {reference_to(page, title)}"
            yield f"    {{{literals(kind, name, syntax, summary_of(name, names, text), description, example)}}},\n"


def sql_phrases(text: str) -> Iterator[tuple[str, str]]:
    table = text.partition("| SQL's word |")[2].partition("\n\n")[0]
    for words, cypher in re.findall(r"^\| (`.*?) \| (.*) \|$", table, re.MULTILINE):
        for word in re.findall(r"`(.*?)`", words):
            yield word, without_links(cypher)


def sql_rows(section: str, reference: str) -> Iterator[str]:
    for word, text in sql_phrases(section):
        yield f"    {{{literals('sql', word, f'{word} (SQL)', text, f'{text} {reference}', '')}}},\n"


def function_rows(pages: list[Path]) -> Iterator[str]:
    blocks = [block for page in pages for block in re.findall(r"```cypher\n([^`]*)", page.read_text(encoding="utf-8"))]
    statements = [text for block in blocks for text in block.split(";\n") if not WRITES.search(text)]
    longest_first = sorted(statements, key=len, reverse=True)
    examples = {name: text for text in longest_first for name in re.findall(r"([\w.]+)\(", text)}
    return (f"    {{{literals(*example)}}},\n" for example in examples.items())


def definition(element: str, function: str, rows: Iterable[str]) -> str:
    return (
        f"\nstd::span<const graft::cypher::{element}> graft::cypher::{function}() {{\n"
        f"  static constexpr {element} rows[] = {{\n{''.join(rows)}  }};\n  return rows;\n}}\n"
    )


def source(files: list[Path]) -> str:
    pages = [file for file in files if file.suffix == ".md"]
    guide = [page for page in pages if page.parent.name == "cypher"]
    contents = (guide[0].parent / "README.md").read_text(encoding="utf-8")
    guide.sort(key=lambda page: contents.rfind(f"({page.name})"))  # the clauses are listed in the guide's order
    pages = guide + [page for page in pages if page not in guide]
    sections = [each for file in files if file.suffix == ".ini" for each in read_sections(file).items()]
    phrases = [phrase for page in guide for phrase in sql_phrases(page.read_text(encoding="utf-8"))]
    return (
        '// Made by cmake/procedure_help.py.\n#include "cypher/parser/syntax_hints.h"\n'
        '#include "libraries/help_sections.h"\n\nusing namespace std::literals;\n'
        + definition("HelpSection", "help_sections", (initializer(*section) for section in sections))
        + definition("ClauseHelp", "clause_helps", (row for page in pages for row in clause_rows(page)))
        + definition("FunctionExample", "function_examples", function_rows(guide))
        + definition("SqlPhrase", "sql_phrases", (f"    {{{literals(*phrase)}}},\n" for phrase in phrases))
    )


if __name__ == "__main__":
    out, text = Path(sys.argv[1]), source([Path(file) for file in sys.argv[2:]])
    if not out.exists() or out.read_text() != text:
        out.write_text(text)
