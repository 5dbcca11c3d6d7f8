package io.ostraka.core.time;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TimeoutsPageTest {
    private static final Path PAGE = Path.of("../../docs/reference/timeouts.md");

    private static final String INTRODUCTION = """
            # Timeouts

            A wait ends at its limit below. An operation's waits also end at its `maxTimeMS`, and at `killOp` or a client \
            disconnect, on the router and on the shards. Of these, only `maxTimeMS` ends a wait for the config servers' reply.

            <!-- Generated: run TimeoutsPageTest with -Dtimeouts.write=true. -->
            """;

    /** Each heading with the first entry under it. */
    private static final Map<Timeouts, String> SECTIONS = Map.of(
            Timeouts.ADMISSION, "Operations",
            Timeouts.REQUEST_TRANSFER, "Connections",
            Timeouts.MEMBERSHIP, "Replica sets",
            Timeouts.DDL_OUTAGE, "DDL and migrations");

    private static final String SETTINGS = """
            | A majority to store a write | `maxTimeMS`, or until the primary steps down | `MaxTimeMSExpired` or \
            `InterruptedDueToReplStateChange`; the write may still commit |
            | Further members that a write concern requires | `wtimeout` | `WriteConcernTimeout`; the write remains |
            | A transaction's commit to start | `transactionLifetimeLimitSeconds`, 60 s by default | The transaction aborts |
            | A read at a past time | The [history window](../concepts/consistency.md#snapshot-history) | `SnapshotTooOld` |
            | The heartbeats of a primary, or of its majority | The [election timeout](../concepts/replication.md#elections) | An election |
            """;

    @Test
    void thePageMatchesTheTable() throws IOException {
        StringBuilder page = new StringBuilder(INTRODUCTION);
        for (Timeouts entry : Timeouts.values()) {
            if (SECTIONS.containsKey(entry)) {
                page.append(section(SECTIONS.get(entry)));
            }
            page.append("| " + entry.waitingFor() + " | " + limit(entry.seconds()) + " | " + entry.result() + " |\n");
        }
        page.append(section("Limits that you set")).append(SETTINGS);
        if (Boolean.getBoolean("timeouts.write")) {
            Files.writeString(PAGE, page, StandardCharsets.UTF_8);
        }
        assertThat(Files.readString(PAGE, StandardCharsets.UTF_8))
                .as("docs/reference/timeouts.md is generated: run this test with -Dtimeouts.write=true")
                .isEqualTo(page.toString());
    }

    private static String section(String heading) {
        return "\n## " + heading + "\n\n| Waiting for | Limit | Result |\n|---|---|---|\n";
    }

    private static String limit(long seconds) {
        return seconds % 60 == 0 ? seconds / 60 + " min" : seconds + " s";
    }
}
