"""Every supported version of Bolt, with both handshakes: queries, errors, transactions, values."""

import uuid

import pytest
from bolt import BEGIN, COMMIT, RESET, ROLLBACK, ROUTE, RUN, VERSIONS, Bolt, Failure, Structure
from harness import AUTH
from neo4j import GraphDatabase
from neo4j.vector import Vector

EACH = pytest.mark.parametrize("version", VERSIONS, ids=lambda v: f"{v[0]}.{v[1]}")


@pytest.fixture(params=["classic", "manifest"])
def connect(request, standalone):
    return lambda version: Bolt(standalone.address, version, AUTH, manifest=request.param == "manifest")


@EACH
def test_rows_and_summary(connect, version):
    with connect(version) as bolt:
        if bolt.offered is not None:
            assert bolt.offered == set(VERSIONS)
        rows, summary = bolt.run("UNWIND range(1, $n) AS x RETURN x, $text AS t", {"n": 3, "text": "grüße"})
        assert rows == [[1, "grüße"], [2, "grüße"], [3, "grüße"]]
        assert summary["type"] == "r" and summary["bookmark"].startswith("graft:")
        if version >= (5, 6):
            assert [s["gql_status"] for s in summary["statuses"]] == ["00000"]
        else:
            assert "statuses" not in summary


@EACH
def test_errors(connect, version):
    with connect(version) as bolt:
        with pytest.raises(Failure) as failure:
            bolt.run("RETRUN 1")
        metadata = failure.value.metadata
        if version >= (5, 7):
            assert (
                metadata["neo4j_code"] == "Neo.ClientError.Statement.SyntaxError" and metadata["gql_status"] == "42001"
            )
            assert metadata["diagnostic_record"]["OPERATION_CODE"] == "0" and metadata["description"]
        else:
            assert metadata["code"] == "Neo.ClientError.Statement.SyntaxError" and "gql_status" not in metadata
        with pytest.raises(Failure, match="ArithmeticError"):
            bolt.run("RETURN 1 / 0")
        assert bolt.run("RETURN 1")[0] == [[1]]


@EACH
def test_transactions(connect, version):
    with connect(version) as bolt:
        label = f"V{version[0]}_{version[1]}"
        bolt.run(f"MATCH (n:{label}) DELETE n")
        bolt.ask(BEGIN, {})
        bolt.run(f"CREATE (:{label})")
        bolt.ask(ROLLBACK)
        assert bolt.run(f"MATCH (n:{label}) RETURN count(n)")[0] == [[0]]
        bolt.ask(BEGIN, {"tx_metadata": {"who": "test"}})
        bolt.run(f"CREATE (:{label} {{x: 1}})")
        bookmark = bolt.ask(COMMIT)["bookmark"]
        rows, _ = bolt.run(f"MATCH (n:{label}) RETURN n", extra={"bookmarks": [bookmark], "mode": "r"})
        node = rows[0][0]
        assert node.tag == ord("N") and len(node.fields) == (4 if version[0] >= 5 else 3) and node.fields[2] == {"x": 1}
        bolt.ask(BEGIN, {})
        bolt.ask(RESET)
        assert bolt.run("RETURN 1")[0] == [[1]]


@EACH
def test_a_driver_can_keep_its_home_database(connect, version):
    """From 5.8 on: the hint, and the database in the answers to BEGIN and RUN. Without it a session asks for the
    database again each time."""
    with connect(version) as bolt:
        hint, name = (True, "default") if version >= (5, 8) else (None, None)
        assert bolt.hello["hints"].get("ssr.enabled") is hint
        assert bolt.ask(RUN, "RETURN 1", {}, {}).get("db") == name
        bolt.ask(RESET)
        assert bolt.ask(BEGIN, {}).get("db") == name


@pytest.mark.parametrize("version", [(4, 1), (4, 3), (4, 4)], ids=str)
def test_routing_tables_of_bolt_4(connect, standalone, version):
    """A procedure until 4.2, then a message, whose last field was the database alone in 4.3."""
    address = "db.example:7687"
    with connect(version) as bolt:
        if version < (4, 3):
            (row,), _ = bolt.run(
                "CALL dbms.routing.getRoutingTable($context, $database)",
                {"context": {"address": address}, "database": None},
                extra={"db": "system"},
            )
            servers = row[1]
        else:
            servers = bolt.ask(ROUTE, {}, [], None if version == (4, 3) else {"db": None})["rt"]["servers"]
            address = "%s:%d" % standalone.address
        assert {s["role"]: s["addresses"] for s in servers} == {role: [address] for role in ("WRITE", "READ", "ROUTE")}


@EACH
def test_moments_with_a_zone(connect, version):
    with connect(version) as bolt:  # seconds since 1970 in UTC, with 5.0 and with 4.4's patch
        noon = Structure(ord("I"), [1_720_000_000, 5, 7200])
        rows, _ = bolt.run("RETURN $t AS t, $t.epochSeconds AS s", {"t": noon})
        assert rows == [[noon, 1_720_000_000]]


FIRST_DAY, LAST_DAY = -365_243_219_162, 365_241_780_471  # in the years -999,999,999 and 999,999,999


@pytest.mark.parametrize(
    "value",
    [
        Structure(ord("D"), [FIRST_DAY]),
        Structure(ord("D"), [LAST_DAY]),
        Structure(ord("d"), [LAST_DAY * 86400 + 86399, 999_999_999]),
        Structure(ord("I"), [FIRST_DAY * 86400, 0, 0]),
        Structure(ord("I"), [LAST_DAY * 86400 + 82799, 0, 3600]),
    ],
    ids=repr,
)
def test_the_first_and_last_moments_are_values(connect, value):
    with connect((5, 8)) as bolt:
        assert bolt.run("RETURN $t", {"t": value})[0] == [[value]]


@pytest.mark.parametrize(
    "value",
    [
        Structure(ord("D"), [FIRST_DAY - 1]),
        Structure(ord("D"), [LAST_DAY + 1]),
        Structure(ord("D"), [2**63 - 1]),
        Structure(ord("d"), [(LAST_DAY + 1) * 86400, 0]),
        Structure(ord("d"), [-(2**63), 0]),
        Structure(ord("I"), [LAST_DAY * 86400 + 86399, 0, 3600]),
        Structure(ord("i"), [LAST_DAY * 86400 + 86399, 0, "Europe/Berlin"]),
        Structure(ord("t"), [86_400_000_000_000]),
        Structure(ord("d"), [0, 1_000_000_000]),
    ],
    ids=repr,
)
def test_moments_that_there_are_not_are_refused(connect, value):
    with connect((5, 8)) as bolt:
        with pytest.raises(Failure) as failure:
            bolt.run("RETURN $t", {"t": value})
        assert failure.value.metadata["neo4j_code"].startswith("Neo.ClientError.")
        assert bolt.run("RETURN 1")[0] == [[1]]


@EACH
def test_nothing_in_common(standalone, version):
    with pytest.raises(AssertionError):
        Bolt(standalone.address, (3, version[1]), AUTH)


@pytest.mark.parametrize(
    "value",
    [
        uuid.UUID(int=2**127 + 5),
        *(Vector([-128, 0, 127], t) for t in ("i8", "i16", "i32", "i64")),
        *(Vector([-0.5] * 4096, t) for t in ("f32", "f64")),
    ],
)
def test_vectors_and_uuids_are_stored_as_they_are(standalone, value):
    with GraphDatabase.driver("bolt://%s:%d" % standalone.address, auth=AUTH) as driver:
        driver.execute_query("MERGE (n:Typed) SET n.value = $value", value=value)
        (row,), _, _ = driver.execute_query("MATCH (n:Typed {value: $value}) RETURN n.value", value=value)
        assert repr(row[0]) == repr(value)  # the driver's vectors have no ==


def test_older_clients_get_lists_and_strings(connect):
    text = "00000000-0000-0000-0000-0000000000ab"
    for version, vector in ((5, 8), [1, -2]), ((6, 0), Structure(ord("V"), [b"\xc8", b"\x01\xfe"])):
        with connect(version) as bolt:
            assert bolt.run("RETURN vector([1, -2], 2, INT8), uuid($u)", {"u": text})[0] == [[vector, text]]


@pytest.mark.parametrize(
    "fields",
    [
        [b"\xc8", b""],
        [b"\xc9", b"123"],
        [b"\x00", b"1"],
        [b"", b"1"],
        [b"\xc8", "1"],
        [b"\xc6", b"\x7f\xc0\0\0"],
        [b"\xc8", bytes(4097)],
    ],
    ids=range(7),
)
def test_malformed_vectors_are_refused(connect, fields):
    with connect((6, 0)) as bolt, pytest.raises(Failure, match="Request.Invalid"):
        bolt.run("RETURN $v", {"v": Structure(ord("V"), fields)})
