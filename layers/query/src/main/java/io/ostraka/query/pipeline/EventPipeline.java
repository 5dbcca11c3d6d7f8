package io.ostraka.query.pipeline;

import static io.ostraka.core.error.ErrorCode.BSON_OBJECT_TOO_LARGE;
import static io.ostraka.core.error.ErrorCode.CHANGE_STREAM_FATAL_ERROR;
import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;
import static io.ostraka.core.error.ErrorCode.UNRECOGNIZED_STAGE;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * The stages behind {@code $changeStream}: those that look at one event at a time, and {@code $changeStreamSplitLargeEvent}
 * at their end, which makes several of one that no client would take.
 */
public final class EventPipeline {
    /** An event larger than this is split, at field boundaries. */
    public static final int MAX_EVENT_BYTES = 16 << 20;

    /** What stands in a fragment beside its fields: the token, which part it is, and the frame. */
    private static final int FRAGMENT_BYTES = 4 << 10;

    /** A field of this size, such as the largest document, gets a fragment of its own. */
    private static final int MAX_FIELD_BYTES = MAX_EVENT_BYTES + (16 << 10);

    static final String SPLIT = "$changeStreamSplitLargeEvent";

    private static final Set<String> ALLOWED =
            Set.of("$addFields", "$match", "$project", "$redact", "$replaceRoot", "$replaceWith", "$set", "$unset");

    private final Pipeline stages;
    private final boolean splits;
    private final Optional<RequiredPreImages> preImages;
    private final RunContext context;
    private final BiFunction<RawDocument, Integer, RawDocument> fragmentId;

    private EventPipeline(
            Pipeline stages,
            boolean splits,
            Optional<RequiredPreImages> preImages,
            RunContext context,
            BiFunction<RawDocument, Integer, RawDocument> fragmentId) {
        this.stages = stages;
        this.splits = splits;
        this.preImages = preImages;
        this.context = context;
        this.fragmentId = fragmentId;
    }

    /**
     * Reads the stages.
     *
     * @param fragmentId the resume token of a fragment, from that of the event and the fragment's number, from 1
     * @throws io.ostraka.core.error.CommandException 20 for a stage that needs more than one event, or stands in the wrong place
     */
    public static EventPipeline parse(
            List<RawDocument> stages,
            boolean requiresPreImages,
            Variables variables,
            RunContext context,
            BiFunction<RawDocument, Integer, RawDocument> fragmentId) {
        boolean splits = !stages.isEmpty() && SPLIT.equals(stages.getLast().firstName());
        List<RawDocument> each = splits ? stages.subList(0, stages.size() - 1) : stages;
        for (RawDocument stage : each) {
            String name = String.valueOf(stage.firstName());
            if (name.equals(SPLIT)) {
                throw ILLEGAL_OPERATION.because("%s must be the last stage in the pipeline", SPLIT);
            }
            if (!Pipeline.names().contains(name)) {
                throw ErrorCode.UNRECOGNIZED_STAGE.because("Unrecognized pipeline stage name: '%s'", name);
            }
            if (!StageParser.TABLE.containsKey(name)) {
                throw UNRECOGNIZED_STAGE.because("Unrecognized pipeline stage name: '%s'", name);
            }
            if (!ALLOWED.contains(name)) {
                throw ILLEGAL_OPERATION.because("%s is not permitted in a $changeStream pipeline", name);
            }
        }
        return new EventPipeline(
                Pipeline.parse(each, variables),
                splits,
                requiresPreImages ? Optional.of(new RequiredPreImages(each, variables)) : Optional.empty(),
                context,
                fragmentId);
    }

    /** What the stages make of an event: nothing, itself changed, or its fragments. */
    public List<RawDocument> apply(RawDocument event) {
        preImages.ifPresent(required -> required.check(event, context));
        try (DocumentStream stream = stages.open(DocumentStream.of(List.of(event)), context)) {
            RawDocument left = stream.next();
            if (left == null) {
                return List.of();
            }
            if (left.find("_id") == null || !left.get("_id").equals(event.get("_id"))) {
                throw CHANGE_STREAM_FATAL_ERROR
                        .because(
                                "Encountered an event whose _id field, which contains the resume token, was modified by"
                                        + " the pipeline. Modifying the _id field of an event makes it impossible to resume the"
                                        + " stream from that point. Only transformations that retain the unmodified _id field are"
                                        + " allowed.")
                        .labelled("NonResumableChangeStreamError");
            }
            return splits && left.size() > MAX_EVENT_BYTES ? fragments(left) : List.of(left);
        }
    }

    private List<RawDocument> fragments(RawDocument event) {
        List<List<RawCursor>> parts = parts(event);
        RawDocument id = event.find("_id").document();
        List<RawDocument> fragments = new ArrayList<>();
        for (List<RawCursor> part : parts) {
            int number = fragments.size() + 1;
            RawBuilder fragment = new RawBuilder(FRAGMENT_BYTES
                            + part.stream().mapToInt(RawCursor::elementSize).sum())
                    .put("_id", fragmentId.apply(id, number))
                    .openDocument("splitEvent")
                    .put("fragment", number)
                    .put("of", parts.size())
                    .close();
            part.forEach(fragment::element);
            fragments.add(fragment.build());
        }
        return fragments;
    }

    /** The event's fields but its token, in order, as many together as a fragment holds. */
    private static List<List<RawCursor>> parts(RawDocument event) {
        List<List<RawCursor>> parts = new ArrayList<>();
        int room = 0;
        RawCursor field = event.cursor();
        while (field.next()) {
            if (field.nameEquals("_id")) {
                continue;
            }
            if (field.elementSize() > MAX_FIELD_BYTES) {
                throw BSON_OBJECT_TOO_LARGE
                        .because(
                                "Cannot split the change event: field '%s' has %d bytes, too many for one fragment. "
                                        + "Remove it with $unset or $project.",
                                field.name(), field.elementSize())
                        .labelled("NonResumableChangeStreamError");
            }
            if (parts.isEmpty() || field.elementSize() > room) {
                parts.add(new ArrayList<>());
                room = MAX_EVENT_BYTES - FRAGMENT_BYTES;
            }
            parts.getLast().add(field.copy());
            room -= field.elementSize();
        }
        return parts;
    }
}
