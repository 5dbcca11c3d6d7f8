package io.ostraka.backup.ddl;

import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.output.OutCollection;
import io.ostraka.sharding.config.services.CollectionDrops;
import io.ostraka.sharding.ddl.ChangeCollection;
import io.ostraka.sharding.ddl.DropCollection;
import io.ostraka.sharding.ddl.DropDatabase;
import io.ostraka.sharding.ddl.DropDatabaseSequence;
import io.ostraka.sharding.ddl.RenameCollection;
import io.ostraka.sharding.ddl.UntrackCollection;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Groups the steps of one continuous log into the operations that clients requested. Single-use. */
@NullMarked
final class DdlAssembler {
    /**
     * One second of cluster time. Releases before data format 6 did not record which drops were part of a larger command, so a
     * drop that ended less than this before the command's next step counts as one.
     */
    private static final long UNMARKED_GAP = 1L << 32;

    /** An operation whose steps are still being collected. */
    private static final class Draft {
        final DdlStep first;
        final BsonDocument request;
        final String command;
        BsonTimestamp start;
        BsonTimestamp end;
        boolean startArchived;
        boolean replaces;
        Optional<BsonTimestamp> event = Optional.empty();
        Optional<BsonValue> commandId = Optional.empty();

        Draft(DdlStep first) {
            this.first = first;
            start = first.time();
            end = start;
            startArchived = first.kind() != DdlStep.Kind.CONTINUED;
            BsonDocument stored =
                    first.body().getDocument("request", first.body().getDocument("asked", first.body()));
            request = stored.getDocument("command", stored);
            replaces = request.containsKey("replaced") || request.isBinary("dropTarget");
            command = switch (first.name()) {
                case DropCollection.TYPE -> "drop";
                case DropDatabaseSequence.TYPE -> "dropDatabase";
                case ChangeCollection.TYPE -> request.getFirstKey();
                default ->
                    request.getString("provenance", new BsonString(first.name()))
                            .getValue();
            };
        }

        boolean isCoordinated() {
            return first.kind() != DdlStep.Kind.EVENT;
        }

        boolean isDestructive() {
            return switch (command) {
                case "collMod", "drop", "dropDatabase", "dropIndexes", "renameCollection" -> true;
                case "createIndexes" ->
                    (isCoordinated() ? request.getArray("indexes").stream() : Stream.ofNullable(request.get("spec")))
                            .anyMatch(index -> index.asDocument().containsKey("expireAfterSeconds"));
                default -> false;
            };
        }

        String target() {
            return request.get("to") instanceof BsonString to ? to.getValue() : "";
        }

        boolean dropsWithDatabase(String name, String namespace) {
            return command.equals("dropDatabase")
                    && name.equals("drop")
                    && namespace.startsWith(first.namespace() + ".");
        }
    }

    private final Set<Draft> drafts = new LinkedHashSet<>();
    /** The finished drops, in the order of their end. */
    private final List<Draft> drops = new ArrayList<>();

    private final Map<String, Draft> running = new LinkedHashMap<>();
    private final Map<String, BsonDocument> announced = new HashMap<>();
    private final CatalogRequests requests = new CatalogRequests();

    /** Takes the next step in time order. */
    void add(DdlStep step) {
        String key = step.name() + " " + step.namespace();
        switch (step.kind()) {
            case CATALOG -> requests.add(step);
            case ANNOUNCED -> announced.put(key, step.body());
            case STARTED, CONTINUED -> {
                Optional<BsonDocument> announcement = Optional.ofNullable(announced.remove(key));
                if (!sequenceOf(step).map(running::containsKey).orElse(false)) {
                    running.computeIfAbsent(key, _ -> begin(step, announcement));
                }
            }
            case EVENT -> event(step);
            case ENDED ->
                Optional.ofNullable(running.remove(key))
                        .ifPresentOrElse(draft -> end(draft, step.time()), () -> markStartedBeforeLog(key));
        }
    }

    /** Returns the key of the {@link DropDatabaseSequence} that a step can belong to. */
    private static Optional<String> sequenceOf(DdlStep step) {
        return step.name().equals(DropCollection.TYPE) || step.name().equals(DropDatabase.TYPE)
                ? Optional.of(DropDatabaseSequence.TYPE + " " + step.namespace().split("[.]", 2)[0])
                : Optional.empty();
    }

    /** A restore cannot stop before the steps of a sequence that its checkpoint already holds. */
    private void markStartedBeforeLog(String key) {
        if (key.startsWith(DropDatabaseSequence.TYPE)) {
            drafts.stream()
                    .filter(draft -> sequenceOf(draft.first).equals(Optional.of(key)))
                    .forEach(draft -> draft.startArchived = false);
        }
    }

    private Draft begin(DdlStep step, Optional<BsonDocument> announcement) {
        Draft draft = new Draft(step);
        draft.commandId = announcement.map(details -> details.get(CollectionDrops.COMMAND_ID));
        if (step.name().equals("dropDatabase") || draft.command.equals("renameCollection")) {
            absorbDrops(draft);
        }
        drafts.add(draft);
        return draft;
    }

    private void absorbDrops(Draft whole) {
        boolean atomic = false;
        for (Iterator<Draft> earlier = drops.reversed().iterator(); earlier.hasNext(); ) {
            Draft drop = earlier.next();
            long gap = whole.start.getValue() - drop.end.getValue();
            if (whole.commandId.isEmpty() && gap >= (atomic ? 1 : UNMARKED_GAP)) {
                return;
            }
            if (drop.commandId.equals(whole.commandId) && isPart(drop, whole)) {
                atomic = gap == 0 && !whole.isCoordinated();
                whole.start = drop.start;
                whole.startArchived = drop.startArchived;
                whole.replaces = true;
                earlier.remove();
                drafts.remove(drop);
            }
        }
    }

    private static boolean isPart(Draft drop, Draft whole) {
        if (whole.dropsWithDatabase(drop.command, drop.first.namespace())) {
            return drop.isCoordinated() == whole.isCoordinated();
        }
        return drop.first.name().equals(DropCollection.TYPE)
                && !whole.isCoordinated()
                && drop.first.namespace().equals(whole.target());
    }

    private void event(DdlStep step) {
        for (Draft draft : running.values()) {
            if (draft.command.equals(step.name()) && draft.first.namespace().equals(step.namespace())) {
                draft.event = draft.event.or(() -> Optional.of(step.time()));
                draft.replaces |= step.body().isBinary("dropTarget");
                return;
            }
            if (draft.dropsWithDatabase(step.name(), step.namespace())) {
                return;
            }
        }
        end(begin(step, Optional.empty()), step.time());
    }

    private void end(Draft draft, BsonTimestamp time) {
        draft.end = time;
        if (draft.command.equals("drop")) {
            drops.add(draft);
        }
        if (draft.isCoordinated()
                && draft.event.isEmpty()
                && Set.of(ChangeCollection.TYPE, RenameCollection.TYPE).contains(draft.first.name())) {
            drafts.remove(draft); // It failed or changed nothing.
        }
        draft.event = draft.event.or(() -> Optional.of(time));
    }

    /** Returns the operations in the order of their start. */
    List<DdlOperation> finish(BsonTimestamp logEnd) {
        List<DdlOperation> all = new ArrayList<>();
        for (Draft draft : drafts) {
            String namespace = draft.first.namespace();
            if (namespace.contains(".") && GlobalIndex.holdsEntries(Namespace.parse(namespace))) {
                continue;
            }
            boolean temporary = namespace.contains(".") && OutCollection.isOne(Namespace.parse(namespace));
            if (temporary && draft.command.equals("renameCollection")) {
                all.add(new DdlOperation(
                        draft.replaces ? "$out" : "create",
                        draft.target(),
                        "",
                        draft.replaces,
                        draft.start,
                        draft.startArchived,
                        draft.event,
                        logEnd));
            } else if (!temporary
                    && !draft.command.equals(UntrackCollection.TYPE)
                    && !draft.request
                            .getBoolean("unsplittable", BsonBoolean.FALSE)
                            .getValue()) {
                all.add(new DdlOperation(
                        draft.command,
                        namespace,
                        details(draft),
                        draft.isDestructive(),
                        draft.start,
                        draft.startArchived,
                        draft.event,
                        logEnd));
            }
        }
        requests.mergeInto(all, logEnd);
        all.sort(Comparator.comparing(DdlOperation::start));
        return all;
    }

    private static String details(Draft draft) {
        if (!draft.target().isEmpty()) {
            return "to " + draft.target() + (draft.replaces ? ", replacing it" : "");
        }
        return Stream.of("index", "indexes", "spec")
                .flatMap(field -> Stream.ofNullable(draft.request.get(field)))
                .findFirst()
                .map(DdlAssembler::indexNames)
                .orElse("");
    }

    private static String indexNames(BsonValue index) {
        return switch (index) {
            case BsonString name -> name.getValue();
            case BsonArray several ->
                several.stream().map(DdlAssembler::indexNames).collect(Collectors.joining(", "));
            case BsonDocument spec -> spec.get("name") instanceof BsonString name ? name.getValue() : spec.toJson();
            default -> "";
        };
    }
}
