package io.ostraka.undo.source;

import static io.ostraka.sync.client.Bsons.doc;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.sync.catalog.Catalog;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * The documents that an undo concerns.
 *
 * @param names databases and namespaces
 */
@NullMarked
public record Scope(List<String> names, RawDocument filter) {
    public Scope {
        names = names.stream().distinct().sorted().toList();
    }

    public static String databaseOf(String name) {
        return name.split("[.]", 2)[0];
    }

    public List<String> databases() {
        return names.stream().map(Scope::databaseOf).distinct().toList();
    }

    public boolean includes(String namespace) {
        return names.contains(namespace)
                || (names.contains(databaseOf(namespace))
                        && namespace.indexOf('.') > 0
                        && Catalog.isUserNamespace(namespace));
    }

    /** Whether an operation on a database or a namespace affects the scope. */
    public boolean isAffectedBy(String name) {
        return databases().contains(name) || includes(name);
    }

    /** Returns the namespaces of one database that may be in the scope. It lists the collections only for a whole database. */
    List<Namespace> namespacesIn(String database, Supplier<Stream<String>> collections) {
        Stream<String> candidates = names.contains(database)
                ? collections.get().map(name -> database + "." + name).filter(this::includes)
                : names.stream().filter(name -> databaseOf(name).equals(database));
        return candidates.distinct().sorted().map(Namespace::parse).toList();
    }

    public BsonDocument toBson() {
        return doc("names", names, "filter", new BsonBinary(filter.toByteArray()));
    }
}
