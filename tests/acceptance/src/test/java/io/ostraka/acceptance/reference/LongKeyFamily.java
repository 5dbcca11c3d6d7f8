package io.ostraka.acceptance.reference;

import java.util.List;
import java.util.function.Supplier;

/** Lookups, ranges and duplicate detection on keys that differ only after a long common prefix. */
final class LongKeyFamily implements Family {
    @Override
    public int weight() {
        return 15;
    }

    @Override
    public Case generate(Draw random, Draw shared) {
        String prefix = "k".repeat(random.pick(List.of(128, 256, 512, 1024, 4096, 65_536)) - random.below(16));
        Supplier<String> key = () -> "'" + prefix + random.word("a b c d e aa") + "'";
        return Case.of(
                        List.of(),
                        Draw.document(
                                "{insert: '@coll', ordered: false, documents: %s}",
                                random.array(2, 4, () -> "{_id: " + key.get() + ", k: " + key.get() + "}")),
                        Draw.document(
                                "{find: '@coll', filter: {%s: {%s: %s}}, sort: {k: 1}}",
                                random.word("_id k"), random.word("$eq $gt $lte"), key.get()),
                        Draw.document(
                                "{delete: '@coll', deletes: [{q: {%s: %s}, limit: 1}]}",
                                random.word("_id k"), key.get()))
                .withSetup(Conditions.index("{k: 1}, unique: true"))
                .with(Case.Trait.WRITES);
    }
}
