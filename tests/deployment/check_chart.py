"""A secured cluster from the Helm chart forms, grows, shrinks, rolls and is backed up under checked writes."""

import json
import os
import threading
import time
import traceback
from pathlib import Path

from containers import GATEWAY, Network
from control_plane import CORE, api, certificate, helm, kubectl, start_control_plane
from pods import Node
from pymongo import MongoClient
from support import COMPONENTS, PASSWORD, ROOT, SMALL_JVM, fill, run, shards, start, wait_for

CHART = ROOT / "packaging/helm/ostraka"
DOMAIN = "db.default.svc.cluster.local"
VALUES = {
    "image": {"repository": "ostraka"},
    "secret": "keys",
    "tlsSecret": "tls",
    "shards": 1,
    "zones": {"shard1": ["eu"]},
    "loadBalancer": {"enabled": True},
    "backup": {
        "schedule": "0 0 29 2 *",
        "secret": "backup",
        "to": "s3://backups/db",
        "endpoint": f"http://{GATEWAY}:8333",
        "encrypt": True,
    },
    "env": SMALL_JVM | {"AWS_EC2_METADATA_DISABLED": "true"},
}


class Writer(threading.Thread):
    """Inserts and increments with the driver's default retries. Any error fails the check."""

    def __init__(self, orders):
        super().__init__(daemon=True)
        self.orders, self.rounds, self.slowest, self.done = orders, 0, 0, threading.Event()

    def run(self):
        while not self.done.wait(0.2):
            started = time.monotonic()
            self.orders.insert_one({"_id": 100 + self.rounds})
            self.orders.update_one({"_id": self.rounds % 100}, {"$inc": {"count": 1}})
            self.rounds += 1
            self.slowest = max(self.slowest, time.monotonic() - started)

    def check(self):
        self.done.set()
        self.join()
        orders = list(self.orders.find())
        assert sorted(order["_id"] for order in orders) == list(range(100 + self.rounds))
        assert sum(order.get("count", 0) for order in orders) == self.rounds > 0
        print(f"{2 * self.rounds} writes applied once; the slowest pair took {self.slowest:.1f} s")


def abort(failure):
    traceback.print_exception(failure.exc_value)
    os._exit(1)


def create_secret(name, files):
    api(f"{CORE}/secrets", "POST", {"metadata": {"name": name}, "stringData": files})


def connect(*pods, **options):
    hosts = [f"db-{pod}.{DOMAIN}" for pod in pods]
    return MongoClient(hosts, username="root", password=PASSWORD, tlsCAFile="ca.crt", **options)


def upgrade(setting, *options):
    print(time.strftime("%T"), "Upgrading with", setting)
    helm("upgrade", "db", CHART, "--reuse-values", "--timeout=20m", "--set", setting, *options)


def assert_rejected(setting, message, *options):
    try:
        upgrade(setting, *options)
    except AssertionError as error:
        assert message in str(error).split("\n", 1)[1], error
    else:
        raise AssertionError(f"{setting} was accepted")


def install():
    certificate("tls", f"DNS:*.{DOMAIN}")
    create_secret("tls", {name: Path(name).read_text() for name in ("tls.crt", "tls.key", "ca.crt")})
    create_secret("keys", {"keyfile": "aKeyThatIsLongEnoughForATest", "root-password": PASSWORD})
    Path("values.json").write_text(json.dumps(VALUES))
    other_branches = "serviceMonitor.enabled=true,serviceMonitor.secret=s,antiAffinity.required=false"
    helm("lint", "--strict", CHART, "--values=values.json", "--set", other_branches)
    laptop = f"--values={CHART}/values-laptop.yaml"
    helm("lint", "--strict", CHART, "--values=values.json", laptop, "--set=enabled=true")
    helm("install", "db", CHART, "--values=values.json", "--wait", "--timeout=10m")
    assert_rejected("shards=0", "schema")
    assert_rejected("shard.members=5", "cannot change")


def forward(port, server):
    Path(f"{port}.cfg").write_text(f"global\n maxconn 100\nlisten proxy\n bind {GATEWAY}:{port}\n server only {server}\n")
    start("haproxy", COMPONENTS / "haproxy/usr/sbin/haproxy", "-f", f"{port}.cfg")


def read_through_balancer():
    (port,) = api(f"{CORE}/services/db-balanced")["spec"]["ports"]
    forward(port["port"], f"db-router-0.{DOMAIN}:{port['targetPort']} send-proxy-v2")
    node.network.publish(f"db-balanced.{DOMAIN}", GATEWAY)
    with connect("balanced", loadBalanced=True) as balanced:
        wait_for("the balancer", lambda: len(list(balanced.shop.orders.find(batch_size=30))) >= 100)


def back_up():
    store = start("s3", "bash", ROOT / "tests/deployment/seaweedfs.sh", "store", "9000")
    forward(8333, "127.0.0.1:9000")
    client.admin.command("createUser", "backup", pwd=PASSWORD, roles=["backup"])
    aws = {"AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test", "AWS_REGION": "us-east-1"}
    key = run("openssl", "rand", "-base64", "32")
    create_secret("backup", aws | {"username": "backup", "password": PASSWORD, "encryption-key": key})
    wait_for("the store", lambda: "S3 is ready" in Path("s3.log").read_text())
    kubectl("create", "job", "backup", "--from=cronjob/db-backup")
    job = "apis/batch/v1/namespaces/default/jobs/backup"
    wait_for("the backup", lambda: api(job)["status"].keys() & {"succeeded", "failed"})
    assert "succeeded" in api(job)["status"]
    store.kill()


def grow():
    upgrade("shards=2")
    assert shards(client)["shard1"]["tags"] == ["eu"]
    client.admin.command("moveChunk", "shop.orders", find={"_id": 0}, to="shard1")


def shrink():
    upgrade("shards=1")
    assert list(shards(client)) == ["shard0"]
    wait_for("the pods to stop", lambda: "shard1" not in kubectl("get", "pods"))
    assert kubectl("get", "persistentvolumeclaims", "--output=name").count("shard1") == 3
    assert sorted(node.stopped) == ["db-shard1-0", "db-shard1-1", "db-shard1-2"], node.stopped
    node.stopped.clear()


def roll():
    with connect("config-0", directConnection=True) as member:
        primary = member.admin.command("hello")["primary"].split(".")[0]
    assert_rejected("shard.storage=200Gi", "--cascade=orphan db-shard0")
    kubectl("delete", "statefulset", "--cascade=orphan", "db-shard0")
    upgrade("image.tag=next,shard.storage=200Gi")
    size = "--output=jsonpath={.spec.volumeClaimTemplates[0].spec.resources.requests.storage}"
    assert kubectl("get", "statefulset", "db-shard0", size) == "200Gi"
    print("Restarted", *node.stopped)
    assert [name.split("-")[1] for name in node.stopped] == ["config"] * 3 + ["shard0"] * 3 + ["router"] * 2
    assert node.stopped[2] == primary
    node.stopped.clear()


def roll_back():
    """A release that cannot start takes down one member, which a rollback repairs."""
    assert_rejected("shard.extraArgs={--misspelled}", "post-upgrade", "--timeout=45s")
    wait_for("the failed start", lambda: any("misspelled" in log.read_text() for log in Path().glob("db-shard0-*")))
    wait_for("the hook's reason", lambda: any("is not ready" in log.read_text() for log in Path().glob("db-hook-*")))
    helm("rollback", "db", "--timeout=10m")
    assert len(set(node.stopped)) == 1, node.stopped
    node.stopped.clear()


threading.excepthook = abort
node = Node(Network())
start_control_plane()
node.start()
install()
client = connect("router-0", "router-1")
writer = Writer(fill(client))
writer.start()
grow()
shrink()
roll()
roll_back()
grow()  # The shard returns on its retained volumes.
read_through_balancer()
back_up()
writer.check()
