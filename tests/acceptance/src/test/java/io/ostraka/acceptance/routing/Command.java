package io.ostraka.acceptance.routing;

/** A read or write command, with placeholders for its filter and update. */
enum Command {
    FIND(Kind.FIND, "{find: '@coll', filter: @filter}"),
    FIND_IN_VIEW(Kind.FIND, "{find: '@coll_view', filter: @filter}"),
    COUNT(Kind.COUNT, "{count: '@coll', query: @filter}"),
    DISTINCT(Kind.DISTINCT, "{distinct: '@coll', key: '@field', query: @filter}"),
    MATCH(Kind.AGGREGATE, aggregate("{$sort: {u: -1}}, {$limit: 4}")),
    GROUP(Kind.AGGREGATE, aggregate("{$group: {_id: '$g', n: {$sum: 1}, low: {$min: '$u'}}}")),
    FACET(Kind.AGGREGATE, aggregate("{$facet: {all: [{$count: 'n'}], top: [{$sort: {u: 1}}, {$limit: 1}]}}")),
    LOOKUP(Kind.AGGREGATE, aggregate("{$lookup: {from: 'other', localField: 'u', foreignField: '_id', as: 'j'}}")),
    LOOKUP_FROM_OTHER(
            Kind.AGGREGATE,
            "{aggregate: 'other', cursor: {}, pipeline: [{$lookup: {from: '@coll', localField: '_id',"
                    + " foreignField: 'u', pipeline: [{$match: @filter}], as: 'j'}}]}"),
    UNION_WITH_OTHER(
            Kind.AGGREGATE,
            "{aggregate: 'other', cursor: {}, pipeline: [{$unionWith: {coll: '@coll', pipeline: [{$match: @filter}]}}]}"),
    MAP_REDUCE(
            Kind.MAP_REDUCE,
            "{mapReduce: '@coll', query: @filter, map: 'function() { emit(this.g, 1); }',"
                    + " reduce: 'function(key, values) { return Array.sum(values); }', out: {inline: 1}}"),
    OUT(Kind.OUTPUT, aggregate("{$out: '@coll_out'}")),
    MERGE(Kind.OUTPUT, aggregate("{$set: {n: 7}}, {$merge: {into: '@coll'}}")),
    INSERT(Kind.INSERT, "{insert: '@coll', documents: [@new]}"),
    INSERT_BATCH(Kind.INSERT, "{insert: '@coll', documents: [{_id: 1, @low}, @new, {_id: 1, @low}, {_id: 2, @high}]}"),
    UPDATE_ONE(Kind.UPDATE, update("")),
    UPDATE_MANY(Kind.UPDATE, update(", multi: true")),
    UPSERT_ONE(Kind.UPDATE, update(", upsert: true")),
    UPSERT_MANY(Kind.UPDATE, update(", multi: true, upsert: true")),
    UPSERT_BATCH(
            Kind.UPDATE,
            "{update: '@coll', updates: [{q: @filter, u: @update, upsert: true},"
                    + " {q: {u: 'u70'}, u: {$inc: {u: 1}}}, {q: {u: 'u10'}, u: {$inc: {n: 1}}}]}"),
    DELETE_ONE(Kind.DELETE, "{delete: '@coll', deletes: [{q: @filter, limit: 1}]}"),
    DELETE_MANY(Kind.DELETE, "{delete: '@coll', deletes: [{q: @filter, limit: 0}]}"),
    FIND_AND_UPDATE(Kind.FIND_AND_MODIFY, findAndModify("update: @update")),
    FIND_AND_UPSERT(Kind.FIND_AND_MODIFY, findAndModify("update: @update, upsert: true, new: true")),
    FIND_AND_DELETE(Kind.FIND_AND_MODIFY, findAndModify("remove: true")),
    BULK_UPDATE_MANY(Kind.BULK, bulk("{update: 0, filter: @filter, updateMods: @update, multi: true}")),
    BULK_UPSERT_ONE(Kind.BULK, bulk("{update: 0, filter: @filter, updateMods: @update, upsert: true}")),
    BULK_DELETE_ONE(Kind.BULK, bulk("{delete: 0, filter: @filter}"));

    /** Commands of one kind take the same options. */
    enum Kind {
        FIND,
        COUNT,
        DISTINCT,
        AGGREGATE,
        MAP_REDUCE,
        OUTPUT,
        INSERT,
        UPDATE,
        DELETE,
        FIND_AND_MODIFY,
        BULK
    }

    final Kind kind;
    final String template;
    final boolean filters;
    final boolean updates;
    final boolean upserts;
    final boolean multi;

    Command(Kind kind, String template) {
        this.kind = kind;
        this.template = template;
        filters = template.contains("@filter");
        updates = template.contains("@update");
        upserts = template.contains("upsert: true");
        multi = template.contains("multi: true") || template.contains("limit: 0");
    }

    boolean writes() {
        return kind.compareTo(Kind.OUTPUT) >= 0;
    }

    /** Whether the command changes one of the documents that match, however many they are. */
    boolean writesOne() {
        return kind.compareTo(Kind.UPDATE) >= 0 && !multi;
    }

    private static String aggregate(String stages) {
        return "{aggregate: '@coll', cursor: {}, pipeline: [{$match: @filter}, " + stages + "]}";
    }

    private static String update(String options) {
        return "{update: '@coll', updates: [{q: @filter, u: @update" + options + "}]}";
    }

    private static String findAndModify(String options) {
        return "{findAndModify: '@coll', query: @filter, " + options + "}";
    }

    private static String bulk(String operation) {
        return "{bulkWrite: 1, ops: [" + operation + "], nsInfo: [{ns: '@db.@coll'}], $db: 'admin'}";
    }
}
