package io.ostraka.acceptance.routing;

import io.ostraka.acceptance.routing.Command.Kind;
import org.bson.BsonDocument;

/** One option of a command. */
enum Option {
    NONE,
    SORT,
    SKIP_AND_LIMIT,
    PROJECTION,
    COLLATION,
    HINT,
    UNKNOWN_HINT,
    SMALL_BATCHES,
    MAJORITY,
    UNORDERED;

    boolean appliesTo(Command command) {
        Kind kind = command.kind;
        return switch (this) {
            case NONE, MAJORITY -> true;
            case SORT -> kind == Kind.FIND || kind == Kind.FIND_AND_MODIFY || (command.updates && !command.multi);
            case SKIP_AND_LIMIT -> kind == Kind.FIND || kind == Kind.COUNT;
            case PROJECTION -> kind == Kind.FIND || kind == Kind.FIND_AND_MODIFY;
            case COLLATION -> command.filters;
            case HINT, UNKNOWN_HINT -> command.filters && kind != Kind.MAP_REDUCE;
            case SMALL_BATCHES -> kind == Kind.FIND || kind == Kind.AGGREGATE;
            case UNORDERED -> kind == Kind.INSERT || kind == Kind.UPDATE || kind == Kind.DELETE || kind == Kind.BULK;
        };
    }

    /** Returns the fields for the first statement of a batch, or for a command without statements. */
    BsonDocument statementFields(Command command) {
        boolean find = command.kind == Kind.FIND;
        return BsonDocument.parse(
                switch (this) {
                    case SORT -> "{sort: {u: -1}}";
                    case SKIP_AND_LIMIT -> find ? "{sort: {u: 1}, skip: 1, limit: 3}" : "{skip: 1, limit: 3}";
                    case PROJECTION -> (find ? "{sort: {u: 1}, projection" : "{fields") + ": {_id: 0, n: 1, g: 1}}";
                    case COLLATION -> "{collation: " + Placement.IGNORE_CASE + "}";
                    case HINT -> "{hint: {_id: 1}}";
                    case UNKNOWN_HINT -> "{hint: 'unknown'}";
                    case NONE, SMALL_BATCHES, MAJORITY, UNORDERED -> "{}";
                });
    }

    BsonDocument commandFields(Command command) {
        return BsonDocument.parse(
                switch (this) {
                    case SMALL_BATCHES -> command.kind == Kind.FIND ? "{batchSize: 1}" : "{cursor: {batchSize: 1}}";
                    case MAJORITY ->
                        command.writes() ? "{writeConcern: {w: 'majority'}}" : "{readConcern: {level: 'majority'}}";
                    case UNORDERED -> "{ordered: false}";
                    case NONE, SORT, SKIP_AND_LIMIT, PROJECTION, COLLATION, HINT, UNKNOWN_HINT -> "{}";
                });
    }
}
