package io.ostraka.acceptance.routing;

import io.ostraka.acceptance.routing.Command.Kind;
import io.ostraka.core.error.ErrorCode;
import java.util.List;

/** The requests that a sharded collection answers differently. docs/concepts/sharding.md lists them under "Shard keys". */
final class ShardingLimits {
    private static final int MERGE_WITHOUT_KEY = 51132;

    private ShardingLimits() {}

    /** Whether the outcome is the documented rejection of this combination. */
    static boolean rejects(Combination combination, Outcome outcome) {
        if (!combination.placement().isSharded() || combination.missing().isNamespace()) {
            return false;
        }
        Command command = combination.command();
        List<Integer> errors = outcome.errors();
        if (command == Command.UPSERT_MANY && errors.contains(ErrorCode.SHARD_KEY_NOT_FOUND.number())) {
            return !hasFullShardKey(combination);
        }
        if (command.multi && errors.contains(ErrorCode.INVALID_OPTIONS.number())) {
            return combination.update().assignsKey();
        }
        return command.kind == Kind.OUTPUT
                && errors.contains(MERGE_WITHOUT_KEY)
                && (combination.missing() == Missing.KEY_FIELD
                        || combination.selector().matchesSeveral());
    }

    /** Whether an upsert repeats an {@code _id}, which only the same shard could have noticed. */
    static boolean repeatsId(Combination combination, Outcome unsharded) {
        return combination.placement().isSharded()
                && !combination.placement().isId()
                && combination.command().upserts
                && unsharded.errors().contains(ErrorCode.DUPLICATE_KEY.number());
    }

    private static boolean hasFullShardKey(Combination combination) {
        Placement placement = combination.placement();
        // A collation also applies to the strings that an embedded document may hold.
        boolean ignoresCase = placement == Placement.COLLATED
                || ((placement == Placement.STRING || placement == Placement.DOCUMENT)
                        && combination.option() == Option.COLLATION);
        return !ignoresCase
                && switch (combination.selector()) {
                    case KEY_AND_ID -> true;
                    case KEY, KEY_IN_OTHER_CASE -> placement != Placement.COMPOUND_WITH_ID;
                    case ID, ID_IN_AND -> placement.isId();
                    default -> false;
                };
    }
}
