package io.ostraka.lab.plan;

import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.analysis.KeyRules;
import io.ostraka.lab.input.DatabaseSample;
import io.ostraka.lab.input.TransactionFields;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.Product;
import io.ostraka.lab.model.ProgressListener;
import io.ostraka.lab.model.Scenario;
import io.ostraka.lab.model.TransactionShape;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Decides which collections to shard, analyzes them, and assembles the plan. */
@NullMarked
public final class DatabasePlanner {
    /** Unsharded collections may add this much to the primary shard's even share of the data and of the operations. */
    private static final double UNSHARDED_ALLOWANCE = 0.2;

    private static final int MIN_DOCUMENTS = 1_000;
    private static final int MAX_ZONED_KEYS = 12;
    private static final ShardKey GRID_FS_KEY = ShardKey.parse(BsonDocument.parse("{files_id: 1, n: 1}"));

    private final DatabaseSample input;
    private final Scenario scenario;
    private final ProgressListener progress;
    private final long bytes;
    private final Optional<Zoning> zoning;
    private final List<Map<String, Set<String>>> inferredFields;
    private final Map<String, String> unchanged;
    private final Map<String, Long> operations = new HashMap<>();
    private final Map<String, Analysis> analyses = new TreeMap<>();
    private final Map<String, List<KeyChoice>> choices = new TreeMap<>();
    private final Map<String, String> keptGroups = new TreeMap<>();

    private DatabasePlanner(
            DatabaseSample input, Scenario scenario, Optional<FieldPath> zoneField, ProgressListener progress) {
        this.input = input;
        this.scenario = scenario;
        this.progress = progress;
        bytes = input.bytes();
        inferredFields = TransactionFields.infer(input);
        input.collections().forEach(this::countOperations);
        unchanged = new TreeMap<>(input.unusable());
        zoning = zoneField
                .map(field -> Zoning.require(field, input.collections(), scenario.shards()))
                .or(() -> Zoning.propose(input.collections(), scenario.shards()));
    }

    /** Plans a database. {@code time} and the scenario's tenant apply to the collections that have these fields. */
    public static DatabasePlan plan(
            DatabaseSample input,
            Scenario scenario,
            Optional<FieldPath> time,
            Optional<FieldPath> zoneField,
            ProgressListener progress) {
        Stream.concat(time.stream(), scenario.tenant().stream())
                .filter(field -> input.collections().stream().noneMatch(data -> has(data, field)))
                .forEach(field -> {
                    throw new LabException("no collection has a usable field " + Formats.name(field.text()));
                });
        DatabasePlanner planner = new DatabasePlanner(input, scenario, zoneField, progress);
        planner.select().forEach(data -> planner.analyze(data, time));
        return planner.assemble();
    }

    private static boolean has(Dataset data, FieldPath field) {
        return KeyRules.unusableValue(field.text(), data.sample()).isEmpty()
                && KeyRules.absence(field.text(), data.sample()).isEmpty();
    }

    private static String name(Dataset data) {
        return data.collection().namespace().collection();
    }

    private double dataShare(Dataset data) {
        return (double) data.sample().collectionBytes() / bytes;
    }

    private void countOperations(Dataset data) {
        operations.put(name(data), data.totalQueries() + data.inserts());
    }

    private double operationShare(Dataset data) {
        long total = operations.values().stream().mapToLong(count -> count).sum();
        return (double) (data.totalQueries() + data.inserts()) / Math.max(1, total);
    }

    private static boolean holdsGridFsChunks(Dataset data) {
        return name(data).endsWith(".chunks")
                && GRID_FS_KEY.fields().stream().allMatch(field -> has(data, FieldPath.of(field)));
    }

    private boolean isZoned(String collection) {
        return zoning.filter(zones -> zones.appliesTo(collection)).isPresent();
    }

    /** Leaves the lightest collections on the primary shard for as long as it has room. */
    private List<Dataset> select() {
        double dataLeft = UNSHARDED_ALLOWANCE / scenario.shards();
        double operationsLeft = dataLeft;
        List<Dataset> selected = new ArrayList<>();
        for (Dataset data : input.collections().stream()
                .sorted(Comparator.comparingDouble(each -> Math.max(dataShare(each), operationShare(each))))
                .toList()) {
            if (data.collection().hasZones()) {
                unchanged.put(
                        name(data),
                        "it has zones, which another key, colocation or a global index could violate; --collection ranks its keys");
                continue;
            }
            Optional<BsonDocument> unzoned = indexWithoutZone(data);
            if (unzoned.isPresent()) {
                unchanged.put(name(data), needsIndexZone(unzoned.get()));
                continue;
            }
            boolean light = dataShare(data) <= dataLeft && operationShare(data) <= operationsLeft;
            if (data.collection().currentKey().isPresent()
                    || isZoned(name(data))
                    || (!light && (data.sample().total() >= MIN_DOCUMENTS || holdsGridFsChunks(data)))) {
                selected.add(data);
                continue;
            }
            unchanged.put(
                    name(data),
                    "it has " + Formats.percent(dataShare(data)) + " of the data and "
                            + Formats.percent(operationShare(data)) + " of the operations"
                            + (light
                                    ? ""
                                    : ", but only " + data.sample().total() + " documents; "
                                            + (operationShare(data) > operationsLeft ? "cache it, or " : "")
                                            + "plan again with more data"));
            dataLeft -= dataShare(data);
            operationsLeft -= operationShare(data);
        }
        return selected;
    }

    /** Finds an index that the zones would require to be global with a zone, and that is not. */
    private Optional<BsonDocument> indexWithoutZone(Dataset data) {
        if (!isZoned(name(data)) || scenario.target() != Product.OSTRAKA) {
            return Optional.empty();
        }
        return data.collection().globalIndexes().stream()
                .filter(index -> !index.isDocument("global"))
                .findFirst();
    }

    private static String needsIndexZone(BsonDocument index) {
        return "its index " + Formats.shell(index.getDocument("key"))
                + " would have to be global, and so keep the values of all zones in one of them."
                + " If it may, shard the collection yourself, and give globalUniqueIndexes or the index's global option the value {zone: \"NAME\"}";
    }

    private void analyze(Dataset data, Optional<FieldPath> time) {
        String name = name(data);
        Scenario own = new Scenario(
                scenario.shards(),
                scenario.currentShards(),
                Math.max(1, (long) (dataShare(data) * scenario.bytes())),
                scenario.chunkBytes(),
                scenario.tenant().filter(field -> has(data, field)),
                scenario.target());
        BiFunction<List<ShardKey>, Boolean, Analysis> run = (keys, generate) -> Analysis.run(
                data,
                own,
                new Analysis.Options(keys, generate, time.filter(field -> has(data, field)), Analysis.MAX_PARALLEL),
                (_, done, total) -> progress.update("Simulating " + Formats.excerpt(name), done, total));
        // A few chunks say nothing about other keys, but each can stand for much data.
        Analysis analysis = holdsGridFsChunks(data) && data.sample().total() < MIN_DOCUMENTS
                ? run.apply(List.of(GRID_FS_KEY), false)
                : run.apply(sharedKeys(name), true);
        List<KeyChoice> options = GlobalIndexPlanner.choices(analysis, true);
        if (isZoned(name)) {
            List<ShardKey> keys = options.stream()
                    .map(choice -> zoning.orElseThrow().prefix(choice.key()))
                    .filter(key -> key.size() > 1)
                    .distinct()
                    .limit(MAX_ZONED_KEYS)
                    .toList();
            analysis = run.apply(keys, false).withinZones();
            // Only the user can choose the zone that holds the values of a global index.
            Optional<BsonDocument> unique = keys.stream()
                    .flatMap(key -> KeyRules.conflictingIndexes(key, data.collection(), scenario.target()).stream())
                    .findFirst();
            options = GlobalIndexPlanner.choices(analysis, false).stream()
                    .filter(choice ->
                            keys.contains(choice.key()) && choice.globalUnique().isEmpty())
                    .toList();
            if (options.isEmpty() && unique.isPresent() && scenario.target() == Product.OSTRAKA) {
                unchanged.put(name, needsIndexZone(unique.get()));
                return;
            }
            if (options.isEmpty()) {
                throw new LabException("--zone-by: " + Formats.excerpt(name) + " cannot be sharded by that field: "
                        + obstacle(analysis));
            }
        } else if (scenario.target() == Product.OSTRAKA
                && !data.collection().colocated().isEmpty()) {
            // The workload may not show the joins and transactions for which the group exists.
            boolean showsTransactions = !input.workload().transactions().isEmpty();
            options = options.stream()
                    .filter(choice -> data.collection().isShardedBy(choice.key()))
                    .filter(choice ->
                            showsTransactions || choice.lookupIndexes().isEmpty())
                    .toList();
            keptGroups.put(name, data.collection().colocated().getFirst());
        }
        if (options.isEmpty()) {
            unchanged.put(name, "no key is possible: " + obstacle(analysis) + "; --collection shows the choices");
        } else {
            // The analysis drops the entries that several shards logged for one query.
            countOperations(analysis.data());
            analyses.put(name, analysis);
            choices.put(name, options);
        }
    }

    private static String obstacle(Analysis analysis) {
        return analysis.blocked().stream()
                .flatMap(best -> Stream.ofNullable(analysis.rejected().get(best.key())))
                .findFirst()
                .or(() -> analysis.rejected().values().stream().findFirst())
                .orElse("its options or indexes allow no key");
    }

    /** Returns the keys on fields by which a collection joins others or shares transactions with them. */
    private List<ShardKey> sharedKeys(String collection) {
        Stream<String> joined = input.collections().stream()
                .flatMap(data -> input.workload().joins(name(data)).keySet().stream())
                .filter(join -> join.source().equals(collection))
                .flatMap(join -> join.localField().stream());
        Stream<String> written = input.workload().transactions().entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .flatMap(entry -> entry.getKey().sharedValues().stream())
                .flatMap(fields -> fields.getOrDefault(collection, Set.of()).stream());
        Stream<String> inferred =
                inferredFields.stream().flatMap(fields -> fields.getOrDefault(collection, Set.of()).stream());
        return Stream.concat(Stream.concat(joined, written), inferred)
                .filter(field -> field.matches("[^$.]+(\\.[^$.]+)*"))
                .distinct()
                .limit(6)
                .flatMap(field -> Stream.of(new BsonInt32(1), new BsonString("hashed"))
                        .map(kind -> ShardKey.parse(new BsonDocument(field, kind))))
                .toList();
    }

    private DatabasePlan assemble() {
        JointChoice search = new JointChoice(
                input.collections().stream().map(DatabasePlanner::name).collect(Collectors.toSet()),
                choices,
                keptGroups,
                input.workload(),
                scenario.shards());
        Map<String, JointChoice.Placement> placements = search.optimize(
                analyses.values().stream()
                        .map(Analysis::data)
                        .filter(data -> scenario.target() == Product.OSTRAKA
                                && !isZoned(name(data))
                                && !data.collection().isTimeSeries())
                        .map(DatabasePlanner::name)
                        .collect(Collectors.toSet()),
                inferredFields);
        Map<String, Namespace> leaders = new HashMap<>();
        List<DatabasePlan.ShardedCollection> sharded = new ArrayList<>();
        for (Analysis analysis : analyses.values().stream()
                .sorted(Comparator.comparing((Analysis each) -> !keptGroups.containsKey(name(each.data())))
                        .thenComparingLong(each -> -each.scenario().bytes()))
                .toList()) {
            Dataset data = analysis.data();
            JointChoice.Placement placement = Objects.requireNonNull(placements.get(name(data)));
            Optional<Namespace> leader = placement.group().isEmpty()
                    ? Optional.empty()
                    : Optional.ofNullable(leaders.putIfAbsent(
                            placement.group().get(), data.collection().namespace()));
            sharded.add(new DatabasePlan.ShardedCollection(
                    analysis, placement.choice(), leader, isZoned(name(data)), operationShare(data), before(analysis)));
        }
        Set<String> unplanned = new TreeSet<>(unchanged.keySet());
        input.collections().stream()
                .filter(data -> data.collection().currentKey().isEmpty())
                .map(DatabasePlanner::name)
                .forEach(unplanned::remove);
        return new DatabasePlan(
                input.name(),
                scenario,
                sharded,
                unchanged,
                unplanned,
                search.locality(),
                zoning,
                input.collections().stream().anyMatch(Dataset::needsConfirmation),
                inputWarnings(),
                notes());
    }

    private static DatabasePlan.Before before(Analysis analysis) {
        CollectionInfo collection = analysis.data().collection();
        return collection
                .currentKey()
                .flatMap(_ -> GlobalIndexPlanner.choices(analysis, false).stream()
                        .filter(choice -> collection.isShardedBy(choice.key()))
                        .findFirst())
                .map(current -> new DatabasePlan.Before(
                        current.load(),
                        Collections.max(current.candidate().measures().growth().dataShares())))
                .orElse(DatabasePlan.Before.UNSHARDED);
    }

    private List<String> inputWarnings() {
        return Stream.concat(input.workload().warning().stream(), withCollections(Analysis::warnings))
                .toList();
    }

    /** Returns each sentence once, after the names of the collections that it applies to. */
    private Stream<String> withCollections(Function<Analysis, List<String>> sentences) {
        Map<String, List<String>> names = new LinkedHashMap<>();
        analyses.forEach((name, analysis) -> sentences
                .apply(analysis)
                .forEach(sentence ->
                        names.computeIfAbsent(sentence, _ -> new ArrayList<>()).add(Formats.name(name))));
        return names.entrySet().stream().map(entry -> String.join(", ", entry.getValue()) + ": " + entry.getKey());
    }

    private List<String> notes() {
        List<String> notes = new ArrayList<>(input.notes());
        if (scenario.bytes() > 2 * bytes) {
            notes.add("The input holds " + Formats.bytes((double) bytes) + ". The projection to "
                    + Formats.bytes((double) scenario.bytes())
                    + " (--size) assumes that collections and frequent values keep their share.");
        }
        if (input.workload().transactions().keySet().stream().anyMatch(TransactionShape::omitsValues)) {
            notes.add(
                    "The log omits the documents or filters of some writes in transactions. The plan assumes that they have the key value of the other statements; if not, more transactions span shards.");
        }
        if (!keptGroups.isEmpty()) {
            notes.add(keptGroups.keySet().stream().map(Formats::name).collect(Collectors.joining(", "))
                    + ": Colocated collections keep their keys and groups; --collection ranks other keys.");
        }
        withCollections(Analysis::doubts).forEach(notes::add);
        return notes;
    }
}
