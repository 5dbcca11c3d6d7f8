package io.ostraka.node.command.maintenance;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.CollectionSource;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.query.execute.Source;
import io.ostraka.query.index.IndexKeyRange;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.bson.BsonMaxKey;
import org.bson.BsonMinKey;
import org.bson.BsonValue;

/**
 * Implements {@code dbHash} on one snapshot.
 *
 * <pre>{ dbHash: 1, collections?: [ name ] }  →  { host, collections: { name: md5 }, capped, uuids, md5, timeMillis }</pre>
 *
 * Documents are hashed in {@code _id} order, or insertion order if capped.
 */
public final class DbHashCommand extends DeclaredCommand<DbHashCommand.Request> {
    private static final IndexKeyRange EVERY_KEY = new IndexKeyRange(
            KeyString.builder().add(new BsonMinKey(), false).before(),
            KeyString.builder().add(new BsonMaxKey(), false).after());

    record Request(String database, List<String> collections) {}

    private final Snapshots snapshots;
    private final Supplier<String> address;
    private final Clock clock;

    public DbHashCommand(Snapshots snapshots, Supplier<String> address, Clock clock) {
        super(DiagnosticSpecs.DB_HASH.withParser(DbHashCommand::parseRequest));
        this.snapshots = snapshots;
        this.address = address;
        this.clock = clock;
    }

    private static Request parseRequest(Fields fields) {
        List<String> names = new ArrayList<>();
        fields.value("collections").ifPresent(value -> {
            if (!value.isArray() || !value.asArray().stream().allMatch(BsonValue::isString)) {
                throw BAD_VALUE.because("collections must be an array of strings");
            }
            value.asArray().forEach(name -> names.add(name.asString().getValue()));
        });
        return new Request(fields.database(), names);
    }

    @Override
    public RawDocument run(Request request, Operation operation) {
        long started = clock.nanos();
        Map<String, CollectionEntry> hashed = new TreeMap<>();
        Map<String, String> digests = new TreeMap<>();
        MessageDigest all = md5();
        try (Snapshot snapshot = snapshots.open()) {
            snapshot.catalog().ofDatabase(request.database).stream()
                    .filter(entry -> !entry.isView())
                    .filter(entry -> isMeant(request, entry.namespace()))
                    .sorted(Comparator.comparing(entry -> entry.namespace().collection()))
                    .forEach(entry -> hashed.put(entry.namespace().collection(), entry));
            hashed.forEach((name, entry) -> {
                String digest = digest(snapshot, entry, operation);
                digests.put(name, digest);
                all.update(digest.getBytes(java.nio.charset.StandardCharsets.US_ASCII));
            });
        }
        RawBuilder reply = new RawBuilder().put("host", address.get()).openDocument("collections");
        digests.forEach(reply::put);
        reply.close().openArray("capped");
        int at = 0;
        for (Map.Entry<String, CollectionEntry> each : hashed.entrySet()) {
            if (each.getValue().capped().isPresent()) {
                reply.put(Integer.toString(at++), each.getKey());
            }
        }
        reply.close().openDocument("uuids");
        hashed.forEach((name, entry) -> reply.put(name, entry.uuidValue()));
        return reply.close()
                .put("md5", HexFormat.of().formatHex(all.digest()))
                .put("timeMillis", (clock.nanos() - started) / 1_000_000)
                .build();
    }

    private static boolean isMeant(Request request, Namespace namespace) {
        return !namespace.collection().startsWith("system.")
                && (request.collections.isEmpty() || request.collections.contains(namespace.collection()));
    }

    private static String digest(Snapshot snapshot, CollectionEntry entry, Operation operation) {
        MessageDigest digest = md5();
        CollectionSource source = new CollectionSource(snapshot, entry);
        if (entry.capped().isPresent()) {
            try (Source.Walk<Source.Stored> records = source.records(false)) {
                for (Source.Stored row = records.next(); row != null; row = records.next()) {
                    operation.checkAlive();
                    update(digest, row.document());
                }
            }
        } else {
            try (Source.Walk<Source.Entry> ids = source.entries(entry.idIndex().definition(), EVERY_KEY, false)) {
                for (Source.Entry id = ids.next(); id != null; id = ids.next()) {
                    operation.checkAlive();
                    Optional<RawDocument> document = source.fetch(id.id());
                    document.filter(source::owns).ifPresent(owned -> update(digest, owned));
                }
            }
        }
        return HexFormat.of().formatHex(digest.digest());
    }

    private static void update(MessageDigest digest, RawDocument document) {
        digest.update(document.array(), document.offset(), document.size());
    }

    private static MessageDigest md5() {
        try {
            return MessageDigest.getInstance("MD5");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every platform has MD5", e);
        }
    }
}
