"""lgraph_import and lgraph_export with several databases."""

import json

import pytest
from transfer import load, rows, run, serving

FILES = {"p.csv": "id,name\n1,Ada\n2,Charles\n", "k.csv": "from,to\n1,2\n"}
PEOPLE = "--nodes person=p.csv --relationships KNOWS=k.csv"
COUNT = "MATCH (n) RETURN count(n)"


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with serving(tmp_path_factory.mktemp("server")) as one:
        one.write("CREATE INDEX elsewhere FOR (n:Other) ON (n.secret)")
        yield one


def uri(server):
    return "--uri " + server.bolt_uri.replace("bolt", "neo4j")


@pytest.mark.smoke
def test_import_and_export_keep_to_their_database(server, tmp_path):
    server.write("CREATE DATABASE sales")
    server.write("CREATE DATABASE other")
    server.write("USE sales CREATE INDEX names FOR (n:person) ON (n.name)")
    load(tmp_path, f"--online {uri(server)} --database sales {PEOPLE}", FILES)
    ((last,),) = rows(server, "SHOW DATABASE sales YIELD lastCommittedTxn")
    server.write("USE sales MATCH (n) DETACH DELETE n")
    assert "0 nodes" in run("lgraph_export", tmp_path, f"{uri(server)} --graph sales --to present")
    assert "2 nodes and 1 rel" in run("lgraph_export", tmp_path, f"{uri(server)} --database sales@{last} --to past")
    (index,) = json.loads((tmp_path / "past/export.json").read_text())["schema"]
    assert "names" in index
    assert "state sums equal" in load(tmp_path, "--from past --to copy")
    load(tmp_path, f"--online {uri(server)} --graph other --from past")
    assert (rows(server, f"USE other {COUNT}"), rows(server, COUNT)) == ([(2,)], [(0,)])


def test_the_default_is_the_home_database(server, tmp_path):
    for statement in (
        "CREATE DATABASE tenant",
        "CREATE ROLE tenants",
        "GRANT ALL ON DATABASE tenant TO tenants",
        "GRANT ALL ON GRAPH tenant TO tenants",
        "CREATE USER ann SET PASSWORD 'a_long_secret' CHANGE NOT REQUIRED SET HOME DATABASE tenant",
        "GRANT ROLE tenants TO ann",
    ):
        server.write(statement)
    (tmp_path / "p.csv").write_text(FILES["p.csv"])
    as_ann = f"{uri(server)} --user ann"
    run("lgraph_import", tmp_path, f"--online {as_ann} --nodes person=p.csv", password="a_long_secret")
    assert "2 nodes" in run("lgraph_export", tmp_path, f"{as_ann} --to out --data-only", password="a_long_secret")
    assert rows(server, f"USE tenant {COUNT}") == [(2,)]


def test_a_database_that_takes_no_import_names_the_remedy(server, tmp_path):
    server.write("CREATE DATABASE halted")
    server.write("STOP DATABASE halted")
    for name, said in ("absent", "CREATE DATABASE `absent`"), ("default@1", "leave out @"), ("halted", "START DATA"):
        assert said in load(tmp_path, f"--online {uri(server)} --database {name} {PEOPLE}", FILES, code=1)


@pytest.mark.smoke
def test_an_offline_import_answers_to_the_name_of_its_graph(tmp_path):
    assert "not valid" in load(tmp_path, f"--to data --graph a/b {PEOPLE}", FILES, code=1)
    assert "alias" in load(tmp_path, f"--to data --graph Movies {PEOPLE}")
    assert "CREATE DATABASE" in load(tmp_path, f"--to data --graph second {PEOPLE}", code=1)
    with serving(tmp_path) as server:
        assert rows(server, f"USE Movies {COUNT}") == rows(server, COUNT) == [(2,)]
