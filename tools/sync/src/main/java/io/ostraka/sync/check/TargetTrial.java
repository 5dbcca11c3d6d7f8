package io.ostraka.sync.check;

import static io.ostraka.sync.client.Bsons.doc;

import com.mongodb.MongoException;
import com.mongodb.MongoNamespace;
import com.mongodb.client.MongoDatabase;
import io.ostraka.sync.catalog.Catalog;
import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.catalog.SchemaWriter;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.Failures;
import io.ostraka.sync.transfer.Sides;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Rehearses a sync and its cutover in a scratch database of the target, so that no second list of limits exists. */
@NullMarked
public record TargetTrial(Sides sides, Findings findings) {
    private static final int MAX_NAME_LENGTH = 60;

    /** Tries each definition without documents. */
    public void tryDefinitions(Collection<Definition> collections) {
        run(collections, false);
    }

    /** Tries each definition with the documents that {@link DocumentTrial} selects. */
    public void tryWithDocuments(Collection<Definition> collections) {
        run(collections, true);
    }

    private void run(Collection<Definition> collections, boolean withDocuments) {
        if (collections.isEmpty()) {
            return;
        }
        try (Endpoint application = sides.target().openAsApplication()) {
            Optional<Endpoint> writable = Stream.of(application, sides.target())
                    .filter(TargetTrial::canWrite)
                    .findFirst();
            if (writable.isEmpty()) {
                findings.warning(
                        "The definitions were not tried, because the target does not let this user write to the database "
                                + Catalog.SCRATCH_DATABASE + ".");
                return;
            }
            Endpoint scratch = writable.get();
            // An interrupted trial leaves its collections.
            clear(scratch);
            collections.stream()
                    .filter(each -> each.missingZones(scratch).isEmpty())
                    .collect(Collectors.groupingBy(
                            each -> new MongoNamespace(each.namespace()).getDatabaseName(),
                            TreeMap::new,
                            Collectors.toList()))
                    .values()
                    .forEach(database -> tryDatabase(scratch, database, withDocuments));
        }
    }

    private void tryDatabase(Endpoint scratch, List<Definition> collections, boolean withDocuments) {
        Consumer<Definition> trial = each -> tryCollection(scratch, each, withDocuments);
        Map<Boolean, List<Definition>> colocated = collections.stream()
                .collect(Collectors.partitioningBy(
                        each -> !each.placement().parent().isEmpty()));
        try {
            sides.workers().forEach(colocated.getOrDefault(false, List.of()), trial);
            colocated.getOrDefault(true, List.of()).forEach(trial);
        } finally {
            clear(scratch);
        }
    }

    private void tryCollection(Endpoint scratch, Definition original, boolean withDocuments) {
        Definition wanted = original.renamed(TargetTrial::scratchName);
        Consumer<String> report = problem -> findings.error(problem.replace(wanted.namespace(), original.namespace()));
        SchemaWriter schema = new SchemaWriter(scratch, sides.workers()::checkRunning);
        try {
            schema.create(wanted.suspended());
            if (withDocuments && !wanted.isView()) {
                new DocumentTrial(sides, scratch, original, wanted, report).run();
            }
            schema.alter(schema.compare(wanted.suspended()));
            List<String> differences = schema.compare(wanted.suspended()).describe();
            if (differences.isEmpty() && wanted.hasLimits()) {
                if (wanted.isCopiedAtCutover()) {
                    schema.alter(schema.compare(wanted));
                } else {
                    schema.modify(schema.compare(wanted));
                }
                differences = schema.compare(wanted).describe();
            }
            differences.forEach(difference -> report.accept(wanted.namespace() + " " + difference));
        } catch (MongoException e) {
            if (Failures.isTransient(e) && e.getCode() != Failures.NAMESPACE_NOT_FOUND) {
                throw e;
            }
            report.accept("The target rejects " + wanted.namespace() + ": " + Failures.describe(e));
        }
    }

    /** Shortens a long name, which might not fit beside the name of the scratch database. */
    private static String scratchName(String namespace) {
        String name = new MongoNamespace(namespace).getCollectionName();
        return Catalog.SCRATCH_DATABASE + "."
                + (name.length() <= MAX_NAME_LENGTH
                        ? name
                        : UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)));
    }

    private static boolean canWrite(Endpoint side) {
        try {
            side.write(
                    "delete", Catalog.SCRATCH_DATABASE + ".none", doc("deletes", List.of(doc("q", doc(), "limit", 0))));
            return true;
        } catch (MongoException e) {
            if (e.getCode() != Failures.WRITES_BLOCKED && e.getCode() != Failures.UNAUTHORIZED) {
                throw e;
            }
            return false;
        }
    }

    /** The roles that a sync needs allow dropping collections, but not a database. */
    private static void clear(Endpoint side) {
        MongoDatabase scratch = side.client().getDatabase(Catalog.SCRATCH_DATABASE);
        try {
            scratch.drop();
        } catch (MongoException e) {
            if (e.getCode() != Failures.UNAUTHORIZED) {
                throw e;
            }
            // Dropping a view or a time series needs the system collections, so those come last.
            scratch.listCollectionNames().into(new ArrayList<>()).stream()
                    .sorted(Comparator.comparing(name -> name.startsWith("system.")))
                    .forEach(name -> scratch.getCollection(name).drop());
        }
    }
}
