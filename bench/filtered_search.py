#!/usr/bin/env python3
"""Measures vector searches with filters, on Graft and on PostgreSQL with pgvector. See bench/README.md."""

import argparse
import functools
import statistics
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import psycopg
from pgvector.psycopg import register_vector
from psycopg.types.json import Jsonb
from search_chunks import CHUNKS_OF_DOCUMENT, GROUPS, HITS, Chunks, Graft, Group, running_graft, timed_answers

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tests/tools"))
from postgres import PROGRAMS, running_postgres

# Four ways to name a group's chunks, in Cypher and in SQL. PLACE stands for `even` or `far`.
FILTERS = {
    "property": ("c.PLACE = $group", "PLACE = %(group)s"),
    "tag": ("$group IN c.tags", "tags @> ARRAY[%(group)s::text]"),
    "inner key": ("c.meta.source.PLACE = $group", "meta->'source'->>'PLACE' = %(group)s"),
    "pattern": (
        "EXISTS { (:Team {name: $group})-[:MAY_READ]->(:Document)-[:HAS]->(c) }",
        "document IN (SELECT document FROM may_read JOIN team ON team.id = team WHERE name = %(group)s)",
    ),
}
POSTGRES_SETTINGS = {
    "shared_buffers": "512MB",
    "maintenance_work_mem": "512MB",
    "work_mem": "64MB",
    "random_page_cost": "1.1",
    "jit": "off",
    "autovacuum": "off",
    "max_parallel_workers": "0",  # they would only add processor time, and in other processes
    "max_parallel_workers_per_gather": "0",
    "hnsw.iterative_scan": "relaxed_order",
    "hnsw.max_scan_tuples": "1000000",
    "hnsw.scan_mem_multiplier": "4",
}
USABLE_RECALL, WANTED_RECALL = 0.95, 0.98


@dataclass
class Figure:
    ms: float
    recall: float

    def __str__(self) -> str:
        return f"{self.ms:9.2f} ({self.recall:.2f})"


def tags_and_meta(chunks: Chunks, chunk: int) -> dict[str, Any]:
    groups = chunks.groups(chunk)
    source = {"page": chunk % CHUNKS_OF_DOCUMENT, **groups}
    return {"tags": [f"subject {chunk % 97}", *groups.values()], "meta": {"lang": "en", "source": source}}


def grants(chunks: Chunks) -> list[tuple[str, int]]:
    """Pairs of a team and a document that it may read."""
    return [(str(team), document) for teams in chunks.group_of.values() for document, team in enumerate(teams)]


def load_graft(graft: Graft, chunks: Chunks) -> None:
    graft.run("ALTER DATABASE default SET OPTION nestedProperties 'ON'")
    for key in ("c.even", "c.far", "EACH c.tags", "c.meta.source.even", "c.meta.source.far"):
        graft.run(f"CREATE INDEX FOR (c:Chunk) ON {key}")
    graft.run("CREATE INDEX FOR (d:Document) ON d.id")
    graft.run("CREATE INDEX FOR (t:Team) ON t.name")
    graft.load(chunks, functools.partial(tags_and_meta, chunks))
    graft.run("MATCH (c:Chunk) MERGE (d:Document {id: c.id / $size}) CREATE (d)-[:HAS]->(c)", size=CHUNKS_OF_DOCUMENT)
    graft.run(
        "UNWIND $grants AS grant MATCH (d:Document {id: grant[1]}) "
        "MERGE (t:Team {name: grant[0]}) CREATE (t)-[:MAY_READ]->(d)",
        grants=grants(chunks),
    )


def load_postgres(sql: psycopg.Connection[Any], chunks: Chunks) -> None:
    sql.execute("CREATE EXTENSION vector")
    register_vector(sql)
    sql.execute(
        "CREATE TABLE chunk (id int, document int, even text, far text, tags text[], meta jsonb, "
        f"embedding vector({chunks.dimensions}) STORAGE PLAIN)"
    )
    with sql.cursor().copy("COPY chunk FROM STDIN (FORMAT BINARY)") as copy:
        copy.set_types(["int4", "int4", "text", "text", "text[]", "jsonb", "vector"])
        for i, vector in enumerate(chunks.vectors):
            tags, meta = tags_and_meta(chunks, i).values()
            copy.write_row((i, i // CHUNKS_OF_DOCUMENT, *chunks.groups(i).values(), tags, Jsonb(meta), vector))
    teams, documents = zip(*grants(chunks), strict=True)
    sql.execute("CREATE TABLE team (id serial PRIMARY KEY, name text UNIQUE)")
    sql.execute("INSERT INTO team (name) SELECT unnest(%s::text[])", [sorted(set(teams))])
    sql.execute("CREATE TABLE may_read (team int, document int, PRIMARY KEY (team, document))")
    sql.execute(
        "INSERT INTO may_read SELECT id, document FROM unnest(%s::text[], %s::int[]) g (name, document) "
        "JOIN team USING (name)",
        [list(teams), list(documents)],
    )
    for key in ("document", "even", "far", "(meta->'source'->>'even')", "(meta->'source'->>'far')"):
        sql.execute(f"CREATE INDEX ON chunk ({key})")
    sql.execute("CREATE INDEX ON chunk USING gin (tags)")
    sql.execute("CREATE INDEX ON chunk USING hnsw (embedding vector_ip_ops)")  # the cosine of unit vectors
    sql.execute("VACUUM ANALYZE")


def measure_graft(graft: Graft, chunks: Chunks, predicate: str, group: Group) -> Figure:
    ask = graft.searcher(predicate, group=group.name)
    ms, answers = min(timed_answers(graft.pid, ask) for _ in range(2))
    return Figure(ms, chunks.recall(chunks.members(group), answers))


def measure_postgres(sql: psycopg.Connection[Any], chunks: Chunks, where: str, group: Group) -> tuple[Figure, Figure]:
    """Returns the figures of PostgreSQL's own plan, and of the fastest of six plans that has a usable recall."""

    def measure(order: str, caching: str, budget_ms: float, effort: int = 100, sorts: str = "on") -> Figure:
        sql.execute(
            f"SET hnsw.ef_search = {effort}; SET enable_sort = {sorts}; SET plan_cache_mode = force_{caching}_plan",
            prepare=False,
        )
        # The comment keeps a plan that was cached under other settings from being used.
        text = f"SELECT id FROM chunk WHERE {where} ORDER BY {order} LIMIT {HITS} /* {effort} {sorts} {caching} */"

        def ask(number: int) -> list[int]:
            rows = sql.execute(text, {"question": chunks.questions[number], "group": group.name}, prepare=True)
            return [row[0] for row in rows]

        pid = sql.info.backend_pid
        first = timed_answers(pid, ask, budget_ms)
        ms, answers = min(first, timed_answers(pid, ask, budget_ms)) if first[0] < 2 else first
        return Figure(ms, chunks.recall(chunks.members(group), answers))

    by_index, by_scan = "embedding <#> %(question)b", "(embedding <#> %(question)b) + 0"
    own = measure(by_index, "custom", 400)
    plans = [measure(by_scan, caching, 200) for caching in ("custom", "generic")]
    budget_ms = 20 * min(plan.ms for plan in plans)  # a walk that needs more cannot be the fastest
    plans += [measure(by_index, "generic", budget_ms, effort, "off") for effort in (40, 100, 400)]
    return own, min((plan for plan in [own, *plans] if plan.recall >= USABLE_RECALL), key=lambda plan: plan.ms)


def compare(graft: Graft, sql: psycopg.Connection[Any], chunks: Chunks) -> bool:
    """Prints the table, and returns whether Graft's recall is high enough."""
    print(f"{'CPU ms (recall)':24}{'Graft':>16}{'own plan':>16}{'best plan':>16}  over best")
    over_own, over_best, recalls = [], [], []
    for kind, predicates in FILTERS.items():
        for group in GROUPS:
            cypher, where = (predicate.replace("PLACE", group.place) for predicate in predicates)
            ours = measure_graft(graft, chunks, cypher, group)
            own, best = measure_postgres(sql, chunks, where, group)
            over_own.append(ours.ms / own.ms)
            over_best.append(ours.ms / best.ms)
            recalls.append(ours.recall)
            print(f"{kind + ', ' + group.name:24}{ours}{own}{best}{over_best[-1]:11.2f}", flush=True)
    print(f"Graft's worst recall: {min(recalls):.3f}")
    print(f"over PostgreSQL's own plans: geometric mean {statistics.geometric_mean(over_own):.2f}")
    print(f"over its best plans: geometric mean {statistics.geometric_mean(over_best):.2f}, worst {max(over_best):.2f}")
    return min(recalls) >= WANTED_RECALL


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="lgraph_server")
    parser.add_argument("--postgres", type=Path, default=PROGRAMS, help="the folder of PostgreSQL's programs")
    parser.add_argument("--chunks", type=int, default=50_000)
    parser.add_argument("--dimensions", type=int, default=384)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    if options.postgres is None:
        parser.error("install PostgreSQL with pgvector, or name its programs with --postgres")
    chunks = Chunks(options.chunks, options.dimensions, options.seed)
    with (
        tempfile.TemporaryDirectory(prefix="graft-") as folder,
        running_graft(options.program, Path(folder), chunks) as graft,
        running_postgres(options.postgres, "UTF8", **POSTGRES_SETTINGS) as postgres,
        psycopg.connect(postgres.uri(), autocommit=True) as sql,
    ):
        load_graft(graft, chunks)
        load_postgres(sql, chunks)
        graft.wait_until_idle()
        sys.exit(0 if compare(graft, sql, chunks) else 1)


if __name__ == "__main__":
    main()
