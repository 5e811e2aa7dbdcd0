#!/usr/bin/env python3
"""Measures the page of the newest documents that a user may open, on Graft, PostgreSQL and Neo4j. See bench/README.md."""

import argparse
import functools
import itertools
import random
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import neo4j
import psycopg
from databases import own_server, processor_seconds

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / "tests" / suite) for suite in ("cluster", "tools")]
from postgres import PROGRAMS, running_postgres

PAGE = 50
USERS = {"owner": 0, "ordinary": 1, "guest": 2}
TIMEOUT_SECONDS = 3

ALLOW, DENY = (f"-[:MEMBER*0..]->()-[:{kind}]->()<-[:IN*0..]-(d)" for kind in ("ALLOW", "DENY"))
USER = "(u:User {id: $u})"
RULE = f"EXISTS {{ (u){ALLOW} }} AND NOT EXISTS {{ (u){DENY} }}"
ORDER = f" RETURN d.id ORDER BY d.at DESC, d.id DESC LIMIT {PAGE}"
CYPHER = {
    "as written": f"MATCH {USER} MATCH (d:Doc) WHERE d.at < $at AND {RULE}",
    "along the index": f"MATCH {USER} WITH u LIMIT 1 MATCH (d:Doc) USING INDEX d:Doc(at, id) "
    f"WHERE d.at < $at AND d.id IS NOT NULL AND {RULE}",
    "from the user": f"MATCH {USER}{ALLOW} WITH DISTINCT u, d WHERE d:Doc AND d.at < $at AND NOT EXISTS {{ (u){DENY} }}",
    "key inside EXISTS": f"MATCH (d:Doc) WHERE d.at < $at AND EXISTS {{ (:User {{id: $u}}){ALLOW} }} "
    f"AND NOT EXISTS {{ (:User {{id: $u}}){DENY} }}",
}
FUNCTION = {"named function": f"MATCH {USER} MATCH (d:Doc) WHERE d.at < $at AND custom.mayOpen(u, d)"}

GROUPS_OF_USER = (
    "WITH RECURSIVE mine(id) AS (SELECT parent FROM member WHERE child = %(u)s "
    "UNION SELECT parent FROM member JOIN mine ON child = mine.id)"
)
SQL_ORDER = f" ORDER BY d.at DESC, d.id DESC LIMIT {PAGE}"
SQL = {
    "along the index": f"{GROUPS_OF_USER} SELECT d.id FROM doc d WHERE d.at < %(at)s AND ("
    "WITH RECURSIVE above(id) AS (SELECT d.folder UNION SELECT parent FROM folder JOIN above USING (id)) "
    "SELECT bool_and(allows) FROM permit WHERE folder IN (TABLE above) AND holder IN (TABLE mine))",
    "from the user": f"{GROUPS_OF_USER}, below(id, allows) AS (SELECT folder, allows FROM permit WHERE holder IN "
    "(TABLE mine) UNION SELECT f.id, allows FROM folder f JOIN below ON parent = below.id) SELECT d.id FROM doc d "
    "WHERE d.at < %(at)s AND folder IN (SELECT id FROM below GROUP BY id HAVING bool_and(allows))",
}


class Archive:
    """Documents in a tree of folders. Nested groups are allowed or denied folders, with all that is below them.

    The owner may open all but one branch, the ordinary user a tenth, and the guest five old documents.
    """

    def __init__(self, documents: int, seed: int) -> None:
        rng = random.Random(seed)
        leaves = range(111, 1111)
        shared = leaves.stop
        self.folders = [(0, None), *((folder, (folder - 1) // 10) for folder in range(1, shared)), (shared, 0)]
        self.documents = [(i, i // 2, shared if i < 5 else rng.choice(leaves)) for i in range(documents)]
        self.users, self.groups = range(2000), range(2000, 2200)
        teams, departments = self.groups[:100], self.groups[100:]
        self.members = [(user, teams[user] if user < 3 else rng.choice(teams[3:])) for user in self.users]
        self.members += zip(teams, departments, strict=True)
        self.permits = [(departments[0], 0, True), (departments[1], 3, True), (departments[2], shared, True)]
        self.permits += [(departments[0], 25, False), (teams[1], 35, False)]
        self.permits += [(group, rng.randrange(1, 111), rng.random() < 0.8) for group in departments[3:] for _ in "abc"]

    def page(self, user: int, before: int) -> list[int]:
        holders = {user}
        for child, parent in self.members:
            if child in holders:
                holders.add(parent)
        verdicts: dict[int | None, set[bool]] = {None: set()}
        for folder, above in self.folders:
            own = {allows for holder, place, allows in self.permits if holder in holders and place == folder}
            verdicts[folder] = verdicts[above] | own
        return [i for i, at, folder in reversed(self.documents) if at < before and verdicts[folder] == {True}][:PAGE]


def load_graph(driver: neo4j.Driver, archive: Archive) -> None:
    def for_each(rows: Any, statement: str) -> None:
        for batch in itertools.batched(rows, 20_000, strict=False):
            driver.execute_query(f"UNWIND $rows AS r {statement}", rows=list(batch))

    for label in ("User", "Group", "Folder"):
        driver.execute_query(f"CREATE CONSTRAINT FOR (n:{label}) REQUIRE n.id IS UNIQUE")
    driver.execute_query("CREATE INDEX FOR (d:Doc) ON (d.at, d.id)")
    for_each(archive.users, "CREATE (:User {id: r})")
    for_each(archive.groups, "CREATE (:Group {id: r})")
    for_each(archive.folders, "CREATE (:Folder {id: r[0]})")
    for_each(archive.folders, "MATCH (f:Folder {id: r[0]}), (p:Folder {id: r[1]}) CREATE (f)-[:IN]->(p)")
    for_each(archive.documents, "MATCH (f:Folder {id: r[2]}) CREATE (:Doc {id: r[0], at: r[1]})-[:IN]->(f)")
    for label in ("User", "Group"):
        for_each(archive.members, f"MATCH (m:{label} {{id: r[0]}}), (g:Group {{id: r[1]}}) CREATE (m)-[:MEMBER]->(g)")
    for kind, allows in (("ALLOW", True), ("DENY", False)):
        permits = [permit for permit in archive.permits if permit[2] == allows]
        for_each(permits, f"MATCH (g:Group {{id: r[0]}}), (f:Folder {{id: r[1]}}) CREATE (g)-[:{kind}]->(f)")
    driver.execute_query("CALL db.awaitIndexes()")


def load_postgres(sql: psycopg.Connection[Any], archive: Archive) -> None:
    tables: dict[str, tuple[str, list[Any]]] = {
        "folder": ("id int PRIMARY KEY, parent int", archive.folders),
        "doc": ("id int PRIMARY KEY, at int, folder int", archive.documents),
        "member": ("child int, parent int", archive.members),
        "permit": ("holder int, folder int, allows bool", archive.permits),
    }
    for name, (columns, rows) in tables.items():
        sql.execute(f"CREATE TABLE {name} ({columns})")
        with sql.cursor().copy(f"COPY {name} FROM STDIN") as copy:
            for row in rows:
                copy.write_row(row)
    for key in (
        "doc (at, id)",
        "doc (folder)",
        "folder (parent)",
        "member (child)",
        "permit (holder)",
        "permit (folder)",
    ):
        sql.execute(f"CREATE INDEX ON {key}")
    sql.execute("VACUUM ANALYZE")
    sql.execute(f"SET statement_timeout = '{TIMEOUT_SECONDS}s'")


def ask_graph(session: neo4j.Session, text: str, parameters: dict[str, int]) -> list[int] | None:
    try:
        return [row[0] for row in session.run(neo4j.Query(text + ORDER, timeout=TIMEOUT_SECONDS), parameters)]
    except neo4j.exceptions.Neo4jError as error:
        if "TimedOut" not in str(error.code):
            raise
        return None


def ask_postgres(sql: psycopg.Connection[Any], text: str, parameters: dict[str, int]) -> list[int] | None:
    try:
        return [row[0] for row in sql.execute(text + SQL_ORDER, parameters, prepare=True)]
    except psycopg.errors.QueryCanceled:
        return None


def milliseconds(pid: int, ask: Callable[[], list[int] | None], expected: list[int], seconds: float) -> str:
    """The least processor time of the calls that fit into the seconds."""
    times: list[float] = []
    end = time.monotonic() + seconds
    while len(times) < 2 or time.monotonic() < end:
        before = processor_seconds(pid)
        given = ask()
        times.append(processor_seconds(pid) - before)
        if given != expected:
            return "timeout" if given is None else "WRONG"
    return f"{min(times) * 1000:.2f}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="lgraph_server")
    parser.add_argument(
        "--neo4j", metavar="URI,PID", help="on this machine, without a login, and with an empty database"
    )
    parser.add_argument("--postgres", type=Path, default=PROGRAMS, help="the folder of PostgreSQL's programs")
    parser.add_argument("--documents", type=int, default=200_000)
    parser.add_argument("--seconds", type=float, default=1, help="for each cell of the table")
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    archive = Archive(options.documents, options.seed)
    lines: list[tuple[str, int, Callable[[dict[str, int]], list[int] | None]]] = []
    with ExitStack() as stack:

        def add_graph(name: str, driver: neo4j.Driver, pid: int, wordings: dict[str, str]) -> None:
            load_graph(driver, archive)
            session = stack.enter_context(driver.session(notifications_min_severity="OFF"))
            lines.extend((f"{name}, {w}", pid, functools.partial(ask_graph, session, t)) for w, t in wordings.items())

        graft, pid = stack.enter_context(own_server(options.program))
        add_graph("Graft", graft, pid, CYPHER | FUNCTION)
        graft.execute_query(
            "CALL apoc.custom.declareFunction('mayOpen(u :: NODE, d :: NODE) :: BOOLEAN', $body)",
            body=f"WITH $u AS u, $d AS d RETURN {RULE}",
        )
        if options.postgres:
            settings = {"shared_buffers": "512MB", "work_mem": "64MB", "random_page_cost": "1.1", "jit": "off"}
            settings["max_parallel_workers_per_gather"] = "0"  # their time would be that of other processes
            postgres = stack.enter_context(running_postgres(options.postgres, "UTF8", **settings))
            sql = stack.enter_context(psycopg.connect(postgres.uri(), autocommit=True))
            load_postgres(sql, archive)
            pid = sql.info.backend_pid
            lines.extend((f"PostgreSQL, {w}", pid, functools.partial(ask_postgres, sql, t)) for w, t in SQL.items())
        if options.neo4j:
            uri, neo4j_pid = options.neo4j.split(",")
            add_graph("Neo4j", stack.enter_context(neo4j.GraphDatabase.driver(uri)), int(neo4j_pid), CYPHER)

        before = options.documents * 9 // 20
        pages = {user: archive.page(user, before) for user in USERS.values()}
        print(f"{'processor time in ms':32}" + "".join(f"{name:>10}" for name in USERS))
        is_right = True
        for name, pid, ask in lines:
            cells = [
                milliseconds(pid, functools.partial(ask, {"u": user, "at": before}), page, options.seconds)
                for user, page in pages.items()
            ]
            print(f"{name:32}" + "".join(f"{cell:>10}" for cell in cells), flush=True)
            is_right &= "WRONG" not in cells
    return 0 if is_right else 1


if __name__ == "__main__":
    sys.exit(main())
