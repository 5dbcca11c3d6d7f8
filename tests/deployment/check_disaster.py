"""A cluster from the Helm chart loses two sites, then its disks, and is restored. Each fault raises an alert."""

from datetime import UTC, datetime
from pathlib import Path

from alerts import Prometheus
from control_plane import helm, kubectl
from pods import delete_pods
from release import (
    ARCHIVE,
    Writer,
    all_ready,
    assert_fails,
    connect,
    install,
    last_log,
    log,
    prepare_backups,
    start_kubernetes,
    upgrade,
)
from support import PASSWORD, fill, shards, wait_for

SETS = ("config", "shard0", "shard1")
LOCATION = "s3://backups/db"


def members(name, *numbers):
    return [f"db-{name}-{number}" for number in numbers or range(3)]


def documents(client):
    return list(client.shop.orders.find().sort("_id"))


def backup_settings(location):
    return ",".join(f"backup.{key}={value}" for key, value in (ARCHIVE | {"continuous": True, "to": location}).items())


def await_archived(moment):
    metric = 'max(ostraka_backup_restorable_timestamp_seconds{mode="continuous"})'
    wait_for("the archive", lambda: prometheus.query(f"{metric} > {moment.timestamp()}"))


def archive_writes():
    """Returns the documents that exist at the end, and a time at which they did."""
    prepare_backups(client)
    client.admin.command("createUser", "reader", pwd=PASSWORD, roles=["readAnyDatabase"])
    writer = Writer(fill(client))
    upgrade(backup_settings(LOCATION))
    await_archived(datetime.now(UTC))
    chunk = client.config.chunks.find_one({"uuid": client.config.collections.find_one("shop.orders")["uuid"]})
    other = "shard1" if chunk["shard"] == "shard0" else "shard0"
    client.admin.command("moveChunk", "shop.orders", bounds=[chunk["min"], chunk["max"]], to=other)
    writer.check()
    client.shop.orders.create_index("count")
    assert not node.stopped
    prometheus.assert_none_fired()
    return writer.model(), datetime.now(UTC)


def lose_two_sites():
    lost = [*(pod for name in SETS for pod in members(name, 0, 1)), "db-router-0"]
    for name in SETS:
        with connect(f"{name}-0", replicaSet=name) as replica_set:
            replica_set.admin.command("appendOplogNote", data={"msg": "every site has the migration"}, writeConcern={"w": 3})
    node.kill(*lost)
    prometheus.await_alert("NoPrimary", replica_set="config")
    delete_pods("db-router-1")
    wait_for("the new router", lambda: any(pod.name == "db-router-1" and pod.is_ready() for pod in node.present()))
    # The driver's default timeout is no longer than the DNS delay.
    options = {"readPreference": "secondaryPreferred", "serverSelectionTimeoutMS": 120_000}
    with connect("router-1", username="reader", **options) as reader:
        assert documents(reader) == model
        assert [reader.shop.orders.find_one(i) for i in range(100)] == model[:100]
    log("A new router served a new login from the last site")
    delete_pods(*lost)
    wait_for("the sites", all_ready)


def make_mistake():
    assert client.shop.orders.delete_many({}).deleted_count == len(model)
    await_archived(datetime.now(UTC))


def lose_everything():
    wait_for("a quiet alert", lambda: not prometheus.is_firing("BackupsStopped"))
    kubectl("scale", "deployment", "db-backup", "--replicas=0")
    wait_for("the backup to stop", lambda: "db-backup" not in kubectl("get", "pods"))

    node.kill(*members("shard1"))
    prometheus.await_alert("Down", pod="db-shard1-2")
    delete_pods("db-shard1-2")
    node.empty_volumes(*members("shard1", 0, 1))
    prometheus.await_alert("NoPrimary", replica_set="shard1")
    wait_for("the advice", lambda: "may be the only copy" in Path("db-shard1-0.log").read_text())
    prometheus.await_alert("BackupsStopped")

    node.empty_volumes(*members("shard1"))
    prometheus.await_alert("Problem", pod="db-shard1-.", code="rejectedShard")
    node.empty_volumes(*members("config"))
    prometheus.await_alert("Problem", pod="db-config-.", code="otherCluster")

    helm("uninstall", "db")
    kubectl("delete", "job", "db-hook", "db-roll", "--ignore-not-found")
    labels = "app.kubernetes.io/name=ostraka,app.kubernetes.io/instance=db,app.kubernetes.io/component"
    kubectl("delete", "pvc", "--selector", labels)


def restore():
    source = ARCHIVE | {"from": LOCATION, "time": "2001-01-01T00:00:00Z"}
    assert_fails("db-roll", install, {"restore": source})
    assert "keeps failing" in last_log("db-roll")
    wait_for("the reason", lambda: "No backup covers" in Path("db-shard0-0.log").read_text())
    upgrade(f"restore.time={moment.isoformat(timespec='milliseconds')}")
    with connect("router-0", "router-1") as restored:
        assert documents(restored) == model
        assert "count_1" in restored.shop.orders.index_information()
        restored.shop.orders.insert_one({"_id": -1})
        wait_for("the members", lambda: all(shard["host"].count(",") == 2 for shard in shards(restored).values()))
    log("Restored", len(model), "documents")


def resume_backups():
    node.network.dns_delay = 0
    upgrade("restore.from=,restore.time=," + backup_settings("s3://backups/restored"))
    assert "initContainers" not in kubectl("get", "pods", "--output=json")
    await_archived(datetime.now(UTC))
    with connect("router-0", username="reader") as reader:
        assert documents(reader) == [{"_id": -1}, *model]


node = start_kubernetes()
install({})
client = connect("router-0", "router-1")
prometheus = Prometheus(node)
node.network.dns_delay = 30
model, moment = archive_writes()
lose_two_sites()
make_mistake()
lose_everything()
restore()
resume_backups()
