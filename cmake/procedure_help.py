"""procedure_help.py OUT FILE...: writes the examples and keys in the help.ini files as C++ to OUT.

A section of such a file describes the procedure that its title names, with these entries:

  procedures = a.{b,c}.* !a.b.x   The section describes these procedures instead, and its title is a heading.
  example = CALL ...              tests/drivers/test_procedure_help.py runs the examples in the file's order.
  given = ...; ...                That test runs these statements first. Their columns become parameters.
  ARGUMENT.KEY = DEFAULT | TEXT   A key of a map. Without ARGUMENT, the map is the procedure's last one. The KEY `*` stands
                                  for keys that the caller chooses. `DEFAULT |` is optional, and may be `required |`.

A procedure has the keys of all sections that describe it.
"""

import configparser
import json
import re
import sys
from pathlib import Path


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
    return ", ".join(json.dumps(text) for text in texts)


def initializer(title: str, section: dict[str, str]) -> str:
    keys = []
    for entry, text in section.items():
        if "." in entry:
            default, _, meaning = " ".join(text.split()).rpartition(" | ")
            keys.append("{" + literals(*entry.split(".", 1), default, meaning) + "}")
        elif entry not in ("procedures", "example", "given"):
            sys.exit(f"[{title}] has the unknown entry '{entry}'. Write a key of a map as '.{entry}'.")
    patterns = literals(*patterns_of(title, section))
    return f"    {{{literals(title, section.get('example', ''))}, {{{patterns}}}, {{{', '.join(keys)}}}}},\n"


if __name__ == "__main__":
    rows = [initializer(*section) for file in sys.argv[2:] for section in read_sections(Path(file)).items()]
    Path(sys.argv[1]).write_text(
        '// Made by cmake/procedure_help.py.\n#include "libraries/help_sections.h"\n\n'
        "std::span<const graft::cypher::HelpSection> graft::cypher::help_sections() {\n"
        f"  static const HelpSection sections[] = {{\n{''.join(rows)}  }};\n  return sections;\n}}\n"
    )
