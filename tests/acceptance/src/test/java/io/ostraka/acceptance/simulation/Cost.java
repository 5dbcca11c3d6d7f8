package io.ostraka.acceptance.simulation;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * The work of a whole cluster during some period.
 *
 * @param requests the number of requests for each command
 * @param messageBytes the size of all requests and replies
 * @param entries the log entries of all replica sets
 */
@NullMarked
record Cost(Map<String, Long> requests, long messageBytes, long entries, long logBytes) {
    Cost {
        requests = new TreeMap<>(requests);
        requests.values().removeIf(count -> count == 0);
    }

    long messages() {
        return requests.values().stream().mapToLong(Long::longValue).sum();
    }

    Cost minus(Cost other) {
        Map<String, Long> difference = new TreeMap<>(requests);
        other.requests.forEach((command, count) -> difference.merge(command, -count, Long::sum));
        return new Cost(
                difference, messageBytes - other.messageBytes, entries - other.entries, logBytes - other.logBytes);
    }

    String summary() {
        return messages() + " messages of " + messageBytes + " B, " + entries + " entries of " + logBytes + " B";
    }
}
