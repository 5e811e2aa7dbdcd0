"""From the last release to this build and back, with the commands of docs/operate/upgrade.md."""

import os
import re
import shutil
import subprocess

from application import Application
from harness import AUTH, BUILD, TEST_KEYS, Cluster, Server, wait_for
from test_rollbacks import add_standby, data_of, restore, write

NEW = BUILD / "bin"


class Daemon(Server):
    """A member as operators run it: in the background, from programs installed in a folder of its own."""

    def install(self, folder):
        (self.directory / "bin").mkdir(exist_ok=True)
        subprocess.run(["install", folder / "lgraph_server", folder / "lgraph_cli", self.directory / "bin"], check=True)
        self.program = self.directory / "bin" / "lgraph_server"

    def do(self, *arguments):
        done = self.command(*arguments)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def start(self):
        self.do("-d", "start")
        return self

    def running(self):
        return (self.directory / "data" / "lgraph_server.pid").exists()

    def status(self):
        return dict(re.findall(r"^(\w+): +(.*)$", self.command("-d", "status").stdout, re.MULTILINE))

    def applied(self):
        return int(re.search(r"applied (\d+)", self.status()["log"])[1])

    def client(self, program, *arguments):
        done = subprocess.run(
            [program, *arguments, "--uri", self.bolt_uri],
            env=os.environ | {"GRAFT_PASSWORD": AUTH[1]},
            capture_output=True,
            text=True,
            timeout=90,
            check=False,
        )
        assert done.returncode == 0, done.stdout + done.stderr

    def shell(self, statement):
        self.client(self.directory / "bin" / "lgraph_cli", statement)


class Daemons(Cluster):
    def __init__(self, directory, programs):
        super().__init__(directory)
        for node, s in self.servers.items():  # with the keys that the release knows
            self.servers[node] = Daemon(s.directory, {k: v for k, v in s.config.items() if k not in TEST_KEYS})
        for server in self.servers.values():
            server.install(programs)

    def __exit__(self, *_):
        for server in self.servers.values():
            server.command("-d", "stop")

    def formats(self):
        return {server.status().get("format") for server in self.servers.values()}


def replace(cluster, server, programs):
    checked = subprocess.run(
        [programs / "lgraph_server", "-c", server.config_path, "--check"], capture_output=True, text=True, check=False
    )
    assert checked.returncode == 0 and "The configuration is valid" in checked.stdout, checked.stdout + checked.stderr
    server.install(programs)
    server.do("-d", "restart")

    def ready():
        status = server.status()
        return status.get("state") == "ready" and not status["leader"].startswith("none")

    wait_for(ready, f"node {server.node_id} is ready and names a leader", 60)
    goal = cluster.leader().applied()
    wait_for(lambda: server.applied() >= goal, f"node {server.node_id} has applied as much as the leader", 60)


def lead(cluster, server):
    def leads():
        cluster.leader().write(f"CALL db.bolt.transferRaftLeader({server.node_id})")
        return cluster.leader() is server

    wait_for(leads, f"node {server.node_id} leads")


def change_graph_type(leader):
    """Both versions have to derive the same rules from it, also while the older format is held."""
    leader.write("ALTER CURRENT GRAPH TYPE ADD {(:Left => {a :: INTEGER} CLOSED), (:Right => {b :: STRING} CLOSED)}")
    leader.write("ALTER CURRENT GRAPH TYPE DROP {(:Left =>), (:Right =>)}")
    leader.write("ALTER CURRENT GRAPH TYPE ADD {(:Left => {a :: INTEGER | STRING})}")
    leader.write("ALTER CURRENT GRAPH TYPE ALTER {(:Left => {a :: STRING | INTEGER})}")
    leader.write("ALTER CURRENT GRAPH TYPE DROP {(:Left =>)}")


def test_there_and_back_and_there_under_load(tmp_path, old):
    with Daemons(tmp_path, old) as cluster:
        first = cluster.servers[1]
        before = first.raft_status()["newestFormat"]
        wait_for(lambda: cluster.formats() == {str(before)}, f"format {before}")
        with Application(cluster) as application:
            application.wait_progress()
            first.client(NEW / "lgraph_backup", "create", "--to", tmp_path / "backups")
            first.shell("CALL db.bolt.holdFormat()")

            for lap, programs in enumerate((NEW, old, NEW)):
                for server in [cluster.leader(), *cluster.followers()][:: 1 if lap < 2 else -1]:
                    replace(cluster, server, programs)
                    application.wait_progress()
                    lead(cluster, server)  # so each version leads the other, and builds an index for it
                    name = f"built_{lap}_{server.node_id}"
                    create = f"CREATE FULLTEXT INDEX {name} FOR (i:item|{name}) ON EACH [i.text]"
                    server.write(create)
                    with server.driver() as driver, driver.session() as session, session.begin_transaction() as tx:
                        tx.run(f"DROP INDEX {name}").consume()  # both versions must derive the same history
                        tx.run(create + " OPTIONS {indexConfig: {`fulltext.analyzer`: 'english'}}").consume()
                    change_graph_type(server)
                    application.wait_progress()
                    application.check_members()
                assert cluster.formats() == {f"{before}, held"}

            first.shell("CALL db.bolt.releaseFormat()")
            after = first.raft_status()["newestFormat"]
            wait_for(lambda: cluster.formats() == {str(after)}, f"format {after}")
            application.wait_progress()
            first.query("CALL db.awaitIndexes(60)")
            application.check_members()

            if after > before:
                last = cluster.followers()[0]
                refused = subprocess.run(
                    [old / "lgraph_server", "-c", last.config_path, "-d", "restart"],
                    capture_output=True,
                    text=True,
                    check=False,
                )
                # The message names the format of the directory or of its page file.
                assert refused.returncode != 0 and "this program reads formats up to" in refused.stderr, refused.stderr
                last.start().wait_serving(60)
                application.wait_progress()
                application.check_members()
        assert not list(tmp_path.glob("*/data/damaged-*"))


def test_members_of_both_versions_heal_one_another(tmp_path, old):
    def lose_pages(server):
        server.do("-d", "stop")
        shutil.rmtree(server.directory / "data" / "store")

    def healed(server):
        wait_for(lambda: server.query("MATCH (i:item) RETURN count(i) AS n") == [{"n": 100}], "it has healed", 60)
        assert list(server.directory.glob("data/damaged-*/store"))

    with Daemons(tmp_path, old) as cluster:
        first, second, third = cluster.servers.values()
        first.shell("CALL db.bolt.holdFormat()")
        first.shell("UNWIND range(1, 100) AS key CREATE (:item {key: key})")
        for server in (first, second):
            replace(cluster, server, NEW)

        lose_pages(third)
        healed(third.start())

        # The other members fetch their pages from the older member.
        lead(cluster, third)
        for server in (first, second):
            lose_pages(server)
        for server in (first, second):
            server.start()
        healed(first)
        healed(second)


def test_a_standby_keeps_its_writes_when_the_voter_returns_to_before_its_upgrade(tmp_path, old):
    cluster = Cluster(tmp_path, 1)
    voter = cluster.servers[1]
    voter.config = {key: value for key, value in voter.config.items() if key not in TEST_KEYS}
    upgraded, voter.program = voter.program, old / "lgraph_server"
    with cluster:
        standby = add_standby(cluster)
        voter.stop()
        shutil.copytree(data_of(voter), voter.directory / "saved")
        voter.program = upgraded
        write(voter.start().wait_serving(), "Kept", 50)
        cluster.wait_applied()
        restore(voter)
        voter.program = old / "lgraph_server"
        voter.start()
        wait_for((data_of(standby) / "diverged").exists, "the standby stops, and keeps its files")
