package io.ostraka.query.pipeline;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.SpillSpace;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.Stage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonInt64;

/** A pipeline that notes what each of its stages does, for {@code explain}. Runs once, in one thread. */
public final class CountedPipeline {
    private final List<Counted> stages = new ArrayList<>();
    private final LongSupplier nanos;

    /** @param nanos a clock */
    public CountedPipeline(Pipeline pipeline, LongSupplier nanos) {
        this.nanos = nanos;
        Step.of(pipeline.stages()).forEach(step -> stages.add(new Counted(step)));
    }

    /** Runs to the end, and closes the input. */
    public void run(DocumentStream input, RunContext context) {
        DocumentStream stream = input;
        for (Counted stage : stages) {
            stream = stage.open(stream, context);
        }
        try (DocumentStream last = stream) {
            while (last.next() != null) {
                context.interruption().check();
            }
        }
    }

    /** The stages, each with {@code nReturned}, the time that it and those before it took, and whether it went to disk. */
    public BsonArray toBson() {
        BsonArray shown = new BsonArray();
        for (Counted stage : stages) {
            for (var part : Stage.toBson(List.of(stage.step.stage()))) {
                shown.add(part.asDocument()
                        .append("nReturned", new BsonInt64(stage.returned))
                        .append("executionTimeMillisEstimate", new BsonInt64(stage.tookNanos / 1_000_000)));
                stage.step
                        .unwinding()
                        .ifPresent(unwind -> part.asDocument()
                                .getDocument(part.asDocument().getFirstKey())
                                .append("unwinding", unwind.toBson().get("$unwind")));
                if (stage.step.stage().maySpill()) {
                    part.asDocument().append("usedDisk", BsonBoolean.valueOf(stage.spilled));
                }
            }
        }
        return shown;
    }

    private final class Counted {
        private final Step step;
        private long returned;
        private long tookNanos;
        private boolean spilled;

        Counted(Step step) {
            this.step = step;
        }

        DocumentStream open(DocumentStream input, RunContext context) {
            DocumentStream own = step.open(input, context.with(watched(context.spill())));
            return new DocumentStream() {
                @Override
                public RawDocument next() {
                    long began = nanos.getAsLong();
                    RawDocument document = own.next();
                    tookNanos += nanos.getAsLong() - began;
                    returned += document == null ? 0 : 1;
                    return document;
                }

                @Override
                public void close() {
                    own.close();
                }
            };
        }

        private SpillSpace watched(SpillSpace space) {
            return new SpillSpace() {
                @Override
                public boolean isThere() {
                    return space.isThere();
                }

                @Override
                public Writer begin() {
                    spilled = true;
                    return space.begin();
                }

                @Override
                public Rows rows() {
                    spilled = true;
                    return space.rows();
                }
            };
        }
    }
}
