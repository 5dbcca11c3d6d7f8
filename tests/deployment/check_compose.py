"""The services of the Compose file, as Compose resolves them, form a secured cluster that survives a restart and a lost host."""

import json
import shutil
from pathlib import Path

from containers import IMAGE, Network, volume
from pymongo import MongoClient
from support import COMPONENTS, PASSWORD, ROOT, SMALL_JVM, fill, run, shards, wait_for

compose = [COMPONENTS / "kubernetes/bin/docker-compose", "--file", ROOT / "packaging/docker/compose.yaml"]
services = json.loads(run(*compose, "config", "--format=json", env={"OSTRAKA_ROOT_PASSWORD": PASSWORD}))["services"]
network = Network()
addresses = {name: network.attach(name) for name in services}


def launch(name, command=None):
    service = services[name]
    mounts = [(volume(f"tmp/{name}", 0, 0, 0o1777), "/tmp", False)]
    for mount in service["volumes"]:
        owner = int(IMAGE["User"]) if mount["target"] in IMAGE["Volumes"] else 0
        mounts.append((volume(mount["source"], owner, owner, 0o755), mount["target"], mount.get("read_only")))
    command = command or service["entrypoint"] or IMAGE["Entrypoint"] + service["command"]
    user = service.get("user", IMAGE["User"])
    return network.start(name, addresses[name], user, command, SMALL_JVM | service.get("environment", {}), mounts)


def healthy():
    return all(launch(name, services[name]["healthcheck"]["test"][1:]).wait() == 0 for name in servers)


def connect(*hosts):
    return MongoClient(list(hosts), username="root", password=PASSWORD, tlsCAFile="host-keys/ca.pem")


def start_all():
    assert launch("keys").wait() == 0
    shutil.rmtree("tmp/init", ignore_errors=True)
    processes = {name: launch(name) for name in servers}
    wait_for("the health checks", healthy, 400)
    return processes


def stop_all(processes):
    for process in processes.values():
        process.terminate()
    assert all(process.wait(60) == 0 for name, process in processes.items() if name != "init")


servers = services.keys() - {"keys"}
(volume("config", 0, 0, 0o755) / "data").touch()
assert launch("keys").wait() == 1
assert "Compose file of 0.8.0" in Path("keys.log").read_text()
Path("config/data").unlink()

running = start_all()
with connect("host1") as client:
    assert len(shards(client)) == 3
    fill(client)
stop_all(running)

shutil.rmtree("host1")
running = start_all()
with connect("host1", "host3") as client:
    wait_for("the rebuilt host", lambda: client.admin.command("listHosts")["survivesHostLoss"])
    running.pop("host2").kill()
    client.shop.orders.insert_many([{"_id": -i} for i in range(1, 21)])
    assert client.shop.orders.count_documents({}) == 120
stop_all(running)
