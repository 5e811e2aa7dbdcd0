"""The examples and keys in src/*/help.ini, and dbms.help, which serves them."""

import ast
import contextlib
import fnmatch
import re
import runpy

import neo4j
import pytest
from harness import AUTH, ROOT, Cluster, wait_for

FORMAT = runpy.run_path(str(ROOT / "cmake" / "procedure_help.py"))
LAYERS = {file.parent.name: FORMAT["read_sections"](file) for file in sorted(ROOT.glob("src/*/help.ini"))}
PEOPLE = "CREATE (:Person {name: 'Ann'})-[:KNOWS {note: 'from school'}]->(:Person {name: 'Bob'})"


@pytest.fixture
def procedures(standalone):
    listed = {row["name"]: row for row in standalone.query("SHOW PROCEDURES YIELD name, argumentDescription")}
    text = "UNWIND $names AS n CALL dbms.help(n) YIELD name, kind, example, keys WHERE kind = 'procedure' RETURN *"
    entries = {row["name"]: row for row in standalone.query(text, {"names": list(listed)})}
    return {name: row | entries[name] for name, row in listed.items()}


def test_own_procedures_have_examples_and_all_maps_have_keys(procedures):
    faults = []
    for name, entry in procedures.items():
        is_algorithm = re.fullmatch(r"gds\.(?!graph\.).*\.stream", name)
        is_own = not name.startswith(("apoc.", "gds.", "custom."))
        if (is_own or is_algorithm) and f"CALL {name}(" not in (entry["example"] or ""):
            faults.append(f"{name} needs an example")
        keys = [(key["argument"], key["key"]) for key in entry["keys"]]
        maps = {argument["name"] for argument in entry["argumentDescription"] if "MAP" in argument["type"]}
        faults += [f"{name} needs the keys of {argument}" for argument in maps - dict(keys).keys()]
        faults += [f"{name} has {key} twice" for key in set(keys) if keys.count(key) > 1]
    for sections in LAYERS.values():
        patterns = [pattern for section in sections.items() for pattern in FORMAT["patterns_of"](*section)]
        faults += [f"{p} names no procedure" for p in patterns if not fnmatch.filter(procedures, p.lstrip("!"))]
    assert faults == [], "see src/*/help.ini"


def run_example(cluster, section, parameters):
    example = section["example"]
    if "error" in section:
        with pytest.raises(neo4j.exceptions.ClientError, match=section["error"]):
            cluster.leader().write(example, parameters)
        return
    with cluster.servers[1].driver() as driver, driver.session() as session, driver.session() as other:
        for statement in filter(None, section.get("given", "").split(";")):
            for row in session.run(statement).data():
                parameters.update(row)
        if "$transactionId" in example:
            other.begin_transaction(metadata={"victim": True}).run("RETURN 1").consume()
            find = "SHOW TRANSACTIONS YIELD transactionId, metaData WHERE metaData.victim RETURN transactionId"
            parameters.update(session.run(find).single().data())

        def succeeds():
            rows = cluster.leader().write(example, parameters)
            return rows or "RETURN" not in example

        # Some examples have to wait, for example until a member has caught up or a trigger has failed.
        wait_for(succeeds, example, 60)
        with contextlib.suppress(neo4j.exceptions.Neo4jError):  # the example may have ended this transaction
            other.close()


@pytest.mark.parametrize("layer", [name for name, file in LAYERS.items() if any("example" in s for s in file.values())])
def test_the_examples_run(layer, tmp_path):
    with Cluster(tmp_path, size=1) as cluster:
        cluster.leader().write(PEOPLE)
        second = cluster.peer(2)
        parameters = {"host": second["ip"], "boltPort": second["bolt_port"], "raftPort": second["bolt_raft_port"]}
        parameters |= {"password": AUTH[1], "newPassword": "another secret", "request": b"\1\1", "changes": b""}
        for section in LAYERS[layer].values():
            if "example" in section:
                run_example(cluster, section, parameters)
                if "$host" in section["example"] and 2 not in cluster.servers:
                    cluster.add(2).start()


def test_the_keys_of_gds_are_those_that_it_accepts(standalone, procedures):
    values = {"sourceNode": 0, "targetNode": 0, "targetNodes": [0], "k": 1, "embeddingDimension": 2, "scaler": "MAX"}
    values |= {"pathTemplates": [["R"]], "nodeCount": 1, "averageDegree": 1, "relationshipProperties": ["x"]}
    values |= {"relationshipTypes": ["*"]}
    compared = 0
    with standalone.driver() as driver, driver.session() as session:
        session.run("CALL gds.graph.generate('keys', 2, 1)").consume()
        for name, entry in procedures.items():
            keys = [key for key in entry["keys"] if key["argument"] == "configuration"]
            if not name.startswith("gds.") or name.endswith(".estimate") or not keys:
                continue
            given = {each["name"]: values.get(each["name"], "keys") for each in entry["argumentDescription"]}
            if re.match(r"gds\.graph\.(project|generate|filter|sample)", name):
                given["graphName"] = "new"
            required = {key["key"]: values.get(key["key"], "x") for key in keys if key["default"] == "required"}
            given["configuration"] = required | {"unknown": 1}
            with pytest.raises(neo4j.exceptions.ClientError, match="The keys are") as refusal:
                session.run(f"CALL {name}(${', $'.join(given)})", given).consume()
            accepted = ast.literal_eval(re.search(r"The keys are (\[.*\])", refusal.value.message)[1])
            assert {key["key"] for key in keys if key["group"] != "Without a projection"} == set(accepted), name
            compared += 1
        session.run("CALL gds.graph.drop('keys')").consume()
    assert compared > 150


def test_help_finds_functions_and_suggests_names(standalone):
    def found(text):
        return [(row["name"], row["kind"], row["exact"]) for row in standalone.query("CALL dbms.help($t)", {"t": text})]

    assert found("TOUPPER()") == [("toUpper", "function", True)]
    assert found("gds.graph.project") == [("gds.graph.project", kind, True) for kind in ("procedure", "function")]
    assert found("db.cdc") == [(f"db.cdc.{n}", "procedure", False) for n in ("current", "earliest", "query", "wait")]
    assert found("db.lables") == [("db.labels", "procedure", False)]
    assert found("z" * 100_000) == []


def test_no_procedure_ignores_an_unknown_option(standalone, procedures):
    """The other procedures check their maps while they read them, and need valid arguments for that."""
    tried = 0
    for name, entry in procedures.items():
        arguments = entry["argumentDescription"]
        closed = {key["argument"] for key in entry["keys"]} - {
            key["argument"] for key in entry["keys"] if key["key"] == "*"
        }
        for option in closed if name.startswith(("apoc.", "db.vertexVector", "dbms.graph.modGraph")) else ():
            values = ", ".join("$options" if argument["name"] == option else "$none" for argument in arguments)
            if "databaseName" in (argument["name"] for argument in arguments):
                values = values.replace("$none", "'default'", 1)
            with pytest.raises(neo4j.exceptions.ClientError, match=f"{name} has no option `cron`"):
                standalone.write(f"CALL {name}({values})", {"options": {"cron": "0 2 * * *"}, "none": None})
            tried += 1
    assert tried > 60
