package io.ostraka.sync.check;

import static io.ostraka.sync.client.Bsons.flag;
import static io.ostraka.sync.client.Bsons.strings;
import static io.ostraka.sync.client.Bsons.text;

import com.mongodb.MongoCommandException;
import io.ostraka.sync.catalog.Catalog;
import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.catalog.Placement;
import io.ostraka.sync.catalog.Scope;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.Output;
import io.ostraka.sync.state.Phase;
import io.ostraka.sync.state.StateStore;
import io.ostraka.sync.transfer.Sides;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** The checks that only read both sides. Every new sync runs them. */
@NullMarked
public record Preflight(Sides sides, Findings findings) {
    /** The errors of a server without search, which depend on its version. */
    private static final Set<Integer> NO_SEARCH_CODES = Set.of(59, 115, 31082, 40324, 6047401);

    /** Returns the definitions that the target would get. */
    public Map<String, Definition> run(Scope scope, boolean allowWritable) {
        Map<String, Definition> wanted = scope.wanted(sides.source(), sides.target());
        // The options of a running sync were checked when it started.
        if (sides.store().job().filter(job -> job.phase() != Phase.DONE).isEmpty()) {
            checkSelection(scope);
        }
        if (wanted.isEmpty()) {
            findings.warning("No collection of the source is selected.");
        }

        Access source = Access.of(sides.source());
        source.checkReading("source", wanted.keySet(), findings);
        checkVersion("source", sides.source());
        checkVersion("target", sides.target());
        source.checkCutover(problem -> findings.warning(problem + " " + Access.READ_ONLY_CUTOVER));
        if (source.canBlockWrites()) {
            describeBlock(scope);
        }
        Access.of(sides.target()).checkWriting("target", wanted.keySet(), allowWritable, findings);
        if (new StateStore(sides.source())
                .job()
                .filter(job -> job.phase() != Phase.DONE)
                .isPresent()) {
            findings.error("The source is the target of an unfinished sync.");
        }
        checkNamespaces(wanted);
        checkPlan(scope, wanted);
        wanted.values().forEach(this::checkCollection);
        new ShardCatalogCheck(sides, findings).run(wanted.values());
        new CapacityCheck(sides, findings).run(wanted.values());
        return wanted;
    }

    private void checkSelection(Scope scope) {
        List<String> names = new ArrayList<>(Catalog.names(sides.source()));
        for (String name : sides.source().client().getDatabase("admin").listCollectionNames()) {
            String namespace = "admin." + name;
            names.add(namespace);
            if (scope.selects(namespace)
                    && !name.matches("system\\..*|temp(users|roles)")
                    && !namespace.startsWith(StateStore.PREFIX)) {
                findings.error(namespace + " cannot be copied, because it is in a system database. "
                        + "Move it to another database, or leave it behind with --exclude " + namespace + ".");
            }
        }
        scope.unmatched(names).stream()
                .filter(option -> !option.startsWith("--exclude " + Catalog.SERVICE_DATABASE_PREFIX))
                .forEach(option ->
                        findings.error(option + " matches no collection of the source. Correct or remove it."));
    }

    private void describeBlock(Scope scope) {
        OtherWriters.describe(sides.source(), scope)
                .ifPresent(others -> findings.warning(
                        "A cutover also blocks writes to " + others + " on the source. " + OtherWriters.REMEDY));
        new WriteBlockGaps(sides.source()).describe().ifPresent(findings::warning);
    }

    private void checkVersion(String role, Endpoint side) {
        if (!side.version().matches("([67]\\.\\d+|8\\.[0-3])\\..*")) {
            findings.warning("The " + role + " runs MongoDB " + side.version() + ". This release supports 6.0 to 8.3.");
        }
    }

    private void checkNamespaces(Map<String, Definition> wanted) {
        Set<String> copied = sides.store().collections().keySet();
        Set<String> others = Catalog.read(sides.target(), namespace -> !copied.contains(namespace))
                .keySet();
        others.stream()
                .filter(wanted::containsKey)
                .forEach(namespace -> findings.error(
                        namespace + " already exists on the target. Rename it there, or use --exclude."));
        others.stream()
                .filter(namespace -> !wanted.containsKey(namespace))
                .findFirst()
                .ifPresent(namespace -> findings.warning("The target has other collections, such as " + namespace
                        + ". Writes to them are blocked until the cutover too."));
    }

    private void checkPlan(Scope scope, Map<String, Definition> wanted) {
        scope.plan().forEach((namespace, placement) -> {
            if (!wanted.containsKey(namespace)) {
                findings.error("The plan names " + namespace + ", which is not among the selected collections.");
            } else if (!flag(placement.fields(), "replaceZones") && replacesZones(namespace, placement)) {
                findings.error(
                        "The plan replaces the zone ranges of " + namespace
                                + ", so its documents can leave their zones. To keep them, remove the collection from the plan. Otherwise add \"replaceZones\": true to its entry.");
            }
            if (flag(placement.fields(), "unconfirmed")) {
                findings.warning(
                        "The plan for " + namespace
                                + " was chosen from the log or profile of a shard, which can favor a wrong key. Plan again with sampled queries or the log of a router.");
            }
            if (placement.isSharded() && !sides.target().isSharded()) {
                findings.error("The plan shards " + namespace + ", but the target is a replica set.");
            }
            if (placement.needsOstraka() && !sides.target().isOstraka()) {
                findings.error("The plan gives " + namespace + " global indexes or colocation, which MongoDB lacks.");
            }
        });
        if (sides.source().isSharded() && !sides.target().isSharded()) {
            findings.warning("The target is a replica set, so shard keys and zones are not copied.");
        }
    }

    private boolean replacesZones(String namespace, Placement planned) {
        return Catalog.find(sides.source(), namespace)
                .filter(source ->
                        !planned.zones().containsAll(source.placement().zones()))
                .isPresent();
    }

    private void checkSearchIndexes(String namespace) {
        try {
            sides.source()
                    .collection(namespace)
                    .listSearchIndexes(BsonDocument.class)
                    .forEach(index -> findings.warning("The search index " + text(index, "name") + " of " + namespace
                            + " is not copied. Create it on the target after the cutover."));
        } catch (MongoCommandException e) {
            if (!NO_SEARCH_CODES.contains(e.getCode())) {
                findings.warning("The search indexes of " + namespace
                        + " cannot be listed. If it has any, they are not copied.");
            }
        }
    }

    private void checkCollection(Definition wanted) {
        String namespace = wanted.namespace();
        Placement placement = wanted.placement();
        if (!wanted.isView() && !wanted.isTimeSeries()) {
            checkSearchIndexes(namespace);
        }
        if (wanted.isCopiedAtCutover()) {
            findings.warning(namespace + " (" + Output.megabytes(sides.source().dataBytes(namespace))
                    + ") has no change stream in MongoDB. It is copied at cutover, while writes are blocked.");
        }
        if (wanted.isStoredFunctions()
                && sides.target().isOstraka()
                && sides.source().collection(namespace).find().first() != null) {
            findings.warning("Ostraka does not load the functions in " + namespace
                    + ". Scripts that call them will fail; define the functions inside those scripts.");
        }
        if (wanted.options().containsKey("encryptedFields")) {
            findings.error(namespace + " uses Queryable Encryption, which cannot be copied.");
        }
        if (wanted.isTimeSeries()
                && !placement.zones().isEmpty()
                && !sides.target().isOstraka()) {
            findings.error("The zones of the time series " + namespace
                    + " cannot be copied to MongoDB. Give it a --plan without zones.");
        }
        wanted.missingZones(sides.target())
                .forEach(zone -> findings.error(namespace + " uses the zone '" + zone
                        + "', which no shard of the target has. Run sh.addShardToZone() there."));
        strings(placement.fields(), "extensions")
                .forEach(extension -> findings.error(
                        namespace + " uses " + extension + ", which is not copied. Choose its sharding with --plan."));
        for (BsonDocument index : wanted.indexes()) {
            String name = "The index " + text(index, "name") + " of " + namespace;
            if (flag(index, "prepareUnique")) {
                findings.error(
                        name
                                + " has prepareUnique, which is not copied, so the target would accept duplicates. Use collMod to make it unique, or to set prepareUnique to false.");
            }
            if (placement.conflictsWith(index) && !index.containsKey("global")) {
                findings.error(name
                        + " is unique but does not start with the shard key or has a collation. Use a --plan with another key, or on Ostraka with globalUniqueIndexes"
                        + (placement.zones().isEmpty() ? "." : ": {zone: \"NAME\"}."));
            }
        }
    }
}
