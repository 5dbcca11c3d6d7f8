package io.ostraka.acceptance.reference;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/** Removes documents, fields, elements and levels of nesting from a case for as long as it shows the same difference. */
final class Shrinker {
    private static final int ATTEMPTS = 150;
    private static final int ATTEMPTS_WITH_DDL = 15;

    private final Family family;
    private final Function<Case, Optional<Difference>> compare;
    private Difference smallest;
    private int attempts;

    private Shrinker(Family family, Difference found, Function<Case, Optional<Difference>> compare) {
        this.family = family;
        this.compare = compare;
        smallest = found;
        attempts = found.input().has(Case.Trait.FRESH) ? ATTEMPTS_WITH_DDL : ATTEMPTS;
    }

    static Difference shrink(Family family, Difference found, Function<Case, Optional<Difference>> compare) {
        Shrinker shrinker = new Shrinker(family, found, compare);
        Set<String> collections = found.input().data().keySet();
        collections.forEach(shrinker::dropDocuments);
        shrinker.reduce(Case::commands, Case::withCommands);
        collections.forEach(name -> shrinker.reduce(
                input -> input.data().get(name), (input, documents) -> input.withData(name, documents)));
        return shrinker.smallest;
    }

    private void dropDocuments(String name) {
        List<BsonDocument> documents = smallest.input().data().get(name);
        for (int step = documents.size(); step > 0; step /= 2) {
            for (int from = 0; from < documents.size(); ) {
                List<BsonDocument> rest = new ArrayList<>(documents);
                rest.subList(from, Math.min(from + step, rest.size())).clear();
                if (reproduces(smallest.input().withData(name, rest))) {
                    documents = rest;
                } else {
                    from += step;
                }
            }
        }
    }

    private void reduce(Function<Case, List<BsonDocument>> part, BiFunction<Case, List<BsonDocument>, Case> replace) {
        List<BsonValue> candidates = smaller(new BsonArray(part.apply(smallest.input())), 0);
        for (int next = 0; next < candidates.size() && attempts > 0; ) {
            BsonArray candidate = candidates.get(next).asArray();
            if (reproduces(replace.apply(
                    smallest.input(),
                    candidate.stream().map(BsonValue::asDocument).toList()))) {
                candidates = smaller(candidate, 0);
            } else {
                next++;
            }
        }
    }

    private boolean reproduces(Case candidate) {
        if (candidate.commands().isEmpty() || attempts-- <= 0) {
            return false;
        }
        Optional<Difference> same = compare.apply(candidate)
                .filter(found -> found.signature().equals(smallest.signature())
                        && family.intentional(found).isEmpty());
        smallest = same.orElse(smallest);
        return same.isPresent();
    }

    /** Lists the values one step smaller. Depth 0 is the list of commands or documents. */
    private List<BsonValue> smaller(BsonValue value, int depth) {
        List<BsonValue> candidates = new ArrayList<>();
        if (value instanceof BsonArray array) {
            for (int i = 0; i < array.size(); i++) {
                BsonArray without = new BsonArray(array);
                without.remove(i);
                candidates.add(without);
                for (BsonValue element : smaller(array.get(i), depth + 1)) {
                    BsonArray changed = new BsonArray(array);
                    changed.set(i, element);
                    candidates.add(changed);
                }
            }
        } else if (value instanceof BsonDocument document) {
            document.forEach((name, field) -> {
                boolean addressing = depth == 1 && (name.equals("$db") || name.equals(document.getFirstKey()));
                if (addressing || !family.shrinks(name)) {
                    return;
                }
                BsonDocument without = copy(document);
                without.remove(name);
                candidates.add(without);
                if (depth > 1 && name.startsWith("$")) {
                    (field.isArray() ? field.asArray().stream() : Stream.of(field))
                            .filter(BsonValue::isDocument)
                            .forEach(candidates::add);
                }
                smaller(field, depth + 1)
                        .forEach(changed -> candidates.add(copy(document).append(name, changed)));
            });
        }
        return candidates;
    }

    private static BsonDocument copy(BsonDocument document) {
        BsonDocument copy = new BsonDocument();
        copy.putAll(document);
        return copy;
    }
}
