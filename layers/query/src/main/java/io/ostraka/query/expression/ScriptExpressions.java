package io.ostraka.query.expression;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.script.Script;
import io.ostraka.core.script.Scripts;
import io.ostraka.query.value.Values;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Parses the operators that run JavaScript for one document. */
@NullMarked
public final class ScriptExpressions {
    /** The map step of {@code mapReduce}: <code>{body, ostrakaScope}</code>. */
    public static final String EMIT = "$ostrakaEmit";

    /** The field with which {@code mapReduce} passes its {@code scope} to an operator. */
    private static final String SCOPE = "ostrakaScope";

    private ScriptExpressions() {}

    public static Expression where(BsonValue argument) {
        if (argument.isJavaScriptWithScope()) {
            throw location(4649201, "$where no longer supports deprecated BSON type CodeWScope");
        }
        String source = Script.sourceOf(argument).orElseThrow(() -> BAD_VALUE.because("$where got bad type"));
        if (source.isEmpty()) {
            throw BAD_VALUE.because("code for $where cannot be empty");
        }
        Scripts.checkEnabled("$where");
        return new Expression.Where(new Script(source));
    }

    static Expression function(ExpressionParser parser, BsonValue argument) {
        if (!(argument instanceof BsonDocument fields)) {
            throw location(31260, "$function requires an object as an argument, found: %s", Values.typeName(argument));
        }
        if (!fields.containsKey("body")) {
            throw location(31261, "The body function must be specified.");
        }
        if (!(parser.read(fields.get("body")) instanceof Expression.Literal(var body))) {
            throw location(31432, "The body function must be a constant expression");
        }
        String source = Script.sourceOf(body)
                .orElseThrow(() -> location(31262, "The body function must evaluate to type string or code"));
        if (!fields.containsKey("args")) {
            throw location(31263, "The args field must be specified.");
        }
        if (!fields.containsKey("lang")) {
            throw location(31418, "The lang field must be specified.");
        }
        if (!fields.isString("lang") || !fields.getString("lang").getValue().equals("js")) {
            throw location(31419, "Currently the only supported language specifier is 'js'.");
        }
        Scripts.checkEnabled("$function");
        return new Expression.ScriptCall(new Script(source, scope(fields)), parser.read(fields.get("args")));
    }

    /** Parses the script of one of {@code mapReduce}'s internal operators. */
    public static Script mapReduceScript(BsonValue argument) {
        BsonDocument fields = argument.isDocument() ? argument.asDocument() : new BsonDocument();
        String source = Script.sourceOf(fields.get("body", BsonNull.VALUE))
                .orElseThrow(() -> BAD_VALUE.because("A step of mapReduce needs a 'body' of string or code type"));
        Scripts.checkEnabled("mapReduce");
        return new Script(source, scope(fields));
    }

    /** The scope is a {@code $literal}, so that no analysis takes its strings for field paths. */
    private static RawDocument scope(BsonDocument fields) {
        return fields.get(SCOPE) instanceof BsonDocument literal
                        && literal.get("$literal") instanceof BsonDocument scope
                ? RawDocument.of(scope)
                : RawDocument.EMPTY;
    }
}
