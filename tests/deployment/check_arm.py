"""The portable archive runs a cluster on an emulated 64-bit Arm JVM, and recovers its data after a kill."""

import os
from pathlib import Path

from pymongo import MongoClient
from support import BUILD, COMPONENTS, SMALL_JVM, fill, start, wait_for

arm = COMPONENTS / "arm"
java = Path("jdk/bin/java")
java.parent.mkdir(parents=True)
java.write_text(
    f'#!/bin/sh\nexec qemu-aarch64 -cpu cortex-a72 -L "{arm}" "{arm}/usr/lib/jvm/java-25-openjdk-arm64/bin/java" "$@"\n'
)
java.chmod(0o755)


def start_cluster(log):
    env = os.environ | SMALL_JVM | {"OSTRAKA_JAVA_HOME": str(Path("jdk").absolute())}
    process = start(log, BUILD / "portable/bin/ostraka", "cluster", "--shards=2", "--data=cluster", env=env)
    wait_for("the cluster", lambda: process.poll() or "mongodb://" in Path(f"{log}.log").read_text(), 600)
    assert process.poll() is None, Path(f"{log}.log").read_text()
    return process


server = start_cluster("first")
client = MongoClient("127.0.0.1")
assert client.admin.command("hostInfo")["system"]["cpuArch"] == "aarch64"
orders = fill(client)
chunk = client.config.chunks.find_one({"uuid": client.config.collections.find_one("shop.orders")["uuid"]})
recipient = client.config.shards.find_one({"_id": {"$ne": chunk["shard"]}})["_id"]
client.admin.command("moveChunk", "shop.orders", bounds=[chunk["min"], chunk["max"]], to=recipient)
server.kill()
server.wait()
start_cluster("second")
assert sorted(order["_id"] for order in orders.find()) == list(range(100))
