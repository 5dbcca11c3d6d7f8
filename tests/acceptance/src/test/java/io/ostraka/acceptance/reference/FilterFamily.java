package io.ostraka.acceptance.reference;

import org.bson.BsonDocument;

/** Filters in find, count and $match, with and without indexes and shards. */
final class FilterFamily implements Family {
    @Override
    public int weight() {
        return 300;
    }

    @Override
    public Case generate(Draw random, Draw shared) {
        String command = random.percent(80)
                ? "{find: '@coll', filter: %s}"
                : random.pick(
                        "{count: '@coll', query: %s}", "{aggregate: '@coll', pipeline: [{$match: %s}], cursor: {}}");
        Case input = Case.of(Documents.collection(shared, 16), Draw.document(command, Conditions.filter(random, 2)));
        return Conditions.anyLayout(shared, input.with(Case.Trait.UNORDERED));
    }

    /** The count reply of mongos also has an undocumented count for each shard. */
    @Override
    public BsonDocument observe(Server server, BsonDocument command) {
        BsonDocument reply = server.drain(command);
        reply.remove("shards");
        return reply;
    }
}
