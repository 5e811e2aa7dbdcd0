"""Lets a release write the data that later releases must open: record.py PROGRAMS

PROGRAMS is the release's folder with lgraph_server and lgraph_backup. The result is data/format-N.tar.xz, which contains:

    single        the directory of a standalone server that was killed
    answers.json  the release's own answers to the questions of content.py
    backup        a repository with one backup, from format 2 on
    node1..3      the directories of a cluster, of which node3 lacks the second half of the data
    held          the directory of a server whose format is held, from format 2 on

Record each format once, when it is released. The archive stands for the directories that users have.
"""

import json
import pathlib
import subprocess
import sys
import tarfile
import tempfile

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in ("cluster", "tools")]

import content
from backups import create
from harness import Cluster, Server, wait_for

DATA = pathlib.Path(__file__).with_name("data")
# The stored members know each other by these addresses.
CLUSTER = {"bolt_port": 9687, "raft_port": 9688, "http_port": 9070, "first_host": 41}
# The reserve is random bytes. The files start and peers would reveal that an unpacked directory is a copy, and a copy
# waits for all other members.
LEFT_OUT = {"reserve", "start", "peers", "lgraph_server.pid", "audit"}


def wait_newest_format(server):
    def newest():
        status = server.raft_status()
        server.write("RETURN 1")
        return status.get("format", 1) == status.get("newestFormat", 1) and status.get("format", 1)

    return wait_for(newest, "the release's format")


def fill(server, format_number, half):
    for statement in content.statements(format_number, half):
        server.write(statement, content.PARAMETERS)
    server.write("CALL db.awaitIndexes(60)")


def ask(server, format_number):
    with server.driver() as driver:
        answers = content.answers(driver, content.questions(format_number))
    if format_number >= 2:
        with server.driver(content.CLERK) as driver:
            answers |= content.answers(driver, [content.CLERKS_QUESTION])
    return answers


def use_release(server, programs):
    """Leaves out the harness's settings that the release does not know."""
    server.program = programs / "lgraph_server"
    known = subprocess.check_output([server.program, "--help"], text=True)
    server.config = {key: value for key, value in server.config.items() if f"--{key}" in known}
    server.config_path.write_text(json.dumps(server.config))
    return server


def standalone(folder, programs):
    return use_release(Server.standalone(folder), programs)


def record_single(work, programs):
    with standalone(work / "single", programs) as server:
        format_number = wait_newest_format(server)
        fill(server, format_number, "A")
        assert server.stop() == 0
        wait_newest_format(server.start())
        fill(server, format_number, "B")
        (work / "answers.json").write_text(json.dumps(ask(server, format_number), indent=1, ensure_ascii=False))
        if format_number >= 2:
            create(server, work / "backup", programs=programs)
    return format_number


def record_cluster(work, programs, format_number):
    cluster = Cluster(work, **CLUSTER)
    for server in cluster.servers.values():
        use_release(server, programs)

    def leader():
        return wait_for(
            lambda: next((s for s in cluster.alive() if s.raft_status()["raftState"] == "StateLeader"), None),
            "a leader",
        )

    try:
        cluster.start()
        wait_newest_format(leader())
        fill(leader(), format_number, "A")
        commit = leader().raft_status()["commit"]
        wait_for(lambda: cluster.servers[3].raft_status()["applied"] >= commit, "node 3 has the first half")
        cluster.servers[3].stop()
        wait_newest_format(leader())
        fill(leader(), format_number, "B")
    finally:
        cluster.__exit__()


def record_held(work, programs):
    with standalone(work / "held", programs) as server:
        wait_newest_format(server)
        server.write("CALL db.bolt.holdFormat()")
        assert server.stop() == 0


def portable(entry):
    if pathlib.PurePath(entry.name).name in LEFT_OUT or not (entry.isfile() or entry.isdir()):
        return None
    return entry.replace(uid=0, gid=0, uname="", gname="", deep=False)


def main():
    programs = pathlib.Path(sys.argv[1]).resolve()
    with tempfile.TemporaryDirectory(prefix="graft-") as folder:
        work = pathlib.Path(folder)
        format_number = record_single(work, programs)
        record_cluster(work, programs, format_number)
        if format_number >= 2:
            record_held(work, programs)
        with tarfile.open(DATA / f"format-{format_number}.tar.xz", "x:xz") as archive:
            for path in sorted(work.iterdir()):
                archive.add(path / "data" if (path / "data").exists() else path, path.name, filter=portable)


if __name__ == "__main__":
    main()
