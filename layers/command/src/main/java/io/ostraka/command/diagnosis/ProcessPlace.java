package io.ostraka.command.diagnosis;

import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Tells an operator where to run a command that concerns this process.
 *
 * @param shard the name of this member's shard, if it has one
 */
@NullMarked
public record ProcessPlace(String host, boolean router, Supplier<Optional<String>> shard, BooleanSupplier primary) {
    /** Prefixes a command that changes the whole cluster or replica set. */
    public String onDeployment(String command) {
        return (router || shard.get().isPresent() ? "// On a router:\n" : "// On the primary:\n") + command;
    }

    String onThisProcess(String command) {
        return "// On " + host.replaceAll("\\R", " ") + ":\n" + command;
    }

    /** Returns the shard's name if routers can list and kill this process's operations. */
    Optional<String> reachedByRouters() {
        return shard.get().filter(_ -> primary.getAsBoolean());
    }
}
