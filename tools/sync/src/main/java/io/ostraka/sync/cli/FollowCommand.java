package io.ostraka.sync.cli;

import io.ostraka.sync.catalog.Scope;
import io.ostraka.sync.run.SyncRun;
import io.ostraka.sync.transfer.Sides;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of {@code ostraka sync}. */
@Command(
        name = "ostraka sync",
        description = "Copies a live deployment, then follows its changes until stopped. Repeat the command to resume.",
        footer = {
            "",
            "Other steps, each with its own --help:",
            "  ostraka sync check     Report what would not work",
            "  ostraka sync verify    Compare both sides",
            "  ostraka sync cutover   Move writes to the target",
            "  ostraka sync finish    Open the target of a decided cutover without its source",
            "  ostraka sync abort     Forget a sync and unblock its target"
        })
@NullMarked
final class FollowCommand extends PairCommand {
    @Mixin
    PaceOptions pace = new PaceOptions();

    @Option(names = "--allow-writable-target", description = ALLOW_WRITABLE)
    boolean allowWritable;

    @Override
    PaceOptions pace() {
        return pace;
    }

    @Override
    boolean run(Sides sides, Scope scope) {
        SyncRun sync = new SyncRun(sides);
        sides.workers().retryStep(() -> sync.start(scope, allowWritable));
        sync.follow();
        return true;
    }
}
