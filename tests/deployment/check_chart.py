"""A secured cluster from the Helm chart is restarted, resized and backed up under checked writes, with slow DNS."""

import ssl
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from alerts import Prometheus
from containers import GATEWAY
from control_plane import CORE, api, certificate, helm, kubectl, shorten_certificate
from pods import delete_pods
from release import (
    ARCHIVE,
    CHART,
    DOMAIN,
    WAIT,
    Writer,
    all_ready,
    assert_fails,
    connect,
    forward,
    install,
    job_succeeds,
    last_log,
    listed_hosts,
    log,
    prepare_backups,
    put_certificate,
    put_secret,
    start_kubernetes,
    upgrade,
)
from support import PASSWORD, fill, shards, wait_for


def install_release():
    backup = ARCHIVE | {"schedule": "0 0 29 2 *", "to": "s3://backups/db"}
    install({"loadBalancer": {"enabled": True}, "localityFromNode": True, "networkPolicy": {"enabled": True}, "backup": backup})
    other_branches = "monitoring.serviceMonitor=true,monitoring.alerts=true,monitoring.dashboard=true,antiAffinity.required=false"
    helm("lint", "--strict", CHART, "--values=values.json", "--set", other_branches + ",sidecars[0].name=a,extraVolumes[0].name=b")


def reject_changes():
    assert_fails("schema", upgrade, "replicas=2")
    for setting, reason in (("replicas=1", "below 3"), ("tlsSecret=", "cannot change")):
        assert_fails("db-prepare", upgrade, setting)
        assert reason in last_log("db-prepare")
    assert not node.stopped


def assert_restarted(*numbers):
    assert node.stopped == [f"db-{number}" for number in numbers], node.stopped
    node.stopped.clear()


def roll():
    assert {name: host["locality"] for name, host in listed_hosts(client).items()} == {f"db-{i}": f"zone{i}" for i in range(3)}
    kubectl("delete", "statefulset", "--cascade=orphan", "db")
    writer.slowest = 0
    node.network.dns_delay = 30
    upgrade("image.tag=next,storage=200Gi")
    log(f"The slowest write took {writer.slowest:.1f} s")
    # This limit catches a lost majority, which would wait for DNS.
    assert writer.slowest < node.network.dns_delay / 2
    node.network.dns_delay = 0
    assert_restarted(2, 1, 0)
    prometheus.assert_none_fired()


def roll_while_one_is_down():
    node.held.add("db-0")
    delete_pods("db-0")
    with ThreadPoolExecutor() as threads:
        rollout = threads.submit(upgrade, "podAnnotations.restarted=again")
        wait_for("the rollout", lambda: "deletionTimestamp" in api(f"{CORE}/pods/db-2")["metadata"])
        rounds = writer.rounds
        wait_for("writes beside the waiting pod", lambda: writer.rounds > rounds + 60)
        assert_restarted(0)
        node.held.clear()
        rollout.result()
    assert sorted(set(node.stopped) - {"db-0"}) == ["db-1", "db-2"], node.stopped
    node.stopped.clear()


def survive_bad_rollout():
    certificate("misnamed", "DNS:*.example.org")
    put_certificate("misnamed")
    assert_fails("", upgrade, "tlsSecret=misnamed", "--timeout=90s")
    assert_restarted(2)
    prometheus.await_alert("MemberUnreachable", replica_set="config")
    helm("rollback", "db", *WAIT)
    assert_restarted(2)


def lose_volume():
    node.empty_volumes("db-0")
    wait_for("the new pod", all_ready, 600)
    assert client.admin.command("listHosts")["survivesHostLoss"]
    assert_restarted(0)


def grow():
    upgrade("replicas=4")
    assert len(listed_hosts(client)) == 4
    wait_for("the new shard", lambda: len(shards(client)) == 4)
    client.admin.command("moveChunk", "shop.orders", find={"_id": 0}, to=max(shards(client)))
    assert_restarted()


def shrink():
    upgrade("replicas=3")
    assert sorted(shards(client)) == ["shard0", "shard1", "shard2"]
    assert sorted(listed_hosts(client)) == ["db-0", "db-1", "db-2"]
    wait_for("the pod to stop", lambda: node.stopped)
    assert_restarted(3)
    assert kubectl("get", "persistentvolumeclaims", "--output=name").count("data-db-") == 4


def rotate_key():
    for keys in ("- aKeyThatIsLongEnoughForATest\n- anotherKeyThatIsLongEnough\n", "anotherKeyThatIsLongEnough"):
        put_secret("keys", {"keyfile": keys, "root-password": PASSWORD})
        node.refresh_secrets()
        reloads = {pod.name: Path(f"{pod.name}.log").read_text().count("Reloaded the key file") for pod in node.present()}
        for name, before in reloads.items():
            wait_for(f"the key of {name}", lambda name=name, before=before: Path(f"{name}.log").read_text().count("Reloaded the key file") > before)
    assert not node.stopped


def renew_certificate(seconds=None):
    certificate("tls", f"DNS:*.{DOMAIN}")
    if seconds:
        shorten_certificate("tls", seconds)
    put_certificate("tls")
    node.refresh_secrets()
    wanted = Path("tls.crt").read_text()
    for pod in node.present():
        wait_for(f"the certificate of {pod.name}", lambda pod=pod: ssl.get_server_certificate((pod.address, 27017)) == wanted)
    log("Every process has the new certificate")


def outlive_certificates():
    def log_in_until(deadline):
        with connect(0) as fresh:
            assert fresh.shop.orders.find_one()
        time.sleep(5)
        return time.time() > deadline

    started = time.time()
    renew_certificate(120)
    prometheus.await_alert("CertificateExpiring")
    wait_for("half of the lifetime", lambda: log_in_until(started + 60))
    renew_certificate(120)
    wait_for("the first certificate to expire", lambda: log_in_until(started + 125))
    renew_certificate()
    assert not node.stopped


def read_through_balancer():
    (port,) = api(f"{CORE}/services/db-balanced")["spec"]["ports"]
    forward(port["port"], f"db-0.{DOMAIN}:{port['targetPort']} send-proxy-v2")
    node.network.publish(f"db-balanced.{DOMAIN}", GATEWAY)
    with connect("balanced", loadBalanced=True) as balanced:
        wait_for("the balancer", lambda: len(list(balanced.shop.orders.find(batch_size=30))) >= 100)


def back_up():
    prepare_backups(client)
    kubectl("create", "job", "backup", "--from=cronjob/db-backup")
    assert job_succeeds("backup")
    wait_for("the metric", lambda: prometheus.query('ostraka_backup_restorable_timestamp_seconds{mode="single"}'))


node = start_kubernetes()
install_release()
client = connect(0, 1, 2)
writer = Writer(fill(client))
prometheus = Prometheus(node)
# The second growth returns a host on its retained volume. Arguments select steps by name.
steps = [reject_changes, roll, roll_while_one_is_down, survive_bad_rollout, lose_volume, outlive_certificates, rotate_key]
for step in [*steps, grow, shrink, grow, read_through_balancer, back_up]:
    if step.__name__ in sys.argv[1:] or not sys.argv[1:]:
        log("Step:", step.__name__)
        step()
writer.check()
