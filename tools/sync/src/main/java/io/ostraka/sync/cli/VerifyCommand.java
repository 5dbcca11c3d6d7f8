package io.ostraka.sync.cli;

import io.ostraka.sync.catalog.Scope;
import io.ostraka.sync.run.VerifyRun;
import io.ostraka.sync.transfer.Sides;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of {@code ostraka sync verify}. */
@Command(
        name = "ostraka sync verify",
        description = "Compares documents, options and indexes, and exits with 1 on any difference.")
@NullMarked
final class VerifyCommand extends PairCommand {
    @Mixin
    PaceOptions pace = new PaceOptions();

    @Option(names = "--repair", description = "Have the sync copy the differing documents again.")
    boolean repair;

    @Override
    PaceOptions pace() {
        return pace;
    }

    @Override
    boolean run(Sides sides, Scope scope) {
        return new VerifyRun(sides, repair).run(scope);
    }
}
