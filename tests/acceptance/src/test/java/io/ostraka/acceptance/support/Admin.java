package io.ostraka.acceptance.support;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Sorts;
import com.mongodb.client.model.Updates;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.bson.Document;
import org.junit.jupiter.api.Assertions;

/** Commands on {@code admin} as people write them, and what the cluster's catalog says then. */
public record Admin(MongoClient client) {
    /** Runs a command, written as the shell reads it. */
    public Document run(String command) {
        return run(Document.parse(command));
    }

    public Document run(Document command) {
        return client.getDatabase("admin").runCommand(command);
    }

    /** Runs a command that must be refused. @return the code of the refusal */
    public int refusal(String command) {
        return refusal(Document.parse(command));
    }

    /** The same. */
    public int refusal(Document command) {
        return Assertions.assertThrows(MongoException.class, () -> run(command), command::toJson)
                .getCode();
    }

    public MongoCollection<Document> config(String collection) {
        return client.getDatabase("config").getCollection(collection);
    }

    /** Keeps a lasting load from moving the chunks that a test places itself. */
    public void disableBalanceByLoad() {
        config("settings").updateOne(Filters.eq("_id", "balanceByLoad"), Updates.set("enabled", false));
    }

    /** The row of a tracked collection, or null. */
    public Document row(String namespace) {
        return config("collections").find(Filters.eq("_id", namespace)).first();
    }

    /** Its chunks in order of their keys. */
    public List<Document> chunks(String namespace) {
        return config("chunks")
                .find(Filters.eq("uuid", row(namespace).get("uuid")))
                .sort(Sorts.ascending("min"))
                .into(new ArrayList<>());
    }

    /** The shards of its chunks, each once. */
    public Set<String> owners(String namespace) {
        Set<String> owners = new TreeSet<>();
        chunks(namespace).forEach(chunk -> owners.add(chunk.getString("shard")));
        return owners;
    }
}
