package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Json.json;

import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import org.bson.BsonDocument;

/**
 * A filter, and the same condition for the model.
 *
 * @param options further arguments of {@code find} that the filter needs
 */
record Selection(BsonDocument filter, Predicate<BsonDocument> matches, BsonDocument options) {
    static final Selection ALL = new Selection(new BsonDocument(), _ -> true);

    Selection(BsonDocument filter, Predicate<BsonDocument> matches) {
        this(filter, matches, new BsonDocument());
    }

    List<BsonDocument> in(Collection<BsonDocument> documents) {
        return documents.stream().filter(matches).toList();
    }

    BsonDocument find(String collection) {
        BsonDocument find = json("{find: '%s'}", collection).append("filter", filter);
        find.putAll(options);
        return find;
    }
}
