package io.ostraka.core.memory;

import io.ostraka.core.bson.Decoding;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.List;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;

/** Estimates the heap that BSON takes once it is decoded, parsed and planned, without decoding it. */
@NullMarked
public final class ParsedSize {
    /** A binary mask of {@code $bitsAllSet} or a similar operator up to this size is parsed into the positions of its set bits. */
    public static final int MAX_EXPANDED_MASK_BYTES = 1_024;

    /** The length and subtype, and the second length of subtype 2. */
    private static final int BINARY_HEADER_BYTES = 9;

    private static final long VALUE_BYTES = 48;
    private static final long FIELD_BYTES = 96;
    private static final long CONTAINER_BYTES = 128;
    private static final long PATH_PART_BYTES = 512;
    private static final long PATTERN_BYTES = 512;
    private static final long BRANCH_BYTES = 4_096;

    /** The expansion of text that is split into words, and of the scope of a code value. */
    private static final long SPLIT_FACTOR = 48;

    /** A query exists as decoded values, as a syntax tree and as a plan. */
    private static final int QUERY_COPIES = 3;

    private static final List<String> DATA_OPERATORS =
            List.of("$literal", "$const", "$documents", "$in", "$nin", "$eq", "$ne");

    private static final List<String> EXPRESSION_OPERATORS =
            List.of("$set", "$addFields", "$project", "$replaceWith", "$replaceRoot", "$group", "$expr");

    /** The additional copies of a nested pipeline, for each enclosing stage. */
    private static final int NESTED_COPIES = 2;

    private ParsedSize() {}

    /** Estimates a command, filter, stage or definition. */
    public static long of(RawDocument query) {
        return container(query, false, QUERY_COPIES, false);
    }

    public static long of(List<RawDocument> queries) {
        return queries.stream().mapToLong(ParsedSize::of).sum();
    }

    /** Estimates one field of a command. */
    public static long of(RawCursor field) {
        return element(field, false, QUERY_COPIES, false);
    }

    /** Estimates an update operator's field, whose value is decoded once and not interpreted. */
    public static long ofAssignment(RawCursor field) {
        return name(field, QUERY_COPIES) + element(field, true, 1, false);
    }

    /** Estimates the values of variables, which are decoded once. A query is charged for each use separately. */
    public static long ofConstant(RawCursor field) {
        return element(field, false, 1, false);
    }

    /** Returns the part of an estimate that outlives planning. */
    public static long retained(long parsedBytes) {
        return parsedBytes / 2;
    }

    private static long container(RawDocument container, boolean array, int copies, boolean inOperand) {
        long total = copies * CONTAINER_BYTES;
        for (RawCursor element = container.cursor(); element.next(); ) {
            total += element(element, array, copies, inOperand);
        }
        return total;
    }

    private static long element(RawCursor element, boolean inArray, int copies, boolean inOperand) {
        long own = copies * VALUE_BYTES + (inArray ? 0 : name(element, copies));
        long size = element.valueSize();
        boolean query = copies >= QUERY_COPIES;
        boolean takesData = query && isOneOf(element, DATA_OPERATORS);
        if (element.isDocument() && (takesData || (inOperand && inArray)) && isData(element)) {
            return constant(element, copies);
        }
        boolean operand = takesData
                || (query && isOneOf(element, EXPRESSION_OPERATORS))
                || (inOperand && !element.nameEquals("$elemMatch"));
        return own
                + switch (element.type()) {
                    // Each enclosing stage keeps its own copy of a nested pipeline.
                    case DOCUMENT ->
                        container(
                                        element.document(),
                                        false,
                                        query && nestsPipeline(element) ? copies + NESTED_COPIES : copies,
                                        operand)
                                + (query && element.nameEquals("$bucket") ? buckets(element.document()) : 0);
                    case ARRAY ->
                        container(element.document(), true, copies, operand)
                                + (element.nameEquals("$unset")
                                        ? pathParts(element.array(), element.valueOffset(), element.valueSize())
                                        : 0);
                    case STRING -> copies * size + (query ? interpreted(element) : 0);
                    case BINARY -> copies * (size + (query ? VALUE_BYTES * maskPositions(element) : 0));
                    case REGULAR_EXPRESSION -> copies * (size + PATTERN_BYTES);
                    case JAVASCRIPT_WITH_SCOPE -> copies * size * SPLIT_FACTOR;
                    default -> copies * size;
                };
    }

    private static long maskPositions(RawCursor binary) {
        long positions = 0;
        if (binary.valueSize() <= MAX_EXPANDED_MASK_BYTES + BINARY_HEADER_BYTES
                && isOperator(binary)
                && binary.name().startsWith("$bits")) {
            for (int i = 0; i < binary.valueSize(); i++) {
                positions += Integer.bitCount(binary.array()[binary.valueOffset() + i] & 0xFF);
            }
        }
        return positions;
    }

    private static boolean isOneOf(RawCursor operator, List<String> names) {
        return (operator.isArray() || operator.isDocument()) && isOperator(operator) && names.contains(operator.name());
    }

    private static boolean isOperator(RawCursor field) {
        return field.array()[field.nameOffset()] == '$';
    }

    /**
     * Estimates a constant document. The syntax tree shares it with the decoded request, so it exists once for each level
     * of pipelines. A plan may copy it once; a nested plan is charged when it runs.
     */
    private static long constant(RawCursor document, int copies) {
        int levels = 1 + (copies - QUERY_COPIES) / NESTED_COPIES;
        return Math.max(2, levels) * (VALUE_BYTES + Decoding.heapBytes(document));
    }

    /** Whether a value has no operator, path or variable at any depth. */
    private static boolean isData(RawCursor value) {
        if (!value.isDocument() && !value.isArray()) {
            return value.type() != BsonType.STRING || value.array()[value.valueOffset() + Integer.BYTES] != '$';
        }
        for (RawCursor field = value.document().cursor(); field.next(); ) {
            if (isOperator(field)
                    || pathParts(field.array(), field.nameOffset(), field.nameLength()) > 0
                    || !isData(field)) {
                return false;
            }
        }
        return true;
    }

    /** Each boundary of a {@code $bucket} becomes a branch with two copies of {@code groupBy}. */
    private static long buckets(RawDocument stage) {
        RawCursor boundaries = stage.find("boundaries");
        RawCursor groupBy = stage.find("groupBy");
        if (boundaries == null || groupBy == null || !boundaries.isArray()) {
            return 0;
        }
        long branches = 0;
        for (RawCursor boundary = boundaries.document().cursor(); boundary.next(); ) {
            branches++;
        }
        return branches * (BRANCH_BYTES + 2 * SPLIT_FACTOR * groupBy.valueSize());
    }

    private static boolean nestsPipeline(RawCursor stage) {
        return stage.nameEquals("$lookup") || stage.nameEquals("$unionWith") || stage.nameEquals("$facet");
    }

    private static long name(RawCursor field, int copies) {
        return copies * (FIELD_BYTES + field.nameLength())
                + pathParts(field.array(), field.nameOffset(), field.nameLength());
    }

    private static long interpreted(RawCursor text) {
        if (text.nameEquals("$search")) {
            return SPLIT_FACTOR * QUERY_COPIES * text.valueSize();
        }
        if (text.nameEquals("$regex") || text.nameEquals("pattern")) {
            return QUERY_COPIES * PATTERN_BYTES;
        }
        int start = text.valueOffset() + Integer.BYTES;
        return text.array()[start] == '$' ? pathParts(text.array(), start, text.valueSize() - Integer.BYTES) : 0;
    }

    private static long pathParts(byte[] bytes, int start, int length) {
        long dots = 0;
        for (int i = start; i < start + length; i++) {
            dots += bytes[i] == '.' ? 1 : 0;
        }
        return dots * PATH_PART_BYTES;
    }
}
