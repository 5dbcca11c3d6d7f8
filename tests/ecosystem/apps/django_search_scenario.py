"""Runs the search expressions of django-mongodb-backend on a sharded collection of the database `shop`."""

import sys

import django
from django.conf import settings
from django.db import connection, models
from django_mongodb_backend import expressions as search
from django_mongodb_backend.indexes import SearchIndex

settings.configure(
    DATABASES={"default": {"ENGINE": "django_mongodb_backend", "HOST": sys.argv[1], "NAME": "shop"}},
    DEFAULT_AUTO_FIELD="django_mongodb_backend.fields.ObjectIdAutoField",
    INSTALLED_APPS=["__main__"],
)
django.setup()


class Product(models.Model):
    name = models.CharField(max_length=40)
    price = models.IntegerField()
    place = models.JSONField()


def point(longitude):
    return {"type": "Point", "coordinates": [longitude, 0]}


def expect(expression, prices):
    found = sorted(product.price for product in Product.objects.annotate(score=expression))
    assert found == prices, (expression, found)


MAPPINGS = {"name": [{"type": "string"}, {"type": "autocomplete"}], "price": {"type": "number"}, "place": {"type": "geo"}}
with connection.schema_editor() as editor:
    editor.create_model(Product)
    connection.database.client.admin.command("shardCollection", f"shop.{Product._meta.db_table}", key={"_id": "hashed"})
    editor.add_index(Product, SearchIndex(name="products", field_mappings=MAPPINGS))
Product.objects.bulk_create(
    Product(name=name, price=price, place=point(price))
    for price, name in enumerate(["Garden chair", "Garden table", "Office chair"], 1)
)

expect(search.SearchAutocomplete("name", "gard"), [1, 2])
expect(search.SearchAutocomplete("name", "gardn ch", fuzzy={"maxEdits": 1}, token_order="sequential"), [1])
expect(search.SearchText("name", "chiar", fuzzy={"maxEdits": 1}), [1, 3])
expect(search.SearchPhrase("name", "garden table"), [2])
expect(search.SearchWildcard("name", "off*", allow_analyzed_field=True), [3])
expect(search.SearchRegex("name", "ta.le", allow_analyzed_field=True), [2])
expect(search.SearchQueryString("name", "chair AND NOT office"), [1])
expect(search.SearchGeoWithin("place", "circle", {"center": point(1), "radius": 120_000}), [1, 2])
expect(search.SearchEquals("price", 2) | search.SearchIn("price", [3]), [2, 3])
expect(search.SearchExists("name") & search.SearchRange("price", lt=2), [1])
print("scenario passed")
