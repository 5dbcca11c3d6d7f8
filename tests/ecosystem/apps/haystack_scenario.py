"""Runs Haystack's text and embedding retrievers on a sharded collection of the given database."""

import os
import sys
import time

os.environ["HAYSTACK_TELEMETRY_ENABLED"] = "False"  # Haystack reads it on import.

from haystack import Document
from haystack.utils import Secret
from haystack_integrations.components.retrievers.mongodb_atlas import (
    MongoDBAtlasEmbeddingRetriever,
    MongoDBAtlasFullTextRetriever,
)
from haystack_integrations.document_stores.mongodb_atlas import (
    MongoDBAtlasDocumentStore,
)
from pymongo import MongoClient

client = MongoClient(sys.argv[1])
database = client.get_default_database()
client.admin.command("shardCollection", f"{database.name}.notes", key={"id": "hashed"})
database.words.insert_one({"mappingType": "equivalent", "synonyms": ["disk", "volume"]})
synonyms = [{"name": "words", "analyzer": "lucene.standard", "source": {"collection": "words"}}]
fields = [
    {"type": "vector", "path": "embedding", "numDimensions": 2, "similarity": "cosine"},
    {"type": "filter", "path": "meta.team"},
]
database.notes.create_search_index({"name": "text", "definition": {"mappings": {"dynamic": True}, "synonyms": synonyms}})
database.notes.create_search_index({"name": "vectors", "type": "vectorSearch", "definition": {"fields": fields}})
while not all(index["queryable"] for index in database.notes.list_search_indexes()):
    time.sleep(0.1)

store = MongoDBAtlasDocumentStore(
    mongo_connection_string=Secret.from_token(sys.argv[1]),
    database_name=database.name,
    collection_name="notes",
    vector_search_index="vectors",
    full_text_search_index="text",
)
store.write_documents(
    [
        Document(id="1", content="Replacing a failed disk", embedding=[0.8, 0.6], meta={"team": "ops"}),
        Document(id="2", content="The volume is full", embedding=[1.0, 0.0], meta={"team": "ops"}),
        Document(id="3", content="Caching images on disk", embedding=[0.0, 1.0], meta={"team": "web"}),
    ]
)


def ids(retriever, **arguments):
    return [document.id for document in retriever.run(**arguments)["documents"]]


OPS = {"field": "meta.team", "operator": "==", "value": "ops"}
text = MongoDBAtlasFullTextRetriever(document_store=store)
assert sorted(ids(text, query="disc", fuzzy={"maxEdits": 1})) == ["1", "3"]
assert sorted(ids(text, query="disk", synonyms="words", match_criteria="any", filters=OPS)) == ["1", "2"]
assert ids(text, query="failed disk", match_criteria="all", score={"boost": {"value": 2}}) == ["1"]
assert ids(MongoDBAtlasEmbeddingRetriever(document_store=store), query_embedding=[1.0, 0.1], filters=OPS) == ["2", "1"]
print("scenario passed")
