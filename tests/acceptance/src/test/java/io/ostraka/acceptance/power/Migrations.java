package io.ostraka.acceptance.power;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.histories.Chunks;
import io.ostraka.acceptance.histories.Workload;
import java.util.List;

/** Runs the splits, merges and migrations of {@link Chunks} as a workload. */
final class Migrations implements Workload {
    private final Chunks chunks;

    Migrations(List<String> namespaces, long seed) {
        chunks = new Chunks(namespaces, seed);
    }

    @Override
    public void prepare(MongoClient client) {}

    @Override
    public List<Worker> workers() {
        return List.of(chunks::work);
    }

    @Override
    public boolean isEnough() {
        return chunks.isEnough();
    }

    @Override
    public void check(MongoClient client, String about) {
        chunks.check(client);
    }

    @Override
    public String summary() {
        return chunks.moves() + " migrations";
    }
}
