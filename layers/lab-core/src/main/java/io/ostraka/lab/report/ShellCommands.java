package io.ostraka.lab.report;

import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.analysis.Candidate;
import io.ostraka.lab.analysis.KeyRules;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Product;
import io.ostraka.lab.simulation.PinnedRange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonMaxKey;
import org.bson.BsonMinKey;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.json.JsonMode;
import org.bson.json.JsonWriterSettings;
import org.jspecify.annotations.NullMarked;

/** Writes the mongosh statements that give a collection a shard key. */
@NullMarked
final class ShellCommands {
    static final String ACTIVE_SHARDS = "db.adminCommand({listShards: 1}).shards.filter(shard => !shard.draining)";

    private final CollectionInfo collection;
    private final Candidate candidate;
    private final List<BsonDocument> conflicts;
    private final Optional<BsonDocument> keyIndex;
    private final boolean ostraka;
    private final String namespace;
    private final String collation;
    private final String arguments;
    private final Optional<String> warning;
    private final boolean needsConfirmation;
    private final boolean spreadsWithZones;

    /** MongoDB defines the zones and the refined key of a time series on its buckets. */
    private final boolean usesBuckets;

    ShellCommands(Analysis analysis, Candidate candidate) {
        this.candidate = candidate;
        warning = Advice.shardLogWarning(analysis, candidate);
        needsConfirmation = analysis.data().needsConfirmation();
        spreadsWithZones = Advice.spreadsWithZones(analysis, candidate);
        collection = analysis.data().collection();
        usesBuckets = collection.isTimeSeries() && analysis.scenario().target() == Product.MONGODB;
        conflicts = KeyRules.conflictingIndexes(
                candidate.key(), collection, analysis.scenario().target());
        keyIndex = findKeyIndex(candidate.key(), analysis.data());
        ostraka = analysis.scenario().target() == Product.OSTRAKA;
        namespace = Formats.quote(collection.namespace().toString());
        collation = collection.collation().isPresent() ? ", collation: {locale: \"simple\"}" : "";
        arguments =
                namespace + ", key: " + Formats.shellArgument(candidate.key().pattern());
    }

    /** Returns all steps for a collection that is planned alone. */
    List<String> adopt() {
        List<String> lines = new ArrayList<>(setKey());
        List<String> obstacles = new ArrayList<>();
        warning.ifPresent(obstacles::add);
        if (collection.leavesGroupFor(candidate.key())) {
            obstacles.add(Advice.costOfLeavingGroup(collection));
            lines.addFirst(leaveGroup(collection.currentKey().orElseThrow()));
        }
        if (collection.hasZones()
                && !collection.isShardedBy(candidate.key())
                && !collection.isRefinedBy(candidate.key())) {
            obstacles.add(
                    "The collection has zones. Choose their ranges under this key first; reshardCollection takes them as zones: [...].");
        }
        if (collection.hasZones() && !conflicts.isEmpty()) {
            obstacles.add(
                    "Choose a zone for the global indexes, which then holds the indexed values and shard keys of all zones, and replace true with {zone: \"NAME\"}.");
        }
        if (!obstacles.isEmpty()) {
            return Stream.concat(obstacles.stream(), lines.stream())
                    .map(line -> "// " + line)
                    .toList();
        }
        if (collection.hasZones() || !collection.colocated().isEmpty()) {
            return Collections.unmodifiableList(lines);
        }
        List<String> zones = spreadDominantValues();
        if (needsConfirmation && !zones.isEmpty()) {
            lines.add(
                    "// Confirm these zones with sampled queries or the log of a router: the log or profile of a shard can omit the queries that they would broadcast.");
            zones.forEach(line -> lines.add("// " + line));
            return Collections.unmodifiableList(lines);
        }
        // On a second run the zones exist, and resharding would have to restate them.
        String guard =
                zones.isEmpty() ? "" : "if (!db.getSiblingDB(\"config\").tags.findOne({ns: " + namespace + "})) ";
        redistribute()
                .filter(_ -> collection.currentKey().isEmpty())
                .ifPresent(command -> lines.addAll(List.of(
                        "// Optional, for existing data: copy it into one range per shard"
                                + (candidate.key().isHashed(0)
                                        ? ". Skewed data also needs the balancer."
                                        : ", as simulated."),
                        guard + command)));
        lines.addAll(zones);
        return Collections.unmodifiableList(lines);
    }

    /** Returns {@link #adopt} as a script that also works if the collection does not exist yet. */
    List<String> script() {
        List<String> steps = adopt();
        return collection.currentKey().isPresent() || steps.stream().allMatch(line -> line.startsWith("//"))
                ? steps
                : Stream.of(CollectionDefinition.FUNCTION, definition(), steps)
                        .flatMap(List::stream)
                        .toList();
    }

    List<String> definition() {
        return CollectionDefinition.of(collection, keyIndex);
    }

    List<String> setKey() {
        if (collection.isShardedBy(candidate.key())) {
            return List.of("// The collection already has this shard key.");
        }
        if (collection.currentKey().isEmpty()) {
            return shard(!conflicts.isEmpty());
        }
        List<String> lines = prepareIndexes();
        conflicts.forEach(index -> lines.add(makeGlobal(index)));
        lines.add(
                collection.isRefinedBy(candidate.key())
                        ? "db.adminCommand({refineCollectionShardKey: " + namespace + ", key: " + storedKey() + "});"
                        : reshard(""));
        return lines;
    }

    /** Returns the steps that shard the collection, if it is not sharded yet. */
    List<String> shard(boolean globalUniqueIndexes) {
        // The unique indexes that are global in the source keep their zone.
        Optional<BsonValue> existing = collection.globalIndexes().stream()
                .filter(index -> ostraka && CollectionInfo.isSet(index, "unique"))
                .map(index -> index.get("global"))
                .findFirst();
        List<String> lines = prepareIndexes();
        lines.add("db.adminCommand({shardCollection: " + arguments + collation
                + (globalUniqueIndexes || existing.isPresent()
                        ? ", globalUniqueIndexes: " + literal(existing.orElse(BsonBoolean.TRUE))
                        : "")
                + "});");
        return lines;
    }

    private List<String> prepareIndexes() {
        List<String> lines = new ArrayList<>();
        keyIndex.ifPresentOrElse(
                index -> unhide(index).ifPresent(lines::add),
                () -> lines.add(handle() + ".createIndex("
                        + Formats.shellArgument(candidate.key().pattern()) + newIndexOptions() + ");"));
        // A global index cannot be hidden.
        conflicts.forEach(index -> unhide(index).ifPresent(lines::add));
        conflicts.forEach(index -> lines.addAll(finishUnique(index)));
        return lines;
    }

    /** Restates the source's global indexes, which are ordinary or missing on a new cluster. */
    List<String> existingGlobalIndexes() {
        return collection.globalIndexes().stream().map(this::makeGlobal).toList();
    }

    /** Returns the command that spreads a newly sharded collection at once. */
    Optional<String> redistribute() {
        return collection.isTimeSeries() ? Optional.empty() : Optional.of(reshard(", forceRedistribution: true"));
    }

    private String reshard(String options) {
        return "db.adminCommand({reshardCollection: " + arguments + collation + ", numInitialChunks: "
                + (candidate.measures().growth().initialSplits().size() + 1) + options + "});";
    }

    String colocateWith(Namespace leader) {
        return "db.adminCommand({shardCollection: " + arguments + collation + ", colocateWith: "
                + Formats.quote(leader.toString()) + "});";
    }

    String leaveGroup(ShardKey current) {
        return "db.adminCommand({shardCollection: " + namespace + ", key: " + Formats.shellArgument(current.pattern())
                + collation + ", colocateWith: false});";
    }

    /** Creates a global index, or converts the ordinary one with that key. */
    String globalIndex(BsonDocument key) {
        return makeGlobal(collection.indexOn(key.getFirstKey()).orElse(new BsonDocument("key", key)));
    }

    private String makeGlobal(BsonDocument index) {
        BsonDocument options = CollectionDefinition.indexOptions(collection, index)
                .append(
                        "storageEngine",
                        new BsonDocument("ostraka", new BsonDocument("global", index.get("global", BsonBoolean.TRUE))));
        options.keySet().removeAll(Set.of("global", "hidden", "prepareUnique"));
        if (index.containsKey("clustered")) {
            options.keySet().retainAll(Set.of("name", "collation", "storageEngine"));
        }
        if (isPreparedUnique(index)) {
            options.put("unique", BsonBoolean.TRUE);
        }
        return handle() + ".createIndex(" + Formats.shellArgument(index.getDocument("key")) + ", " + literal(options)
                + ");";
    }

    List<String> spreadDominantValues() {
        List<PinnedRange> ranges = candidate.measures().growth().pinnedRanges();
        if (!spreadsWithZones) {
            return List.of();
        }
        List<String> lines = new ArrayList<>(List.of(
                "// Spread the busiest values, which have too little data for the balancer to do so.",
                assignShards(ranges.stream().map(PinnedRange::zone).distinct().toList())));
        ranges.forEach(range -> lines.add(zoneRange(range.min(), range.max(), range.zone())));
        return Collections.unmodifiableList(lines);
    }

    /** Gives each zone that has no shard the next one. These zones only spread load, so they may share a shard. */
    private static String assignShards(List<String> zones) {
        return "{ const zones = " + quoteAll(zones) + ", shards = " + ACTIVE_SHARDS + ";"
                + " for (const [i, zone] of zones.entries())"
                + " if (!shards.some(shard => (shard.tags || []).includes(zone)))"
                + " sh.addShardToZone(shards[i % shards.length]._id, zone); }";
    }

    static String quoteAll(List<String> texts) {
        return texts.stream().map(Formats::quote).collect(Collectors.joining(", ", "[", "]"));
    }

    /** Returns the quoted name of the collection in the target's sharding catalog. */
    String storedNamespace() {
        return usesBuckets
                ? Formats.quote(collection.namespace().database() + ".system.buckets."
                        + collection.namespace().collection())
                : namespace;
    }

    String storedKey() {
        return Formats.shellArgument(stored(candidate.key().pattern()));
    }

    /** Looks for values of a zone field that the sample missed. */
    List<String> warnOfOtherValues(String field, List<String> values) {
        // Zones compare strings exactly, but a query of a time series cannot override its collation.
        String options =
                collation.isEmpty() || collection.isTimeSeries() ? "" : ", {}, {" + collation.substring(2) + "}";
        return List.of(
                "if (" + handle() + ".findOne({" + Formats.name(field) + ": {$nin: " + quoteAll(values) + "}}" + options
                        + ")) {",
                "  print("
                        + Formats.quote("Warning: some documents of " + collection.namespace()
                                + " are in no zone, because their " + field + " is missing or has another value.")
                        + ");",
                "}");
    }

    String zoneRange(BsonDocument min, BsonDocument max, String zone) {
        BsonDocument end = max;
        if (usesBuckets && max.containsKey(timeField())) {
            // MongoDB accepts only MinKey for the time, so the range ends at the start of the next string.
            String field = min.getFirstKey();
            end = min.clone().append(field, new BsonString(min.getString(field).getValue() + '\0'));
        }
        return "sh.updateZoneKeyRange(" + storedNamespace() + ", " + literal(stored(min)) + ", " + literal(stored(end))
                + ", " + Formats.quote(zone) + ");";
    }

    private String timeField() {
        return collection.timeField().orElseThrow();
    }

    /** Gives a key or a bound the field names of the target's sharding catalog. */
    private BsonDocument stored(BsonDocument key) {
        if (!usesBuckets) {
            return key;
        }
        BsonDocument renamed = new BsonDocument();
        key.forEach((field, value) -> renamed.put(
                field.equals(timeField()) ? "control.min." + field : field.replaceFirst("^[^.]+", "meta"), value));
        return renamed;
    }

    /** Returns a JavaScript expression that keeps a value's type and precision. */
    static String literal(BsonValue value) {
        return switch (value) {
            case BsonDocument document ->
                document.entrySet().stream()
                        .map(field -> Formats.name(field.getKey()) + ": " + literal(field.getValue()))
                        .collect(Collectors.joining(", ", "{", "}"));
            case BsonArray array ->
                array.stream().map(ShellCommands::literal).collect(Collectors.joining(", ", "[", "]"));
            case BsonString text -> Formats.quote(text.getValue());
            case BsonInt32 number -> String.valueOf(number.getValue());
            case BsonBoolean flag -> String.valueOf(flag.getValue());
            case BsonInt64 number -> "Long(\"" + number.getValue() + "\")";
            case BsonMinKey _ -> "MinKey()";
            case BsonMaxKey _ -> "MaxKey()";
            default ->
                "EJSON.deserialize("
                        + new BsonDocument("v", value)
                                .toJson(JsonWriterSettings.builder()
                                        .outputMode(JsonMode.EXTENDED)
                                        .build())
                        + ", {relaxed: false}).v";
        };
    }

    String handle() {
        return "db.getSiblingDB(" + Formats.quote(collection.namespace().database()) + ").getCollection("
                + Formats.quote(collection.namespace().collection()) + ")";
    }

    private static boolean isPreparedUnique(BsonDocument index) {
        return BsonBoolean.TRUE.equals(index.get("prepareUnique"));
    }

    private List<String> finishUnique(BsonDocument index) {
        if (!isPreparedUnique(index)) {
            return List.of();
        }
        BsonDocument change = index.containsKey("name")
                ? new BsonDocument("name", index.get("name"))
                : new BsonDocument("keyPattern", index.getDocument("key"));
        return List.of(
                "// A prepareUnique index cannot be global. Making it unique fails if it still has duplicates.",
                "db.getSiblingDB(" + Formats.quote(collection.namespace().database()) + ").runCommand({collMod: "
                        + Formats.quote(collection.namespace().collection()) + ", index: "
                        + literal(change.append("unique", BsonBoolean.TRUE)) + "});");
    }

    private Optional<String> unhide(BsonDocument index) {
        return BsonBoolean.TRUE.equals(index.get("hidden"))
                ? Optional.of(handle() + ".unhideIndex(" + literal(index.get("name", index.getDocument("key"))) + ");")
                : Optional.empty();
    }

    private String freeIndexName() {
        List<BsonValue> taken =
                collection.indexes().stream().map(index -> index.get("name")).toList();
        String name = "shardKey";
        for (int suffix = 2; taken.contains(new BsonString(name)); suffix++) {
            name = "shardKey" + suffix;
        }
        return name;
    }

    /** Returns the key and options of the index that the shard key needs, unless the collection has one. */
    Optional<String> newIndex() {
        boolean builtIn = candidate.key().fields().equals(List.of("_id"))
                && !candidate.key().hasHashed();
        return keyIndex.isPresent() || builtIn || collection.isShardedBy(candidate.key())
                ? Optional.empty()
                : Optional.of(Formats.shell(candidate.key().pattern())
                        + newIndexOptions().replaceFirst("^,", " with"));
    }

    private String newIndexOptions() {
        boolean nameTaken = collection.indexes().stream()
                .map(index -> index.getDocument("key"))
                .anyMatch(key ->
                        key.size() == candidate.key().size() && candidate.key().isSupportedBy(key));
        String options = (nameTaken ? ", name: " + Formats.quote(freeIndexName()) : "") + collation;
        return options.isEmpty() ? "" : ", {" + options.substring(2) + "}";
    }

    /** Finds the shortest index that can serve a key. A longer one must be visible, and must not be multikey. */
    private static Optional<BsonDocument> findKeyIndex(ShardKey key, Dataset data) {
        return data.collection().indexes().stream()
                .filter(index -> key.isSupportedBy(index.getDocument("key"))
                        && !CollectionInfo.isSet(index, "sparse")
                        && Collections.disjoint(index.keySet(), Set.of("partialFilterExpression", "collation")))
                .filter(index -> index.getDocument("key").entrySet().stream()
                        .skip(key.size())
                        .allMatch(field -> field.getValue().isNumber()
                                && !CollectionInfo.isSet(index, "hidden")
                                && !field.getKey().endsWith("$**")
                                && KeyRules.unusableValue(field.getKey(), data.sample())
                                        .isEmpty()))
                .min(Comparator.comparingInt(index -> index.getDocument("key").size()));
    }
}
