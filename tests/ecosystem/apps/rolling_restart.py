"""Reads a change stream until its last event, and exports a collection again and again meanwhile.

Arguments: the connection string, the export's filter and the number of its documents.
"""

import json
import sys
from concurrent.futures import ThreadPoolExecutor

from pymongo import MongoClient
from pymongo.errors import PyMongoError

uri, query, count = sys.argv[1:]


def export_all(collection):
    try:
        read = sum(1 for _ in collection.find(json.loads(query), batch_size=50))
    except PyMongoError as error:
        print("export failed:", error, flush=True)
        return
    assert read == int(count), "the export ended early without an error"
    print("export complete", flush=True)


def watch(stream):
    for expected, event in enumerate(stream):
        assert event["fullDocument"]["_id"] == expected
        if event["fullDocument"]["last"]:
            return
    raise AssertionError("the change stream ended")


with ThreadPoolExecutor() as executor, MongoClient(uri) as client:
    watching = executor.submit(watch, client.restart.events.watch())
    print("watching", flush=True)
    while not watching.done():
        export_all(client.restart["items"])
    watching.result()
print("scenario passed")
