package io.ostraka.sharding.config;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.core.placement.Namespace;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.command.InternalCommand;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.config.services.SettingsValidator;
import io.ostraka.sharding.config.zones.ZoneCommands;
import io.ostraka.sharding.config.zones.Zones;
import io.ostraka.wire.command.Command;
import io.ostraka.wire.command.Fields;
import io.ostraka.wire.command.Needs;
import io.ostraka.wire.command.Operation;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/**
 * Rows of the catalog that people and shells write themselves. A router asks before it passes such a write on.
 *
 * <pre>
 * { _configsvrCheckRows: "settings" | "tags", rows: [as they will be ...], without: [_id ...] }  →  { }   or why not
 * { _configsvrSwitchCollection: "db.coll", switches: {noBalance | enableAutoMerge: bool | null} }  →  { changed }
 * </pre>
 *
 * {@code without} are the rows there are now that the new ones take the place of. Switches are set in the row of their
 * collection as it is at the moment, so that nothing else in it is lost; null takes one out.
 */
final class HandWrittenRows {
    private final ConfigServices services;
    private final ZoneCommands ranges;

    HandWrittenRows(ConfigServices services, ZoneCommands ranges) {
        this.services = services;
        this.ranges = ranges;
    }

    private record Rows(String collection, List<BsonDocument> rows, Set<BsonValue> without) {
        static Rows of(Fields fields) {
            return new Rows(
                    fields.ownString(),
                    fields.array("rows").stream().map(BsonValue::asDocument).toList(),
                    new HashSet<>(fields.array("without")));
        }
    }

    private record Switches(Namespace namespace, BsonDocument switches) {
        static Switches of(Fields fields) {
            return new Switches(
                    Namespace.parse(fields.ownString()),
                    fields.requiredDocument("switches").toBson());
        }
    }

    List<Command<?>> all() {
        return List.of(
                InternalCommand.of("_configsvrCheckRows", Needs.Kind.READ, Rows::of, this::check),
                InternalCommand.of("_configsvrSwitchCollection", Needs.Kind.WRITE, Switches::of, this::change));
    }

    private BsonDocument check(Rows request, Operation operation) {
        if (request.collection.equals(ClusterCatalog.SETTINGS)) {
            request.rows.forEach(SettingsValidator::check);
        } else {
            checkTags(request);
        }
        return new BsonDocument();
    }

    private void checkTags(Rows request) {
        List<BsonDocument> others = new ArrayList<>(services.store().find(Zones.TAGS, new BsonDocument()));
        others.removeIf(row -> request.without.contains(row.get("_id")));
        for (BsonDocument row : request.rows) {
            boolean shaped = row.isString("ns")
                    && row.isDocument("min")
                    && row.isDocument("max")
                    && row.isString("tag")
                    && Set.of("_id", "ns", "min", "max", "tag").containsAll(row.keySet());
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

    private BsonDocument change(Switches request, Operation operation) {
        request.switches.forEach((name, value) -> {
            if (!value.isBoolean() && !value.isNull()) {
                throw BAD_VALUE.because("'%s' of config.collections must be true or false", name);
            }
        });
        boolean changed = services.changes()
                .edit(
                        request.namespace,
                        row -> request.switches.forEach((name, value) -> {
                            if (value.isNull()) {
                                row.remove(name);
                            } else {
                                row.put(name, value);
                            }
                        }));
        services.log("setSwitches", request.namespace.toString(), request.switches);
        return new BsonDocument("changed", BsonBoolean.valueOf(changed));
    }
}
