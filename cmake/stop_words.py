"""stop_words.py JAR OUT: writes the implementation of graph/search/stop_words.h from the lists in Lucene 8's jar."""

import json
import re
import sys
import zipfile
import zlib
from pathlib import Path

SNOWBALL = "danish dutch finnish french german hungarian italian norwegian portuguese russian spanish swedish"
FOLDERS = (
    "arabic=ar armenian=hy basque=eu catalan=ca cjk=cjk greek=el hindi=hi indonesian=id irish=ga lithuanian=lt "
    "romanian=ro turkish=tr"
)
# The words that Lucene 9, which Neo4j 5 uses, has added to a list or removed from it.
CHANGED = {"finnish": "tallä tuota tuotä tällä", "french": "as aura auras avions est fût sommes son été étés"}
# Stored indexes depend on the lists, so other lists need a new revision of the analyzers.
CHECKSUM = 84203650


def read_lists(jar: zipfile.ZipFile) -> dict[str, list[str]]:
    files = {name: f"snowball/{name}_stop.txt" for name in SNOWBALL.split()}
    files |= {name: f"{folder}/stopwords.txt" for name, folder in re.findall(r"(\w+)=(\w+)", FOLDERS)}
    lists = {}
    for name, file in files.items():
        text = jar.read(f"org/apache/lucene/analysis/{file}").decode("utf-8-sig")
        lists[name] = sorted(set(re.sub(r"[#|].*", "", text).split()) ^ set(CHANGED.get(name, "").split()))
    return lists


def main() -> None:
    lists = read_lists(zipfile.ZipFile(sys.argv[1]))
    if (found := zlib.crc32(json.dumps(lists).encode())) != CHECKSUM:
        sys.exit(f"{sys.argv[1]} has other stop words (checksum {found}): set GRAFT_LUCENE_JAR to Lucene 8.8's jar")
    lines = [
        '#include "graph/search/stop_words.h"',
        "std::span<const std::string_view> graft::graph::lucene_stop_words(std::string_view analyzer) {",
    ]
    for name, words in lists.items():
        lines.append(f"  static constexpr std::string_view {name}[] = {{{json.dumps(words)[1:-1]}}};")
        lines.append(f'  if (analyzer == "{name}") return {name};')
    Path(sys.argv[2]).write_text("\n".join([*lines, "  return {};", "}", ""]), encoding="utf-8")


if __name__ == "__main__":
    main()
