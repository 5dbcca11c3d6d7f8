package io.ostraka.sharding.config;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.request.cluster.CatalogRequests.CheckRowsRequest;
import io.ostraka.command.request.cluster.CatalogRequests.SwitchCollectionRequest;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Cancellation;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.ZoneGuard;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.config.services.SettingsValidator;
import io.ostraka.sharding.config.zones.ZoneCommands;
import io.ostraka.sharding.config.zones.Zones;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/**
 * CheckRowsRequest of the catalog that people and shells write themselves. A router asks before it passes such a write on.
 *
 * <pre>
 * { _configsvrCheckRows: "settings" | "tags", rows: [as they will be ...], without: [_id ...] }  →  { }   or why not
 * { _configsvrSwitchCollection: "db.coll", switches: {noBalance | enableAutoMerge: bool | null} }  →  { changed }
 * </pre>
 *
 * {@code without} are the rows there are now that the new ones take the place of. SwitchCollectionRequest are set in the row of their
 * collection as it is at the moment, so that nothing else in it is lost; null takes one out.
 */
final class HandWrittenRows {
    private final ConfigServices services;
    private final ZoneCommands ranges;

    HandWrittenRows(ConfigServices services, ZoneCommands ranges) {
        this.services = services;
        this.ranges = ranges;
    }

    List<Command<?>> all() {
        return List.of(
                CommandSpec.internal(CheckRowsRequest.NAME, CommandRequirements.Kind.READ, CheckRowsRequest::parse)
                        .handle(this::check),
                CommandSpec.internal(
                                SwitchCollectionRequest.NAME,
                                CommandRequirements.Kind.WRITE,
                                SwitchCollectionRequest::parse)
                        .handle(this::change));
    }

    private BsonDocument check(CheckRowsRequest request, Operation operation) {
        if (request.collection().equals(ClusterCatalog.SETTINGS)) {
            request.rows().forEach(SettingsValidator::check);
        } else {
            checkTags(request);
        }
        return new BsonDocument();
    }

    private void checkTags(CheckRowsRequest request) {
        List<BsonDocument> others = new ArrayList<>(services.store().find(Zones.TAGS, new BsonDocument()));
        Set<BsonValue> replaced = new HashSet<>(request.without());
        // A retried insert finds its own documents. The _id index rejects any other insert of them.
        Set<BsonDocument> written = new HashSet<>(request.rows());
        others.removeIf(row -> replaced.contains(row.get("_id")) || written.contains(row));
        for (BsonDocument row : request.rows()) {
            Cancellation.check();
            boolean shaped = row.isString("ns")
                    && row.isDocument("min")
                    && row.isDocument("max")
                    && row.isString("tag")
                    && (!row.containsKey(ZoneGuard.FORMER_ZONE)
                            || (row.isString(ZoneGuard.FORMER_ZONE) && row.containsKey("tenant")))
                    && Set.of("_id", "ns", "min", "max", "tag", "tenant", ZoneGuard.FORMER_ZONE)
                            .containsAll(row.keySet());
            if (!shaped) {
                throw BAD_VALUE.because(
                        "A config.tags document must have the form {ns: \"db.coll\", min: {…}, max: {…}, tag: \"zone\"}");
            }
            ranges.check(
                    row,
                    others.stream()
                            .filter(other -> row.get("ns").equals(other.get("ns")))
                            .toList());
            others.add(row);
        }
    }

    private BsonDocument change(SwitchCollectionRequest request, Operation operation) {
        request.switches().forEach((name, value) -> {
            if (!value.isBoolean() && !value.isNull()) {
                throw BAD_VALUE.because("'%s' of config.collections must be true or false", name);
            }
        });
        boolean changed = services.changes()
                .edit(
                        request.namespace(),
                        row -> request.switches().forEach((name, value) -> {
                            if (value.isNull()) {
                                row.remove(name);
                            } else {
                                row.put(name, value);
                            }
                        }));
        services.catalog().log("setSwitches", request.namespace().toString(), request.switches());
        return new BsonDocument("changed", BsonBoolean.valueOf(changed));
    }
}
