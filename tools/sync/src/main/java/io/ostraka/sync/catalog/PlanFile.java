package io.ostraka.sync.catalog;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.documents;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.SyncException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.bson.BSONException;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.json.JsonParseException;
import org.jspecify.annotations.NullMarked;

/** Reads the database plans that {@code ostraka lab --json} writes. */
@NullMarked
public final class PlanFile {
    private PlanFile() {}

    /** Returns the collections' entries without their explanatory fields. */
    public static List<BsonDocument> read(List<Path> files) {
        Map<String, BsonDocument> entries = new LinkedHashMap<>();
        for (Path file : files) {
            try {
                String json = Files.readString(file);
                if (json.isBlank()) {
                    throw new IllegalArgumentException("the file is empty");
                }
                for (BsonValue listed : BsonDocument.parse(json).getArray("collections")) {
                    BsonDocument entry = entry(listed.asDocument());
                    String parent = text(entry, "colocateWith");
                    if (!parent.isEmpty()
                            && !entries.getOrDefault(parent, doc()).containsKey("key")) {
                        throw new IllegalArgumentException(
                                parent + " must be listed as sharded before the collections colocated with it");
                    }
                    if (entries.put(text(entry, "namespace"), entry) != null) {
                        throw new IllegalArgumentException(text(entry, "namespace") + " is listed twice");
                    }
                }
            } catch (IOException e) {
                throw new SyncException("Cannot read the plan: " + e, e);
            } catch (BSONException | JsonParseException | IllegalArgumentException e) {
                throw new SyncException("Invalid plan " + file + ": " + e.getMessage(), e);
            }
        }
        return List.copyOf(entries.values());
    }

    private static BsonDocument entry(BsonDocument listed) {
        BsonDocument entry = doc("namespace", listed.getString("namespace"));
        for (String flag : List.of("unconfirmed", "replaceZones")) {
            if (Bsons.flag(listed, flag)) {
                entry.put(flag, BsonBoolean.TRUE);
            }
        }
        if (!listed.getBoolean("shard").getValue()) {
            return entry;
        }
        if (listed.getDocument("key").isEmpty()) {
            throw new IllegalArgumentException(text(entry, "namespace") + " has an empty shard key");
        }
        return Bsons.merge(
                entry,
                doc(
                        "key",
                        listed.getDocument("key"),
                        "colocateWith",
                        listed.getString("colocateWith", new BsonString("")),
                        "globalUniqueIndexes",
                        listed.get("globalUniqueIndexes") instanceof BsonDocument option
                                ? doc("zone", option.getString("zone"))
                                : listed.getBoolean("globalUniqueIndexes", BsonBoolean.FALSE),
                        "globalIndexes",
                        documents(listed, "globalIndexes").stream()
                                .map(PlanFile::globalIndex)
                                .toList(),
                        "zones",
                        documents(listed, "zones").stream()
                                .map(zone -> doc(
                                        "zone",
                                        zone.getString("zone"),
                                        "min",
                                        zone.getDocument("min"),
                                        "max",
                                        zone.getDocument("max")))
                                .toList()));
    }

    /** The name selects among the source's indexes with this key. */
    private static BsonDocument globalIndex(BsonDocument listed) {
        BsonDocument index = doc("key", listed.getDocument("key"));
        return listed.isString("name") ? index.append("name", listed.getString("name")) : index;
    }
}
