package io.ostraka.server.host;

import io.ostraka.core.operation.Async;
import io.ostraka.wire.transport.HostAddresses;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** Finds the addresses that {@code --join} stands for. */
@NullMarked
final class JoinHints {
    private JoinHints() {}

    /** Resolves all names in parallel, because each lookup can wait for a timeout. */
    static List<String> resolve(HostSettings settings) {
        List<CompletableFuture<List<String>>> lookups = new ArrayList<>();
        for (String hint : settings.join()) {
            if (!hint.equals(settings.address())) {
                lookups.add(Async.supply("resolve-hint", () -> HostAddresses.endpoints(hint)));
            }
        }
        List<String> addresses = new ArrayList<>();
        for (CompletableFuture<List<String>> lookup : lookups) {
            addresses.addAll(lookup.join());
        }
        return List.copyOf(addresses);
    }
}
