package io.ostraka.command.admin;

import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The checks by which a supervisor restarts hosts safely. They need no login, so their reasons name no host. Thread-safe. */
@NullMarked
public interface HostProbes {
    /** Why a host should not be stopped. If {@code lasting} is set, waiting for the other hosts does not help. */
    record Obstacle(String reason, boolean lasting) {}

    /** Returns why a restart would now cost a replica set its majority. */
    Optional<Obstacle> whyNotRestartable();

    /** Returns why the host's own members have not caught up. */
    Optional<String> whyNotCaughtUp();
}
