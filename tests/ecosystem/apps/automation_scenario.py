"""Runs mlaunch or Ansible. Arguments: the tool, the directory of mongod and mongos, a data directory."""

import json
import os
import socket
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path

from pymongo import MongoClient

tool, programs, data = sys.argv[1:]


def free_ports(count):
    for first in range(19000, 20000, count):
        try:
            for port in range(first, first + count):
                socket.create_server(("localhost", port)).close()
        except OSError:
            continue
        return first
    raise OSError(f"No {count} consecutive ports are free")


def run(program, *arguments):
    command = [Path(sys.executable).with_name(program), *arguments]
    environment = os.environ | {"LC_ALL": "C.UTF-8", "ANSIBLE_HOME": data}
    result = subprocess.run(command, env=environment, input="", capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


def mlaunch(port, cleanup):
    def launch(arguments, *more):
        return run("mlaunch", *arguments.split(), *more, "--dir", data)

    cleanup.callback(launch, "kill")
    launch(f"init --sharded 2 --replicaset --nodes 1 --auth --port {port}", "--binarypath", programs)
    with MongoClient(port=port, username="user", password="password") as client:
        assert len(client.admin.command("listShards")["shards"]) == 2
        client.admin.command("shardCollection", "shop.orders", key={"_id": "hashed"})
        client.shop.orders.insert_many({"_id": i} for i in range(100))
        rows = [row.split() for row in launch("list").splitlines() if "running" in row]
        assert [row[-1].isdigit() for row in rows] == [True] * 4, rows
        launch("restart")
        assert client.shop.orders.count_documents({}) == 100


def ansible(port, cleanup):
    def start(program, offset, arguments):
        directory = Path(data, str(offset))
        directory.mkdir()
        command = [Path(programs, program), "--port", str(port + offset), "--logpath", "log", *arguments.split()]
        cleanup.callback(cleanup.enter_context(subprocess.Popen(command, cwd=directory)).kill)

    start("mongos", 0, f"--configdb config/localhost:{port + 1}")
    start("mongod", 1, "--configsvr --replSet config --dbpath .")
    for offset in (2, 3, 4):
        start("mongod", offset, "--shardsvr --replSet shard0 --dbpath .")
    playbook = ["playbook.yml", "-e", json.dumps({"base": port})]
    run("ansible-playbook", *playbook, "--tags", "configure")
    repeated = run("ansible-playbook", *playbook, "--tags", "configure")
    assert "changed=0" in repeated, repeated
    with MongoClient(f"mongodb://app:secret@localhost:{port}/shop") as client:
        assert client.config.shards.find_one()["tags"] == ["EU"]
        assert "total" in client.shop.orders.index_information()
    run("ansible-playbook", *playbook, "--tags", "operate")


with ExitStack() as stack:
    {"mlaunch": mlaunch, "ansible": ansible}[tool](free_ports(5), stack)
print("scenario passed")
