package io.ostraka.acceptance.power;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;

/** Creates clients that notice a restarted member quickly, and write with {@code w: "majority", j: true}. */
final class Drivers {
    private Drivers() {}

    static MongoClient connect(String uri) {
        return MongoClients.create(MongoClientSettings.builder()
                .applyConnectionString(new ConnectionString(uri))
                .writeConcern(WriteConcern.MAJORITY.withJournal(true))
                .applyToClusterSettings(cluster -> cluster.serverSelectionTimeout(5, SECONDS))
                .applyToServerSettings(
                        server -> server.heartbeatFrequency(2, SECONDS).minHeartbeatFrequency(200, MILLISECONDS))
                .applyToSocketSettings(socket -> socket.readTimeout(30, SECONDS))
                .build());
    }
}
