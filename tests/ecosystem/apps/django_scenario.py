"""Runs Django's ORM on the database in the first argument, with the books sharded."""

import contextlib
import sys

import django
from django.conf import settings
from django.db import IntegrityError, connection, models
from django.db.models import Count, Exists, F, OuterRef, Q, Subquery, Sum
from django_mongodb_backend import transaction

settings.configure(
    DATABASES={"default": {"ENGINE": "django_mongodb_backend", "HOST": sys.argv[1], "NAME": "django"}},
    DEFAULT_AUTO_FIELD="django_mongodb_backend.fields.ObjectIdAutoField",
    INSTALLED_APPS=["__main__"],
)
django.setup()


class Author(models.Model):
    name = models.CharField(max_length=20, unique=True)


class Book(models.Model):
    author = models.ForeignKey(Author, models.CASCADE)
    readers = models.ManyToManyField(Author, related_name="read")
    pages = models.IntegerField(db_index=True)
    details = models.JSONField()


with connection.schema_editor() as editor:
    editor.create_model(Author)
    editor.create_model(Book)
table = Book._meta.db_table
connection.database.client.admin.command("shardCollection", f"django.{table}", key={"_id": "hashed"})

authors = Author.objects.bulk_create(Author(name=f"a{i}") for i in range(11))
books = Book.objects.bulk_create(Book(author=authors[i % 10], pages=i, details={"shelf": i % 4}) for i in range(100))
books[3].readers.add(*authors[:2])
ordered = Author.objects.order_by("name")

assert [b.author.name for b in Book.objects.select_related("author").order_by("-pages")[1:3]] == ["a8", "a7"]
assert Book.objects.filter(Q(author__name__iexact="A1") | Q(details__shelf=0)).count() == 35
assert list(ordered.annotate(n=Count("book")).values_list("n", flat=True)[:3]) == [10, 10, 0]
own = Book.objects.filter(author=OuterRef("pk"))
assert Author.objects.get(~Exists(own)).name == "a10"
assert [a.most for a in ordered.annotate(most=Subquery(own.order_by("-pages").values("pages")[:1]))[:2]] == [90, 91]
assert [a.name for a in ordered.filter(read__pages=3)] == ["a0", "a1"]

with transaction.atomic():
    Book.objects.update(pages=F("pages") + 1)
with contextlib.suppress(IntegrityError), transaction.atomic():
    Book.objects.update(pages=0)
    Author.objects.create(name="a1")
assert Book.objects.aggregate(total=Sum("pages")) == {"total": 5050}

authors[3].delete()
assert (Book.objects.count(), authors[0].read.count()) == (90, 0)
print("scenario passed")
