package io.ostraka.sync.state;

import static io.ostraka.sync.client.Bsons.doc;

import com.mongodb.MongoNamespace;
import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.catalog.SchemaWriter;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.Output;
import io.ostraka.sync.client.Workers;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** A {@code collMod} that gives a collection of the target its expiry or capped limits back. */
@NullMarked
public record Limit(String namespace, BsonDocument change) {
    /** Returns the commands that the target needs in order to equal these definitions. */
    public static List<Limit> missing(Endpoint target, Workers workers, Collection<Definition> wanted) {
        SchemaWriter schema = new SchemaWriter(target, () -> {});
        Queue<Limit> limits = new ConcurrentLinkedQueue<>();
        workers.forEach(
                wanted.stream().filter(Definition::hasLimits).toList(),
                each -> schema.compare(each)
                        .modifications()
                        .forEach(change -> limits.add(new Limit(each.namespace(), change))));
        return List.copyOf(limits);
    }

    /** Returns the command for mongosh. */
    @Override
    public String toString() {
        MongoNamespace name = new MongoNamespace(namespace);
        return Output.shellCommand(
                name.getDatabaseName(), Bsons.merge(doc("collMod", name.getCollectionName()), change));
    }
}
