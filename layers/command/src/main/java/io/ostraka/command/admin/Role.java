package io.ostraka.command.admin;

import org.bson.BsonDocument;

/** The process's current role, as reported by {@code hello}. */
public interface Role {
    /** True for a primary or a router. */
    boolean isWritable();

    /** The role-specific fields of {@code hello}, such as {@code msg} or {@code setName}. */
    BsonDocument helloFields();

    /** Returns them for a client that connected to a TLS server name, which selects a replica set horizon. */
    default BsonDocument helloFields(String serverName) {
        return helloFields();
    }
}
