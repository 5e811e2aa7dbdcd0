"""The data and statements of retrieval.py. They retell what Graphiti, LightRAG, Mem0 and neo4j-graphrag send."""

import re
import uuid
from dataclasses import dataclass
from typing import Any

import numpy as np
from workload import Array, Parameters, Query

TENANTS = 10


@dataclass(frozen=True)
class Kind:
    per_document: int
    dimensions: int
    words: int


KINDS = {"thing": Kind(12, 768, 30), "claim": Kind(24, 768, 12), "passage": Kind(4, 1024, 150)}


@dataclass(frozen=True)
class Search:
    """A statement's search as NumPy makes it."""

    kind: str
    in_one_tenant: bool
    least_score: float
    limit: int


SEARCHES = {
    "scan-things": Search("thing", True, 0.6, 10),
    "scan-claims": Search("claim", True, 0.6, 10),
    "scan-plain-lists": Search("passage", True, 0, 10),
    "scan-for-8-twins": Search("thing", True, 0.7, 5),
    "scan-then-expand": Search("thing", True, 0.7, 50),
    "index-then-expand": Search("passage", False, 0, 10),
    "index-then-filter": Search("passage", True, 0, 10),
    "index-with-filter": Search("passage", True, 0, 10),
}

SCORE = "vector.similarity.cosine(n.meaning, $vector) AS score"
NEAREST = "CALL db.index.vector.queryNodes('passages', {}, $vector) YIELD node AS n, score"
STATEMENTS = {
    "scan-things": f"""MATCH (n:Thing) WHERE n.tenant IN $tenants WITH n, {SCORE} WHERE score > 0.6
        RETURN n.key, n.name, properties(n) AS fields, score ORDER BY score DESC LIMIT 10""",
    "scan-claims": f"""MATCH (a:Thing)-[n:CLAIM]->(b:Thing) WHERE n.tenant IN $tenants
        WITH DISTINCT n, a, b, {SCORE} WHERE score > 0.6
        RETURN n.key, a.key, b.key, properties(n) AS fields, score ORDER BY score DESC LIMIT 10""",
    "scan-plain-lists": f"""MATCH (n:Passage)
        WHERE n.tenant = $tenant AND n.meaning IS NOT NULL AND size(n.meaning) = 1024
        WITH n, {SCORE} ORDER BY score DESC LIMIT 10 RETURN n.key, n.text, score""",
    "scan-for-8-twins": """UNWIND range(0, 7) AS i WITH i, $vectors[i] AS probe MATCH (n:Thing {tenant: $tenant})
        WITH i, n, vector.similarity.cosine(n.meaning, probe) AS score WHERE score > 0.7
        WITH i, n, score ORDER BY score DESC
        WITH i, collect(n.key)[..5] AS twins UNWIND twins AS twin RETURN twin, i""",
    "scan-then-expand": f"""MATCH (n:Thing {{tenant: $tenant}}) WHERE n.meaning IS NOT NULL
        WITH n, {SCORE} WHERE score > 0.7 MATCH (n)-[c:CLAIM]->(m:Thing {{tenant: $tenant}})
        RETURN n.key, c.name, m.name, score ORDER BY score DESC LIMIT 100""",
    "index-then-expand": f"""{NEAREST.format(10)} MATCH (n)-[:NAMES]->(:Thing)-[c:CLAIM]->(:Thing)
        RETURN n.key, n.text, score, collect(c.text)""",
    "index-then-filter": f"""{NEAREST.format(200)} WITH n, score WHERE n.tenant = $tenant
        RETURN n.key, n.text, score ORDER BY score DESC LIMIT 10""",
    "index-with-filter": """MATCH (n:Passage)
        SEARCH n IN (VECTOR INDEX passages FOR $vector WHERE n.tenant = $tenant LIMIT 10) SCORE AS score
        RETURN n.key, n.text, score""",
    "words-in-things": """CALL db.index.fulltext.queryNodes('things', $words, {limit: 20}) YIELD node AS n, score
        WITH n, score WHERE n.tenant IN $tenants WITH n, score ORDER BY score DESC LIMIT 20
        RETURN n.key, n.name, n.text, score""",
    "words-in-claims": """CALL db.index.fulltext.queryRelationships('claims', $words, {limit: 20})
        YIELD relationship AS hit, score MATCH (a:Thing)-[n:CLAIM {key: hit.key}]->(b:Thing)
        WHERE n.tenant IN $tenants RETURN n.key, a.key, b.key, n.text, score ORDER BY score DESC LIMIT 20""",
    "degrees-of-50": "UNWIND $keys AS key MATCH (n:Thing {key: key}) RETURN key, COUNT { (n)--() }",
    "neighbours-of-20": """UNWIND $keys AS key MATCH (n:Thing {key: key}) OPTIONAL MATCH (n)-[c:CLAIM]-(m:Thing)
        RETURN key, m.key, c.text""",
    "properties-of-20": "UNWIND $keys AS key MATCH (n:Thing {key: key}) RETURN key, properties(n)",
    "save-things": """UNWIND $rows AS row MERGE (n:Thing {key: row.fields.key}) SET n = row.fields
        WITH n, row CALL db.create.setNodeVectorProperty(n, 'meaning', row.meaning) RETURN n.key""",
    "save-claims": """UNWIND $rows AS row MATCH (a:Thing {key: row.links[0]})
        WITH row, a MATCH (b:Thing {key: row.links[1]})
        MERGE (a)-[n:CLAIM {key: row.fields.key}]->(b) SET n = row.fields SET n.meaning = row.meaning
        WITH n, row CALL db.create.setRelationshipVectorProperty(n, 'meaning', row.meaning) RETURN n.key""",
    "save-passages": """UNWIND $rows AS row MERGE (n:Passage {key: row.fields.key})
        SET n += row.fields SET n.meaning = row.meaning
        WITH n, row UNWIND row.links AS link MATCH (t:Thing {key: link}) MERGE (n)-[:NAMES]->(t) RETURN count(*)""",
    "rewrite-summary": "MERGE (n:Thing {key: $key}) SET n += $fields RETURN n.key",
    "forget-document": """MATCH (p:Passage {document: $document})-[:NAMES]->(t) DETACH DELETE p
        WITH DISTINCT t WHERE NOT (t)<-[:NAMES]-() DETACH DELETE t RETURN count(*)""",
}

FALKORDB_SPELLINGS = {
    r"vector.similarity.cosine(\(.*?\))": r"1 - vec.cosineDistance\1 / 2",
    r"(\$vectors\[i\]|\$vector\b)": r"vecf32(\1)",
    r"WITH n, row CALL db.create.*?\)|SET n.meaning = \S+": "SET n.meaning = vecf32(row.meaning)",
    r" AND size\S+ = 1024": "",
    r"index.vector.queryNodes\('passages'(.*?score)": (
        r"idx.vector.queryNodes('Passage', 'meaning'\1 AS d WITH n, 1 - d / 2 AS score"
    ),
    r"index.fulltext.queryNodes\(.*?\)": "idx.fulltext.queryNodes('Thing', $words)",
    r"COUNT \{.*\}": "indegree(n) + outdegree(n)",
    r"^MATCH \(a:Thing\)(\S+)\(b:Thing\)": r"MATCH (a)\1(b)",  # with the labels, FalkorDB seeks once for each node
    r"index.fulltext.queryRelationships\(.*\n.*": (
        "idx.fulltext.queryRelationships('CLAIM', $words) YIELD relationship AS n, score "
        "WITH n, score ORDER BY score DESC LIMIT 20 WITH n, score, startNode(n) AS a, endNode(n) AS b"
    ),
}


def spellings_of(text: str) -> dict[str, str]:
    if "SEARCH" in text:
        return {"neo4j": "", "falkordb": ""}
    for pattern, replacement in FALKORDB_SPELLINGS.items():
        text = re.sub(pattern, replacement, text)
    return {"falkordb": text}


def parameters_for(system: str, parameters: Parameters) -> Parameters:
    """FalkorDB's full-text queries have another syntax."""
    words = re.fullmatch(r'tenant:"(\w+)" AND (.*)', parameters.get("words", ""))
    if system != "falkordb" or not words:
        return parameters
    return parameters | {"words": f"(@tenant:{words[1]}) {words[2].replace(' ', '|')}"}


def schema_for(system: str) -> list[str]:
    thing, claim, passage, words = "(n:Thing)", "()-[n:CLAIM]-()", "(n:Passage)", "n.name, n.text, n.tenant"
    ranges = [f"CREATE INDEX FOR {on} ON (n.{key})" for on in (thing, claim, passage) for key in ("key", "tenant")]
    ranges.append(f"CREATE INDEX FOR {passage} ON (n.document)")
    if system == "falkordb":
        options = "{dimension: 1024, similarityFunction: 'cosine', efRuntime: 64}"
        texts = [f"CREATE FULLTEXT INDEX FOR {on} ON ({words})" for on in (thing, claim)]
        return [*ranges, *texts, f"CREATE VECTOR INDEX FOR {passage} ON (n.meaning) OPTIONS {options}"]
    return [
        *ranges,
        f"CREATE FULLTEXT INDEX things FOR {thing} ON EACH [{words}]",
        f"CREATE FULLTEXT INDEX claims FOR {claim} ON EACH [{words}]",
        (
            f"CREATE VECTOR INDEX passages FOR {passage} ON n.meaning {'WITH [n.tenant]' if system == 'graft' else ''} "
            "OPTIONS {indexConfig: {`vector.dimensions`: 1024, `vector.similarity_function`: 'cosine'}}"
        ),
        "CALL db.awaitIndexes(300)",
    ]


class Documents:
    """Documents of the tenants in turn. Embeddings have 32 hidden factors and noise. Words and links are skewed."""

    def __init__(self, seed: int, scale: float) -> None:
        self.random = np.random.default_rng(seed)
        self.count = max(round(250 * scale), 5) * TENANTS
        self.write_calls = min(300, self.count // 2)
        syllables = [consonant + vowel for consonant in "bdfgklmnprstvz" for vowel in "aiou"]
        self.words = np.array(["".join(parts) for parts in self.random.choice(syllables, (20_000, 3))])
        self.factors = {name: self.normal(32, kind.dimensions) for name, kind in KINDS.items()}
        total = self.count + self.write_calls
        self.vectors = {name: self.embed(name, kind.per_document * total) for name, kind in KINDS.items()}
        self.keys = {
            name: [str(uuid.UUID(bytes=self.random.bytes(16))) for _ in vectors]
            for name, vectors in self.vectors.items()
        }
        self.rows = {name: [self.row(name, i) for i in range(len(keys))] for name, keys in self.keys.items()}
        self.queries = {name: self.query(name) for name in STATEMENTS}

    def normal(self, rows: int, columns: int) -> Array:
        return self.random.standard_normal((rows, columns), np.float32)

    def embed(self, kind: str, count: int) -> Array:
        vectors = self.normal(count, 32) @ self.factors[kind] + 2 * self.normal(count, KINDS[kind].dimensions)
        return vectors / np.linalg.norm(vectors, axis=1, keepdims=True)

    def text(self, words: int) -> str:
        return " ".join(self.words[(len(self.words) ** self.random.random(words)).astype(int) - 1])

    def earlier_thing(self, document: int) -> str:
        """A thing of the same tenant. Old things are the most likely."""
        turn, tenant = divmod(document, TENANTS)
        chosen, things = int((turn + 1) * self.random.random() ** 3) * TENANTS + tenant, KINDS["thing"].per_document
        return self.keys["thing"][chosen * things + int(things * self.random.random() ** 2)]

    def row(self, kind: str, i: int) -> dict[str, Any]:
        document, things, links = i // KINDS[kind].per_document, self.keys["thing"], []
        if kind == "passage":
            links = [*things[3 * i : 3 * i + 3], self.earlier_thing(document), self.earlier_thing(document)]
        elif kind == "claim":
            while (end := self.earlier_thing(document)) == things[i // 2]:
                pass
            links = [things[i // 2], end]
        fields = {"key": self.keys[kind][i], "tenant": f"tenant{document % TENANTS}", "document": document}
        return {"links": links, "fields": fields | {"name": self.text(2), "text": self.text(KINDS[kind].words)}}

    def batch(self, kind: str, first: int, documents: int) -> Parameters:
        part = slice(first * KINDS[kind].per_document, (first + documents) * KINDS[kind].per_document)
        pairs = zip(self.rows[kind][part], as_sent(self.vectors[kind][part]), strict=True)
        return {"rows": [row | {"meaning": vector} for row, vector in pairs]}

    def query(self, name: str) -> Query:
        """The first half of the parameters warms up, and the second half is timed."""
        writes = name.startswith(("save", "rewrite", "forget"))
        calls = self.write_calls if writes else 20 if name.startswith("scan") else 100
        parameters = [self.parameters(name, call) for call in range(calls)]
        return Query(name, STATEMENTS[name], parameters, writes, spellings=spellings_of(STATEMENTS[name]))

    def parameters(self, name: str, call: int) -> Parameters:
        if name.startswith("save"):
            return self.batch(name.removeprefix("save-")[:-1], self.count + call, 1)
        tenant, key_count = f"tenant{call % TENANTS}", int(name[-2:]) if "-of-" in name else 1
        chosen = self.random.choice(KINDS["thing"].per_document * self.count, key_count, replace=False)
        keys = [self.keys["thing"][i] for i in chosen]
        vectors = as_sent(self.embed(SEARCHES[name].kind, 8)) if name in SEARCHES else [[]]
        known: Parameters = {
            "tenant": tenant,
            "tenants": [tenant],
            "key": keys[0],
            "keys": keys,
            "vector": vectors[0],
            "vectors": vectors,
            "words": f'tenant:"{tenant}" AND ({self.text(5)})',
            "fields": {"text": self.text(30)},
            "document": self.count - 1 - 2 * call,
        }
        return {key: known[key] for key in re.findall(r"\$(\w+)", STATEMENTS[name])}


def as_sent(vectors: Array) -> list[list[float]]:
    """With eight decimals, as in a model's JSON answer, the numbers are not exact as 32-bit floats."""
    return vectors.astype(float).round(8).tolist()
