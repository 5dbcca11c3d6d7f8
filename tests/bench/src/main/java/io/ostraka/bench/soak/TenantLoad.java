package io.ostraka.bench.soak;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.InsertManyOptions;
import com.mongodb.client.model.Projections;
import com.mongodb.client.model.Updates;
import io.ostraka.bench.cluster.ProcessCluster;
import io.ostraka.core.check.Check;
import java.util.BitSet;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.jspecify.annotations.NullMarked;

/** Reads and updates 600 MB of files that belong to several tenants, and knows the version of each. Not thread-safe. */
@NullMarked
final class TenantLoad {
    private static final int TENANTS = 50;
    private static final int FILES = 150_000;
    private static final int FILE_BYTES = 4_000;
    private static final int BATCH = 1_000;

    private final MongoCollection<Document> files;
    private final int[] acknowledged = new int[FILES];
    private final int[] attempted = new int[FILES];

    TenantLoad(MongoClient client) {
        ProcessCluster.admin(client, "{configureTenants: 'soak', field: 'tenant'}");
        ProcessCluster.admin(client, "{shardCollection: 'soak.files', key: {tenant: 'hashed', n: 1}}");
        files = client.getDatabase("soak").getCollection("files");
        Random random = new Random(0);
        for (int first = 0; first < FILES; first += BATCH) {
            files.insertMany(
                    IntStream.range(first, first + BATCH)
                            .mapToObj(number -> file(number, random))
                            .toList(),
                    new InsertManyOptions().ordered(false));
        }
    }

    private static Document file(int number, Random random) {
        byte[] content = new byte[FILE_BYTES];
        random.nextBytes(content);
        return new Document("tenant", number % TENANTS)
                .append("n", number)
                .append("version", 0)
                .append("content", content);
    }

    void operate(Random random) {
        int number = random.nextInt(FILES);
        Bson file = Filters.and(Filters.eq("tenant", number % TENANTS), Filters.eq("n", number));
        check(Objects.requireNonNull(files.find(file).first()));
        files.updateOne(file, Updates.set("version", ++attempted[number]));
        acknowledged[number] = attempted[number];
    }

    /** Throws unless each file is stored once, with its last acknowledged update. */
    void checkAll() {
        BitSet found = new BitSet();
        files.find().projection(Projections.exclude("content")).forEach(file -> {
            check(file);
            Check.that(!found.get(file.getInteger("n")), "no file is stored twice");
            found.set(file.getInteger("n"));
        });
        Check.that(found.cardinality() == FILES, "no file is lost");
    }

    private void check(Document file) {
        int number = file.getInteger("n");
        int version = file.getInteger("version");
        Check.that(version >= acknowledged[number] && version <= attempted[number], "no acknowledged update is lost");
    }
}
