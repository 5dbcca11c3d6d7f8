"""The services of the Compose file, as Compose resolves them, form a secured cluster that survives a restart."""

import json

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


def connect():
    return MongoClient("router", username="root", password=PASSWORD, tlsCAFile="keys/ca.pem")


def assembled():
    with connect() as client:
        return len(shards(client)) == 2


servers = services.keys() - {"keys"}
for restarted in (False, True):
    assert launch("keys").wait() == 0
    processes = [launch(name) for name in servers]
    wait_for("the health checks", healthy)
    wait_for("two shards", assembled)
    with connect() as client:
        if not restarted:
            fill(client)
        assert client.shop.orders.count_documents({}) == 100
    for process in processes:
        process.terminate()
    assert all(process.wait(60) == 0 for process in processes)
