package io.ostraka.query.projection;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.expression.Scope;
import io.ostraka.query.filter.ArrayPosition;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.projection.Projection.Branch;
import io.ostraka.query.projection.Projection.Mode;
import io.ostraka.query.projection.Projection.Node;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;

/** A projection made ready. Copies raw elements; decodes only what expressions name. Safe for many threads. */
public final class Projector {
    private static final int FEW_FIELDS = 16;

    /** The fields of a projection that only keeps a few top-level fields; otherwise null. */
    private final String[] keptNames;

    /** Has the bit of each kept name's length in bytes, modulo 64, which rejects most other fields at once. */
    private long keptLengths;

    private final Projection projection;
    private final RunContext context;
    private final Map<Node, DocumentTest> matchers = new IdentityHashMap<>();
    private final Map<Branch, String[]> names = new IdentityHashMap<>();
    private final Set<Branch> computing = Collections.newSetFromMap(new IdentityHashMap<>());
    private Positional positional;

    private record Positional(FieldPath path, ArrayPosition position) {}

    private Projector(Projection projection, Filter filter, RunContext context) {
        this.projection = projection;
        this.context = context;
        prepare(projection.root(), new StringBuilder(), filter);
        keptNames = projection.mode() == Mode.INCLUSION
                        && projection.isSimple()
                        && projection.root().fields().size() <= FEW_FIELDS
                ? projection.root().fields().entrySet().stream()
                        .filter(field -> field.getValue() instanceof Projection.Keep)
                        .map(Map.Entry::getKey)
                        .toArray(String[]::new)
                : null;
        for (int i = 0; keptNames != null && i < keptNames.length; i++) {
            keptLengths |= 1L << keptNames[i].getBytes(UTF_8).length;
        }
    }

    private RawDocument keep(RawDocument document) {
        RawCursor field = document.cursor();
        while (field.next()) {
            if (!isKept(field)) {
                return keepOnly(document);
            }
        }
        return document;
    }

    private RawDocument keepOnly(RawDocument document) {
        RawBuilder out = new RawBuilder(Math.min(document.size(), 128));
        for (RawCursor field = document.cursor(); field.next(); ) {
            if (isKept(field)) {
                out.element(field);
            }
        }
        return out.build();
    }

    private boolean isKept(RawCursor field) {
        if ((keptLengths >>> field.nameLength() & 1) != 0) {
            for (String name : keptNames) {
                if (field.nameEquals(name)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** @param filter the query whose matches a positional projection shows */
    public static Projector of(Projection projection, Filter filter, RunContext context) {
        return new Projector(projection, filter, context);
    }

    private void prepare(Branch branch, StringBuilder path, Filter filter) {
        names.put(branch, branch.fields().keySet().toArray(String[]::new));
        branch.fields().forEach((name, node) -> {
            int outer = path.length();
            switch (node) {
                case Branch below -> prepare(below, path.append(name).append('.'), filter);
                case Projection.FirstMatch(var elements) ->
                    matchers.put(node, FilterCompiler.compile(elements, context));
                case Projection.Positional _ -> {
                    FieldPath array = FieldPath.of(path + name);
                    positional = new Positional(array, ArrayPosition.of(filter, array, context));
                }
                case Projection.Keep _, Projection.Drop _, Projection.Computed _, Projection.Slice _ -> {}
            }
            if (node instanceof Projection.Computed || (node instanceof Branch below && computes(below))) {
                computing.add(branch);
            }
            path.setLength(outer);
        });
    }

    public RawDocument apply(RawDocument document) {
        if (keptNames != null) {
            return keep(document).withMetadata(document.metadata());
        }
        Run run = new Run(document, new RawBuilder(document.size()));
        try (run.memory) {
            run.fields(positional == null ? document : narrowed(document, 0, document), projection.root());
            return run.out.build().withMetadata(document.metadata());
        }
    }

    /** Reduces the first array on the positional path to the element that the query matched. */
    private RawDocument narrowed(RawDocument document, int part, RawDocument root) {
        RawBuilder out = new RawBuilder(document.size());
        for (RawCursor field = document.cursor(); field.next(); ) {
            boolean onPath = part < positional.path.length() && field.nameEquals(positional.path.part(part));
            if (onPath && field.isArray()) {
                out.openArray(field.name())
                        .value("0", matchedElement(field.document(), part, root))
                        .close();
            } else if (onPath && field.isDocument()) {
                out.put(field.name(), narrowed(field.document(), part + 1, root));
            } else {
                out.element(field);
            }
        }
        return out.build();
    }

    private RawCursor matchedElement(RawDocument array, int part, RawDocument root) {
        int at = positional.position.in(root);
        if (at < 0) {
            throw ErrorCode.POSITIONAL_WITHOUT_MATCH.because(
                    "Executor error during find command :: caused by :: positional operator '.$' couldn't find a"
                            + " matching element in the array");
        }
        RawCursor element = array.find(Integer.toString(at));
        if (element == null || (part + 1 < positional.path.length() && !element.isDocument() && !element.isArray())) {
            throw ErrorCode.location(51247, "positional operator '.$' element mismatch");
        }
        return element;
    }

    /** One document's projection. */
    private final class Run {

        private final Scope scope;
        private final RawBuilder out;
        private final OperatorMemory memory = new OperatorMemory("A projection", context);
        /** Whether the current value is below an array directly within another, where {@code $slice} does not reach. */
        private boolean inNestedArray;

        private Run(RawDocument root, RawBuilder out) {

            this.scope = new Scope(root, context);
            this.out = out;
        }

        private void compute(String name, Expression expression) {
            Evaluator.appendTo(out, name, expression, scope);
            memory.holdIfLarge(out.size());
        }

        private boolean keepsOthers() {
            return projection.mode() == Mode.EXCLUSION;
        }

        private void fields(RawDocument document, Branch branch) {
            Set<String> seen = new HashSet<>();
            String[] wanted = names.get(branch);
            RawCursor element = document.cursor();
            while (element.next()) {
                String name = nameIn(element, branch, wanted);
                if (name == null) {
                    if (keepsOthers()) {
                        out.element(element);
                    }
                    continue;
                }
                Node node = branch.fields().get(name);
                // Computed fields of an inclusion come after the kept ones, in the projection's order.
                if ((node instanceof Projection.Computed || node instanceof Projection.FirstMatch) && !keepsOthers()) {
                    continue;
                }
                seen.add(name);
                put(name, element, node);
            }
            branch.fields().forEach((name, node) -> {
                if (seen.contains(name)) {
                    return;
                }
                if (node instanceof Projection.FirstMatch) {
                    context.interruption().check();
                }
                if (node instanceof Projection.FirstMatch && document.find(name) instanceof RawCursor array) {
                    put(name, array, node);
                } else {
                    putMissing(name, node);
                }
            });
        }

        private String nameIn(RawCursor element, Branch branch, String[] wanted) {
            if (wanted.length <= FEW_FIELDS) {
                for (String name : wanted) {
                    if (element.nameEquals(name)) {
                        return name;
                    }
                }
                return null;
            }
            String name = element.name();
            return branch.fields().containsKey(name) ? name : null;
        }

        private void put(String name, RawCursor element, Node node) {
            switch (node) {
                case Projection.Keep _, Projection.Positional _ -> out.element(element);
                case Projection.Drop _ -> {}
                case Projection.Computed(var expression) -> compute(name, expression);
                case Projection.Slice slice -> slice(name, element, slice);
                case Projection.FirstMatch _ -> firstMatch(name, element, matchers.get(node));

                case Branch below -> branch(name, element, below);
            }
        }

        private void putMissing(String name, Node node) {
            switch (node) {
                case Projection.Computed(var expression) -> compute(name, expression);
                case Branch below -> {
                    if (computes(below)) {
                        out.openDocument(name);
                        fields(RawDocument.EMPTY, below);
                        out.close();
                    }
                }
                case Projection.Keep _,
                        Projection.Drop _,
                        Projection.Slice _,
                        Projection.FirstMatch _,
                        Projection.Positional _ -> {}
            }
        }

        private void branch(String name, RawCursor element, Branch below) {
            if (element.isDocument()) {
                out.openDocument(name);
                fields(element.document(), below);
                out.close();
            } else if (element.isArray()) {
                out.openArray(name);
                elements(element.document(), below);
                out.close();
            } else if (computes(below)) {
                out.openDocument(name);
                fields(RawDocument.EMPTY, below);
                out.close();
            } else if (keepsOthers()) {
                out.element(element);
            }
        }

        private void elements(RawDocument array, Branch below) {
            RawCursor element = array.cursor();
            int position = 0;
            while (element.next()) {
                if (below.fields().size() > FEW_FIELDS) {
                    context.interruption().check();
                }
                String name = Integer.toString(position);
                int before = out.size();
                if (element.isDocument() || element.isArray() || computes(below)) {
                    boolean outer = inNestedArray;
                    inNestedArray |= element.isArray();
                    branch(name, element, below);
                    inNestedArray = outer;
                } else if (keepsOthers()) {
                    out.value(name, element);
                }
                position += out.size() > before ? 1 : 0;
            }
        }

        private void slice(String name, RawCursor element, Projection.Slice slice) {
            if (!element.isArray() || inNestedArray) {
                out.element(element);
                return;
            }
            int count = element.document().count();
            int from = slice.skip() < 0 ? Math.max(0, count + slice.skip()) : Math.min(slice.skip(), count);
            long to = Math.min(count, (long) from + slice.limit());
            out.openArray(name);
            RawCursor each = element.document().cursor();
            for (int i = 0; each.next(); i++) {
                if (i >= from && i < to) {
                    out.value(Integer.toString(i - from), each);
                }
            }
            out.close();
        }

        private void firstMatch(String name, RawCursor element, DocumentTest test) {
            if (!element.isArray()) {
                return;
            }
            RawCursor each = element.document().cursor();
            while (each.next()) {
                context.interruption().check();
                RawDocument alone = new RawBuilder(each.elementSize() + 64)
                        .openArray(name)
                        .value("0", each)
                        .close()
                        .build();
                if (test.test(alone)) {
                    out.openArray(name).value("0", each).close();
                    return;
                }
            }
        }
    }

    private boolean computes(Branch branch) {
        return computing.contains(branch);
    }
}
