"""Compares text search on one member with PostgreSQL's full-text and trigram indexes, on WordNet's definitions.

Autocomplete returns the ten best entries that have a word with a prefix. PostgreSQL runs it with each kind of index. A faceted
search returns the ten best definitions with a word, and counts all of them by category. One client sends the queries over TCP.
"""

import argparse
import contextlib
import random
import re
import tempfile
from pathlib import Path

import numpy as np
from servers import OstrakaServer, PostgresServer, clocks

LIMIT = 10
WARM_UP_PASSES = 10


def entries(directory):
    """Yields each synset's words, category and gloss without its example sentences."""
    for part in ("noun", "verb", "adj", "adv"):
        for line in (directory / f"data.{part}").read_text(encoding="utf-8").splitlines():
            if not line.startswith(" "):
                fields = line.split()
                words = " ".join(fields[4 : 4 + 2 * int(fields[3], 16) : 2])
                yield re.sub(r"[\W_]+", " ", words).lower(), fields[1], line.split("|", 1)[1].split('; "')[0].strip()


class Ostraka(OstrakaServer):
    def load(self, rows):
        self.items.insert_many(
            {"_id": row, "words": words, "category": category, "gloss": gloss}
            for row, (words, category, gloss) in enumerate(rows)
        )
        fields = {
            "words": {"type": "autocomplete"},
            "category": {"type": "token"},
            "gloss": {"type": "string", "analyzer": "lucene.english"},
        }
        self.items.create_search_index({"definition": {"mappings": {"fields": fields}}})
        self.await_index()

    def suggest(self, prefix):
        stage = {"$search": {"autocomplete": {"path": "words", "query": prefix}}}
        return len(list(self.items.aggregate([stage, {"$limit": LIMIT}, {"$project": {"words": 1}}])))

    def facets(self, word):
        facets = {"category": {"type": "string", "path": "category", "numBuckets": 100}}
        pipeline = [
            {"$search": {"facet": {"operator": {"text": {"path": "gloss", "query": word}}, "facets": facets}}},
            {"$limit": LIMIT},
            {"$group": {"_id": None, "best": {"$push": "$gloss"}}},
            {"$set": {"buckets": "$$SEARCH_META.facet.category.buckets"}},
        ]
        return sum(bucket["count"] for page in self.items.aggregate(pipeline) for bucket in page["buckets"])


class Postgres(PostgresServer):
    def load(self, rows):
        self.sql.execute("CREATE EXTENSION pg_trgm")
        self.sql.execute(
            "CREATE TABLE items (words text, category text, gloss text,"
            " word_terms tsvector GENERATED ALWAYS AS (to_tsvector('simple', words)) STORED,"
            " gloss_terms tsvector GENERATED ALWAYS AS (to_tsvector('english', gloss)) STORED)"
        )
        with self.sql.cursor().copy("COPY items (words, category, gloss) FROM STDIN") as copy:
            for row in rows:
                copy.write_row(row)
        for column in ("words gin_trgm_ops", "word_terms", "gloss_terms"):
            self.sql.execute(f"CREATE INDEX ON items USING gin ({column})")
        self.sql.execute("VACUUM ANALYZE items")

    def suggest_by_trigrams(self, prefix):
        query = "SELECT words FROM items WHERE words ~ %s ORDER BY similarity(words, %s) DESC LIMIT %s"
        return len(self.sql.execute(query, (r"\m" + prefix, prefix, LIMIT)).fetchall())

    def suggest_by_terms(self, prefix):
        query = (
            "SELECT words FROM items, to_tsquery('simple', %s) q WHERE word_terms @@ q"
            " ORDER BY ts_rank(word_terms, q) DESC LIMIT %s"
        )
        return len(self.sql.execute(query, (prefix + ":*", LIMIT)).fetchall())

    def facets(self, word):
        query = (
            "WITH found AS (SELECT gloss, category, ts_rank(gloss_terms, q) AS rank"
            " FROM items, plainto_tsquery('english', %s) q WHERE gloss_terms @@ q)"
            " SELECT (SELECT array_agg(gloss) FROM (SELECT gloss FROM found ORDER BY rank DESC LIMIT %s) best),"
            " (SELECT json_object_agg(category, n) FROM (SELECT category, count(*) AS n FROM found GROUP BY 1) counts)"
        )
        return sum((self.sql.execute(query, (word, LIMIT)).fetchone()[1] or {}).values())


def main():
    parser = argparse.ArgumentParser(prog="ostraka bench search --text", description=__doc__)
    parser.add_argument("cache", type=Path)
    parser.add_argument("--launcher", required=True)
    parser.add_argument("--documents", type=int, help="index only this many definitions")
    parser.add_argument("--queries", type=int, default=1000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--port", type=int, default=25700, help="Ostraka's port; PostgreSQL uses the next")
    options = parser.parse_args()

    rows = list(entries(options.cache / "package/dict"))[: options.documents]
    draw = random.Random(1)
    # Queries follow the frequency of words. Short ones are left out, because the servers have different stop words.
    names = [word for row in rows for word in re.findall(r"\b[a-z]{3,}", row[0])]
    prefixes = [name[: draw.randint(2, 6)] for name in draw.choices(names, k=options.queries)]
    words = draw.choices([word for row in rows for word in re.findall(r"\b[a-z]{6,}", row[2])], k=options.queries)

    with contextlib.ExitStack() as cleanup:
        ostraka, postgres = (
            kind(options, Path(cleanup.enter_context(tempfile.TemporaryDirectory())), cleanup)
            for kind in (Ostraka, Postgres)
        )
        ostraka.load(rows)
        postgres.load(rows)
        cases = {
            "autocomplete, Ostraka": (ostraka, ostraka.suggest, prefixes),
            "autocomplete, trigrams": (postgres, postgres.suggest_by_trigrams, prefixes),
            "autocomplete, full text": (postgres, postgres.suggest_by_terms, prefixes),
            "facets, Ostraka": (ostraka, ostraka.facets, words),
            "facets, full text": (postgres, postgres.facets, words),
        }
        samples = {name: [] for name in cases}
        for _ in range(WARM_UP_PASSES + options.rounds):
            for name, (server, run, queries) in cases.items():
                start = clocks(server)
                results = sum(map(run, queries))
                wall, cpu = (clocks(server) - start) / len(queries)
                samples[name].append((1 / wall, cpu * 1000, results / len(queries)))
        print(f"{len(rows)} definitions      Queries/s  Server CPU ms/query  Results/query")
        for name, measured in samples.items():
            rate, cpu, results = np.median(measured[WARM_UP_PASSES:], axis=0)
            print(f"{name:24} {rate:9.0f} {cpu:20.2f} {results:14.1f}")


if __name__ == "__main__":
    main()
