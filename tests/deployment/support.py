"""Shared by the deployment checks. run.sh gives each a working directory for its logs, and ends its processes."""

import subprocess
import time
from pathlib import Path

from pymongo.errors import PyMongoError

ROOT = Path(__file__).resolve().parents[2]
COMPONENTS = ROOT / "target/components"
BUILD = ROOT / "target/deployment"
SMALL_JVM = {"OSTRAKA_MEMORY": "1280m", "OSTRAKA_JVM_OPTIONS": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"}
PASSWORD = "a p@ss/word"


def run(*command, **options):
    result = subprocess.run(command, capture_output=True, text=True, check=False, **options)
    assert result.returncode == 0, f"{command} failed:\n{result.stdout}{result.stderr}"
    return result.stdout


def start(name, *command, **options):
    with open(f"{name}.log", "a") as log:
        return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, **options)


def wait_for(what, condition, seconds=240):
    deadline = time.monotonic() + seconds
    error = None
    while time.monotonic() < deadline:
        try:
            if result := condition():
                return result
        except (OSError, PyMongoError) as failure:
            error = failure
        time.sleep(0.5)
    raise AssertionError(f"Timed out waiting for {what}; see the logs in {Path.cwd()}") from error


def shards(client):
    return {shard["_id"]: shard for shard in client.admin.command("listShards")["shards"]}


def fill(client):
    """Writes 100 documents to a new collection on all shards, in a transaction."""
    client.admin.command("shardCollection", "shop.orders", key={"_id": "hashed"})
    orders = client.shop.orders
    with client.start_session() as session:
        session.with_transaction(lambda _: orders.insert_many([{"_id": i} for i in range(100)], session=session))
    assert orders.count_documents({}) == 100
    return orders
