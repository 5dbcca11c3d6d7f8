"""The Helm release "db" on a test control plane, and its clients."""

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
from support import COMPONENTS, PASSWORD, ROOT, SMALL_JVM, run, start, wait_for

CHART = ROOT / "packaging/helm/ostraka"
DOMAIN = "db.default.svc.cluster.local"
VALUES = {
    "image": {"repository": "ostraka"},
    "secret": "keys",
    "tlsSecret": "tls",
    "monitoring": {"secret": "monitor"},
    "env": SMALL_JVM | {"AWS_EC2_METADATA_DISABLED": "true"},
}
WAIT = ("--wait", "--wait-for-jobs", "--timeout=20m")
ARCHIVE = {"secret": "backup", "endpoint": f"http://{GATEWAY}:8333", "encrypt": True}


class Writer(threading.Thread):
    """Inserts and increments with the driver's default retries. Any error fails the check."""

    def __init__(self, orders):
        super().__init__(daemon=True)
        self.orders, self.rounds, self.slowest, self.done = orders, 0, 0, threading.Event()
        self.start()

    def run(self):
        while not self.done.wait(0.2):
            self.timed(self.orders.insert_one, {"_id": 100 + self.rounds})
            self.timed(self.orders.update_one, {"_id": self.rounds % 100}, {"$inc": {"count": 1}})
            self.rounds += 1

    def timed(self, write, *arguments):
        started = time.monotonic()
        write(*arguments)
        seconds = time.monotonic() - started
        self.slowest = max(self.slowest, seconds)
        if seconds > 1:
            log(f"A write took {seconds:.1f} s")

    def model(self):
        """Returns the documents that the acknowledged writes must have left."""
        documents = [{"_id": i} for i in range(100 + self.rounds)]
        for i in range(self.rounds):
            documents[i % 100]["count"] = documents[i % 100].get("count", 0) + 1
        return documents

    def check(self):
        self.done.set()
        self.join()
        assert self.rounds > 0
        assert list(self.orders.find().sort("_id")) == self.model()
        log(f"{2 * self.rounds} writes applied once")


def log(*words):
    print(time.strftime("%T"), *words)


def abort(failure):
    traceback.print_exception(failure.exc_value)
    os._exit(1)


def start_kubernetes():
    """Returns the node of a control plane that has the release's Secrets."""
    threading.excepthook = abort
    network = Network()
    start_control_plane()
    node = Node(network)
    node.start()
    certificate("tls", f"DNS:*.{DOMAIN}")
    put_certificate("tls")
    put_secret("keys", {"keyfile": "aKeyThatIsLongEnoughForATest", "root-password": PASSWORD})
    put_secret("monitor", {"username": "monitor", "password": PASSWORD})
    return node


def put_secret(name, files):
    manifest = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": files}
    kubectl("apply", "--filename=-", input=json.dumps(manifest))


def put_certificate(name):
    files = {"tls.crt": f"{name}.crt", "tls.key": f"{name}.key", "ca.crt": "ca.crt"}
    put_secret(name, {key: Path(file).read_text() for key, file in files.items()})


def values_option(values):
    Path("values.json").write_text(json.dumps(values))
    return "--values=values.json"


def render(chart, *options):
    """Returns the objects that "helm template" prints."""
    text = kubectl("label", "--local", "--filename=-", "rendered=true", "--output=json", input=helm("template", "db", chart, *options))
    return json.loads("[" + text.replace("}\n{", "},{") + "]")


def install(values, *options):
    log("Installing")
    helm("install", "db", CHART, values_option(VALUES | values), *WAIT, *options)


def upgrade(setting, *options):
    log("Upgrading with", setting)
    helm("upgrade", "db", CHART, "--reuse-values", *WAIT, "--set", setting, *options)


def assert_fails(message, command, *arguments):
    try:
        command(*arguments)
    except AssertionError as error:
        assert message in str(error).split("\n", 1)[1], error
    else:
        raise AssertionError(f"{arguments} was accepted")


def connect(*pods, username="root", **options):
    hosts = [f"db-{pod}.{DOMAIN}" for pod in pods]
    return MongoClient(hosts, username=username, password=PASSWORD, tlsCAFile="ca.crt", **options)


def job_succeeds(name):
    def outcome():
        conditions = api(f"apis/batch/v1/namespaces/default/jobs/{name}")["status"].get("conditions", [])
        return {condition["type"] for condition in conditions} & {"Complete", "Failed"}

    return wait_for(f"the job {name}", outcome, 900) == {"Complete"}


def listed_hosts(client):
    """Returns the cluster's hosts by their pods' names."""
    return {host["host"].split(".")[0]: host for host in client.admin.command("listHosts")["hosts"]}


def last_log(job):
    return max(Path().glob(f"{job}-*.log"), key=os.path.getmtime).read_text()


def all_ready():
    pods = api(f"{CORE}/pods?labelSelector=app.kubernetes.io/name=ostraka")["items"]
    ready = [pod for pod in pods if {"type": "Ready", "status": "True"}.items() <= pod["status"].get("conditions", [{}])[0].items()]
    return len(ready) == api("apis/apps/v1/namespaces/default/statefulsets/db")["spec"]["replicas"]


def forward(port, server):
    Path(f"{port}.cfg").write_text(f"global\n maxconn 100\nlisten proxy\n bind {GATEWAY}:{port}\n server only {server}\n")
    start("haproxy", COMPONENTS / "haproxy/usr/sbin/haproxy", "-f", f"{port}.cfg")


def prepare_backups(client):
    """Starts the object store of ARCHIVE, and creates its user and Secret."""
    start("s3", "bash", ROOT / "tests/deployment/seaweedfs.sh", "store", "9000")
    forward(8333, "127.0.0.1:9000")
    client.admin.command("createUser", "backup", pwd=PASSWORD, roles=["backup"])
    aws = {"AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test", "AWS_REGION": "us-east-1"}
    key = run("openssl", "rand", "-base64", "32")
    put_secret("backup", aws | {"username": "backup", "password": PASSWORD, "encryption-key": key})
    wait_for("the store", lambda: "S3 is ready" in Path("s3.log").read_text())
