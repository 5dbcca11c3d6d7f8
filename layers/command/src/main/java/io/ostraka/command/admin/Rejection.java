package io.ostraka.command.admin;

import java.util.Optional;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * A query setting that rejects a shape.
 *
 * @param client an entry of {@link QuerySettings#REJECT_FROM}; empty if the shape is rejected for everyone
 */
@NullMarked
public record Rejection(String hash, Optional<BsonDocument> client) {}
