package io.ostraka.acceptance.routing;

/** A filter. Those before {@link #ALL} match the addressed document at most. */
enum Selector {
    ID("{_id: @id}"),
    ID_IN("{_id: {$in: [@id]}}"),
    ID_IN_AND("{$and: [{_id: {$eq: @id}}, {n: 0}]}"),
    KEY("{g: @group, '@field': @value}"),
    KEY_AND_ID("{_id: @id, g: @group, '@field': @value}"),
    KEY_IN_OTHER_CASE("{g: @group, '@field': @upper}"),
    KEY_IN("{'@field': {$in: [@value, @lowValue]}}"),
    KEY_EXPRESSION("{$expr: {$eq: ['$@field', @value]}}"),
    KEY_VARIABLE("{$expr: {$eq: ['$@field', '$$wanted']}}"),
    KEY_OR_ID("{$or: [{'@field': @value}, {_id: @id}]}"),
    OTHER_FIELD("{u: '@name'}"),
    ARRAY_ELEMENT("{u: '@name', tags: 2}"),
    REGEX("{u: /^@name/}"),
    CONTRADICTION("{'@field': {$gt: @highValue, $lt: @lowValue}}"),
    ALL("{}"),
    KEY_RANGE("{'@field': {$gt: @lowValue, $lt: @highValue}}"),
    KEY_PREFIX("{g: @group}"),
    KEY_NEGATION("{'@field': {$ne: @value}}");

    final String template;

    Selector(String template) {
        this.template = template;
    }

    boolean matchesSeveral() {
        return compareTo(ALL) >= 0;
    }
}
