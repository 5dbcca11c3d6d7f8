package io.ostraka.acceptance.reference;

import io.ostraka.core.bson.RawDocument;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonValue;

/** Runs cases on one server, reusing collections and their contents where possible. */
final class CaseRunner implements AutoCloseable {
    /** Deleted documents slow down scans, so a collection is replaced after this many writing cases. */
    private static final int WRITES_PER_COLLECTION = 250;

    private final Server server;
    private final Map<String, Prepared> collections = new HashMap<>();
    private final Map<String, Loaded> contents = new HashMap<>();
    private final Map<String, Integer> writes = new HashMap<>();
    private int created;
    private boolean variesLayout;

    private record Prepared(String name, List<BsonDocument> failures) {}

    private record Loaded(RawDocument insert, BsonDocument reply) {}

    CaseRunner(String uri, String database) throws IOException {
        server = new Server(uri, database);
        if (!server.shards().isEmpty()) {
            server.run("{enableSharding: '@db', primaryShard: '@shard0', $db: 'admin'}");
        }
    }

    /** Alternates Ostraka's layouts between sharded collections. */
    CaseRunner withBothLayouts() {
        variesLayout = true;
        return this;
    }

    private BsonDocument withLayout(BsonDocument command) {
        return variesLayout && created % 2 == 0 && command.containsKey("shardCollection")
                ? command.clone().append("layout", new BsonString("insertion"))
                : command;
    }

    Outcome run(Family family, Case input) {
        Prepared collection = input.has(Case.Trait.FRESH)
                ? prepare(input)
                : collections.computeIfAbsent(family.name() + input.setup(), key -> prepare(input));
        server.useCollection(collection.name());
        List<BsonDocument> replies = new ArrayList<>();
        collection.failures().forEach(failure -> replies.add(failure.clone()));
        input.data().forEach((name, documents) -> {
            BsonDocument reply = load(name, documents);
            if (failed(reply)) {
                replies.add(reply.clone());
            }
        });
        input.commands().forEach(command -> replies.add(family.observe(server, command.clone())));
        boolean retired = input.has(Case.Trait.WRITES)
                && writes.merge(collection.name(), 1, Integer::sum) == WRITES_PER_COLLECTION;
        if (retired) {
            collections.values().remove(collection);
        }
        BsonDocument stored = new BsonDocument();
        for (String name : input.data().keySet()) {
            if (input.has(Case.Trait.WRITES)) {
                stored.put(
                        name, server.drain(Draw.document("{find: '%s'}", name)).get("documents", BsonNull.VALUE));
                contents.remove(server.expand(name));
            }
            if (retired || input.has(Case.Trait.FRESH)) {
                server.run(Draw.document("{drop: '%s'}", name));
                contents.remove(server.expand(name));
            }
        }
        if (input.has(Case.Trait.ANY_FIELD_ORDER)) {
            sortFields(stored);
        }
        return Outcome.of(replies, stored, input.has(Case.Trait.UNORDERED));
    }

    private Prepared prepare(Case input) {
        String name = "c" + created++;
        server.useCollection(name);
        if (input.setup().isEmpty() && !input.has(Case.Trait.FRESH)) {
            server.run("{create: '@coll'}");
        }
        return new Prepared(
                name,
                input.setup().stream()
                        .map(this::withLayout)
                        .map(server::run)
                        .filter(CaseRunner::failed)
                        .toList());
    }

    private BsonDocument load(String name, List<BsonDocument> documents) {
        BsonDocument insert = Draw.document("{insert: '%s', ordered: false, writeConcern: {w: 1}}", name)
                .append("documents", new BsonArray(documents));
        RawDocument encoded = RawDocument.of(insert);
        Loaded loaded = contents.get(server.expand(name));
        if (loaded == null || !loaded.insert().equals(encoded)) {
            server.run(Draw.document("{delete: '%s', deletes: [{q: {}, limit: 0}], writeConcern: {w: 1}}", name));
            loaded = new Loaded(encoded, documents.isEmpty() ? new BsonDocument() : server.run(insert));
            contents.put(server.expand(name), loaded);
        }
        return loaded.reply();
    }

    private static boolean failed(BsonDocument reply) {
        return reply.containsKey("errmsg") || reply.containsKey("writeErrors");
    }

    @Override
    public void close() throws IOException {
        try (server) {
            server.run("{dropDatabase: 1}");
        }
    }

    private static void sortFields(BsonValue value) {
        if (value instanceof BsonDocument document) {
            Map<String, BsonValue> sorted = new TreeMap<>(document);
            document.clear();
            document.putAll(sorted);
            document.values().forEach(CaseRunner::sortFields);
        } else if (value instanceof BsonArray array) {
            array.forEach(CaseRunner::sortFields);
        }
    }
}
