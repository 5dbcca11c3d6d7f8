"""A cluster from the Helm chart loses two hosts, then its disks, and is restored. Each fault raises an alert.

The argument "restore" skips the loss of hosts.
"""

import sys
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

PODS = ("db-0", "db-1", "db-2")
LOCATION = "s3://backups/db"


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


def lose_two_hosts():
    def has_caught_up():
        return all(replica_set["caughtUpVoters"] == 3 for replica_set in client.admin.command("listHosts")["replicaSets"])

    wait_for("the last host to have the migration", has_caught_up)
    node.kill("db-0", "db-1")
    prometheus.await_alert("NoPrimary", replica_set="config")
    with connect(2, username="reader", readPreference="secondaryPreferred") as reader:
        assert documents(reader) == model
    assert all(pod.is_ready() for pod in node.present() if pod.name == "db-2")
    log("The last host served a new login")
    delete_pods("db-0", "db-1")
    wait_for("the hosts", all_ready)


def start_cold():
    node.kill(*PODS)
    delete_pods(*PODS)
    wait_for("the hosts", all_ready)
    assert documents(client) == model


def make_mistake():
    assert client.shop.orders.delete_many({}).deleted_count == len(model)
    await_archived(datetime.now(UTC))


def lose_everything():
    wait_for("a quiet alert", lambda: not prometheus.is_firing("BackupsStopped"))
    kubectl("scale", "deployment", "db-backup", "--replicas=0")
    wait_for("the backup to stop", lambda: "db-backup" not in kubectl("get", "pods"))

    prometheus.await_alert("BackupsStopped")

    node.empty_volumes(*PODS)
    prometheus.await_alert("Down", pod="db-2")
    assert_fails("", upgrade, "jobAnnotations.repeated=once", "--timeout=60s")
    assert "so none is created" in last_log("db-setup")
    assert not any(pod.is_ready() for pod in node.present() if pod.name in PODS)

    helm("uninstall", "db", "--wait", "--timeout=15m")
    kubectl("delete", "pvc", "--selector", "app.kubernetes.io/name=ostraka,app.kubernetes.io/instance=db")


def restore():
    source = ARCHIVE | {"from": LOCATION, "time": "2001-01-01T00:00:00Z"}
    assert_fails("", install, {"restore": source}, "--timeout=30s")
    wait_for("the reason", lambda: "No backup covers" in Path("db-0.log").read_text())
    upgrade(f"restore.time={moment.isoformat(timespec='milliseconds')}")
    with connect(0, 1, 2) as restored:
        assert documents(restored) == model
        assert "count_1" in restored.shop.orders.index_information()
        assert [shard["host"].count(",") for shard in shards(restored).values()] == [2, 2, 2]
        restored.shop.orders.insert_one({"_id": -1})
    log("Restored", len(model), "documents")
    node.empty_volumes("db-0")
    wait_for("the host to be rebuilt, not restored", all_ready, 600)


def resume_backups():
    upgrade("restore.from=,restore.time=," + backup_settings("s3://backups/restored"))
    assert "initContainers" not in kubectl("get", "pods", "--output=json")
    await_archived(datetime.now(UTC))
    with connect(0, username="reader") as reader:
        assert documents(reader) == [{"_id": -1}, *model]


node = start_kubernetes()
install({})
client = connect(0, 1, 2)
prometheus = Prometheus(node)
model, moment = archive_writes()
if "restore" not in sys.argv:
    lose_two_hosts()
    start_cold()
make_mistake()
lose_everything()
restore()
resume_backups()
