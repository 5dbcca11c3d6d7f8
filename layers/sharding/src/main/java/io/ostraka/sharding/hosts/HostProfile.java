package io.ostraka.sharding.hosts;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The options {@code --locality}, {@code --zones} and {@code --shards} of a host. An omitted one is null. */
@NullMarked
public record HostProfile(
        @Nullable String locality,
        @Nullable List<String> zones,
        @Nullable Integer shards) {
    public static final HostProfile OMITTED = new HostProfile(null, null, null);
    public static final int DEFAULT_SHARDS = 1;

    public static HostProfile of(HostRow row) {
        return new HostProfile(row.locality(), row.zones(), row.shards());
    }

    public static HostProfile ofShards(int shards) {
        return new HostProfile(null, null, shards);
    }

    /** Returns these options, with those of {@code earlier} in place of the omitted ones. */
    public HostProfile over(@Nullable HostProfile earlier) {
        if (earlier == null) {
            return this;
        }
        return new HostProfile(
                locality == null ? earlier.locality : locality,
                zones == null ? earlier.zones : zones,
                shards == null ? earlier.shards : shards);
    }

    public String localityOrDefault() {
        return Objects.requireNonNullElse(locality, "");
    }

    public List<String> zonesOrDefault() {
        return Objects.requireNonNullElse(zones, List.of());
    }

    public int shardsOrDefault() {
        return Objects.requireNonNullElse(shards, DEFAULT_SHARDS);
    }
}
