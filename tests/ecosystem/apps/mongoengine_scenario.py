"""Runs the features of MongoEngine that need server-side JavaScript, on the database in the first argument."""

import sys

from mongoengine import Document, IntField, ListField, StringField, connect

client = connect(host=sys.argv[1])


class Post(Document):
    author = StringField(db_field="a")
    likes = IntField()
    views = IntField()
    tags = ListField(StringField())


client.admin.command("shardCollection", Post._get_collection().full_name, key={"_id": "hashed"})
Post.objects.insert(
    [Post(author=f"author{i % 2}", likes=i, views=10 - i, tags=["all", f"tag{i % 5}"]) for i in range(10)]
)

assert sorted(post.likes for post in Post.objects.where("this[~likes] > this[~views]")) == [6, 7, 8, 9]
assert len(list(Post.objects(author="author0").where("function() { return this.likes > 5; }"))) == 2

MAP = "function() { emit(this[~author], this[~likes]); }"
REDUCE = "function(author, likes) { return Array.sum(likes); }"


def totals(output, **options):
    return {row.key: row.value for row in Post.objects.map_reduce(MAP, REDUCE, output, **options)}


assert totals("inline") == {"author0": 20, "author1": 25}
assert totals("totals") == {"author0": 20, "author1": 25}
assert totals({"reduce": "totals"}) == {"author0": 40, "author1": 50}
scaled = totals("inline", finalize_f="function(author, sum) { return sum * factor; }", scope={"factor": 3})
assert scaled == {"author0": 60, "author1": 75}

assert Post.objects.item_frequencies("tags") == {"all": 10, **{f"tag{i}": 2 for i in range(5)}}
assert Post.objects.item_frequencies("author", normalize=True) == {"author0": 0.5, "author1": 0.5}

print("scenario passed")
