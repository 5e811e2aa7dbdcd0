"""The law of memory: a statement or tool that streams stays within its limit, however its bytes are nested.

Each round stores documents of one shape, whose large ones follow a run of small ones, and which would not fit into a
statement's memory together. GRAFT_MEMORY_SEED and GRAFT_MEMORY_ROUNDS choose the rounds."""

import os
import random
import subprocess

import pytest
from harness import AUTH, BUILD, Server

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
