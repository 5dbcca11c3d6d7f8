"""Repeats a transaction, its change events and a query until the collection "stop" has a document."""

import sys
from functools import partial

from pymongo import MongoClient


def insert_pair(collection, number, session):
    collection.insert_one({"_id": 2 * number}, session=session)
    collection.insert_one({"_id": 2 * number + 1}, session=session)


with MongoClient(sys.argv[1]) as client, client.d.python.watch() as events:
    number = 0
    while not client.d.stop.find_one():
        with client.start_session() as session:
            session.with_transaction(partial(insert_pair, client.d.python, number))
        seen = {next(events)["fullDocument"]["_id"] for _ in range(2)}
        assert seen == {2 * number, 2 * number + 1}, seen
        assert len(list(client.d.rows.find(batch_size=5))) == 100
        number += 1
        print("round", flush=True)
