package io.ostraka.acceptance.reference;

import com.mongodb.ConnectionString;
import com.mongodb.ServerAddress;
import io.ostraka.core.bson.Bytes;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;

/** One connection that sends commands byte for byte, without a driver's validation, sessions or retries. */
public final class Server implements AutoCloseable {
    private static final int OP_MSG = 2013;
    private static final int BODY_OFFSET = 21;
    private static final int TIMEOUT_MILLIS = 120_000;

    private final Socket socket;
    private final InputStream in;
    private final String database;
    private String collection = "c";
    private List<String> shards = List.of();

    /** Connects to the first host of the URI, which must be a primary or a router. */
    public Server(String uri, String database) throws IOException {
        ServerAddress address =
                new ServerAddress(new ConnectionString(uri).getHosts().getFirst());
        this.database = database;
        socket = new Socket(address.getHost(), address.getPort());
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        in = new BufferedInputStream(socket.getInputStream());
        shards = run("{listShards: 1, $db: 'admin'}").getArray("shards", new BsonArray()).stream()
                .map(shard -> shard.asDocument().getString("_id").getValue())
                .sorted()
                .toList();
    }

    /** Shard names in sorted order; empty for a replica set. */
    List<String> shards() {
        return shards;
    }

    void useCollection(String name) {
        collection = name;
    }

    /** Replaces the placeholders {@code @db}, {@code @coll} and {@code @shard0}, {@code @shard1} and so on. */
    String expand(String text) {
        if (text.indexOf('@') < 0) {
            return text;
        }
        String expanded = text.replace("@db", database).replace("@coll", collection);
        for (int i = 0; i < shards.size(); i++) {
            expanded = expanded.replace("@shard" + i, shards.get(i));
        }
        return expanded;
    }

    public BsonDocument run(String command) {
        return run(BsonDocument.parse(command));
    }

    /** Runs a command in the run's database, unless it has a {@code $db}. Errors are returned as replies. */
    public BsonDocument run(BsonDocument command) {
        RawBuilder builder = new RawBuilder().elements(RepeatedNames.encode(command, this::expand));
        if (!command.containsKey("$db")) {
            builder.put("$db", database);
        }
        byte[] body = builder.build().toByteArray();
        byte[] frame = new byte[BODY_OFFSET + body.length];
        Bytes.putInt(frame, 0, frame.length);
        Bytes.putInt(frame, 12, OP_MSG);
        System.arraycopy(body, 0, frame, BODY_OFFSET, body.length);
        try {
            socket.getOutputStream().write(frame);
            byte[] header = in.readNBytes(BODY_OFFSET);
            if (header.length < BODY_OFFSET) {
                throw new EOFException("The server closed the connection");
            }
            return RepeatedNames.decode(RawDocument.of(in.readNBytes(Bytes.getInt(header, 0) - BODY_OFFSET)));
        } catch (IOException e) {
            throw new UncheckedIOException(socket + " failed on " + command.toJson(), e);
        }
    }

    /** Runs a command and exhausts its cursor. The reply has an array {@code documents} in place of {@code cursor}. */
    public BsonDocument drain(BsonDocument command) {
        BsonDocument reply = run(command);
        if (!(reply.remove("cursor") instanceof BsonDocument first)) {
            return reply;
        }
        BsonArray documents = first.getArray("firstBatch");
        String[] namespace = first.getString("ns").getValue().split("\\.", 2);
        for (BsonDocument cursor = first; cursor.getNumber("id").longValue() != 0; ) {
            BsonDocument more = run(new BsonDocument("getMore", cursor.get("id"))
                    .append("collection", new BsonString(namespace[1]))
                    .append("$db", new BsonString(namespace[0])));
            if (!more.containsKey("cursor")) {
                return more;
            }
            cursor = more.getDocument("cursor");
            documents.addAll(cursor.getArray("nextBatch"));
        }
        return reply.append("documents", documents);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
