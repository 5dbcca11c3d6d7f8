package io.ostraka.acceptance.histories;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoCommandException;
import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.model.Filters;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.bson.Document;

/** Gives collections the hashed key and the ranged one in turn, whatever fails meanwhile. */
public final class Reshardings implements Changes {
    private static final int LEAST = 2;

    private final List<String> namespaces;
    private final Map<String, Integer> refused = new TreeMap<>();
    private final AtomicInteger done = new AtomicInteger();

    /** @param namespaces collections sharded by {@code {_id: 1}} */
    public Reshardings(List<String> namespaces) {
        this.namespaces = namespaces;
    }

    @Override
    public void work(MongoClient client, BooleanSupplier goOn) {
        for (int i = 0; goOn.getAsBoolean(); i++) {
            String namespace = namespaces.get(i % namespaces.size());
            Object kind = i / namespaces.size() % 2 == 0 ? "hashed" : 1;
            try {
                Document ignored = client.getDatabase("admin")
                        .runCommand(new Document("reshardCollection", namespace)
                                .append("key", new Document("_id", kind))
                                .append("numInitialChunks", 4));
                done.incrementAndGet();
            } catch (MongoCommandException e) {
                refused.merge(
                        e.getErrorCodeName() + ": " + e.getErrorMessage().replaceAll("[0-9a-f-]{30,}|\\d+", "*"),
                        1,
                        Integer::sum);
            } catch (MongoException e) {
                refused.merge(e.getClass().getSimpleName(), 1, Integer::sum);
            }
        }
    }

    @Override
    public boolean isEnough() {
        return done.get() > LEAST;
    }

    @Override
    public void check(MongoClient client) {
        for (String namespace : namespaces) {
            Document row = client.getDatabase("config")
                    .getCollection("collections")
                    .find(Filters.eq("_id", namespace))
                    .first();
            assertThat(row).doesNotContainKey("reshardingFields");
        }
    }

    @Override
    public String summary() {
        return done + " reshardings, refused " + refused;
    }
}
