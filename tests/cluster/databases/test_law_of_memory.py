"""The law of memory: a statement or tool that streams stays within its limit, however its bytes are nested.

Each round stores documents of one shape, whose large ones follow a run of small ones, and which would not fit into a
statement's memory together. A statement that changes the schema or creates names adds little memory to any member.
GRAFT_MEMORY_SEED and GRAFT_MEMORY_ROUNDS choose the rounds."""

import os
import pathlib
import random
import re
import subprocess

import pytest
from harness import AUTH, BUILD, Cluster, Server

FIRST_SEED = int(os.environ.get("GRAFT_MEMORY_SEED", "0"))
ROUNDS = int(os.environ.get("GRAFT_MEMORY_ROUNDS", "5"))
LARGE = 150
# The same bytes in each shape. `texts` is a list of texts, and `d.doc` must have the key or item that the shape names.
SHAPES = [
    ("apoc.text.join(texts, '')", "size(d.doc)"),
    ("texts", "size(d.doc[0])"),
    ("{body: apoc.text.join(texts, '')}", "size(d.doc.body)"),
    ("{body: {parts: [t IN texts | {text: t}]}}", "size(d.doc.body.parts)"),
    ("[[texts]]", "size(d.doc[0][0])"),
]
READS = [
    "MATCH (d:Doc) RETURN d.doc",
    "MATCH (d:Doc) RETURN d",
    "MATCH (d:Doc) RETURN properties(d)",
    "MATCH (d:Doc) RETURN d{.n, .doc}",
    "MATCH (d:Doc) WHERE d.doc <> 1 RETURN d.n",
    "MATCH (d:Doc) RETURN SIZE",
    "CALL db.cdc.query($start) YIELD event RETURN event",
]


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("memory"), query_memory_mb=64) as started:
        yield started.wait_serving()


@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + ROUNDS))
def test_streaming_stays_within_the_limit(server, tmp_path, seed):
    rng, (shape, size) = random.Random(seed), SHAPES[seed % len(SHAPES)]
    small = rng.randint(1100, 2500)
    server.write("CREATE OR REPLACE DATABASE docs OPTIONS {nestedProperties: 'ON', txLogEnrichment: 'DIFF'} WAIT")
    store = (
        "UNWIND range(1, $count) AS n CALL (n) { WITH n, [i IN range(1, $parts) | apoc.text.repeat('x', $bytes)] AS texts "
        f"CREATE (:Doc {{n: n, doc: {shape}}}) }} IN TRANSACTIONS OF $rows ROWS"
    )
    with server.driver() as driver, driver.session(database="docs") as session:
        start = session.run("CALL db.cdc.current()").single()[0]
        session.run(store, count=small, parts=1, bytes=1, rows=1000).consume()
        parts = rng.choice([10, 100])
        session.run(store, count=LARGE, parts=parts, bytes=600_000 // parts, rows=5).consume()
        for read in rng.sample(READS, 3) + READS[:1]:
            text = read.replace("SIZE", size)
            assert sum(1 for _ in session.run(text, start=start)) == small + LARGE, f"GRAFT_MEMORY_SEED={seed}: {text}"
    login = ["--uri", server.bolt_uri, "--user", AUTH[0], "--database", "docs"]
    subprocess.run(
        [BUILD / "bin/lgraph_export", *login, "--to", tmp_path / "export"],
        check=True,
        timeout=300,
        env=os.environ | {"GRAFT_PASSWORD": AUTH[1]},
    )


def graph_type(rng):
    labels, keys = rng.randint(100, 200), rng.randint(10, 20)
    properties = ", ".join(f"p{key} :: STRING NOT NULL" for key in range(keys))
    closed = rng.choice(["", " CLOSED"])
    elements = ", ".join(f"(:L{label} => {{{properties}}}{closed})" for label in range(labels))
    return [f"CYPHER 25 ALTER CURRENT GRAPH TYPE SET {{{elements}}}", "CYPHER 25 ALTER CURRENT GRAPH TYPE SET {}"]


def many_constraints(rng):
    rules = (f"CONSTRAINT FOR (n:C{number}) REQUIRE n.id IS NOT NULL" for number in range(rng.randint(6000, 7000)))
    return [f"CYPHER 25 ALTER CURRENT GRAPH TYPE ADD {{{', '.join(rules)}}}"]


def new_names(rng):
    names = f"UNWIND range(1, {rng.randint(8000, 12000)}) AS i"
    return [
        f"{names} CREATE (:$('L' + i))",
        f"CREATE (a) WITH a {names} CREATE (a)-[:$('T' + i)]->(a)",
        f"{names} CREATE (n) SET n['k' + i] = 1",
    ]


def peak_mb(member):
    status = pathlib.Path(f"/proc/{member.process.pid}/status").read_text()
    return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) // 1024


@pytest.mark.parametrize("statements", [graph_type, many_constraints, new_names])
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + max(ROUNDS // 5, 1)))
def test_a_schema_adds_little_memory_to_any_member(tmp_path, seed, statements):
    with Cluster(tmp_path, memory_limit_mb=600) as cluster:
        leader = cluster.leader()
        leader.write("UNWIND range(0, 1000) AS i CREATE (:C0 {id: i})")  # so many that new rules are proven in slices
        cluster.wait_applied()
        before = {member: peak_mb(member) for member in cluster.alive()}
        for statement in statements(random.Random(seed)):
            leader.write(statement)
        cluster.wait_applied()
        replaying = cluster.followers()[0]
        assert all(peak_mb(member) - peak < 80 for member, peak in before.items()), f"GRAFT_MEMORY_SEED={seed}"
        replaying.kill()
        replaying.start().wait_serving()
        cluster.wait_applied()
        assert peak_mb(replaying) - before[replaying] < 80, f"GRAFT_MEMORY_SEED={seed}"
