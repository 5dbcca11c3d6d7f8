package io.ostraka.acceptance.reference;

/** The reading stages, with every accumulator and window operator, on unsharded and sharded collections. */
final class PipelineFamily extends AggregationFamily {
    @Override
    public int weight() {
        return 300;
    }

    @Override
    public Case generate(Draw random, Draw shared) {
        // Wide windows and batched lookups take other paths than small ones.
        int count = shared.percent(10) ? shared.between(30, 70) : shared.between(0, 8);
        Case input = Case.of(documents("row", count, shared), aggregate(mostlyValid("pipeline", random), random))
                .withData(OTHER, documents("row", shared.between(1, 6), shared));
        return shared.percent(25) ? input.shardedBy(HASHED_ID) : input;
    }
}
