"""`make install`, the image and compose.yaml."""

import contextlib
import json

import yaml
from containers import run
from harness import ROOT, wait_for
from image import PROGRAMS

GRAFT = 7687  # the user
SERVER = "lgraph_server -c /usr/local/etc/lgraph.json"


def wait_healthy(image, container):
    wait_for(lambda: container.succeeds(image.health_check), "the container is healthy", 120, 0.2)


def assert_unprivileged(container, data="/var/lib/lgraph/data"):
    lines = container.ask(f"cat /proc/$(cat {data}/lgraph_server.pid)/status").splitlines()
    status = {name: set(values) for name, *values in map(str.split, lines)}
    assert status["Uid:"] == status["Gid:"] == status["Groups:"] == {str(GRAFT)}
    assert status["CapPrm:"] == {"0" * 16}


def test_install_and_uninstall_keep_the_configuration(tmp_path):
    make = ["make", "-C", ROOT, "-o", "programs", f"PREFIX={tmp_path}"]
    config = tmp_path / "etc/lgraph.json"
    run(*make, "install")
    assert {path.name for path in (tmp_path / "bin").iterdir()} == set(PROGRAMS)
    config.write_text("{}")
    run(*make, "install")
    run(*make, "uninstall")
    assert [path for path in tmp_path.rglob("*") if path.is_file()] == [config] and config.read_text() == "{}"


def test_it_is_under_110_mb(image):
    size = sum(int(run("sh", "-c", f"tar -C {layer} -c . | gzip | wc -c").stdout) for layer in image.layers)
    print(f"{size / 1e6:.0f} MB compressed")
    assert size < 110e6


def test_it_starts_by_itself(image, network, tmp_path):
    options = {"network": network.host("192.0.2.1"), "mounts": {"/var/lib/lgraph/data": tmp_path}}
    with image.run(["bash"], {"GRAFT_PASSWORD": "the first"}, network=network.host("192.0.2.2")) as client:
        for starts, password in enumerate(["the first", "ignored"], 1):
            with image.run(env={"GRAFT_PASSWORD": password}, **options) as server:
                wait_healthy(image, server)
                assert_unprivileged(server)
                shell = "lgraph_cli --uri neo4j://192.0.2.1"
                client.exec(f"""{shell} 'CREATE ({{at: datetime({{timezone: "Asia/Tokyo"}})}})'""")
                assert client.ask(f"{shell} 'MATCH (n) RETURN count(n)'") == str(starts)
                assert not client.succeeds(f"GRAFT_PASSWORD=73@TuGraph {shell} 'RETURN 1'")
                client.exec("curl -f http://192.0.2.1:7070/health/ready")
                assert server.stop() == 0 and (tmp_path / "clean-stop").exists()
        for program in PROGRAMS:
            client.exec(f"{program} --help")


def test_a_new_cluster_needs_a_password_unless_it_listens_on_loopback(image, network):
    with image.run(["bash"], network=network.namespace()) as container:
        refused = container.exec("graft-entrypoint --directory /tmp/open", check=False)
        assert refused.returncode != 0 and "GRAFT_PASSWORD" in refused.stdout
    with image.run(["--host", "127.0.0.1"], network=network.namespace()) as server:
        wait_healthy(image, server)


def test_health_check_and_programs_follow_the_servers_flags(image, network):
    flags = ["--directory", "/srv/my data", "--host", "127.0.0.5", "--bolt_port", "7000"]
    with image.run(flags, {"GRAFT_PASSWORD": "the first"}, network=network.namespace()) as server:
        wait_healthy(image, server)
        refused = server.exec(f"{SERVER} --directory '/srv/my data' -d restart", check=False)
        assert refused.returncode == 1 and "docker restart" in refused.stdout
        assert server.ask("lgraph_cli 'CREATE () RETURN 1'") == "1"
        server.exec("lgraph_backup create --to /tmp/backups && lgraph_export --to /tmp/export")
        assert not server.succeeds("GRAFT_URI=bolt://127.0.0.1 lgraph_cli 'RETURN 1'")
        for program in ("vi", "nano", "less", "ps", "pkill"):
            server.exec(f"command -v {program}")


def test_it_starts_with_tugraphs_commands(image, network, tmp_path):
    (tmp_path / "data/old").mkdir(parents=True)
    (tmp_path / "data/link").symlink_to("/etc")
    with image.run(["/bin/bash"], network=network.host("192.0.2.1"), mounts={"/srv": tmp_path}) as container:
        tmp_path.chmod(0o755)
        config = {"directory": "/srv/data", "log_dir": "/srv/log", "backup_to": "/srv/backups", "enable_rpc": True}
        container.path("/usr/local/etc/lgraph.json").write_text(json.dumps(config))
        assert not container.succeeds(image.health_check)
        for command in ("start", "restart"):
            container.exec(f"{SERVER} -d {command}")
            wait_healthy(image, container)
            assert_unprivileged(container, "/srv/data")
        wait_for(lambda: list(tmp_path.glob("backups/backups/*")), "a scheduled backup", 120)
        assert container.ask("find /srv/* ! -user graft; find /etc -user graft") == ""
        assert container.ask("GRAFT_PASSWORD=73@TuGraph lgraph_cli 'RETURN 1'") == "1"
        assert container.exec(f"setpriv --reuid=65534 {SERVER} -d status", check=False).returncode == 4
        container.exec(f"{SERVER} -d stop")
        assert not container.succeeds(image.health_check)


def test_compose_makes_a_cluster(image, network, tmp_path):
    host, nodes = network.host("192.0.2.1"), []
    services = yaml.safe_load((ROOT / "compose.yaml").read_text())["services"].values()
    assert sum("build" in service for service in services) == 1
    with contextlib.ExitStack() as stack:
        for service in services:
            assert service["network_mode"] == "host"
            mounts = {}
            for source, target, *_ in (volume.split(":") for volume in service["volumes"]):
                mounts[target] = (ROOT if source.startswith("./") else tmp_path) / source
                if not source.startswith("./"):
                    mounts[target].mkdir()
            env = dict.fromkeys(service["environment"], "from the shell")
            nodes.append(stack.enter_context(image.run(env=env, network=host, mounts=mounts)))
        for node in nodes:
            wait_healthy(image, node)
        assert nodes[0].stop() == 0
        assert nodes[1].ask("lgraph_cli 'CREATE () RETURN 1' 2>/dev/null") == "1"
