package io.ostraka.command.request.cluster;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.placement.Namespace;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Requests a collection's chunks with these versions or, without versions, its first jumbo chunks. */
@NullMarked
public record FindChunksRequest(Namespace namespace, Set<Long> versions) {
    public static final String NAME = "_configsvrFindChunks";

    /** The command that returns {@code counts}, the number of jumbo chunks by namespace. */
    public static final String COUNT_JUMBO = "_configsvrCountJumboChunks";

    public static FindChunksRequest parse(Fields fields) {
        return new FindChunksRequest(
                Namespace.parse(fields.ownString()),
                fields.array("versions").stream()
                        .map(version -> version.asInt64().getValue())
                        .collect(Collectors.toSet()));
    }

    public Document toDocument() {
        return new Document(NAME, namespace.toString()).append("versions", List.copyOf(versions));
    }
}
