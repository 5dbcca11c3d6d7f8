package io.ostraka.query.expression;

import static io.ostraka.core.error.ErrorCode.DATE_PART_TAKES_ONE;
import static io.ostraka.core.error.ErrorCode.EXPRESSION_HAS_SEVERAL_FIELDS;
import static io.ostraka.core.error.ErrorCode.FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.FIELD_PATH_DOLLAR;
import static io.ostraka.core.error.ErrorCode.FIELD_PATH_EMPTY;
import static io.ostraka.core.error.ErrorCode.FIELD_PATH_EMPTY_COMPONENT;
import static io.ostraka.core.error.ErrorCode.FIELD_PATH_ENDS_WITH_DOT;
import static io.ostraka.core.error.ErrorCode.INVALID_PIPELINE_OPERATOR;
import static io.ostraka.core.error.ErrorCode.UNDEFINED_VARIABLE;
import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.path.FieldPath;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.value.ValueSize;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;

/** Reads expressions. Refuses unknown operators (168), wrong argument counts (16020) and undefined variables (17276). */
public final class ExpressionParser {
    private static final Set<String> SYSTEM_VARIABLES =
            Set.of("ROOT", "CURRENT", "NOW", "CLUSTER_TIME", "REMOVE", "USER_ROLES");

    /** The variables of each enclosing operator. The sets are shared, because one can hold most of a request. */
    private final List<Set<String>> variables;

    private final Map<String, BsonValue> constants;

    private ExpressionParser(List<Set<String>> variables, Map<String, BsonValue> constants) {
        this.variables = variables;
        this.constants = constants;
    }

    /** Reads an expression without variables of its own around it. */
    public static Expression parse(BsonValue value) {
        return parse(value, Variables.NONE);
    }

    /** Reads an expression that may use these variables, beside those every expression has. */
    public static Expression parse(BsonValue value, Variables variables) {
        return new ExpressionParser(List.of(), variables.values()).read(value);
    }

    /** Reads an expression in which an enclosing operator binds further variables. */
    public static Expression parse(BsonValue value, Variables variables, Set<String> bound) {
        return new ExpressionParser(List.of(bound), variables.values()).read(value);
    }

    /** Every operator there is, sorted. */
    public static List<String> names() {
        Set<String> names = new TreeSet<>(SpecialForms.TABLE.keySet());
        names.addAll(FunctionTable.ALL.keySet());
        return Values.sorted(names);
    }

    /** Whether there is such an operator. */
    public static boolean knows(String name) {
        return SpecialForms.TABLE.containsKey(name)
                || FunctionTable.ALL.containsKey(name)
                || name.equals(ScriptExpressions.EMIT);
    }

    ExpressionParser with(Set<String> more) {
        List<Set<String>> all = new ArrayList<>(variables);
        all.add(more);
        return new ExpressionParser(all, constants);
    }

    private boolean isBound(String name) {
        for (Set<String> names : variables) {
            if (names.contains(name)) {
                return true;
            }
        }
        return false;
    }

    Expression read(BsonValue value) {
        return switch (value.getBsonType()) {
            case STRING -> text(value);
            case DOCUMENT -> document(value.asDocument());
            case ARRAY ->
                fold(new Expression.ArrayOf(
                        value.asArray().stream().map(this::read).toList()));
            default -> new Expression.Literal(value);
        };
    }

    private Expression text(BsonValue value) {
        String text = value.asString().getValue();
        if (text.startsWith("$$")) {
            return variable(text.substring(2));
        }
        if (text.equals("$")) {
            throw location(16872, "'$' by itself is not a valid FieldPath");
        }
        return text.startsWith("$") ? current(path(text.substring(1), false)) : new Expression.Literal(value);
    }

    /** A path below {@code $$CURRENT}, which is the document unless an enclosing operator binds it. */
    private Expression current(FieldPath path) {
        return isBound("CURRENT") ? new Expression.Variable("CURRENT", Optional.of(path)) : new Expression.Field(path);
    }

    private Expression variable(String text) {
        int dot = text.indexOf('.');
        String name = dot < 0 ? text : text.substring(0, dot);
        checkName(name, true);
        boolean bound = isBound(name);
        BsonValue constant = bound ? null : constants.get(Variables.boundName(name));
        if (name.equals("SEARCH_META")) {
            if (constant == null) {
                throw location(6347902, "Can't access $$SEARCH_META without a $search stage earlier in the pipeline");
            }
            if (constant.equals(Variables.UNKNOWN)) {
                return new Expression.Meta(Metadata.SEARCH_SCORE); // Stands in for it, and is not folded.
            }
        }
        if (constant != null) {
            return new Expression.Literal(
                    dot < 0
                            ? constant
                            : ExpressionCompiler.field(constant, path(text.substring(dot + 1), true), 0, null));
        }
        if (!bound && !SYSTEM_VARIABLES.contains(name)) {
            throw UNDEFINED_VARIABLE.because("Use of undefined variable: %s", name);
        }
        if (dot < 0) {
            return new Expression.Variable(name, Optional.empty());
        }
        FieldPath path = path(text.substring(dot + 1), true);
        return name.equals("CURRENT") ? current(path) : new Expression.Variable(name, Optional.of(path));
    }

    /** Checks a variable's name; a user may only define those that begin with a small letter. */
    static void checkName(String name, boolean use) {
        if (name.isEmpty()) {
            throw FAILED_TO_PARSE.because("empty variable names are not allowed");
        }
        char first = name.charAt(0);
        boolean small = first >= 'a' && first <= 'z' || first >= 0x80;
        if (!small && !(use && first >= 'A' && first <= 'Z') && !name.equals("CURRENT")) {
            throw FAILED_TO_PARSE.because("'%s' starts with an invalid character for a user variable name", name);
        }
        for (int i = 1; i < name.length(); i++) {
            char c = name.charAt(i);
            if (!(Character.isLetterOrDigit(c) || c == '_' || c >= 0x80)) {
                throw FAILED_TO_PARSE.because("'%s' contains an invalid character for a variable name: '%s'", name, c);
            }
        }
    }

    /** A field path as expressions allow it: no empty part, none that begins with a dollar but those of a DBRef further in. */
    public static FieldPath path(String text) {
        return path(withoutNullByte(text), false);
    }

    /** Parses a path that a projection keeps or drops. The document may itself be a DBRef. */
    public static FieldPath projectedPath(String text) {
        return path(withoutNullByte(text), true);
    }

    private static String withoutNullByte(String text) {
        if (text.indexOf('\0') >= 0) {
            throw location(16411, "FieldPath field names may not contain a null byte.");
        }
        return text;
    }

    /** @param inside whether the path begins within a variable's value, which may be a DBRef */
    private static FieldPath path(String text, boolean inside) {
        if (text.isEmpty()) {
            throw FIELD_PATH_EMPTY.because("FieldPath cannot be constructed with empty string");
        }
        if (text.endsWith(".")) {
            throw FIELD_PATH_ENDS_WITH_DOT.because("FieldPath must not end with a '.'.");
        }
        FieldPath path = FieldPath.of(text);
        for (int i = 0; i < path.length(); i++) {
            if (path.part(i).isEmpty()) {
                throw FIELD_PATH_EMPTY_COMPONENT.because("FieldPath field names may not be empty strings.");
            }
            boolean reference = (inside || i > 0) && FieldPath.isReferencePart(path.part(i));
            if (path.part(i).startsWith("$") && !reference) {
                throw FIELD_PATH_DOLLAR.because(
                        "FieldPath field names may not start with '$'. Consider using $getField or $setField.");
            }
        }
        return path;
    }

    private Expression document(BsonDocument document) {
        if (!document.isEmpty() && document.getFirstKey().startsWith("$")) {
            if (document.size() > 1) {
                throw EXPRESSION_HAS_SEVERAL_FIELDS.because(
                        "an object representing an expression must have exactly one field: %s", Values.show(document));
            }
            String name = document.getFirstKey();
            return operator(name, document.get(name));
        }
        List<Expression.Entry> fields = new ArrayList<>();
        for (Map.Entry<String, BsonValue> field : document.entrySet()) {
            if (field.getKey().startsWith("$")) {
                throw FIELD_PATH_DOLLAR.because("FieldPath field names may not start with '$': %s", field.getKey());
            }
            if (field.getKey().contains(".")) {
                throw io.ostraka.core.error.ErrorCode.FIELD_PATH_DOT.because(
                        "FieldPath field names may not contain '.'. Consider using $getField or $setField.");
            }
            fields.add(new Expression.Entry(field.getKey(), read(field.getValue())));
        }
        Expression folded = fold(new Expression.ObjectOf(fields));
        // ParsedSize relies on a constant document being shared with the request instead of copied.
        return folded instanceof Expression.Literal(var copy) && copy.equals(document)
                ? new Expression.Literal(document)
                : folded;
    }

    /** Whether a document is one operator: a single field that begins with a dollar. */
    public static boolean isOperator(BsonDocument document) {
        return !document.isEmpty() && document.getFirstKey().startsWith("$");
    }

    private Expression operator(String name, BsonValue argument) {
        SpecialForms.Form form = SpecialForms.TABLE.get(name);
        if (form != null) {
            return form.read(this, argument);
        }
        if (name.equals(ScriptExpressions.EMIT)) {
            return new Expression.Emit(ScriptExpressions.mapReduceScript(argument));
        }
        Function function = FunctionTable.ALL.get(name);
        if (function == null) {
            throw INVALID_PIPELINE_OPERATOR.because("Unrecognized expression '%s'", name);
        }
        return fold(new Expression.Call(
                function, function.names().isEmpty() ? inOrder(function, argument) : byName(function, argument)));
    }

    private List<Expression> inOrder(Function function, BsonValue argument) {
        List<Expression> arguments = argument.isArray() && !function.name().equals("$toHashedIndexKey")
                ? argument.asArray().stream().map(this::read).toList()
                : List.of(read(argument));
        int given = arguments.size();
        if (given >= function.arityMin() && given <= function.arityMax()) {
            return arguments;
        }
        if (function.arityMin() == function.arityMax()) {
            throw location(
                    function.name().startsWith("$to") && Conversions.ALL.contains(function) ? 50723 : 16020,
                    "Expression %s takes exactly %d arguments. %d were passed in.",
                    function.name(),
                    function.arityMin(),
                    given);
        }
        throw location(
                28667,
                "Expression %s takes at least %d arguments, and at most %d, but %d were passed in.",
                function.name(),
                function.arityMin(),
                function.arityMax(),
                given);
    }

    private List<Expression> byName(Function function, BsonValue argument) {
        if (!argument.isDocument()) {
            if (function.names().equals(DateFunctions.PART_ARGUMENTS)) {
                return shortForm(function, argument);
            }
            throw ArgumentErrors.notObject(function.name(), argument);
        }
        BsonDocument document = argument.asDocument();
        if (isOperator(document) && function.names().equals(DateFunctions.PART_ARGUMENTS)) {
            return shortForm(function, argument);
        }
        for (String name : document.keySet()) {
            if (!function.names().contains(name)) {
                throw ArgumentErrors.unknown(function, name);
            }
        }
        List<Expression> arguments = new ArrayList<>();
        for (int i = 0; i < function.names().size(); i++) {
            BsonValue value = document.get(function.names().get(i));
            if (value == null && i < function.required()) {
                throw ArgumentErrors.missing(function, function.names().get(i));
            }
            arguments.add(
                    value == null
                            ? new Expression.Literal(Function.OMITTED)
                            : namedArgument(function.names().get(i), value));
        }
        return arguments;
    }

    /** A given argument without a value is null to the function, unless it is a fallback that is returned as it is. */
    private Expression namedArgument(String name, BsonValue value) {
        if (name.equals("sortBy")
                && value.isDocument()
                && value.asDocument().keySet().stream()
                        .anyMatch(key -> key.contains(".") || FieldPath.isReferencePart(key))) {
            return new Expression.Literal(value);
        }
        Expression argument = read(value);
        boolean present = argument instanceof Expression.Literal(var constant) && !Values.isMissing(constant);
        return present || name.equals("onError") || name.equals("onNull")
                ? argument
                : new Expression.FirstPresent(List.of(argument, new Expression.Literal(BsonNull.VALUE)));
    }

    /** The parts of dates also take the date alone, or alone in an array. */
    private List<Expression> shortForm(Function function, BsonValue argument) {
        BsonValue date = argument;
        if (argument.isArray()) {
            if (argument.asArray().size() != 1) {
                throw DATE_PART_TAKES_ONE.because(
                        "%s accepts exactly one argument if given an array, but was given %d",
                        function.name(), argument.asArray().size());
            }
            date = argument.asArray().get(0);
        }
        List<Expression> arguments = new ArrayList<>();
        arguments.add(read(date));
        while (arguments.size() < function.names().size()) {
            arguments.add(new Expression.Literal(Values.MISSING));
        }
        return arguments;
    }

    /** What is made of constants only becomes one, except calls: their errors belong to the run, not to the reading. */
    private static Expression fold(Expression expression) {
        if (expression instanceof Expression.ArrayOf(var items)) {
            BsonArray values = new BsonArray(items.size());
            for (Expression item : items) {
                if (!(item instanceof Expression.Literal(var value))) {
                    return expression;
                }
                values.add(Values.isMissing(value) ? BsonNull.VALUE : value);
            }
            new ValueSize("A constant").add(values);
            return new Expression.Literal(values);
        }
        if (expression instanceof Expression.ObjectOf(var fields)) {
            BsonDocument values = new BsonDocument();
            for (Expression.Entry field : fields) {
                if (!(field.value() instanceof Expression.Literal(var value))) {
                    return expression;
                }
                if (!Values.isMissing(value)) {
                    values.put(field.name(), value);
                }
            }
            new ValueSize("A constant").add(values);
            return new Expression.Literal(values);
        }
        return expression;
    }

    /** The fields of a form's document, checked against what it knows. */
    BsonDocument fields(String name, BsonValue argument, Set<String> known, List<String> required) {
        if (!argument.isDocument()) {
            throw ArgumentErrors.notObject(name, argument);
        }
        BsonDocument document = argument.asDocument();
        for (String field : document.keySet()) {
            if (!known.contains(field)) {
                throw ArgumentErrors.unknown(name, field);
            }
        }
        for (String field : required) {
            if (!document.containsKey(field)) {
                throw ArgumentErrors.missing(name, field);
            }
        }
        return document;
    }
}
