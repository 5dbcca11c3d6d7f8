package io.ostraka.acceptance.routing;

import java.util.List;
import java.util.stream.Stream;
import org.bson.BsonDocument;

/** One request, and the collection that it meets. */
record Combination(
        Command command,
        Selector selector,
        UpdateForm update,
        Option option,
        Placement placement,
        Context context,
        Missing missing) {

    static final List<List<Enum<?>>> DIMENSIONS = Stream.<Enum<?>[]>of(
                    Command.values(),
                    Selector.values(),
                    UpdateForm.values(),
                    Option.values(),
                    Placement.values(),
                    Context.values(),
                    Missing.values())
            .map(values -> List.<Enum<?>>of(values))
            .toList();

    /** Returns the plainest combination of a command. */
    static Combination of(Command command, Missing missing) {
        return new Combination(
                command,
                Selector.ID,
                command.updates ? UpdateForm.INCREMENT : UpdateForm.NONE,
                Option.NONE,
                Placement.RANGED,
                Context.NONE,
                missing);
    }

    /** Returns one value of each of the {@link #DIMENSIONS}. */
    List<Enum<?>> values() {
        return List.of(command, selector, update, option, placement, context, missing);
    }

    Combination with(Enum<?> value) {
        return new Combination(
                value instanceof Command other ? other : command,
                value instanceof Selector other ? other : selector,
                value instanceof UpdateForm other ? other : update,
                value instanceof Option other ? other : option,
                value instanceof Placement other ? other : placement,
                value instanceof Context other ? other : context,
                value instanceof Missing other ? other : missing);
    }

    boolean isValid() {
        return command.updates == (update != UpdateForm.NONE)
                && (command.filters || selector == Selector.ID)
                && option.appliesTo(command)
                && context.allows(command, option)
                && !(command.multi && update.isReplacement())
                && (!usesVariable() || acceptsVariables())
                && (!missing.isNamespace() || placement == Placement.RANGED)
                && !(missing == Missing.KEY_FIELD && placement.isId())
                // The result of another update could depend on the document that the server chooses.
                && (!choosesAnyMatch() || update == UpdateForm.NONE || update == UpdateForm.INCREMENT);
    }

    /** Whether the server may write any one of several matching documents. */
    boolean choosesAnyMatch() {
        return command.writesOne() && selector.matchesSeveral() && option != Option.SORT;
    }

    boolean hasOrderedResult() {
        return command == Command.MATCH
                || option == Option.SORT
                || option == Option.SKIP_AND_LIMIT
                || option == Option.PROJECTION;
    }

    private boolean usesVariable() {
        return selector == Selector.KEY_VARIABLE || update == UpdateForm.PIPELINE_SETTING_KEY;
    }

    private boolean acceptsVariables() {
        return switch (command.kind) {
            case COUNT, DISTINCT, MAP_REDUCE, INSERT -> false;
            case FIND, AGGREGATE, OUTPUT, UPDATE, DELETE, FIND_AND_MODIFY, BULK -> true;
        };
    }

    /** Returns the command, without the fields of its session. */
    BsonDocument request(String database, String collection) {
        BsonDocument request = BsonDocument.parse(
                expand(command.template).replace("@db", database).replace("@coll", collection));
        BsonDocument statement = Stream.of("updates", "deletes", "ops")
                .filter(request::containsKey)
                .map(name -> request.getArray(name).getFirst().asDocument())
                .findFirst()
                .orElse(request);
        statement.putAll(option.statementFields(command));
        request.putAll(option.commandFields(command));
        if (update == UpdateForm.ARRAY_FILTERS) {
            statement.putAll(BsonDocument.parse("{arrayFilters: [{big: {$gt: 1}}]}"));
        }
        if (usesVariable()) {
            request.putAll(BsonDocument.parse(expand("{let: {wanted: @value}}")));
        }
        return request;
    }

    /**
     * Fills in a template. {@code @id}, {@code @name}, {@code @group}, {@code @value} and {@code @upper} are values of
     * the addressed document, {@code @key} its shard key fields, and {@code @new} all of it. {@code @low} and {@code
     * @high} are unused shard keys of the first and the third shard.
     */
    String expand(String template) {
        int number = missing.addressed;
        return template.replace("@filter", selector.template)
                .replace("@update", update.template)
                .replace("@field", placement.field)
                .replace("@value", placement.value(number))
                .replace("@upper", placement.value(number).replace('k', 'K'))
                .replace("@lowValue", placement.value(Placement.LOW))
                .replace("@highValue", placement.value(Placement.HIGH))
                .replace("@low", placement.keyFields(Placement.LOW))
                .replace("@high", placement.keyFields(Placement.HIGH))
                .replace("@key", placement.keyFields(number))
                .replace("@new", placement.document(number))
                .replace("@id", "" + Placement.id(number))
                .replace("@group", "" + Placement.group(number))
                .replace("@name", Placement.name(number));
    }

    @Override
    public String toString() {
        return values() + " " + request("db", "c").toJson();
    }
}
