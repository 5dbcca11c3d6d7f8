package io.ostraka.node.command.support;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.command.request.read.FindRequest;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.filter.Filters;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.plan.KeyLimits;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.sort.SortPattern;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonValue;

/** Converts request arguments to queries for the planner. */
public final class FindQueryParser {
    private FindQueryParser() {}

    /** A find as the planner takes it. */
    public static FindQuery of(FindRequest request, RunContext context) {
        if (request.tailable()) {
            checkTailable(request);
        }
        Variables variables = Variables.of(request.let(), context);
        FindQuery query = of(request.filter(), request.sort(), request.hint(), variables);
        if (request.returnKey()) {
            query = query.telling(Set.of(Metadata.INDEX_KEY));
        } else if (!request.projection().isEmpty()) {
            query = query.projected(Projection.parseFind(request.projection(), variables));
        }
        if (request.min().isPresent() || request.max().isPresent()) {
            query = query.within(new KeyLimits(request.min(), request.max()));
        }
        return query.skipping(request.skip()).limited(request.limit()).collated(context.collation());
    }

    private static void checkTailable(FindRequest request) {
        boolean forwards = SortPattern.naturalDirection(request.sort()) > 0;
        if (!request.sort().isEmpty() && !forwards) {
            throw BAD_VALUE.because("cannot use tailable option with a sort other than {$natural: 1}");
        }
        boolean otherHint = request.hint()
                .filter(hint -> SortPattern.naturalDirection(hint(hint)) <= 0)
                .isPresent();
        if (otherHint || request.min().isPresent() || request.max().isPresent()) {
            throw BAD_VALUE.because(
                    "a tailable cursor reads in natural order: it cannot be used with a hint other than {$natural: 1},"
                            + " nor with min and max");
        }
    }

    /** A filter, a sort and a hint, without variables. */
    public static FindQuery of(RawDocument filter, RawDocument sort, Optional<BsonValue> hint) {
        return of(filter, sort, hint, Variables.NONE);
    }

    public static FindQuery of(RawDocument filter, RawDocument sort, Optional<BsonValue> hint, Variables variables) {
        Filter parsed = FilterParser.parseQuery(filter, variables);
        Filters.compileScripts(parsed);
        boolean natural = "$natural".equals(sort.firstName());
        boolean backwards = natural && SortPattern.naturalDirection(sort) < 0;
        Optional<RawDocument> wanted = natural && hint.isEmpty() ? Optional.of(sort) : hint.map(FindQueryParser::hint);
        return new FindQuery(parsed, SortPattern.parse(sort), Optional.empty(), 0, 0, wanted, backwards, false);
    }

    private static RawDocument hint(BsonValue hint) {
        return hint.isString() ? new RawBuilder().put("", hint).build() : RawDocument.of(hint.asDocument());
    }

    public static List<RawDocument> documents(Optional<RawDocument> array) {
        List<RawDocument> documents = new java.util.ArrayList<>();
        if (array.isPresent()) {
            var cursor = array.get().cursor();
            while (cursor.next()) {
                documents.add(cursor.isDocument() ? cursor.document() : RawDocument.EMPTY);
            }
        }
        return documents;
    }
}
