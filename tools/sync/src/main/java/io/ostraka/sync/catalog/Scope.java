package io.ostraka.sync.catalog;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.documents;
import static io.ostraka.sync.client.Bsons.strings;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Endpoint;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Selects the namespaces to copy, and decides how the target shards them. Immutable. */
@NullMarked
public final class Scope {
    /** MongoDB rejects a regular expression from about 32 KB, and a character can take three bytes. */
    private static final int MAX_REGEX_LENGTH = 10_000;

    private final BsonDocument stored;
    private final Predicate<String> selected;

    /** Takes {@code include} and {@code exclude} patterns, {@code plan} entries and the target's {@code own} namespaces. */
    public Scope(BsonDocument stored) {
        this.stored = stored;
        List<String> include = strings(stored, "include");
        selected = matcher(include.isEmpty() ? List.of("*") : include)
                .and(matcher(strings(stored, "exclude")).negate());
    }

    public static Scope of(List<String> include, List<String> exclude, List<BsonDocument> plan) {
        return new Scope(doc("include", new TreeSet<>(include), "exclude", new TreeSet<>(exclude), "plan", plan));
    }

    public BsonDocument toStored() {
        return stored;
    }

    public boolean includes(String namespace) {
        return Catalog.isUserNamespace(namespace)
                && !namespace.startsWith(Catalog.SCRATCH_DATABASE + ".")
                && selected.test(namespace);
    }

    /** Whether the patterns select a namespace, even if it cannot be copied. */
    public boolean selects(String namespace) {
        return selected.test(namespace);
    }

    /** Returns the options, such as {@code --include shop}, whose patterns match none of the namespaces. */
    public List<String> unmatched(List<String> namespaces) {
        return Stream.of("include", "exclude")
                .flatMap(option -> strings(stored, option).stream()
                        .filter(pattern -> namespaces.stream().noneMatch(matcher(List.of(pattern))))
                        .map(pattern -> "--" + option + " " + pattern))
                .toList();
    }

    /** Returns a change stream stage that omits the writes to other namespaces, unless the patterns are too many. */
    public Optional<BsonDocument> eventFilter() {
        List<BsonDocument> conditions = new ArrayList<>();
        for (String option : List.of("include", "exclude")) {
            String regex = regex(strings(stored, option));
            if (!regex.isEmpty() && regex.length() <= MAX_REGEX_LENGTH) {
                BsonDocument matches = doc(
                        "$regexMatch",
                        doc(
                                "input",
                                doc("$concat", List.of("$ns.db", ".", "$ns.coll")),
                                "regex",
                                "(?s)\\A(?:" + regex + ")\\z"));
                conditions.add(option.equals("include") ? matches : doc("$not", List.of(matches)));
            }
        }
        BsonDocument isDdl = doc("operationType", doc("$nin", List.of("insert", "update", "replace", "delete")));
        return Optional.of(doc("$match", doc("$or", List.of(isDdl, doc("$expr", doc("$and", conditions))))))
                .filter(_ -> !conditions.isEmpty());
    }

    /** Whether these command line options are absent or repeat those of a running sync. */
    public boolean agreesWith(Scope running) {
        return stored.keySet().stream()
                .allMatch(name ->
                        stored.getArray(name).isEmpty() || stored.getArray(name).equals(running.stored.get(name)));
    }

    /** Records the namespaces that the target had before the sync. */
    public Scope besides(Collection<String> own) {
        return new Scope(Bsons.merge(stored, doc("own", own)));
    }

    public List<String> ownOfTarget() {
        return strings(stored, "own");
    }

    /** Returns the scope for the opposite direction. */
    public Scope reversed() {
        return of(
                strings(stored, "include"),
                Stream.concat(strings(stored, "exclude").stream(), ownOfTarget().stream())
                        .toList(),
                List.of());
    }

    public Map<String, Placement> plan() {
        Map<String, Placement> plan = new LinkedHashMap<>();
        documents(stored, "plan").forEach(entry -> plan.put(text(entry, "namespace"), new Placement(entry)));
        return plan;
    }

    /** Returns the source's definitions as the target should have them, with colocated collections after their parents. */
    public Map<String, Definition> wanted(Endpoint source, Endpoint target) {
        return wanted(source, target, _ -> true);
    }

    public Map<String, Definition> wanted(Endpoint source, Endpoint target, Predicate<String> only) {
        Map<String, Placement> plan = plan();
        List<String> order = List.copyOf(plan.keySet());
        Map<String, Definition> wanted = new LinkedHashMap<>();
        Catalog.read(source, only.and(this::includes)).values().stream()
                .sorted(Comparator.comparingInt(each -> order.indexOf(each.namespace())))
                .forEach(each -> {
                    Placement placement = target.isSharded() && !each.isView()
                            ? plan.getOrDefault(each.namespace(), each.placement())
                            : Placement.UNSHARDED;
                    wanted.put(
                            each.namespace(),
                            new Definition(
                                    each.namespace(),
                                    each.options(),
                                    indexes(each, placement, target.isOstraka()),
                                    placement));
                });
        return wanted;
    }

    private static List<BsonDocument> indexes(Definition source, Placement placement, boolean ostraka) {
        List<BsonDocument> indexes = new ArrayList<>();
        BsonValue option =
                placement.globalUniqueIndexes().filter(BsonValue::isDocument).orElse(BsonBoolean.TRUE);
        for (BsonDocument index : source.indexes()) {
            if (ostraka && placement.isSharded()) {
                boolean global = placement.globalUniqueIndexes().isPresent() && placement.conflictsWith(index);
                indexes.add(Bsons.merge(global ? doc("global", option) : doc(), index));
            } else if (!text(index, "name").equals("_id_")) {
                indexes.add(Bsons.without(index, List.of("global")));
            }
        }
        for (BsonDocument planned : documents(placement.fields(), "globalIndexes")) {
            BsonDocument key = planned.getDocument("key");
            BsonDocument index = indexes.stream()
                    .filter(each -> each.getString("name").equals(planned.get("name"))
                            && each.getDocument("key").keySet().equals(key.keySet()))
                    .findFirst()
                    .or(() -> indexes.stream()
                            .filter(each -> Indexes.sameKey(each.getDocument("key"), key))
                            .findFirst())
                    .orElseGet(() -> {
                        indexes.add(doc(
                                "key",
                                key,
                                "name",
                                Indexes.sameKey(key, doc("_id", 1)) ? "_id_" : Indexes.defaultName(key)));
                        if (source.options().get("collation") instanceof BsonDocument collation) {
                            indexes.getLast().put("collation", collation);
                        }
                        return indexes.getLast();
                    });
            index.putIfAbsent("global", option);
        }
        // A global index cannot be hidden.
        indexes.stream().filter(index -> index.containsKey("global")).forEach(index -> index.remove("hidden"));
        if (indexes.stream().noneMatch(placement::isSupportedBy)) {
            // The shard key needs a visible index, and a second one with the same definition is impossible.
            indexes.stream()
                    .filter(index ->
                            Indexes.canSupportKey(index) && Indexes.sameKey(index.getDocument("key"), placement.key()))
                    .forEach(index -> index.remove("hidden"));
        }
        return indexes;
    }

    private static Predicate<String> matcher(List<String> patterns) {
        return Pattern.compile(regex(patterns), Pattern.DOTALL).asMatchPredicate();
    }

    /** A pattern without a dot names databases. */
    private static String regex(List<String> patterns) {
        return patterns.stream()
                .map(pattern -> Pattern.quote(pattern.contains(".") ? pattern : pattern + ".*")
                        .replace("*", "\\E.*\\Q"))
                .collect(Collectors.joining("|"));
    }
}
