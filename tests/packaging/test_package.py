"""The Debian package's life on a clean system that runs systemd."""

import os
import pathlib

import pytest
from containers import Container, run
from harness import BUILD, ROOT, wait_for
from image import ONLINE, PROGRAMS

APT = "DEBIAN_FRONTEND=noninteractive apt-get -y -qq --no-install-recommends"
STATUS = "lgraph_server -c /etc/graft/lgraph.json -d status"
SHELL = "GRAFT_PASSWORD=first-password lgraph_cli"


@pytest.fixture
def cgroup():
    mounted = run("findmnt", "-fn", "-t", "cgroup2", "-o", "TARGET", check=False).stdout.strip()
    if not os.access(mounted, os.W_OK):
        pytest.skip("systemd needs a control group of version 2")
    own = pathlib.Path("/proc/self/cgroup").read_text().split("0::")[-1].strip()
    group = pathlib.Path(f"{mounted}{own}/graft-test-{os.getpid()}")
    group.mkdir()
    yield group
    run("find", group, "-type", "d", "-delete")


@pytest.fixture
def machine(debian, network, cgroup, packaged, tmp_path):
    """Two revisions of the package are in /srv. What they depend on is downloaded, but not installed."""
    packages, layer = tmp_path / "packages", tmp_path / "layer"
    packages.mkdir()
    for revision in (1, 2):
        run(ROOT / "packaging/debian/build", BUILD, packaged / "lgraph_server", packages, revision)
    with Container([debian], changes=layer, mounts=ONLINE | {"/srv": packages}) as online:
        online.exec(f"{APT} update && {APT} install systemd && {APT} install --download-only /srv/graft_*-1_*.deb")
    with Container(
        [layer, debian],
        ["/lib/systemd/systemd", "--unit=basic.target"],
        env={"container": "other"},
        mounts={"/srv": packages},
        network=network.host("192.0.2.1"),
        cgroup=cgroup,
    ) as booted:
        wait_for(lambda: booted.succeeds("systemctl is-active basic.target"), "systemd has started", 120, 0.5)
        yield booted
        print(booted.exec("journalctl -n 60", check=False).stdout)


def serving_process(machine):
    wait_for(lambda: machine.succeeds(STATUS), "the server is ready", 120, 0.2)
    return machine.ask("systemctl show --value -p MainPID graft")


def test_install_start_upgrade_remove_purge(machine):
    machine.exec(f"{APT} install /srv/graft_*-1_*.deb")
    for program in PROGRAMS:
        machine.exec(f"{program} --help")
        sections = run("readelf", "-S", machine.path(f"/usr/bin/{program}")).stdout
        assert ".debug_info" not in sections
        assert (".symtab" in sections) == (program == "lgraph_server")  # its crash reports need the names of functions
    assert machine.ask("stat -c '%U:%G %a' /etc/graft/lgraph.json") == "root:graft 640"
    assert machine.ask("dpkg --verify graft; systemd-analyze verify graft.service; ls /var/lib/lgraph") == ""

    machine.exec("sed -i s/7070/7687/ /etc/graft/lgraph.json")
    assert not machine.succeeds("systemctl start graft")
    machine.exec("echo GRAFT_PASSWORD=first-password >/etc/default/graft")
    machine.exec("""sed -i 's/"port": 7687/"port": 7071/' /etc/graft/lgraph.json; systemctl enable --now graft""")
    first = serving_process(machine)
    assert machine.ask(f"stat -c %U /proc/{first} /var/log/lgraph_log/lgraph.log").split() == ["graft", "graft"]
    machine.exec(f"{SHELL} 'CREATE (:kept)'")

    machine.exec(f"kill -9 {first}")
    wait_for(lambda: serving_process(machine) != first, "systemd starts it again", 120)
    second = serving_process(machine)
    machine.exec(f"{APT} install /srv/graft_*-2_*.deb")
    assert serving_process(machine) != second
    assert machine.ask(f"{SHELL} 'MATCH (n:kept) RETURN count(n)'") == "1"

    machine.exec(f"{APT} remove graft")
    assert not machine.succeeds("systemctl is-active graft || command -v lgraph_server")
    machine.exec("grep 7071 /etc/graft/lgraph.json && test -e /var/lib/lgraph/data/clean-stop")
    assert "data stays" in machine.ask(f"{APT} purge graft")
    assert machine.ask("find /etc /usr /var/log -name '*graft*' -o -name '*lgraph*'") == ""

    machine.exec(f"{APT} install /srv/graft_*-2_*.deb && systemctl start graft")
    serving_process(machine)
    assert machine.ask(f"{SHELL} 'MATCH (n:kept) RETURN count(n)'") == "1"
