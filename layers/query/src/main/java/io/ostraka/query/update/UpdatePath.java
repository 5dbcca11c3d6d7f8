package io.ostraka.query.update;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.filter.ArrayPosition;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/** Turns paths with {@code $}, {@code $[]} and {@code $[name]} into the plain paths they stand for in a document. */
final class UpdatePath {
    private final Filter query;
    private final Map<String, DocumentTest> arrayFilters;
    private final RunContext context;
    private final UpdateMemory memory;

    /** The numbers of parts in the written paths. A traversed path of another length cannot conflict. */
    private final BitSet writtenLengths = new BitSet();

    /** The plain paths that resolved paths lead through, even if they end at no element. */
    private final Set<String> traversed = new HashSet<>();

    UpdatePath(Filter query, Map<String, DocumentTest> arrayFilters, RunContext context, UpdateMemory memory) {
        this.memory = memory;
        this.query = query;
        this.arrayFilters = arrayFilters;
        this.context = context;
    }

    static boolean isPositional(String part) {
        return part.equals("$") || part.startsWith("$[") && part.endsWith("]");
    }

    /**
     * Resolves every path before any change is made, so that array filters see the original elements.
     *
     * @param original the document on which the query matched
     * @param decoded the fields of that document which the changes touch
     * @return changes at plain paths, in the order to apply them
     */
    List<Update.Change> resolve(List<Update.Change> changes, RawDocument original, BsonDocument decoded) {
        boolean plain = true;
        for (Update.Change change : changes) {
            plain &= change.path().text().indexOf('$') < 0;
        }
        if (plain) {
            return changes;
        }
        changes.forEach(change -> writtenLengths.set(change.target().length()));
        List<Update.Change> resolved = new ArrayList<>();
        for (Update.Change change : changes) {
            List<FieldPath> found = new ArrayList<>();
            resolve(change.path(), 0, new StringBuilder(), decoded, original, found);
            found.forEach(path -> resolved.add(new Update.Change(change.operator(), path, change.modifier())));
        }
        resolved.sort(Comparator.comparing(Update.Change::target, UpdateParser::comparePaths));
        String previous = null;
        for (Update.Change change : resolved) {
            String path = change.target().text();
            if (path.equals(previous) || traversed.contains(path)) {
                throw ErrorCode.CONFLICTING_UPDATE_OPERATORS.because("Update created a conflict at '%s'", path);
            }
            previous = path;
        }
        return resolved;
    }

    /** All levels share {@code before}, so that a long name is not copied for each. This method appends to it. */
    private void resolve(
            FieldPath path,
            int part,
            StringBuilder before,
            BsonValue here,
            RawDocument original,
            List<FieldPath> found) {
        if (part == path.length()) {
            String plain = before.toString();
            memory.addPath(plain, part);
            found.add(FieldPath.of(plain));
            return;
        }
        context.interruption().check();
        if (writtenLengths.get(part) && traversed.add(before.toString())) {
            memory.addPath(before, 0);
        }
        String name = path.part(part);
        int length = before.length();
        String dot = before.isEmpty() ? "" : ".";
        if (!isPositional(name)) {
            resolve(path, part + 1, before.append(dot).append(name), child(here, path, part), original, found);
            return;
        }
        if (name.equals("$")) {
            int position = ArrayPosition.of(query, FieldPath.of(before.toString()), context)
                    .in(original);
            if (position < 0) {
                throw BAD_VALUE.because("The positional operator did not find the match needed from the query.");
            }
            BsonValue element = here.isArray() && position < here.asArray().size()
                    ? here.asArray().get(position)
                    : Values.MISSING;
            resolve(path, part + 1, before.append(dot).append(position), element, original, found);
            return;
        }
        if (Values.isMissing(here)) {
            throw BAD_VALUE.because(
                    "The path '%s' must exist in the document in order to apply array updates.", before);
        }
        if (!here.isArray()) {
            throw BAD_VALUE.because(
                    "Cannot apply array updates to non-array element %s: %s", before, Values.show(here));
        }
        String identifier = name.substring(2, name.length() - 1);
        for (int i = 0; i < here.asArray().size(); i++) {
            context.interruption().check();
            BsonValue element = here.asArray().get(i);
            if (identifier.isEmpty()
                    || arrayFilters.get(identifier).test(RawDocument.of(new BsonDocument(identifier, element)))) {
                resolve(path, part + 1, before.append(dot).append(i), element, original, found);
                before.setLength(length);
            }
        }
    }

    private static BsonValue child(BsonValue here, FieldPath path, int part) {
        BsonValue child = null;
        if (here.isDocument()) {
            child = here.asDocument().get(path.part(part));
        } else if (here.isArray()
                && Place.position(path, part) >= 0
                && Place.position(path, part) < here.asArray().size()) {
            child = here.asArray().get(Place.position(path, part));
        }
        return child == null ? Values.MISSING : child;
    }
}
