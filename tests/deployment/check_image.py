"""The image's default command runs as the image's user: under Buildah, and then on a read-only root, which Buildah lacks."""

import os
import signal
from pathlib import Path

from containers import IMAGE, ROOTFS, Network, volume
from pymongo import MongoClient
from support import BUILD, PASSWORD, fill, run, start, wait_for

command = IMAGE["Entrypoint"] + IMAGE["Cmd"]
env = {"OSTRAKA_ROOT_PASSWORD": PASSWORD, "OSTRAKA_MEMORY": "2g"}
mounts = [(volume("tmp", 0, 0, 0o1777), "/tmp", False), (volume("data", 10001, 10001, 0o755), "/data/db", False)]
assert (ROOTFS / "data/db").stat().st_uid == 10001


def connect(name, address):
    wait_for("the cluster", lambda: "mongodb://" in Path(f"{name}.log").read_text())
    return MongoClient(address, username="root", password=PASSWORD)


buildah = ["buildah", f"--root={BUILD}/storage", f"--runroot={BUILD}/run", "--storage-driver=vfs", "run"]
buildah += [f"--env={name}={value}" for name, value in env.items()]
buildah += [f"--volume={source}:{target}" for source, target, _ in mounts]
buildah += ["--isolation=chroot", "ostraka", "--"]
assert run(*buildah, "id", "-u").strip() == "10001"
container = start("buildah", *buildah, "sh", "-c", 'echo $$ > /tmp/pid; exec "$@"', "sh", *command)
fill(connect("buildah", "127.0.0.1"))
os.kill(int(Path("tmp/pid").read_text()), signal.SIGTERM)
assert container.wait(60) == 0

network = Network()
address = network.attach("read-only")
network.start("write", address, IMAGE["User"], ["touch", "/var/tmp/file"], env, mounts).wait()
assert "Read-only file system" in Path("write.log").read_text()
container = network.start("read-only", address, IMAGE["User"], command, env, mounts)
assert connect("read-only", address).shop.orders.delete_many({}).deleted_count == 100
container.terminate()
assert container.wait(60) == 0
