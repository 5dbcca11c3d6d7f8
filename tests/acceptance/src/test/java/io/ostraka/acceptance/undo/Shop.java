package io.ostraka.acceptance.undo;

/** A database with every kind of collection, placement and index. It needs two shards. */
final class Shop {
    private Shop() {}

    static void fill(Database db) {
        db.admin("{enableSharding: 'DB', primaryShard: 'shard0'}");
        db.admin("{addShardToZone: 'shard1', zone: 'DB'}");
        db.admin("{updateZoneKeyRange: 'DB.orders', min: {tenant: 5}, max: {tenant: 9}, zone: 'DB'}");
        db.admin("{shardCollection: 'DB.orders', key: {tenant: 1}, globalUniqueIndexes: {zone: 'DB'}}");
        db.admin("{shardCollection: 'DB.lines', key: {tenant: 1, order: 1}, colocateWith: 'DB.orders'}");
        db.run("""
                {createIndexes: 'orders', indexes: [{key: {number: 1}, name: 'number', unique: true}, {key: {note: 'text'}, name: 'words'},
                 {key: {at: 1}, name: 'ttl', expireAfterSeconds: 99, hidden: true}, {key: {'tags.$**': 1}, name: 'any'}]}""");
        db.run("{createSearchIndexes: 'orders', indexes: [{name: 'notes', definition: {mappings: {dynamic: true}}}]}");
        db.insert("orders", 10, i -> "{_id: " + i + ", tenant: " + i + ", number: " + i + ", note: 'fragile'}");
        db.insert("lines", 10, i -> "{_id: " + i + ", tenant: " + i + ", order: " + i + "}");

        db.admin("{shardCollection: 'DB.people', key: {country: 1}}");
        db.admin("{setShardKey: 'DB.people', default: {country: 'ZZ'}}");
        db.insert("people", "{_id: 1}, {_id: 2, country: 'DE'}");

        db.run("{create: 'plain', collation: {locale: 'de'}, validator: {n: {$gt: 0}}}");
        db.run(
                "{createIndexes: 'plain', indexes: [{key: {at: '2dsphere'}, name: 'geo'}, {key: {n: 1}, name: 'n', collation: {locale: 'simple'}, partialFilterExpression: {n: 1}}]}");
        db.insert("plain", "{_id: 1, n: 1}, {_id: 2, n: -1}");
        db.insert("system.js", "{_id: 'answer', value: 42}");
        db.run("{create: 'log', capped: true, size: 4096}");
        db.insert("log", "{_id: 2}, {_id: 1}");
        db.run("{create: 'series', timeseries: {timeField: 't', metaField: 'm'}}");
        db.insert("series", "{t: {$date: 1000}, m: 1}");
        db.run("{create: 'view', viewOn: 'orders', pipeline: [{$match: {tenant: 1}}]}");
    }
}
