"""The Helm chart, rendered by helm and run by kubernetes.py."""

import json
import shlex
import shutil

import yaml
from containers import run
from harness import PROGRAM, ROOT, wait_for
from kubernetes import NAMESPACE, Kubernetes

CHART = [ROOT / "packaging/helm/graft", "--namespace", NAMESPACE, "--set=image.repository=graft"]


def render(helm, *values):
    text = run(helm, "template", "db", *CHART, *(f"--set={value}" for value in values)).stdout
    return {(made["kind"], made["metadata"]["name"]): made for made in yaml.safe_load_all(text)}


def query(cluster, statement, **options):
    shell = "GRAFT_PASSWORD=$(cat /etc/graft/secrets/password) lgraph_cli --uri $SCHEME://127.0.0.1 -f json"
    lines = cluster.pods[0].exec(f"{shell} {shlex.quote(statement)}", **options).stdout.splitlines()
    return [json.loads(line) for line in lines if line.startswith("{")]


def scale(cluster, replicas, ids):
    """Afterwards exactly the nodes `ids` are members, all vote, and the cluster takes a write."""

    def members():
        return {
            int(node): progress["voter"]
            for row in query(cluster, "CALL db.bolt.getRaftStatus()", check=False)
            for node, progress in json.loads(row["status"])["progress"].items()
        }

    cluster.scale(replicas)
    wait_for(lambda: members() == dict.fromkeys(ids, True), f"the voters are {ids}", 120, 0.5)
    query(cluster, "CREATE (:step)")


def test_the_objects_fit_together(helm):
    run(helm, "lint", "--strict", *CHART)
    objects = render(helm)
    pod = objects["StatefulSet", "db-graft"]["spec"]["template"]
    budget, names = objects["PodDisruptionBudget", "db-graft"]["spec"], objects["Service", "db-graft-members"]["spec"]
    clients = objects["Service", "db-graft"]["spec"]
    for selector in (budget["selector"]["matchLabels"], names["selector"], clients["selector"]):
        assert selector and selector.items() <= pod["metadata"]["labels"].items()
    assert budget["maxUnavailable"] == 1 and names["publishNotReadyAddresses"]
    assert pod["spec"]["containers"][0]["image"] == "graft:" + run(PROGRAM, "--version").stdout.split()[1]
    assert render(helm, "replicas=5")["StatefulSet", "db-graft"]["spec"]["template"] == pod, "scaling restarts pods"
    assert ("Secret", "db-graft") not in render(helm, "auth.existingSecret=mine")


def test_extra_volumes_join_those_of_the_chart(helm):
    volume = "extraVolumes[0].name=keys,extraVolumes[0].configMap.name=jwks"
    mount = "extraVolumeMounts[0].name=keys,extraVolumeMounts[0].mountPath=/etc/graft/keys"
    plain, extended = (
        render(helm, *values)["StatefulSet", "db-graft"]["spec"]["template"]["spec"] for values in ([], [volume, mount])
    )
    assert extended["volumes"].pop() == {"name": "keys", "configMap": {"name": "jwks"}}
    assert extended["containers"][0]["volumeMounts"].pop() == {"name": "keys", "mountPath": "/etc/graft/keys"}
    assert extended == plain


def test_a_password_of_digits_is_never_changed_into_a_float(helm, tmp_path):
    values = tmp_path / "values.yaml"
    values.write_text("auth: {password: 12345678}")
    done = run(helm, "template", "db", *CHART, "--values", values, check=False)
    assert done.returncode != 0 and "password" in done.stdout and "string" in done.stdout
    values.write_text('auth: {password: "12345678"}')
    assert 'password: "MTIzNDU2Nzg="' in run(helm, "template", "db", *CHART, "--values", values).stdout


def test_a_key_that_the_server_would_refuse_is_refused(helm):
    render(helm, "config.verbose=2", "config.enable_rpc=true")
    done = run(helm, "template", "db", *CHART, "--set=config.verbos=1", check=False)
    assert done.returncode != 0 and "verbos" in done.stdout


def test_a_configured_zone_wins_and_an_affinity_keeps_the_spreading(helm):
    objects = render(helm, "config.zone=east", "affinity.nodeAffinity.key=value")
    pod = objects["StatefulSet", "db-graft"]["spec"]["template"]["spec"]
    assert [rule["topologyKey"] for rule in pod["topologySpreadConstraints"]] == ["topology.kubernetes.io/zone"]
    assert "ZONE" not in [variable["name"] for variable in pod["containers"][0]["env"]]


def test_pods_come_and_go(helm, image, network, tmp_path):
    with Kubernetes(render(helm), image, network, tmp_path) as cluster:
        scale(cluster, 3, [1, 2, 3])
        zones = "CALL db.bolt.listRaftHealth() YIELD zone RETURN zone ORDER BY zone"
        wait_for(lambda: query(cluster, zones) == [{"zone": f"zone-{n}"} for n in range(3)], "the zones are known")
        for ordinal in (2, 1, 0):  # a rolling update
            cluster.delete(ordinal)
            scale(cluster, 3, [1, 2, 3])
        cluster.crash(1)
        scale(cluster, 3, [1, 2, 3])
        cluster.scale(0)
        scale(cluster, 3, [1, 2, 3])

        scale(cluster, 5, [1, 2, 3, 4, 5])
        cluster.crash(4)  # so it cannot leave by itself
        scale(cluster, 3, [1, 2, 3])
        shutil.rmtree(cluster.claim(3))  # one returns with its old volume, one without
        scale(cluster, 5, [1, 2, 3, 104, 105])

        cluster.crash(0)
        shutil.rmtree(cluster.claim(0))
        scale(cluster, 5, [101, 2, 3, 104, 105])
        scale(cluster, 1, [101])
        scale(cluster, 2, [101, 102])
        assert query(cluster, "MATCH (n:step) RETURN count(n) AS steps") == [{"steps": 12}]


def test_one_pod_grows_with_tls(helm, image, network, tmp_path):
    objects = render(
        helm,
        "tls.secretName=certificate",
        "tls.required=true",
        "auth.password=it's $ecret",
        "config.transaction_timeout_ms=3000000",
    )
    with Kubernetes(objects, image, network, tmp_path) as cluster:
        scale(cluster, 1, [1])
        scale(cluster, 3, [1, 2, 3])
        assert {"name": "transaction_timeout_ms", "value": 3000000} in query(cluster, "CALL dbms.config.list()")
        cluster.api.kill()  # a restart does not depend on it
        cluster.delete(2)
        scale(cluster, 3, [1, 2, 3])
