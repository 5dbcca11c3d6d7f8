"""Starts the servers of the search benchmark, and measures their time."""

import contextlib
import os
import shutil
import subprocess
import time

import numpy as np
import psutil
import psycopg
import pymongo


class OstrakaServer:
    def __init__(self, options, directory, cleanup):
        self.log = directory / "server.log"
        (directory / "data").mkdir()
        arguments = ["mongod", "--port", str(options.port), "--dbpath", directory / "data", "--logpath", self.log]
        # The heap is 40% of this memory: 1 GB.
        self.process = psutil.Popen([options.launcher, *arguments], env={**os.environ, "OSTRAKA_MEMORY": "2560m"})
        cleanup.callback(self.process.wait)
        cleanup.callback(self.process.terminate)
        client = cleanup.enter_context(pymongo.MongoClient("127.0.0.1", options.port, directConnection=True))
        self.items = client.bench.items

    def await_index(self):
        while (index := next(self.items.list_search_indexes()))["status"] != "READY":
            if index["status"] == "FAILED":
                raise RuntimeError(f"The index build failed: {index}")
            time.sleep(0.2)


class PostgresServer:
    def __init__(self, options, directory, cleanup):
        user = "nobody" if os.geteuid() == 0 else None  # PostgreSQL does not run as root.
        if user:
            shutil.chown(directory, user)

        def run(program, *arguments):
            command = [options.cache / "pg/bin" / program, "-D", directory, *arguments]
            subprocess.run(command, user=user, cwd=directory, check=True, stdout=subprocess.DEVNULL)

        port, cores = options.port + 1, os.cpu_count()
        settings = (
            f"-p {port} -k {directory} -c shared_buffers=1GB -c maintenance_work_mem=1GB -c max_wal_size=4GB "
            f"-c max_worker_processes={cores + 8} -c max_parallel_workers={cores} "
            f"-c max_parallel_maintenance_workers={cores} -c enable_seqscan=off -c jit=off "
            "-c dynamic_shared_memory_type=sysv"  # A container's /dev/shm can be too small for a parallel build.
        )
        run("initdb", "-U", "postgres", "-A", "trust", "-E", "UTF8", "--no-sync")
        run("pg_ctl", "-o", settings, "-l", directory / "server.log", "start")
        cleanup.callback(run, "pg_ctl", "-m", "immediate", "stop")
        self.process = psutil.Process(int((directory / "postmaster.pid").read_text(encoding="utf-8").split()[0]))
        self.sql = cleanup.enter_context(psycopg.connect(host="127.0.0.1", port=port, user="postgres", autocommit=True))


def clocks(server):
    """Returns the wall time, and the CPU time of the server with its running and finished children."""
    cpu = 0
    for process in [server.process, *server.process.children()]:
        with contextlib.suppress(psutil.NoSuchProcess):
            cpu += sum(process.cpu_times()[:4])
    return np.array([time.perf_counter(), cpu])
