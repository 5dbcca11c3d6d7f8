"""The chart refuses to upgrade a release of the chart of 0.8.0, whose data then moves by a backup and a restore."""

import re
from pathlib import Path

from control_plane import helm, kubectl
from release import (
    ARCHIVE,
    CHART,
    VALUES,
    assert_fails,
    connect,
    install,
    job_succeeds,
    last_log,
    prepare_backups,
    start_kubernetes,
    upgrade,
    values_option,
)
from support import ROOT, fill, run, shards, wait_for

RELEASE_0_8 = "8f023f1f"
LOCATION = "s3://backups/db"


def install_previous_chart():
    """Its hooks need its own image, and a new release assembles itself without them."""
    run("git", "-C", ROOT, "archive", f"--output={Path.cwd()}/previous.tar", RELEASE_0_8, "packaging/helm")
    run("tar", "-xf", "previous.tar")
    values = {key: value for key, value in VALUES.items() if key != "monitoring"}
    values["backup"] = ARCHIVE | {"schedule": "0 0 29 2 *", "to": LOCATION}
    laptop = "--values=packaging/helm/ostraka/values-laptop.yaml"
    helm("install", "db", "packaging/helm/ostraka", laptop, values_option(values), "--no-hooks")


def objects():
    return kubectl("get", "statefulsets,configmaps,services,secrets,jobs", "--output=name")


def refuse_upgrade():
    before = objects()
    assert_fails("restore a backup into it", upgrade, "image.tag=next")
    assert_fails("restore a backup into it", helm, "upgrade", "db", CHART, values_option(VALUES))
    assert objects() == before
    assert not node.stopped


def back_up():
    """Returns the cluster time of the backup."""
    with connect("router-0") as client:
        wait_for("the shard", lambda: shards(client))
        fill(client)
        prepare_backups(client)
    kubectl("create", "job", "backup", "--from=cronjob/db-backup")
    assert job_succeeds("backup")
    return re.findall(r"\b\d{10}:\d+", last_log("backup"))[-1]


node = start_kubernetes()
install_previous_chart()
moment = back_up()
refuse_upgrade()
helm("uninstall", "db", "--no-hooks", "--wait")

assert_fails("db-prepare", install, {"replicas": 1})
assert "restore a backup into it" in last_log("db-prepare")
helm("uninstall", "db")
install({"replicas": 1, "restore": ARCHIVE | {"from": LOCATION, "time": moment}})
with connect(0) as restored:
    assert restored.shop.orders.count_documents({}) == 100
assert kubectl("get", "persistentvolumeclaims", "--output=name").count("data-db-") == 3
