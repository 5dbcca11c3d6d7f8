package io.ostraka.query.group;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.QUERY_EXCEEDED_MEMORY_LIMIT_NO_DISK_USE_ALLOWED;
import static io.ostraka.core.error.ErrorCode.SWITCH_NO_BRANCH;
import static io.ostraka.core.error.ErrorCode.location;
import static java.util.Objects.requireNonNull;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.key.KeyString;
import io.ostraka.query.accumulator.Accumulator;
import io.ostraka.query.accumulator.DocumentPush;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.expression.Scope;
import io.ostraka.query.expression.TimeBins;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.sort.KeyedRuns;
import io.ostraka.query.stage.BlockingStage;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.ValueSize;
import io.ostraka.query.value.Values;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInvalidOperationException;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@code $group} or one of its halves. Beyond the memory limit it spills sorted runs and merges them at the end.
 */
@NullMarked
public final class GroupExecutor implements BlockingStage {
    private static final int GROUP_OVERHEAD_BYTES = 160;
    private static final int COUNT_STEP = 256;
    private static final Expression ROOT = new Expression.Variable("ROOT", Optional.empty());

    private static final class Member {
        final BsonValue id;
        final Accumulator[] fields;
        long accountedBytes;
        long accountedHeapBytes;

        Member(BsonValue id, Accumulator[] fields) {
            this.id = id;
            this.fields = fields;
        }

        long bytes() {
            long bytes = 0;
            for (Accumulator field : fields) {
                bytes += field.bytes();
            }
            return bytes;
        }

        long heapBytes() {
            long bytes = 0;
            for (Accumulator field : fields) {
                bytes += field.heapBytes();
            }
            return bytes;
        }
    }

    private final Stage.Group group;
    private final RunContext context;
    private final Map<KeyString, Member> groups = new LinkedHashMap<>();
    private final KeyedRuns runs;
    private final @Nullable TimeBins bins;
    private final OperatorMemory memory;
    /** The spilled bytes of large {@code $push} fields, so that one over the limit fails before it fills the disk. */
    private final Map<Map.Entry<KeyString, Integer>, ValueSize> spilledPushes = new HashMap<>();

    private long heapBytes;
    private long largestGroup;
    private long bytes;
    /** Recent groups by the hash of a scalar ID, which saves encoding the key. */
    private final @Nullable Member[] recent = new Member[256];

    public GroupExecutor(Stage.Group group, RunContext context) {
        this.group = group;
        this.context = context;
        this.runs = new KeyedRuns(context);
        this.bins = TimeBins.of(group.id()).orElse(null);
        this.memory = new OperatorMemory("$group", context);
    }

    public Iterator<RawDocument> run(DocumentStream input) {
        if (ignoresContent()) {
            count(input);
        } else {
            BlockingStage.forEach(
                    input, context, group.part() == Stage.Group.Part.COMBINE ? this::combine : this::accumulate);
        }
        return results();
    }

    /** Returns the groups. Nothing may be accumulated afterwards. */
    public Iterator<RawDocument> results() {
        if (!runs.isEmpty()) {
            spill();
            return combined();
        }
        Iterator<Member> members = groups.values().iterator();
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return members.hasNext();
            }

            @Override
            public RawDocument next() {
                return show(members.next());
            }
        };
    }

    /** Whether the stage only counts documents, as {@code countDocuments} does. */
    private boolean ignoresContent() {
        return group.part() != Stage.Group.Part.COMBINE
                && group.id() instanceof Expression.Literal
                && group.fields().stream()
                        .allMatch(field -> field.kind().name().equals("$sum")
                                && field.input().equals(new Expression.Literal(new BsonInt32(1))));
    }

    private void count(DocumentStream input) {
        for (long step = input.skip(COUNT_STEP); step > 0; step = input.skip(COUNT_STEP)) {
            context.interruption().check();
            for (Accumulator sum : memberOf(new Scope(RawDocument.EMPTY, context)).fields) {
                sum.add(new BsonInt32((int) step));
            }
        }
    }

    private Member memberOf(Scope scope) {
        BsonValue id = key(scope);
        return member(Values.isMissing(id) ? BsonNull.VALUE : id);
    }

    private void spill() {
        groups.forEach(this::countSpilledPushes);
        Iterator<Map.Entry<KeyString, Member>> sorted =
                groups.entrySet().stream().sorted(Map.Entry.comparingByKey()).iterator();
        runs.add(new Iterator<>() {
            @Override
            public boolean hasNext() {
                return sorted.hasNext();
            }

            @Override
            public KeyedRuns.Row next() {
                Map.Entry<KeyString, Member> entry = sorted.next();
                return new KeyedRuns.Row(
                        entry.getKey().bytes(), partial(entry.getValue()).toByteArray());
            }
        });
        release();
        runs.compact();
    }

    private void countSpilledPushes(KeyString key, Member member) {
        for (int i = 0; i < member.fields.length; i++) {
            Accumulator push = member.fields[i];
            if (isPush(group.fields().get(i)) && push.bytes() > OperatorMemory.STEP_BYTES) {
                spilledPushes
                        .computeIfAbsent(Map.entry(key, i), _ -> new ValueSize("$push"))
                        .grow(push.bytes(), 0);
            }
        }
    }

    private void release() {
        groups.clear();
        Arrays.fill(recent, null);
        bytes = 0;
        heapBytes = 0;
        largestGroup = 0;
        memory.close();
    }

    /** Merges the runs by key, combining each group's states in run order. */
    private Iterator<RawDocument> combined() {
        Iterator<KeyedRuns.Row> rows = runs.merged();
        return new Iterator<>() {
            private KeyedRuns.@Nullable Row next = rows.hasNext() ? rows.next() : null;

            @Override
            public boolean hasNext() {
                return next != null;
            }

            @Override
            public RawDocument next() {
                context.interruption().check();
                byte[] key = requireNonNull(next).key();
                Member member = begun(RawDocument.of(next.value()).get("_id"));
                while (next != null && Arrays.equals(next.key(), key)) {
                    RawDocument partial = RawDocument.of(next.value());
                    memory.hold(member.heapBytes() + ValueSize.decodedBytes(partial, false));
                    combine(member, partial);
                    next = rows.hasNext() ? rows.next() : null;
                }
                memory.hold(member.heapBytes() + OperatorMemory.ENCODING_COPIES * member.bytes());
                RawDocument result = show(member);
                memory.hold(result.size());
                return result;
            }
        };
    }

    @Override
    public void close() {
        release();
        runs.close();
    }

    private Member begun(BsonValue id) {
        List<Stage.Accumulated> fields = group.fields();
        Accumulator[] accumulators = new Accumulator[fields.size()];
        for (int i = 0; i < accumulators.length; i++) {
            Stage.Accumulated field = fields.get(i);
            accumulators[i] = isPush(field) && field.input().equals(ROOT)
                    ? new DocumentPush()
                    : AccumulatedFields.make(field, id, context);
        }
        return new Member(id, accumulators);
    }

    private static boolean isPush(Stage.Accumulated field) {
        return field.kind().name().equals("$push");
    }

    private Member member(BsonValue id) {
        // BsonDocument.equals ignores field order, but group keys do not.
        if (id instanceof BsonDocument || id instanceof BsonArray) {
            return found(id);
        }
        int slot = (id.hashCode() * 0x9E3779B9) >>> 24;
        Member member = recent[slot];
        if (member == null || !member.id.equals(id)) {
            member = found(id);
            recent[slot] = member;
        }
        return member;
    }

    private Member found(BsonValue id) {
        KeyString key = context.collation().key(id);
        Member member = groups.get(key);
        if (member == null) {
            member = begun(id);
            groups.put(key, member);
            bytes += 2L * key.bytes().length + GROUP_OVERHEAD_BYTES;
            heapBytes += new ValueSize("$group").add(id).heapBytes() + key.bytes().length + GROUP_OVERHEAD_BYTES;
        }
        return member;
    }

    /** Lets the caller add values to the accumulators of a document's group. */
    public void accumulate(RawDocument keyFields, Consumer<Accumulator[]> values) {
        Member member = memberOf(new Scope(keyFields, context));
        values.accept(member.fields);
        account(member);
    }

    public void accumulate(RawDocument document) {
        Scope scope = new Scope(document, context);
        Member member = memberOf(scope);

        for (int i = 0; i < member.fields.length; i++) {
            if (member.fields[i] instanceof DocumentPush push) {
                push.add(Metadata.without(document));
            } else {
                AccumulatedFields.add(group.fields().get(i), member.fields[i], document, scope);
            }
        }
        account(member);
    }

    private BsonValue key(Scope scope) {
        try {
            return bins == null ? Evaluator.evaluate(group.id(), scope) : bins.evaluate(scope);
        } catch (CommandException e) {
            // A value outside the boundaries of $bucket has a code of its own.
            throw e.code() == SWITCH_NO_BRANCH ? location(7158303, "%s", e.getMessage()) : e;
        }
    }

    private void combine(RawDocument partial) {
        BsonValue id = partial.get("_id");
        if (id == null) {
            throw notPartial();
        }
        Member member = member(id);

        if (partial.size() > OperatorMemory.STEP_BYTES) {
            memory.hold(heapBytes + ValueSize.decodedBytes(partial, false));
        }
        combine(member, partial);
        account(member);
    }

    private void combine(Member member, RawDocument partial) {
        for (int i = 0; i < member.fields.length; i++) {
            if (member.fields[i] instanceof DocumentPush push) {
                combine(push, partial.find(group.fields().get(i).name()));
                continue;
            }
            BsonValue gathered = partial.get(group.fields().get(i).name());
            if (gathered == null || !gathered.isDocument()) {
                throw notPartial();
            }
            try {
                member.fields[i].combine(gathered.asDocument());
            } catch (BsonInvalidOperationException | NumberFormatException | NullPointerException e) {
                throw notPartial(); // A client can run the merging half on arbitrary documents.
            }
        }
    }

    private static void combine(DocumentPush push, @Nullable RawCursor state) {
        RawCursor values =
                state != null && state.isDocument() ? state.document().find("v") : null;
        if (values == null || !values.isArray()) {
            throw notPartial();
        }
        for (RawCursor value = values.document().cursor(); value.next(); ) {
            if (!value.isDocument()) {
                throw notPartial();
            }
            push.add(value.document());
        }
    }

    private static RuntimeException notPartial() {
        return BAD_VALUE.because("A merging $group received documents that are not partial group results");
    }

    private void account(Member member) {
        long own = member.bytes();
        if (own != member.accountedBytes) {
            long heap = member.heapBytes();
            bytes += own - member.accountedBytes;
            heapBytes += heap - member.accountedHeapBytes;
            member.accountedBytes = own;
            member.accountedHeapBytes = heap;
        }
        largestGroup = Math.max(largestGroup, own);
        if (bytes > context.limits().groupBytesMax()
                || memory.mustSpill(heapBytes + OperatorMemory.ENCODING_COPIES * largestGroup)) {
            if (context.spill().isThere()) {
                spill();
                return;
            }
            throw QUERY_EXCEEDED_MEMORY_LIMIT_NO_DISK_USE_ALLOWED.because(
                    "Exceeded memory limit for $group of %d bytes, but did not opt in to spilling to disk. "
                            + "Pass allowDiskUse: true.",
                    context.limits().groupBytesMax());
        }
    }

    private RawDocument partial(Member member) {
        RawBuilder builder = new RawBuilder().put("_id", member.id);
        for (int i = 0; i < member.fields.length; i++) {
            if (member.fields[i] instanceof DocumentPush push) {
                push.putPartial(builder, group.fields().get(i).name());
            } else {
                builder.put(group.fields().get(i).name(), member.fields[i].partial());
            }
        }
        return builder.build();
    }

    private RawDocument show(Member member) {
        if (group.part() == Stage.Group.Part.PARTIAL) {
            return partial(member);
        }
        RawBuilder builder = new RawBuilder().put("_id", member.id);
        for (int i = 0; i < member.fields.length; i++) {
            if (member.fields[i] instanceof DocumentPush push) {
                push.putResult(builder, group.fields().get(i).name());
                continue;
            }
            BsonValue value = member.fields[i].result();
            if (!Values.isMissing(value)) {
                builder.put(group.fields().get(i).name(), value);
            }
        }
        return builder.build();
    }
}
