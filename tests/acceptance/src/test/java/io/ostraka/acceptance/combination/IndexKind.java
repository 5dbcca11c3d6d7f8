package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Json.json;

import java.util.Locale;
import java.util.function.Function;
import org.bson.BsonDocument;
import org.bson.BsonString;

/** The kinds of index, each with a query that it serves. No key pattern is also a shard key. */
@SuppressWarnings("ImmutableEnumChecker")
enum IndexKind {
    COMPOUND("{key: {g: 1, n: -1}}", Selections::group),
    KEY_PREFIX("{key: {k: -1, n: 1}}", Selections::keyRange),
    MULTIKEY("{key: {tags: 1}}", Selections::tag),
    HASHED("{key: {n: 'hashed'}}", Selections::counter),
    SPARSE("{key: {optional: 1}, sparse: true}", Selections::optional),
    PARTIAL("{key: {n: -1}, partialFilterExpression: {n: {$gte: 5}}}", Selections::highCounter),
    COLLATED("{key: {g: -1}, collation: {locale: 'en', strength: 2}}", Selections::groupIgnoringCase),
    WILDCARD("{key: {'nested.$**': 1}}", Selections::nested),
    TEXT("{key: {text: 'text'}, collation: {locale: 'simple'}}", Selections::word),
    SPHERE("{key: {place: '2dsphere'}}", Selections::polygon),
    FLAT("{key: {point: '2d'}, collation: {locale: 'simple'}}", Selections::box),
    UNIQUE("{key: {u: 1}, unique: true}", Selections::uniqueValues),
    UNIQUE_WITH_KEY("{key: {k: 1, u: -1}, unique: true, collation: {locale: 'simple'}}", Selections::keyRange),
    GLOBAL("{key: {tags: -1}, global: true}", Selections::tag),
    GLOBAL_UNIQUE("{key: {u: -1}, unique: true, global: true}", Selections::uniqueValues),
    /** Expires nothing until a step lowers its limit. */
    TTL("{key: {t: -1}, expireAfterSeconds: 2000000000}", Selections::days);

    static final String NAME_PREFIX = "drawn_";

    private final String definition;
    private final Function<Selections, Selection> query;

    IndexKind(String definition, Function<Selections, Selection> query) {
        this.definition = definition;
        this.query = query;
    }

    String indexName() {
        return NAME_PREFIX + name().toLowerCase(Locale.ROOT);
    }

    BsonDocument definition() {
        return json(definition).append("name", new BsonString(indexName()));
    }

    Selection query(Selections selections) {
        return query.apply(selections);
    }

    /** A text search rejects hints, and a router chooses a global index by the filter. */
    boolean takesHint() {
        return this != TEXT && this != GLOBAL && this != GLOBAL_UNIQUE && this != UNIQUE;
    }
}
