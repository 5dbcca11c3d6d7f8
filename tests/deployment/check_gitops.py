"""The laptop profile runs and grows as a subchart under assigned user IDs, applied from "helm template" in Argo CD's order."""

import json
from pathlib import Path

from control_plane import helm, kubectl
from release import (
    CHART,
    VALUES,
    Writer,
    connect,
    job_succeeds,
    last_log,
    listed_hosts,
    log,
    render,
    start_kubernetes,
    values_option,
)
from support import fill, run, shards, wait_for

applied = set()


def hook_weight(manifest):
    """Returns None unless Argo CD takes the object for a PreSync hook."""
    annotations = manifest["metadata"].get("annotations", {})
    return int(annotations.get("helm.sh/hook-weight", 0)) if "pre-install" in annotations.get("helm.sh/hook", "") else None


def sync(*settings):
    """Follows Argo CD's documented rules for Helm's hooks and for pruning. Returns whether every job succeeded."""
    log("Syncing", *settings)
    values = values_option({"ostraka": VALUES | {"enabled": True, "assignedUserIds": True}})
    manifests = render("parent", values, *(f"--set=ostraka.{setting}" for setting in settings))
    named = {f"{manifest['kind']}/{manifest['metadata']['name']}": manifest for manifest in manifests}
    assert len(named) == len(manifests)
    hooks = sorted((name for name in named if hook_weight(named[name]) is not None), key=lambda name: hook_weight(named[name]))
    for name in hooks:
        kubectl("delete", "--ignore-not-found", name)
        kubectl("apply", "--filename=-", input=json.dumps(named.pop(name)))
    if not job_succeeds("db-prepare"):
        return False
    for name in applied - named.keys():
        kubectl("delete", name)
    applied.intersection_update(named)
    for name, manifest in named.items():
        kubectl("apply", "--filename=-", input=json.dumps(manifest))
        applied.add(name)
    return all(job_succeeds(name.removeprefix("Job/")) for name in named if name.startswith("Job/"))


def write_parent_chart():
    Path("parent/charts").mkdir(parents=True)
    run("cp", "-r", CHART, "parent/charts")
    dependency = {"name": "ostraka", "version": "*", "condition": "ostraka.enabled"}
    Path("parent/Chart.yaml").write_text(
        json.dumps({"apiVersion": "v2", "name": "parent", "version": "1.0.0", "dependencies": [dependency]})
    )
    laptop = (CHART / "values-laptop.yaml").read_text().splitlines(keepends=True)
    Path("parent/values.yaml").write_text("ostraka:\n" + "".join(f"  {line}" for line in laptop))
    assert not helm("template", "parent", "--set=ostraka.enabled=false").strip()


node = start_kubernetes()
write_parent_chart()
assert sync()
client = connect(0)
writer = Writer(fill(client))
assert listed_hosts(client)["db-0"]["locality"] == ""
assert sync()
assert sync("replicas=3")
wait_for("three shards", lambda: len(shards(client)) == 3)
assert not node.stopped

assert not sync("replicas=1")
assert "below 3" in last_log("db-prepare")
assert kubectl("get", "statefulset", "db", "--output=jsonpath={.spec.replicas}") == "3"
assert kubectl("get", "persistentvolumeclaims", "--output=json").count('"Prune=false,Delete=false"') == 3
writer.check()
