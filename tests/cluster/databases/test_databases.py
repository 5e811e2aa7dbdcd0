"""Several databases in one cluster (docs/develop/databases.md)."""

import base64
import concurrent.futures
import itertools
import json
import time
import urllib.request

import neo4j
import pytest
from harness import AUTH, Cluster, wait_for

NUMBERS = itertools.count()
PASSWORD = "secret password"
COUNT = "MATCH (n) RETURN count(n)"


def run(driver, database, text, /, **parameters):
    with driver.session(database=database) as session:
        return session.run(text, parameters).values()


def refusal(driver, database, text, /, **parameters):
    with pytest.raises(neo4j.exceptions.Neo4jError) as error:
        run(driver, database, text, **parameters)
    return error.value.code.split(".")[-1], error.value.message


def create(driver, options=""):
    name = f"db{next(NUMBERS)}"
    run(driver, "system", f"CREATE DATABASE {name} {options}")
    return name


def assert_equal_members(cluster):
    def sums():
        cluster.wait_applied()
        rows = [server.query("CALL db.bolt.getRaftStatus()", database="system") for server in cluster.alive()]
        return {json.loads(row["status"])["stateSums"] for [row] in rows}

    wait_for(lambda: len(sums()) == 1, "equal state sums")
    assert "databases=" in sums().pop()
    assert not list(cluster.directory.glob("*/data/damaged-*"))


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("databases")) as cluster:
        yield cluster
        assert_equal_members(cluster)


@pytest.fixture
def driver(shared):
    """Does not route, and is on a follower: its writes are forwarded."""
    with shared.followers()[0].driver() as driver:
        yield driver


def test_each_database_has_its_own_data_ids_and_schema(shared):
    with shared.driver() as driver:
        a, b = create(driver), create(driver)
        for name in (a, b):
            driver.execute_query("CREATE (:Item {key: 1, of: $name})", name=name, database_=name)
        run(driver, a, "CREATE CONSTRAINT one FOR (n:Item) REQUIRE n.key IS UNIQUE")
        assert refusal(driver, a, "CREATE (:Item {key: 1})")[0] == "ConstraintValidationFailed"
        assert run(driver, b, "SHOW CONSTRAINTS") == []
        ids = {}
        for name in (a, b):
            read = "MATCH (n) RETURN n.of, id(n), elementId(n), n"
            result = driver.execute_query(read, database_=name, routing_="r")
            [[of, number, ids[name], node]] = result.records
            assert (of, number, node.element_id, result.summary.database) == (name, 0, ids[name], name)
        by_id = "MATCH (n) WHERE elementId(n) = $id RETURN n.of"
        assert run(driver, a, by_id, id=ids[a]) == [[a]] and run(driver, b, by_id, id=ids[a]) == []
        assert run(driver, None, "MATCH (n:Item) RETURN n") == []
        assert run(driver, b, "CALL db.info() YIELD name RETURN name") == [[b]]


def test_use_aliases_and_the_query_api(shared, driver):
    a, b = create(driver), create(driver)
    run(driver, b, f"CREATE ALIAS {a}alias FOR DATABASE {a}")
    run(driver, b, "USE graph.byName($name) CREATE (:Here)", name=f"{a}Alias")
    assert run(driver, "system", f"USE {a} {COUNT}") == [[1]] and run(driver, b, COUNT) == [[0]]
    with driver.session(database=b) as session, session.begin_transaction() as tx:
        tx.run(f"USE {a} CREATE (:Here)").consume()
        assert tx.run(f"USE {a} {COUNT}").value() == [2]
        with pytest.raises(neo4j.exceptions.ClientError, match="begin another one"):
            tx.run(COUNT).consume()
        tx.close()
    server = shared.leader()
    request = urllib.request.Request(
        f"http://{server.host}:{server.config['port']}/db/{a}/query/v2",
        json.dumps({"statement": COUNT}).encode(),
        {
            "Content-Type": "application/json",
            "Authorization": "Basic " + base64.b64encode(":".join(AUTH).encode()).decode(),
        },
    )
    with urllib.request.urlopen(request) as answer:
        assert json.load(answer)["data"]["values"] == [[1]]


@pytest.mark.parametrize("mode", [neo4j.READ_ACCESS, neo4j.WRITE_ACCESS])
@pytest.mark.parametrize("kind", ["copy", "alias"])
def test_use_of_a_name_that_is_younger_than_the_transaction(shared, kind, mode):
    with shared.leader().driver() as driver:
        source = create(driver)
        with driver.session(default_access_mode=mode) as session, session.begin_transaction() as tx:
            run(driver, source, "CREATE (), ()")
            name = source + kind
            command = "DATABASE $name AS COPY OF $source" if kind == "copy" else "ALIAS $name FOR DATABASE $source"
            run(driver, "system", f"CREATE {command}", name=name, source=source)
            assert tx.run(f"USE {name} {COUNT}").value() == [2]


def test_wait_names_each_member(driver):
    rows = run(driver, "system", "CREATE DATABASE awaited WAIT")
    assert [row[1:] for row in rows] == [["CaughtUp", "caught up", True]] * 3


def test_a_tenant_learns_nothing_of_another(shared, driver):
    mine, other = create(driver), create(driver)
    with driver.session(database=mine) as session, session.begin_transaction() as tx:  # from any database
        for text in (
            f"CREATE USER tenant SET PASSWORD '{PASSWORD}' CHANGE NOT REQUIRED SET HOME DATABASE {mine}",
            "CREATE ROLE tenants",
            "GRANT ROLE tenants TO tenant",
            f"GRANT ALL ON DATABASE {mine} TO tenants",
            f"GRANT ALL ON GRAPH {mine} TO tenants",
            f"GRANT TRANSACTION MANAGEMENT ON DATABASE {mine} TO tenants",
        ):
            tx.run(text).consume()
    leader = shared.leader()
    with (
        neo4j.GraphDatabase.driver(leader.bolt_uri.replace("bolt:", "neo4j:"), auth=("tenant", PASSWORD)) as routing,
        neo4j.GraphDatabase.driver(leader.bolt_uri, auth=("tenant", PASSWORD)) as tenant,
        leader.driver() as admin,
    ):
        assert routing.execute_query("CREATE (:Mine)").summary.database == mine
        assert run(tenant, "system", "SHOW DATABASES YIELD name, home") == [[mine, True], ["system", False]]
        assert [row[0] for row in run(tenant, None, "CALL dbms.graph.listGraphs()")] == [mine]
        answers = {refusal(tenant, name, COUNT) for name in (other, "missing", "default")}
        answers |= {refusal(tenant, None, f"USE {name} {COUNT}") for name in (other, "missing")}
        assert len(answers) == 1 and answers.pop()[0] == "Forbidden"
        with admin.session(database=other) as session, session.begin_transaction() as tx:
            tx.run(COUNT).consume()
            shown = "SHOW TRANSACTIONS YIELD database RETURN DISTINCT database ORDER BY database"
            assert run(tenant, None, shown) == [[mine]]
            assert [other] in run(admin, None, shown)
        run(admin, "system", f"CREATE OR REPLACE DATABASE {mine}")
        assert refusal(tenant, None, "CREATE (:Mine)")[0] == "Forbidden"


def test_stopped_read_only_and_dropped(shared, driver):
    name = create(driver)
    run(driver, name, "CREATE ()")
    with driver.session(database=name) as session:
        tx = session.begin_transaction()
        tx.run("CREATE ()").consume()
        run(driver, name, f"ALTER DATABASE {name} SET ACCESS READ ONLY")
        with pytest.raises(neo4j.exceptions.ClientError, match="read-only"):
            tx.commit()
    assert refusal(driver, name, "CREATE ()")[0] == "WriteOnReadOnlyAccessDatabase"
    run(driver, name, f"STOP DATABASE {name}")
    assert "is stopped" in refusal(driver, name, COUNT)[1]
    assert run(driver, name, f"SHOW DATABASE {name} YIELD currentStatus WHERE true") == [["offline"]]
    run(driver, name, f"START DATABASE {name}")
    run(driver, name, f"ALTER DATABASE {name} SET ACCESS READ WRITE")
    assert run(driver, name, COUNT) == [[1]]
    with driver.session(database=name) as session:
        tx = session.begin_transaction()
        tx.run("CREATE ()").consume()
        run(driver, "system", f"CREATE OR REPLACE DATABASE {name}")
        with pytest.raises(neo4j.exceptions.Neo4jError, match="has been dropped"):
            tx.commit()
    assert run(driver, name, COUNT) == [[0]]
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        endless = "UNWIND range(1, 1000000) AS a UNWIND range(1, 1000000) AS b RETURN max(a + b)"
        running = pool.submit(refusal, driver, name, endless)
        shown = "SHOW TRANSACTIONS YIELD database WHERE database = $name"
        wait_for(lambda: run(driver, "system", shown, name=name), "the statement runs")
        run(driver, "system", f"DROP DATABASE {name}")
        assert running.result(30)[0] in ("Terminated", "DatabaseNotFound")
    assert refusal(driver, name, COUNT)[0] == "DatabaseNotFound"


@pytest.mark.parametrize("cause", ["stop", "terminate"])
def test_a_committed_statement_is_not_reported_as_rolled_back(shared, cause):
    with shared.leader().driver() as driver:
        name = create(driver)
        with driver.session(database=name, fetch_size=1) as session:
            result = session.run("UNWIND range(1, 100) AS i CREATE () RETURN i")
            shown = "SHOW TRANSACTIONS YIELD database, transactionId, status WHERE database = $name"
            [[_, transaction, _]] = run(driver, "system", shown, name=name)
            if cause == "stop":
                run(driver, "system", f"STOP DATABASE {name}")
            else:
                run(driver, "system", "TERMINATE TRANSACTION $id", id=transaction)
            with pytest.raises(neo4j.exceptions.Neo4jError, match="has been committed") as error:
                for _ in result:
                    time.sleep(0.2)  # an unhurried reader: the server ends the statement between two rows
        assert not error.value.is_retryable()
        run(driver, "system", f"START DATABASE {name}")
        assert run(driver, name, COUNT) == [[100]]


@pytest.mark.parametrize("nodes", [1, 60_000], ids=["small", "large"])
@pytest.mark.parametrize(
    "command",
    ["DROP DATABASE {}", "CREATE OR REPLACE DATABASE {}", "STOP DATABASE {}", "ALTER DATABASE {} SET ACCESS READ ONLY"],
)
def test_a_transaction_that_writes_to_a_database_and_closes_it_is_told_so(driver, command, nodes):
    name = create(driver)
    with driver.session(database=name) as session:
        transaction = session.begin_transaction()
        transaction.run("UNWIND range(1, $nodes) AS i CREATE ({i: i})", nodes=nodes).consume()
        transaction.run(command.format(name)).consume()
        with pytest.raises(neo4j.exceptions.ClientError, match="in a transaction of its own"):
            transaction.commit()
    assert run(driver, name, "CREATE () WITH 1 AS one " + COUNT) == [[1]]


def test_limits_of_size_and_memory(driver):
    name = create(driver, "OPTIONS {maxSize: '200KB', queryMemory: '2MB'}")
    grow = "CREATE (:Text {text: $text})"
    for _ in range(3):
        run(driver, name, grow, text="x" * 50_000)
    assert "is full" in refusal(driver, name, grow, text="x" * 60_000)[1]
    with pytest.raises(neo4j.exceptions.ClientError, match="is full"):
        driver.execute_query(grow, text="x" * 60_000, database_=name)
    run(driver, name, "MATCH (n) WITH n LIMIT 1 DELETE n")
    run(driver, name, grow, text="x" * 60_000)
    assert run(driver, name, COUNT) == [[3]]
    hungry = "UNWIND range(1, 300000) AS i RETURN size(collect(i))"
    assert refusal(driver, name, hungry)[0] == "TransactionOutOfMemoryError"


def test_large_commits_batches_and_index_builds_beside_other_databases(shared, driver):
    name, other = create(driver), create(driver)
    large = "UNWIND range(1, 1500) AS i CREATE (:Item {key: i, text: $text + i})"
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        commits = [pool.submit(run, driver, database, large, text="x" * 2000) for database in (name, "default")]
        written = 0
        while not all(commit.done() for commit in commits):
            run(driver, other, "CREATE ()")
            run(driver, other, "CREATE ROLE $role", role=f"beside{written}")
            written += 1
        assert [commit.result() for commit in commits] == [[], []]
    assert run(driver, other, COUNT) == [[written]]
    assert run(driver, None, "SHOW ROLES YIELD role WHERE role STARTS WITH 'beside' RETURN count(*)") == [[written]]
    run(driver, name, "CREATE CONSTRAINT FOR (n:Item) REQUIRE n.key IS UNIQUE")
    run(driver, name, "CREATE INDEX texts FOR (n:Item) ON (n.text)")
    run(driver, name, "CALL db.awaitIndexes()")
    assert run(driver, name, "SHOW INDEXES YIELD name, state WHERE name = 'texts'") == [["texts", "ONLINE"]]
    run(driver, name, "MATCH (n:Item) WHERE n.key > 1000 CALL (n) { DELETE n } IN TRANSACTIONS OF 200 ROWS")
    assert run(driver, name, COUNT) == [[1000]]
    run(driver, None, "CALL db.dropDB()")
    assert run(driver, name, COUNT) == [[1000]]


@pytest.mark.heavy
def test_failover_snapshot_and_restart(cluster):
    with cluster.driver() as driver:
        names = [create(driver) for _ in range(3)]
        driver.execute_query("CREATE ()")
        driver.execute_query("DROP DATABASE default CASCADE ALIASES", database_=names[0])
        driver.execute_query("CREATE DATABASE default", database_="system")
        names.append("default")
        for name in names:
            driver.execute_query("CREATE (:A)-[:R]->(:B {of: $name})", name=name, database_=name)
        first = cluster.leader()
        first.kill()
        for name in names:
            driver.execute_query("CREATE (:A)", database_=name)
    first.start()
    peer = cluster.peer(4)
    cluster.add(4).start()
    cluster.leader().write("CALL db.bolt.addRaftLearnerNode(4, $ip, $bolt_port, $bolt_raft_port)", peer)
    cluster.servers[4].wait_serving(60)
    assert_equal_members(cluster)
    for server in cluster.alive():
        server.stop()
    cluster.start().wait_serving(60)
    for server, name in itertools.product(cluster.alive(), names):
        server.wait_serving(60)
        found = "MATCH (:A)-->(b) RETURN b.of AS of, COUNT { () } AS nodes"
        assert server.query(found, access=neo4j.WRITE_ACCESS, database=name) == [{"of": name, "nodes": 3}]
