"""Who may use the public password, how a chosen one replaces it, and what proxies and other accounts get."""

import base64
import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import shutil
import stat
import subprocess
import sys

import neo4j
import pytest
from containers import PATH, Network, require_containers, run
from harness import AUTH, PROGRAM, SHELL, Cluster, Server, wait_for

CHOSEN = ("admin", "choose-one")
LOGIN = pathlib.Path(__file__).with_name("log_in_through_proxy.py")


def accepts(server, auth):
    try:
        with server.driver(auth=auth) as driver:
            driver.execute_query("RETURN 1")
    except neo4j.exceptions.AuthError:
        return False
    return True


def wait_ready(server):
    wait_for(lambda: server.command("-d", "status").returncode == 0, "the server is ready")


@pytest.mark.parametrize("is_used", [False, True])
def test_the_variable_replaces_the_public_password_until_that_is_used(tmp_path, monkeypatch, is_used):
    server = Server.standalone(tmp_path)
    with server:
        wait_ready(server)
        if is_used:
            server.write("CREATE ()")
    monkeypatch.setenv("GRAFT_PASSWORD", CHOSEN[1])
    with server:
        server.wait_listening()
        assert (accepts(server, AUTH), accepts(server, CHOSEN)) == (is_used, not is_used)


@pytest.mark.parametrize("is_used", [False, True])
def test_a_follower_speaks_for_the_cluster(tmp_path, monkeypatch, is_used):
    cluster = Cluster(tmp_path)
    *founders, late = cluster.servers.values()
    try:
        for server in cluster.servers.values():
            server.config["leader_priority"] = 0 if server is late else 1
            server.write_config()
            server.start()
        for server in cluster.servers.values():
            wait_ready(server)
        if is_used:
            before = founders[0].logged_commit()
            late.query("RETURN 1")
            wait_for(lambda: founders[0].logged_commit() > before, "the leader has noted the login")
        late.stop()
        monkeypatch.setenv("GRAFT_PASSWORD", CHOSEN[1])
        late.start().wait_listening()
        assert accepts(late, CHOSEN) != is_used
        for server in founders:
            wait_for(lambda s=server: accepts(s, AUTH) == is_used, "all members have the same password")
    finally:
        cluster.__exit__()


def post(server, auth, source="127.0.0.1", path="/db/neo4j/query/v2", **headers):
    connection = http.client.HTTPConnection(server.host, server.config["port"], source_address=(source, 0))
    headers = {name.replace("_", "-"): value for name, value in headers.items()}
    headers["Authorization"] = "Basic " + base64.b64encode(":".join(auth).encode()).decode()
    connection.request("POST", path, json.dumps({"statement": "RETURN 1"}), headers)
    answer = connection.getresponse()
    text = answer.read().decode()
    connection.close()
    return answer.status, text


def test_pages_and_proxies(standalone):
    for origin in "https://other.example", "null", "http://203.0.113.9":
        status, text = post(standalone, AUTH, Origin=origin)
        assert status == 401 and "ALTER CURRENT USER" in text and f"127.0.0.1:{standalone.config['port']}" in text
    assert post(standalone, AUTH, Origin="http://localhost:17070")[0] == 202
    assert post(standalone, AUTH, Origin="http://192.168.1.5:17070", Host="192.168.1.5:17070")[0] == 202
    for address in "10.1.2.3", "172.31.0.1", "100.127.0.1", "169.254.1.1", "fd00::1", "fe80::1", "::ffff:192.168.0.1":
        assert post(standalone, AUTH, X_Forwarded_For=address)[0] == 202, address
    for address in (
        "203.0.113.9",
        "203.0.113.9:5555",
        "172.32.0.1",
        "100.128.0.1",
        "2001:db8::1",
        "203.0.113.9, 10.0.0.1",
    ):
        assert "only from private networks" in post(standalone, AUTH, X_Forwarded_For=address)[1], address
    for header, value in (
        ("Forwarded", 'for=10.0.0.1, For="[2001:db8::1]:80";proto=https'),
        ("X_Real_IP", "203.0.113.9"),
    ):
        assert post(standalone, AUTH, **{header: value})[0] == 401, header
    assert post(standalone, AUTH, Forwarded="for=10.0.0.1;proto=http", X_Real_IP="10.0.0.1")[0] == 202
    begun = json.loads(post(standalone, AUTH, path="/db/neo4j/query/v2/tx")[1])["transaction"]["id"]
    commit = f"/db/neo4j/query/v2/tx/{begun}/commit"
    assert post(standalone, AUTH, path=commit, X_Forwarded_For="203.0.113.9")[0] == 401
    assert post(standalone, AUTH, path=commit)[0] == 202

    standalone.write(f"ALTER CURRENT USER SET PASSWORD FROM '{AUTH[1]}' TO '{CHOSEN[1]}'")
    with concurrent.futures.ThreadPoolExecutor(12) as pool:
        guesses = [
            pool.submit(post, standalone, ("admin", f"guess {i}"), X_Forwarded_For="203.0.113.9") for i in range(12)
        ]
        assert next(concurrent.futures.as_completed(guesses)).result()[0] in (401, 429)
        wait_for(lambda: any(guess.done() and guess.result()[0] == 429 for guess in guesses), "the guesser is refused")
        assert post(standalone, CHOSEN, X_Forwarded_For="203.0.113.10", Origin="https://other.example")[0] == 202
        standalone.wait_audited(client="203.0.113.10")
        standalone.kill()  # ends the delayed guesses

    log = pathlib.Path(standalone.config["log_dir"], "lgraph.log")
    assert stat.S_IMODE(log.stat().st_mode) & stat.S_IRWXO == 0


def test_the_public_password_works_only_from_private_networks(tmp_path):
    require_containers()
    addresses = {"192.0.2.1": True, "192.0.2.2": False, "192.168.7.2": True, "203.0.113.2": False}
    with Network() as network:
        hosts = {address: network.host(address) for address in addresses}
        for namespace in hosts.values():
            run("ip", "-n", namespace, "route", "add", "default", "dev", "eth0")

        def on(address, *command, password=AUTH[1]):
            enter = ["nsenter", f"--net=/run/netns/{hosts[address]}"]
            return run(*enter, *command, check=False, env=os.environ | {"GRAFT_PASSWORD": password})

        def ask(address, statement, **keys):
            return on(address, SHELL, "--uri", "bolt://192.0.2.1", statement, **keys)

        (tmp_path / "lgraph.json").write_text(json.dumps({"host": "192.0.2.1", "directory": str(tmp_path / "data")}))
        control = [PROGRAM, "-c", tmp_path / "lgraph.json", "-d"]
        try:
            assert on("192.0.2.1", *control, "start").returncode == 0
            for address, is_near in addresses.items():
                done = ask(address, "RETURN 1")
                assert (done.returncode == 0, "Choose a password" in done.stdout) == (is_near, not is_near), done.stdout
            ask("192.0.2.1", f"ALTER CURRENT USER SET PASSWORD FROM '{AUTH[1]}' TO '{CHOSEN[1]}'")
            assert ask("203.0.113.2", "RETURN 1", password=CHOSEN[1]).returncode == 0
        finally:
            on("192.0.2.1", *control, "stop")


PROXIES = {
    "haproxy": (
        (
            "defaults\n mode http\n option forwardfor\n timeout connect 5s\n timeout client 30s\n timeout server 30s\n"
            "listen http\n bind :80\n server graft 10.1.0.1:7070\n"
            "listen bolt\n bind :81\n server graft 10.1.0.1:7687\n"
        ),
        ["-db", "-f"],
    ),
    "nginx": (
        (
            "daemon off; master_process off; pid nginx.pid; error_log stderr; events {} http { access_log off;"
            " proxy_http_version 1.1; proxy_set_header X-Real-IP $remote_addr; proxy_set_header Upgrade $http_upgrade;"
            " proxy_set_header Connection upgrade;"
            " server { listen 80; location / { proxy_pass http://10.1.0.1:7070; } }"
            " server { listen 81; location / { proxy_pass http://10.1.0.1:7687; } } }"
        ),
        ["-p", ".", "-e", "stderr", "-c"],
    ),
}


@pytest.mark.parametrize("proxy", PROXIES)
def test_a_proxy_does_not_make_a_public_client_private(tmp_path, proxy):
    require_containers()
    program = shutil.which(proxy, path=PATH) or pytest.skip(f"needs {proxy}")
    configuration, options = PROXIES[proxy]
    (tmp_path / "proxy.conf").write_text(configuration)
    (tmp_path / "lgraph.json").write_text(json.dumps({"host": "10.1.0.1", "directory": str(tmp_path / "data")}))
    clients = {"192.168.7.2": True, "203.0.113.2": False}
    with Network() as network, contextlib.ExitStack() as stack:
        hosts = {address: network.host(address) for address in ["10.1.0.1", "10.1.0.2", *clients]}
        for namespace in hosts.values():
            run("ip", "-n", namespace, "route", "add", "default", "dev", "eth0")

        def on(address, *command):
            return ["nsenter", f"--net=/run/netns/{hosts[address]}", *command]

        def accepts_through_proxy(address, protocol):
            return run(*on(address, sys.executable, LOGIN, protocol, "10.1.0.2", *AUTH), check=False).stdout.strip()

        control = on("10.1.0.1", PROGRAM, "-c", tmp_path / "lgraph.json", "-d")
        run(*control, "start")
        stack.callback(run, *control, "stop")
        running = stack.enter_context(
            subprocess.Popen(on("10.1.0.2", program, *options, tmp_path / "proxy.conf"), cwd=tmp_path)
        )
        stack.callback(running.terminate)
        wait_for(lambda: accepts_through_proxy("192.168.7.2", "http") == "accepted", "the proxy listens")
        for protocol in "http", "websocket":
            for address, is_private in clients.items():
                assert accepts_through_proxy(address, protocol) == ("accepted" if is_private else "refused")


def test_a_server_that_requires_a_password_founds_no_cluster_with_the_public_one(tmp_path, monkeypatch):
    require_containers()
    monkeypatch.setenv("GRAFT_REQUIRE_PASSWORD", "1")
    with Network() as network:
        enter = ["nsenter", f"--net=/run/netns/{network.host('10.1.0.1')}"]

        def start(name, password=None, **keys):
            configuration = tmp_path / f"{name}.json"
            configuration.write_text(json.dumps({"host": "0.0.0.0", "directory": str(tmp_path / name)} | keys))
            control = [*enter, PROGRAM, "-c", configuration, "-d"]
            others = {key: value for key, value in os.environ.items() if key != "GRAFT_PASSWORD"}
            done = run(*control, "start", check=False, env=others | ({"GRAFT_PASSWORD": password} if password else {}))
            run(*control, "stop", check=False)
            return done

        for password in None, AUTH[1]:
            refused = start("open", password)
            assert refused.returncode != 0 and "GRAFT_PASSWORD" in refused.stdout
        assert start("open", CHOSEN[1]).returncode == 0
        assert start("open").returncode == 0  # a restart
        assert start("local", host="127.0.0.1").returncode == 0
        assert start("without_logins", disable_auth=True).returncode == 0
