package io.ostraka.acceptance.routing;

/** The update of a command, and what it does to the shard key. */
enum UpdateForm {
    NONE(""),
    INCREMENT("{$inc: {n: 1}}"),
    NO_CHANGE("{$set: {n: 0}}"),
    SET_SAME_KEY("{$set: {g: @group, '@field': @value, n: 1}}"),
    SET_LOW_KEY("{$set: {g: 0, '@field': @lowValue}}"),
    SET_HIGH_KEY("{$set: {g: 1, '@field': @highValue}}"),
    UNSET_KEY("{$unset: {'@field': 1}}"),
    SET_KEY_ON_INSERT("{$setOnInsert: {'@field': @highValue}, $inc: {n: 1}}"),
    SET_ID_ON_INSERT("{$setOnInsert: {_id: @id}}"),
    SET_OTHER_ID("{$set: {_id: 7}}"),
    POSITIONAL("{$set: {'tags.$': 9}}"),
    ARRAY_FILTERS("{$inc: {'tags.$[big]': 1}}"),
    PIPELINE("[{$set: {n: {$add: [{$ifNull: ['$n', 0]}, 2]}}}]"),
    PIPELINE_SETTING_KEY("[{$set: {'@field': @highValue, n: '$$wanted'}}]"),
    REPLACEMENT_WITH_KEY("{@key, n: 5}"),
    REPLACEMENT_WITH_ID("{_id: @id, @low, n: 5}"),
    REPLACEMENT_WITHOUT_KEY("{n: 5}");

    final String template;

    UpdateForm(String template) {
        this.template = template;
    }

    /** Whether the update can give an existing document another shard key value. */
    boolean assignsKey() {
        return switch (this) {
            case SET_SAME_KEY, SET_LOW_KEY, SET_HIGH_KEY, UNSET_KEY, PIPELINE_SETTING_KEY -> true;
            default -> isReplacement();
        };
    }

    boolean isReplacement() {
        return compareTo(REPLACEMENT_WITH_KEY) >= 0;
    }
}
