package io.ostraka.sharding.hosts;

import io.ostraka.core.format.DataFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The options that a host remembers. An omitted one is null.
 *
 * @param replaces the address in {@code --replace}, or empty for none
 */
@NullMarked
public record HostProfile(
        @Nullable String locality,
        @Nullable List<String> zones,
        @Nullable Integer shards,
        @Nullable Integer votes,
        @Nullable String replaces) {
    public static final HostProfile OMITTED = new HostProfile(null, null, null);
    public static final int DEFAULT_SHARDS = 1;

    public HostProfile(@Nullable String locality, @Nullable List<String> zones, @Nullable Integer shards) {
        this(locality, zones, shards, null, null);
    }

    public static HostProfile of(HostRow row) {
        return new HostProfile(row.locality(), row.zones(), row.shards(), row.isVoting() ? 1 : 0, row.replaces());
    }

    public static HostProfile ofShards(int shards) {
        return new HostProfile(null, null, shards);
    }

    public static HostProfile ofVotes(@Nullable Integer votes) {
        return new HostProfile(null, null, null, votes, null);
    }

    public HostProfile replacing(@Nullable String host) {
        return new HostProfile(locality, zones, shards, votes, host);
    }

    /** Returns these options, with those of {@code earlier} in place of the omitted ones. */
    public HostProfile over(@Nullable HostProfile earlier) {
        if (earlier == null) {
            return this;
        }
        return new HostProfile(
                locality == null ? earlier.locality : locality,
                zones == null ? earlier.zones : zones,
                shards == null ? earlier.shards : shards,
                votes == null ? earlier.votes : votes,
                replaces == null ? earlier.replaces : replaces);
    }

    public String localityOrDefault() {
        return Objects.requireNonNullElse(locality, "");
    }

    public List<String> zonesOrDefault() {
        return Objects.requireNonNullElse(zones, List.of());
    }

    public int shardsOrDefault() {
        return isVoting() ? Objects.requireNonNullElse(shards, DEFAULT_SHARDS) : 0;
    }

    public boolean isVoting() {
        return votes == null || votes > 0;
    }

    public Optional<String> replacedHost() {
        return Optional.ofNullable(replaces).filter(host -> !host.isEmpty());
    }

    /** Returns an option with which a host can only join an existing cluster. */
    public Optional<String> joinOption() {
        return isVoting() ? replacedHost().map(host -> "--replace " + host) : Optional.of("--votes 0");
    }

    /** Throws if these options need a later data format. */
    public void checkFormat(int format) {
        if (!isVoting()) {
            DataFormat.HOST_PLACEMENT.require("--votes 0", format);
        }
    }

    /** Returns why a host that has joined with the options {@code stored} cannot take these. */
    public Optional<String> conflictWith(HostProfile stored) {
        if (votes != null && isVoting() != stored.isVoting()) {
            return Optional.of(
                    "It has joined with --votes " + (stored.isVoting() ? 1 : 0)
                            + ", which cannot change. Omit --votes, or complete removeHost and then start it with an empty directory.");
        }
        if (replacedHost().isPresent() && !replacedHost().equals(stored.replacedHost())) {
            return Optional.of(
                    "It has joined already, and only a new host can replace another. Give --replace an empty value, or omit it.");
        }
        if (!stored.isVoting() && shards != null && shards > 0) {
            return Optional.of("A host with --votes 0 asks for no shard. Omit --shards.");
        }
        return Optional.empty();
    }
}
