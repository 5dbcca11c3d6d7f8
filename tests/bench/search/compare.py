"""Compares vector search on one member with PostgreSQL and pgvector.

Both build HNSW graphs with 16 edges and 100 candidates, and rank unit vectors by dot product. One client sends vectors that
are not in the index over TCP, and fetches the ten nearest ids. Rates include the Python driver; CPU times are the server's.
"""

import argparse
import contextlib
import os
import re
import tempfile
from pathlib import Path

import numpy as np
from bson.binary import Binary, BinaryVectorDtype
from pgvector.psycopg import register_vector
from servers import OstrakaServer, PostgresServer, clocks

QUERIES = 1000
LIMIT = 10
CANDIDATES = (10, 20, 40, 80, 160, 320)
RECALLS = (0.95, 0.98, 0.99)
WARM_UP_PASSES = 15


class Ostraka(OstrakaServer):
    name = "Ostraka"

    def __init__(self, options, directory, cleanup):
        self.arrays = options.arrays
        super().__init__(options, directory, cleanup)

    def encode(self, vector):
        return vector.tolist() if self.arrays else Binary.from_vector(vector.tolist(), BinaryVectorDtype.FLOAT32)

    def load(self, vectors):
        for rows in np.array_split(np.arange(len(vectors)), 100):
            self.items.insert_many({"_id": int(row), "embedding": self.encode(vectors[row])} for row in rows)

    def build(self):
        field = {"type": "vector", "path": "embedding", "numDimensions": 384, "similarity": "cosine"}
        self.items.create_search_index({"name": "nearest", "type": "vectorSearch", "definition": {"fields": [field]}})
        self.await_index()

    def describe(self):
        return "; ".join(re.findall(r'"status": ?"([^"]*vector incubator[^"]*)"', self.log.read_text(encoding="utf-8")))

    def search(self, queries, candidates):
        stage = {"index": "nearest", "path": "embedding", "numCandidates": candidates, "limit": LIMIT}
        for query in queries:
            pipeline = [{"$vectorSearch": {**stage, "queryVector": query}}, {"$project": {"_id": 1}}]
            yield [document["_id"] for document in self.items.aggregate(pipeline)]


class Postgres(PostgresServer):
    name = "pgvector"

    def __init__(self, options, directory, cleanup):
        super().__init__(options, directory, cleanup)
        # pgvector reports here if the graph outgrows maintenance_work_mem.
        self.sql.add_notice_handler(lambda notice: print("pgvector:", notice.message_primary))
        self.sql.execute("CREATE EXTENSION vector")
        register_vector(self.sql)
        self.sql.execute("CREATE TABLE items (id int PRIMARY KEY, embedding vector(384))")
        self.sql.execute(f"ALTER TABLE items SET (parallel_workers = {max(1, os.cpu_count() - 1)})")  # The leader builds too.

    def encode(self, vector):
        return vector

    def load(self, vectors):
        with self.sql.cursor().copy("COPY items FROM STDIN WITH (FORMAT BINARY)") as copy:
            copy.set_types(["int4", "vector"])
            for row in enumerate(vectors):
                copy.write_row(row)
        self.sql.execute("VACUUM ANALYZE items")

    def build(self):
        self.sql.execute("CREATE INDEX ON items USING hnsw (embedding vector_ip_ops) WITH (m=16, ef_construction=100)")

    def describe(self):
        versions = "SELECT extversion, current_setting('server_version') FROM pg_extension WHERE extname = 'vector'"
        return " on PostgreSQL ".join(self.sql.execute(versions).fetchone())

    def search(self, queries, candidates):
        self.sql.execute(f"SET hnsw.ef_search = {candidates}")
        statement = f"SELECT id FROM items ORDER BY embedding <#> %b LIMIT {LIMIT}"
        for query in queries:
            yield [row[0] for row in self.sql.execute(statement, [query], prepare=True, binary=True).fetchall()]


def measure(servers, vectors, queries, rounds):
    """Returns each server's median recall, rate and CPU time for each candidate count. The servers take turns."""
    # Some definitions are identical, so any result as near as the exact tenth is correct.
    tenth = np.concatenate(
        [np.partition(part @ vectors.T, -LIMIT)[:, -LIMIT] - 1e-6 for part in np.array_split(queries, 10)]
    )
    encoded = {server: [server.encode(query) for query in queries] for server in servers}
    for server in servers:
        list(server.search(encoded[server] * WARM_UP_PASSES, CANDIDATES[1]))
    samples = {server: {candidates: [] for candidates in CANDIDATES} for server in servers}
    for candidates in CANDIDATES * rounds:
        for server in servers:
            start = clocks(server)
            results = list(server.search(encoded[server], candidates))
            wall, cpu = (clocks(server) - start) / QUERIES
            found = sum((vectors[list(set(ids))] @ queries[i] >= tenth[i]).sum() for i, ids in enumerate(results))
            samples[server][candidates].append((found / QUERIES / LIMIT, 1 / wall, cpu * 1000))
    return {server.name: np.median(list(samples[server].values()), axis=1) for server in servers}


def report(curves):
    print("\nServer      Candidates  Recall@10  Queries/s  Server CPU ms/query")

    def row(name, candidates, recall, rate, cpu):
        print(f"{name:9} {candidates:>12} {recall:10.3f} {rate:10.0f} {cpu:20.2f}")

    for name, curve in curves.items():
        for candidates, point in zip(CANDIDATES, curve, strict=True):
            row(name, candidates, *point)
    for recall in RECALLS:
        for name, curve in curves.items():
            recalls, rates, cpus = curve[np.argsort(curve[:, 0])].T
            if recalls[0] <= recall <= recalls[-1]:
                row(name, "interpolated", recall, np.interp(recall, recalls, rates), np.interp(recall, recalls, cpus))


def main():
    parser = argparse.ArgumentParser(prog="ostraka bench search", description=__doc__)
    parser.add_argument("cache", type=Path)
    parser.add_argument("--launcher", required=True)
    parser.add_argument("--vectors", type=int, help="index only this many vectors")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--arrays", action="store_true", help="send arrays of doubles instead of BSON vectors")
    parser.add_argument("--port", type=int, default=25700, help="Ostraka's port; PostgreSQL uses the next")
    options = parser.parse_args()

    shuffled = np.random.default_rng(1).permutation(np.load(options.cache / "wordnet.npy"))
    queries, vectors = shuffled[:QUERIES], shuffled[QUERIES:][: options.vectors]
    with contextlib.ExitStack() as cleanup:
        servers = []
        for kind in (Ostraka, Postgres):
            server = kind(options, Path(cleanup.enter_context(tempfile.TemporaryDirectory())), cleanup)
            server.load(vectors)
            start = clocks(server)
            server.build()
            wall, cpu = clocks(server) - start
            print(f"{server.name}: {server.describe()}")
            print(f"{server.name}: indexed {len(vectors)} vectors in {wall:.1f} s, {cpu:.1f} s of CPU time", flush=True)
            servers.append(server)
        report(measure(servers, vectors, queries, options.rounds))


if __name__ == "__main__":
    main()
