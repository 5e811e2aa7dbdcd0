"""The server's metadata and failure messages, and its allowances for the differences between drivers."""

import signal
import socket

import pytest
from bolt import BEGIN, COMMIT, MAGIC, PULL, ROUTE, RUN, Bolt, Failure, Structure
from harness import AUTH, Cluster, Server, wait_for

TIMEOUT = "connection.recv_timeout_seconds"


@pytest.fixture(scope="module")
def single(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("single")) as server:
        yield server.wait_serving()


@pytest.fixture(scope="module")
def member(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("pair"), size=2) as cluster:
        yield cluster.leader()


@pytest.mark.parametrize(
    "version, user_agent, product, timeout, ttl",
    [
        ((5, 8), "shop/1.0", "neo4j-javascript/6.0.0", 120, 0),
        ((5, 8), "shop/1.0", "neo4j-go/6.0.0", 3, 2),
        ((5, 8), "Go Driver/6.0.0", "neo4j-python/6.4.1", 3, 0),
        ((5, 8), "shop/1.0", "other/1.0", 3, 0),
        ((4, 4), "neo4j-javascript/4.4.11", None, 120, 0),
        ((4, 4), "neo4j-java/4.4.20", None, 3, 0),
        ((4, 4), "Go Driver/4.4", None, 3, 2),
        ((4, 4), "shop/1.0", None, 120, 0),
    ],
)
def test_drivers_are_told_apart_by_bolt_agent(single, member, version, user_agent, product, timeout, ttl):
    with Bolt(member.address, version, AUTH, user_agent=user_agent, product=product) as bolt:
        assert bolt.hello["hints"][TIMEOUT] == timeout
    # A driver that gives up on the only voter would repeat a transaction that may have committed.
    with Bolt(single.address, version, AUTH, user_agent=user_agent, product=product) as bolt:
        assert bolt.hello["hints"][TIMEOUT] == 120
        assert bolt.ask(ROUTE, {}, [], {})["rt"]["ttl"] == ttl


def test_configured_timeouts_and_expired_passwords(tmp_path):
    keys = {"receive_timeout_s": 30, "javascript_receive_timeout_s": 20, "require_password_change": True}
    with Server.standalone(tmp_path, **keys) as server:
        bolt = wait_for(lambda: logged_in(server), "a login")
        assert bolt.hello["hints"][TIMEOUT] == 30 and bolt.login["credentials_expired"] is True
        assert status_of(bolt, "RETURN 1") == "42NFD"
        with Bolt(server.address, (4, 4), AUTH, user_agent="neo4j-javascript/4.4.11") as old:
            assert old.hello["hints"][TIMEOUT] == 20 and old.hello["credentials_expired"] is True
        bolt.run("CALL dbms.security.changePassword($old, 'a better one')", {"old": AUTH[1]})
        with bolt, Bolt(server.address, (5, 8), ("admin", "a better one")) as renewed:
            assert "credentials_expired" not in renewed.login


def logged_in(server):
    try:
        return Bolt(server.address, (5, 8), AUTH)
    except Failure:  # starting
        return None


def test_the_version_is_repeated_after_a_manifest(standalone):
    with Bolt(standalone.address, (5, 8), AUTH, manifest=True) as bolt:
        assert bolt.hello["protocol_version"] == "5.8"
    with Bolt(standalone.address, (5, 8), AUTH) as bolt:
        assert "protocol_version" not in bolt.hello


def test_bolt_5_5_is_never_chosen(standalone):
    for proposal, answer in [([0, 5, 5, 5], [0, 0, 4, 5]), ([0, 0, 5, 5], [0, 0, 0, 0])]:
        with socket.create_connection(standalone.address, timeout=30) as client:
            client.sendall(MAGIC + bytes(proposal) + bytes(12))
            assert list(client.recv(4)) == answer


@pytest.mark.heavy
def test_keep_alives_begin_with_bolt_4_1(standalone):
    endless = "UNWIND range(1, 1000000) AS a UNWIND range(1, 1000000) AS b WITH a + b AS c WHERE c < 0 RETURN c"
    with Bolt(standalone.address, (4, 0), AUTH) as old, Bolt(standalone.address, (4, 1), AUTH) as new:
        for bolt in (old, new):
            bolt.send(RUN, endless, {}, {"tx_timeout": 3000, "mode": "r"})
            bolt.send(PULL, {"n": -1})
        for bolt in (old, new):
            with pytest.raises(Failure, match="TimedOut"):
                bolt.answer()
                bolt.answer()
        assert old.keep_alives == 0 and new.keep_alives > 0


def status_of(bolt, statement):
    with pytest.raises(Failure) as failure:
        bolt.run(statement)
    return failure.value.metadata["gql_status"]


def test_gql_statuses(standalone):
    with Bolt(standalone.address, (5, 8), AUTH) as bolt:
        for statement in (
            "CREATE CONSTRAINT one FOR (n:Gql) REQUIRE n.id IS UNIQUE",
            "CREATE CONSTRAINT named FOR (n:Gql) REQUIRE n.name IS NOT NULL",
            "CREATE CONSTRAINT typed FOR (n:Gql) REQUIRE n.name IS :: STRING",
            "CREATE INDEX by_name FOR (n:Gql) ON (n.name)",
            "CREATE VECTOR INDEX gql_vectors FOR (n:Gql) ON n.v OPTIONS {indexConfig: {`vector.dimensions`: 3}}",
            "CREATE (:Gql {id: 1, name: 'a'})-[:TO]->()",
        ):
            bolt.run(statement)
        wanted = {
            "RETURN $missing": "42N81",
            "CREATE (:Gql {id: 1, name: 'b'})": "22N79",
            "CREATE (:Gql {id: 2})": "22N77",
            "CREATE (:Gql {id: 2, name: 2})": "22N78",
            "MATCH (n:Gql) DELETE n": "G1001",
            "CREATE CONSTRAINT one FOR (n:Gql) REQUIRE n.id IS UNIQUE": "22N65",
            "CREATE CONSTRAINT two FOR (n:Gql) REQUIRE n.id IS UNIQUE": "22N65",
            "ALTER CURRENT GRAPH TYPE ADD {CONSTRAINT two FOR (n:Gql) REQUIRE n.id IS UNIQUE}": "22N65",
            "CREATE CONSTRAINT two FOR (n:Gql) REQUIRE n.id IS KEY": "22N66",
            "CREATE CONSTRAINT two FOR (n:Gql) REQUIRE n.name IS UNIQUE": "22N73",
            "ALTER CURRENT GRAPH TYPE ADD {CONSTRAINT FOR (n:Gql) REQUIRE n.name IS UNIQUE}": "22N73",
            "CREATE INDEX FOR (n:Gql) ON (n.id)": "22N74",
            "MATCH (n) SEARCH n IN (VECTOR INDEX gql_vectors FOR [1, 2] LIMIT 1) RETURN n": "51N65",
            "MATCH p = (:Gql)-->() RETURN p || p": "22G0Z",
            "CREATE INDEX by_name FOR (n:Gql) ON (n.name)": "22N70",
            "CREATE INDEX by_name FOR (n:Gql) ON (n.other)": "22N71",
            "DROP INDEX none": "50N10",
            "DROP CONSTRAINT none": "50N12",
        }
        assert {statement: status_of(bolt, statement) for statement in wanted} == wanted


@pytest.mark.parametrize("version", [(5, 4), (5, 8)])
def test_a_failure_has_its_detail_and_its_effect(standalone, version):
    wanted = {
        "RETURN missing": ("UndefinedVariable", "none", "42N62"),
        "WITH 1 AS a UNWIND [1] AS a RETURN a": ("RedeclaredVariable", "none", "42N59"),
        "RETURN missing(1)": ("UnknownFunction", "none", "42N48"),
        "RETURN abs(1, 2)": ("ArgumentCount", "none", "42I13"),
        "MATCH (a)-[a]->() RETURN a": ("EntityTypeConflict", "none", "22N27"),
        "RETURN abs('a')": ("TypeMismatch", "none", "22NB1"),
        "WITH 1 RETURN 1": ("MissingAlias", "none", "42N21"),
        "RETURN 1 AS a UNION RETURN 1 AS b": ("DifferentColumns", "none", "42N39"),
        "RETURN 1 AS a, 2 AS a": ("DuplicateColumn", "none", "42N38"),
        "RETURN 1 LIMIT -1": ("NegativeCount", "none", "42N31"),
        "RETURN )": ("InvalidInput", "none", "42I06"),
        "RETURN 9223372036854775807 + 1": ("NumberOutOfRange", "none", "22003"),
        "RETURN date('never')": ("TemporalFormat", "none", "22N36"),
        "RETURN 'a' =~ '('": ("InvalidRegex", "none", "22N11"),
        "RETURN 1 / 0": ("DivisionByZero", "none", "22012"),
        "UNWIND [1, 0] AS i CALL (i) { CREATE ({n: 1 / i}) } IN TRANSACTIONS OF 1 ROW": (
            "DivisionByZero",
            "partial",
            "22012",
        ),
    }
    with Bolt(standalone.address, version, AUTH) as bolt:
        for statement, (detail, effect, cause) in wanted.items():
            with pytest.raises(Failure) as failure:
                bolt.run(statement)
            metadata = failure.value.metadata
            assert (metadata["diagnostic_record"]["_detail"], metadata["diagnostic_record"]["_effect"]) == (
                detail,
                effect,
            )
            assert version < (5, 7) or metadata["cause"]["gql_status"] == cause


def test_an_unknown_outcome_is_no_rollback(tmp_path):
    with Cluster(tmp_path) as cluster, Bolt(cluster.leader().address, (5, 8), AUTH) as bolt:
        bolt.ask(BEGIN, {})
        bolt.run("CREATE (:InDoubt)")
        for follower in cluster.followers():
            follower.signal(signal.SIGSTOP)
        with pytest.raises(Failure) as failure:
            bolt.ask(COMMIT)
        assert failure.value.metadata["gql_status"] == "08007", failure.value.metadata
        assert failure.value.metadata["diagnostic_record"]["_effect"] == "unknown"


@pytest.mark.parametrize(
    "nanos, text", [(1_500_000_000, "PT1.5S"), (-1_500_000_000, "PT-1.5S"), (-1_000_000_000, "PT-1S")]
)
def test_nanoseconds_are_carried_into_seconds(standalone, nanos, text):
    with Bolt(standalone.address, (5, 8), AUTH) as bolt:
        assert bolt.run("RETURN toString($d)", {"d": Structure(ord("E"), [0, 0, 0, nanos])})[0] == [[text]]


def zoned(zone):
    return Structure(ord("i" if isinstance(zone, str) else "I"), [0, 0, zone])


@pytest.mark.parametrize(
    "sent, for_java, for_python",
    [
        ("GMT+08:00", "GMT+08:00", 28800),
        ("UTC-3", "UTC-03:00", -10800),
        ("UT", "UT", 0),
        ("SystemV/EST5", "SystemV/EST5", -18000),
        ("Asia/Calcutta", "Asia/Calcutta", "Asia/Calcutta"),
        ("EST", -18000, -18000),
        ("ROC", "Asia/Taipei", "Asia/Taipei"),
    ],
)
def test_each_driver_gets_zones_that_it_knows(standalone, sent, for_java, for_python):
    for product, zone in (("neo4j-java/6.0.0", for_java), ("neo4j-python/6.4.1", for_python)):
        with Bolt(standalone.address, (5, 8), AUTH, product=product) as bolt:
            assert bolt.run("RETURN $t", {"t": zoned(sent)})[0] == [[zoned(zone)]]


@pytest.mark.parametrize("zone", ["localtime", "Factory", "posixrules", "../zoneinfo/UTC", "UTC+19:00", ""])
def test_other_files_of_the_zone_database_are_no_zones(standalone, zone):
    with Bolt(standalone.address, (5, 8), AUTH) as bolt, pytest.raises(Failure) as failure:
        bolt.ask(RUN, "RETURN $t", {"t": zoned(zone)}, {})
    assert f"time zone '{zone}'" in failure.value.metadata["message"]
