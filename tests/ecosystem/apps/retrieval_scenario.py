"""Runs the vector, text and hybrid retrieval of LangChain and LlamaIndex on sharded collections of the given database."""

import math
import sys

import langchain_mongodb
from langchain_core.embeddings import Embeddings
from langchain_mongodb.retrievers import (
    MongoDBAtlasFullTextSearchRetriever,
    MongoDBAtlasHybridSearchRetriever,
)
from llama_index.core.schema import NodeRelationship, RelatedNodeInfo, TextNode
from llama_index.core.vector_stores import (
    MetadataFilter,
    MetadataFilters,
    VectorStoreQuery,
)
from llama_index.vector_stores import mongodb as llama_mongodb
from pymongo import AsyncMongoClient, MongoClient

WAIT_SECONDS = 120
# The query's vector is nearest to notes 20, 21 and 19. Its word is in notes 19 and 40.
TEXTS = [f"{n} " + {19: "disk disk", 40: "disk full"}.get(n, "other words") for n in range(60)]
QUERY = "20.2 disk"

client = MongoClient(sys.argv[1])
database = client.get_default_database()


def number(text):
    return float(text.split()[0])


class Angles(Embeddings):
    """Embeds a text's leading number as an angle, so that every ranking is known."""

    def embed_query(self, text):
        return [math.cos(number(text) / 20), math.sin(number(text) / 20)]

    def embed_documents(self, texts):
        return [self.embed_query(text) for text in texts]


def shard(name):
    client.admin.command("shardCollection", f"{database.name}.{name}", key={"_id": "hashed"})
    return database[name]


def check_spread(collection):
    counts = [part["count"] for part in collection.aggregate([{"$collStats": {"count": {}}}])]
    assert len(counts) > 1 and all(counts), counts


def langchain():
    def expect(documents, numbers):
        assert [number(document.page_content) for document in documents] == numbers, documents

    notes = shard("langchain")
    store = langchain_mongodb.MongoDBAtlasVectorSearch(notes, Angles())
    store.create_vector_search_index(2, wait_until_complete=WAIT_SECONDS)
    text = MongoDBAtlasFullTextSearchRetriever(
        collection=notes, search_index_name="words", search_field="text", auto_index_timeout=WAIT_SECONDS
    )
    hybrid = MongoDBAtlasHybridSearchRetriever(vectorstore=store, search_index_name="words", k=3)
    store.add_texts(TEXTS, [{"parity": n % 2} for n in range(60)], ids=[f"note{n}" for n in range(60)])
    check_spread(notes)

    expect(store.similarity_search(QUERY, k=3), [20, 21, 19])
    expect(store.max_marginal_relevance_search(QUERY, k=1), [20])
    assert math.isclose(store.similarity_search_with_score("79", k=1)[0][1], (1 + math.cos(1)) / 2, abs_tol=1e-5)
    expect(text.invoke(QUERY), [19, 40])
    expect(hybrid.invoke(QUERY)[:2], [19, 20])

    store.create_vector_search_index(2, filters=["parity"], update=True, wait_until_complete=WAIT_SECONDS)
    expect(store.similarity_search(QUERY, k=3, pre_filter={"parity": 0}), [20, 22, 18])
    store.delete(["note19"])
    expect(store.similarity_search(QUERY, k=3), [20, 21, 22])
    expect(text.invoke(QUERY), [40])


def llama_index():
    notes = shard("llama")
    store = llama_mongodb.MongoDBAtlasVectorSearch(client, AsyncMongoClient(sys.argv[1]), database.name, notes.name)

    def expect(numbers, **options):
        query = VectorStoreQuery(Angles().embed_query(QUERY), similarity_top_k=3, query_str=QUERY, **options)
        nodes = store.query(query).nodes
        assert [number(node.text) for node in nodes] == numbers, nodes

    store.add(
        [
            TextNode(
                id_=f"note{n}",
                text=text,
                embedding=Angles().embed_query(text),
                metadata={"parity": n % 2},
                relationships={NodeRelationship.SOURCE: RelatedNodeInfo(node_id=f"file{n}")},
            )
            for n, text in enumerate(TEXTS)
        ]
    )
    check_spread(notes)
    store.create_vector_search_index(2, "embedding", "cosine", ["metadata.parity"], wait_until_complete=WAIT_SECONDS)
    store.create_fulltext_search_index("text", wait_until_complete=WAIT_SECONDS)

    even = MetadataFilters(filters=[MetadataFilter(key="parity", value=0)])
    expect([20, 21, 19])
    expect([20, 22, 18], filters=even)
    expect([19, 40], mode="text_search")
    expect([40], mode="text_search", filters=even)
    expect([19, 20], mode="hybrid", hybrid_top_k=2)
    store.delete("file19")
    expect([20, 21, 22])
    expect([40], mode="text_search")


langchain()
llama_index()
print("scenario passed")
