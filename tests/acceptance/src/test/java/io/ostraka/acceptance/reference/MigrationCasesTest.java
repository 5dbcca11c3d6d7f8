package io.ostraka.acceptance.reference;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.flag;
import static io.ostraka.sync.client.Bsons.text;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoCommandException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.sync.OddValues;
import io.ostraka.acceptance.sync.SyncProcess;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.sync.catalog.Catalog;
import io.ostraka.testing.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.assertj.core.api.SoftAssertions;
import org.bson.BsonDocument;
import org.bson.RawBsonDocument;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Moves generated collections from MongoDB to Ostraka and back. Each fails {@code sync check} or arrives equal. */
@Tag("reference")
class MigrationCasesTest {
    private static final int BATCH_SIZE = 50;
    private static final String DATABASE = "moved";
    private static final String ALLOW_WRITABLE = "--allow-writable-target";
    private static final Pattern REJECTED = Pattern.compile("(?m)^error: .*?" + DATABASE + "\\.(c\\d+x).*");
    private static final String ICU_VERSION = ", \"version\": \"[.\\d]+\"";
    private static final List<Family> FAMILIES = List.of(
            new CollectionOptionFamily(),
            new CollectionOptionFamily(),
            new CollectionOptionFamily(),
            new IndexOptionFamily(),
            new IndexOptionFamily(),
            new CompoundIndexFamily(),
            new CollationFamily(),
            new FilterFamily(),
            new GeoFamily(),
            new LongKeyFamily(),
            new SchemaFamily(),
            new TargetingFamily(),
            new TextFamily());
    private static final String IDS =
            "'a<1>' 'a<2>' {k:'<3>'} ObjectId('000000010000000000000001') 1.5 NumberDecimal('2.50') NaN -0.0 null MinKey MaxKey '' 'O\\u0027Neil' 'O’Neil'"
                    + " 'a\\u0000b' {b:1,a:2} {a:1,'a~2':2} {r:/a/i} Timestamp(1,2) BinData(2,'AQ==') BinData(4,'AAAAAAAAAAAAAAAAAAAAAA==') {$symbol:'s'} true";
    private static final String FIELDS =
            "s:'<1>' s:'O\\u0027Neil' s:'O’Neil' '<2>':1 x:1,'x~2':2 ts:Timestamp(0,0) '$p':1 'p.q':1 '':1 u:undefined y:{$symbol:'<1>'}"
                    + " f:{$code:'a',$scope:{b:1}} n:NumberDecimal('-0E+3') l:[[],[{}]] m:{z:1,a:'<3>'} m:null b:BinData(2,'AQ==')";

    private final long seed = Seeds.fresh();
    private final Draw random = new Draw(seed);
    private final List<String> rejections = new ArrayList<>();

    /** One side, with a client of the generated database. */
    private record Deployment(String uri, MongoClient client) implements AutoCloseable {
        Deployment(String uri) {
            this(uri, MongoClients.create(uri));
        }

        MongoDatabase database() {
            return client.getDatabase(DATABASE);
        }

        List<BsonDocument> collections() {
            return database().listCollections(BsonDocument.class).into(new ArrayList<>()).stream()
                    .filter(entry -> !text(entry, "name").startsWith("system."))
                    .toList();
        }

        List<String> names() {
            return collections().stream().map(entry -> text(entry, "name")).toList();
        }

        /** Many generated commands are invalid, and those change nothing. */
        boolean attempt(BsonDocument command) {
            try {
                return !database().runCommand(command).containsKey("writeErrors");
            } catch (MongoCommandException e) {
                return false;
            }
        }

        void reset() {
            client.getDatabase("admin").runCommand(doc("setUserWriteBlockMode", 1, "global", false));
            database().drop();
        }

        @Override
        public void close() {
            client.close();
        }
    }

    @Test
    void eachCaseIsRejectedByCheckOrArrivesEqual(@TempDir Path directory) throws IOException {
        int cases = Integer.getInteger("reference.migrations", 500);
        try (ReferenceServers servers = new ReferenceServers(directory);
                Deployment ostraka = new Deployment(servers.ostraka())) {
            for (int first = 0; first < cases; first += BATCH_SIZE) {
                try (Deployment mongodb = new Deployment(servers.mongodb(first / BATCH_SIZE % 2 == 0))) {
                    mongodb.reset();
                    ostraka.reset();
                    try (Server server = new Server(mongodb.uri(), DATABASE)) {
                        IntStream.range(first, Math.min(cases, first + BATCH_SIZE))
                                .forEach(number -> generate(server, mongodb, "c" + number + "x"));
                    }
                    moveThereAndBack(mongodb, ostraka);
                } catch (AssertionError e) {
                    throw new AssertionError("seed " + seed + ", cases from " + first, e);
                } finally {
                    Files.write(Path.of("target/migration-rejections.txt"), rejections);
                }
            }
        }
        assertThat(rejections).as("rejected cases; seed %d", seed).hasSizeLessThan(cases / 5);
    }

    private void generate(Server server, Deployment mongodb, String name) {
        Case input = random.pick(FAMILIES).generate(new Draw(random.anyLong()), new Draw(random.anyLong()));
        server.useCollection(name);
        input.setup().forEach(server::run);
        if (input.has(Case.Trait.FRESH)) {
            input.commands().forEach(server::run);
        }
        if (random.percent(20)) {
            server.run(Draw.document(
                    "{createIndexes: '@coll', indexes: [{name: 'odd', %s}]}",
                    random.pick(
                            "key: {s: 1}, unique: true, sparse: true, collation: {locale: 'en', strength: 1}",
                            "key: {s: 1}, default_language: 'english'",
                            "key: {t: 1}, expireAfterSeconds: 1000000000, partialFilterExpression: {m: 'debug'}")));
        }
        if (random.percent(40)) {
            server.run(Draw.document(
                    "{shardCollection: '@db.@coll', key: %s, $db: 'admin'}",
                    random.word("{_id:'hashed'} {m:'hashed'} {m:1} {_id:1}")));
        }
        input.data().forEach((collection, documents) -> insert(mongodb, server.expand(collection), documents));
        List<BsonDocument> odd = random.list(
                1,
                6,
                () -> Draw.document(
                        "{_id: %s, t: {$date: %s}, %s}",
                        random.word(IDS), 2_100_000_000_000L + random.below(9), random.word(FIELDS)));
        insert(mongodb, name, odd);
    }

    private static boolean insert(Deployment side, String collection, List<BsonDocument> documents) {
        List<RawBsonDocument> raw = documents.stream().map(OddValues::encode).toList();
        return side.attempt(doc("insert", collection, "ordered", false, "documents", raw));
    }

    private void moveThereAndBack(Deployment mongodb, Deployment ostraka) {
        dropRejected(mongodb, ostraka);
        try (SyncProcess sync = SyncProcess.start("", mongodb.uri(), ostraka.uri())) {
            sync.awaitFollowing();
            List<String> writable = write(mongodb, mongodb.names(), 1);
            Map<String, Object> expected = contents(mongodb);
            try (SyncProcess reverse = SyncProcess.start(
                    "cutover",
                    mongodb.uri(),
                    ostraka.uri(),
                    "--reverse",
                    "--writes-stopped",
                    "--max-block=300",
                    ALLOW_WRITABLE)) {
                reverse.awaitFollowing();
                assertEqual(contents(ostraka), expected);
                write(ostraka, writable, 2);
                assertThat(SyncProcess.start("cutover", ostraka.uri(), mongodb.uri(), "--max-block=300")
                                .exitsWith(0))
                        .doesNotContain("warning", "Postponed");
            }
        }
        assertEqual(contents(mongodb), contents(ostraka));

        // The reverse sync has only applied changes. This copies everything back.
        new SyncProcess(List.of("abort", "--to", mongodb.uri())).exitsWith(0);
        mongodb.reset();
        ostraka.client().getDatabase("admin").runCommand(doc("setUserWriteBlockMode", 1, "global", false));
        dropRejected(ostraka, mongodb);
        try (SyncProcess sync = SyncProcess.start("", ostraka.uri(), mongodb.uri(), ALLOW_WRITABLE)) {
            sync.awaitFollowing();
            SyncProcess.start("cutover", ostraka.uri(), mongodb.uri(), "--max-block=300")
                    .exitsWith(0);
        }
        assertEqual(contents(mongodb), contents(ostraka));
        new SyncProcess(List.of("abort", "--to", mongodb.uri())).exitsWith(0);
    }

    private void dropRejected(Deployment source, Deployment target) {
        String output = SyncProcess.start("check", source.uri(), target.uri(), ALLOW_WRITABLE)
                .awaitExit();
        assertThat(output).contains("Errors: ");
        assertThat(target.client().listDatabaseNames()).doesNotContain(Catalog.SCRATCH_DATABASE);
        Map<String, String> rejected = new TreeMap<>();
        REJECTED.matcher(output).results().forEach(error -> rejected.putIfAbsent(error.group(1), error.group()));
        rejections.addAll(rejected.values());
        source.names().stream()
                .filter(name -> rejected.keySet().stream().anyMatch(name::startsWith))
                .forEach(name -> source.database().getCollection(name).drop());
    }

    /** Returns the collections that have accepted a key that is not valid UTF-8. */
    private static List<String> write(Deployment side, List<String> names, int round) {
        List<String> accepting = new ArrayList<>();
        for (String name : names) {
            side.attempt(
                    Draw.document("{update: '%s', updates: [{q: {}, u: {$set: {z: %s}}, multi: true}]}", name, round));
            side.attempt(Draw.document("{delete: '%s', deletes: [{q: {_id: {$type: 'string'}}, limit: 1}]}", name));
            if (insert(
                    side, name, List.of(Draw.document("{_id: 'new%s<1>', t: {$date: 2100000000000}, m: 1}", round)))) {
                accepting.add(name);
            }
        }
        return accepting;
    }

    private static void assertEqual(Map<String, Object> actual, Map<String, Object> expected) {
        assertThat(actual.keySet()).isEqualTo(expected.keySet());
        SoftAssertions.assertSoftly(softly -> expected.forEach(
                (name, value) -> softly.assertThat(actual.get(name)).as(name).isEqualTo(value)));
    }

    /** Reads documents as bytes, and definitions, without the tool's code. */
    private static Map<String, Object> contents(Deployment side) {
        Map<String, Object> all = new TreeMap<>();
        for (BsonDocument entry : side.collections()) {
            String name = text(entry, "name");
            BsonDocument options = entry.getDocument("options");
            all.put(name + " options", describe(options));
            if (options.containsKey("viewOn")) {
                continue;
            }
            MongoCollection<RawBsonDocument> collection = side.database().getCollection(name, RawBsonDocument.class);
            List<String> documents = collection
                    .find()
                    .map(document -> RawDocument.at(document.getBackingArray(), document.getByteOffset()))
                    .map(document -> options.containsKey("timeseries")
                            ? fields(document)
                            : HexFormat.of().formatHex(document.toByteArray()))
                    .into(new ArrayList<>());
            all.put(
                    name,
                    flag(options, "capped")
                            ? documents
                            : documents.stream().sorted().toList());
            all.put(
                    name + " indexes",
                    collection
                            .listIndexes(BsonDocument.class)
                            .map(MigrationCasesTest::describe)
                            .into(new TreeSet<>()));
        }
        return all;
    }

    /** Time series keep the bytes of each field, but not their order. */
    private static String fields(RawDocument document) {
        List<String> fields = new ArrayList<>();
        for (RawCursor field = document.cursor(); field.next(); ) {
            int end = field.isDocument() ? field.valueOffset() : field.elementOffset() + field.elementSize();
            fields.add(HexFormat.of().formatHex(field.array(), field.elementOffset(), end)
                    + (field.isDocument() ? fields(field.document()) : ""));
        }
        return fields.stream().sorted().toList().toString();
    }

    /** Omits defaults, numeric types, and the options that the guide lists as not copied. */
    private static String describe(BsonDocument definition) {
        Map<String, String> fields = new TreeMap<>();
        definition.forEach((name, value) -> fields.put(
                name,
                value.isNumber()
                        ? "" + value.asNumber().longValue()
                        : doc("", value).toJson().replaceAll(ICU_VERSION, "")));
        fields.keySet().removeAll(List.of("v", "background", "prepareUnique", "2dsphereIndexVersion"));
        fields.values()
                .removeIf(value ->
                        value.matches(".*: (false|\"strict\"|\"error\"|\\{}|\\{\"enabled\": false})}|0|2147483647"));
        return fields.toString();
    }
}
