package io.ostraka.sharding.config.services;

import io.ostraka.command.admin.ClusterParameters;
import io.ostraka.command.admin.ClusterRules;
import io.ostraka.command.admin.HostPlacement;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionRow;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.List;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * Reads the current values of {@code config.settings}, without caching.
 */
public final class ShardingSettings {
    /** The chunk size where none is set, as in MongoDB since 6.0. */
    public static final long DEFAULT_CHUNK_BYTES = 128L << 20;
    /** The smallest chunk size, and the unit of the setting. */
    public static final long MEGABYTE = 1L << 20;
    /** The largest chunk size, in megabytes. */
    public static final int MAX_CHUNK_MEGABYTES = 1_024;

    /** The cluster's setting, and the field of a collection that overrides it. */
    public static final String BALANCE_BY_LOAD = "balanceByLoad";

    private final CatalogStore store;

    public ShardingSettings(CatalogStore store) {
        this.store = store;
    }

    private BsonDocument row(String id) {
        return store.get(ClusterCatalog.SETTINGS, new BsonString(id)).orElseGet(BsonDocument::new);
    }

    /** What a switch says; what is not as it must be counts as not set. */
    private boolean isOn(String setting, String field, boolean otherwise) {
        BsonDocument row = row(setting);
        return SettingsValidator.holds(setting, row, field)
                ? row.getBoolean(field).getValue()
                : otherwise;
    }

    /** The chunk size of the cluster, in bytes. */
    public long chunkBytes() {
        BsonDocument row = row("chunksize");
        return SettingsValidator.holds("chunksize", row, "value")
                ? row.getNumber("value").longValue() * MEGABYTE
                : DEFAULT_CHUNK_BYTES;
    }

    /** The chunk size of a collection: its own, or the cluster's. */
    public long chunkBytes(CollectionRow collection) {
        BsonDocument row = collection.document();
        long own = row.isNumber("maxChunkSizeBytes")
                ? row.getNumber("maxChunkSizeBytes").longValue()
                : 0;
        return own > 0 ? own : chunkBytes();
    }

    /** Whether shards split chunks that outgrow the chunk size by themselves. */
    public boolean autosplit() {
        return isOn("autosplit", "enabled", true);
    }

    /** Returns the value of the cluster parameter {@code snapshotHistory}. */
    public BsonDocument snapshotHistory() {
        return parameters().snapshotHistory();
    }

    public BsonDocument deletedDataRetention() {
        return parameters().value(ClusterParameters.DELETED_DATA_RETENTION);
    }

    public long hostReplacementSeconds() {
        return parameters().hostReplacementSeconds();
    }

    public HostPlacement placement() {
        return parameters().placement();
    }

    public boolean rejectsDirectAccess() {
        return parameters().rejectsDirectAccess();
    }

    private ClusterParameters parameters() {
        return store.get(ClusterCatalog.SETTINGS, new BsonString(ClusterRules.ID))
                .map(ClusterRules::of)
                .orElse(ClusterRules.NONE)
                .withClusterDefaults()
                .parameters();
    }

    /** Whether chunks that hold little are merged. */
    public boolean automerge() {
        return isOn("automerge", "enabled", true);
    }

    /** Returns the setting that a new cluster stores. An upgraded cluster lacks it. */
    public static CatalogStore.Change enableBalanceByLoad() {
        return new CatalogStore.Change.Put(
                ClusterCatalog.SETTINGS,
                new BsonDocument("_id", new BsonString(BALANCE_BY_LOAD)).append("enabled", BsonBoolean.TRUE));
    }

    public boolean balancesByLoad(CollectionRow collection) {
        return collection.document().get(BALANCE_BY_LOAD) instanceof BsonBoolean own
                ? own.getValue()
                : isOn(BALANCE_BY_LOAD, "enabled", false);
    }

    /** Returns how long a load must last before it is balanced. */
    public Duration loadWindow() {
        return loadSeconds("windowSeconds", Duration.ofMinutes(1));
    }

    /** Returns how long a range must be cold before it moves back. The default outlasts a daily cycle. */
    public Duration loadCooling() {
        return loadSeconds("coolSeconds", Duration.ofHours(25));
    }

    private Duration loadSeconds(String field, Duration otherwise) {
        BsonDocument row = row(BALANCE_BY_LOAD);
        return SettingsValidator.holds(BALANCE_BY_LOAD, row, field)
                ? Duration.ofSeconds(row.getNumber(field).longValue())
                : otherwise;
    }

    /** Whether the balancer is switched on. */
    public boolean balancerOn() {
        return !isOn("balancer", "stopped", false)
                && !new BsonString("off").equals(row("balancer").get("mode"));
    }

    /**
     * Whether the balancer may begin moves at a moment: within its window, which may cross midnight, or always.
     *
     * @param wallMillis the moment; the window is in this machine's time zone
     */
    public boolean inWindow(long wallMillis) {
        BsonDocument row = row("balancer");
        if (!SettingsValidator.holds("balancer", row, "activeWindow")) {
            return true;
        }
        List<LocalTime> window = SettingsValidator.window(row.getDocument("activeWindow"));
        LocalTime start = window.getFirst();
        LocalTime stop = window.getLast();
        LocalTime now = java.time.Instant.ofEpochMilli(wallMillis)
                .atZone(ZoneId.systemDefault())
                .toLocalTime();
        boolean afterStart = !now.isBefore(start);
        boolean beforeStop = now.isBefore(stop);
        return start.isBefore(stop) ? afterStart && beforeStop : afterStart || beforeStop;
    }

    /** Whether the balancer moves chunks that cannot be split, too, where that makes for balance. */
    public boolean movesJumbo() {
        return isOn("balancer", "attemptToBalanceJumboChunks", false);
    }

    /** Whether a shard cleans up after each move of the balancer before the next. */
    public boolean waitsForDelete() {
        return isOn("balancer", "_waitForDelete", false);
    }

    /** Switches the balancer. */
    public void switchBalancer(boolean on) {
        BsonDocument row = row("balancer").clone();
        row.put("_id", new BsonString("balancer"));
        row.put("mode", new BsonString(on ? "full" : "off"));
        row.put("stopped", BsonBoolean.valueOf(!on));
        store.commit(List.of(new CatalogStore.Change.Put(ClusterCatalog.SETTINGS, row)));
    }
}
