"""Indexes the Python files of a folder, and finds definitions with their callers. Any number of copies may run at once.

python code_index.py index FOLDER
python code_index.py find WORDS
"""

import argparse
import ast
import hashlib
import sys
from pathlib import Path

import graft
import neo4j

SCHEMA = [
    "CREATE CONSTRAINT IF NOT EXISTS FOR (f:File) REQUIRE f.path IS UNIQUE",
    "CREATE CONSTRAINT IF NOT EXISTS FOR (n:Name) REQUIRE n.name IS UNIQUE",
    """CREATE FULLTEXT INDEX definitions IF NOT EXISTS FOR (d:Definition) ON EACH [d.name]
       OPTIONS {indexConfig: {`fulltext.analyzer`: 'code'}}""",
]

# One transaction replaces a file's definitions, so a search never sees half of a file.
REPLACE_FILE = """
MERGE (f:File {path: $path}) SET f.digest = $digest
CALL (f) { MATCH (f)-[:DEFINES]->(old) DETACH DELETE old }
UNWIND $definitions AS definition
CREATE (f)-[:DEFINES]->(d:Definition {name: definition.name, line: definition.line})
FOREACH (called IN definition.calls | MERGE (n:Name {name: called}) CREATE (d)-[:CALLS]->(n))
"""

DELETE_FILES = """
MATCH (f:File) WHERE f.path IN $paths
OPTIONAL MATCH (f)-[:DEFINES]->(d)
DETACH DELETE d, f
"""

FIND = """
CALL db.index.fulltext.queryNodes('definitions', fulltext.plain($words, true), {limit: 10}) YIELD node, score
MATCH (f:File)-[:DEFINES]->(node)
RETURN f.path AS path, node.line AS line, node.name AS name,
       COLLECT { MATCH (:Name {name: node.name})<-[:CALLS]-(c) RETURN DISTINCT c.name ORDER BY c.name } AS callers
ORDER BY score DESC, path, line
"""


def called_names(definition: ast.AST) -> list[str]:
    called = [node.func for node in ast.walk(definition) if isinstance(node, ast.Call)]
    functions = {each.id for each in called if isinstance(each, ast.Name)}
    methods = {each.attr for each in called if isinstance(each, ast.Attribute)}
    return sorted(functions | methods)


def definitions_in(source: bytes) -> list[dict[str, object]]:
    return [
        {"name": node.name, "line": node.lineno, "calls": [] if isinstance(node, ast.ClassDef) else called_names(node)}
        for node in ast.walk(ast.parse(source))
        if isinstance(node, (ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef))
    ]


def index(driver: neo4j.Driver, folder: Path) -> None:
    records = driver.execute_query("MATCH (f:File) RETURN f.path AS path, f.digest AS digest").records
    known = {record["path"]: record["digest"] for record in records if Path(record["path"]).is_relative_to(folder)}
    changed = 0
    for file in sorted(folder.rglob("*.py")):
        try:
            source = file.read_bytes()
            digest = hashlib.sha256(source).hexdigest()
            if known.pop(str(file), None) == digest:
                continue
            definitions = definitions_in(source)
        except (OSError, SyntaxError) as error:
            print(f"{file} is skipped: {error}", file=sys.stderr)
            continue
        driver.execute_query(REPLACE_FILE, path=str(file), digest=digest, definitions=definitions)
        changed += 1
    driver.execute_query(DELETE_FILES, paths=list(known))
    driver.execute_query("MATCH (n:Name) WHERE NOT EXISTS { (n)<-[:CALLS]-() } DELETE n")
    print(f"{changed} indexed, {len(known)} removed")


def find(driver: neo4j.Driver, words: str) -> None:
    for path, line, name, callers in driver.execute_query(FIND, words=words).records:
        print(f"{path}:{line} {name}" + (f", called by {', '.join(callers)}" if callers else ""))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("command", choices=["index", "find"])
    parser.add_argument("argument", metavar="FOLDER|WORDS")
    parser.add_argument("--graph", default=".code-graph", help="the graph's directory")
    arguments = parser.parse_args()
    if arguments.command == "index" and not Path(arguments.argument).is_dir():
        parser.error(f"{arguments.argument} is not a folder")
    with graft.open(arguments.graph) as graph, graph.driver() as driver:
        for statement in SCHEMA:
            driver.execute_query(statement)
        if arguments.command == "index":
            index(driver, Path(arguments.argument).resolve())
        else:
            find(driver, arguments.argument)


if __name__ == "__main__":
    main()
