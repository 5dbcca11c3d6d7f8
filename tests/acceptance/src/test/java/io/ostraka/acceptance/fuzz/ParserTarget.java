package io.ostraka.acceptance.fuzz;

import io.ostraka.core.bson.BsonCheck;
import io.ostraka.core.bson.Bytes;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.security.login.ScramExchange;
import io.ostraka.security.user.Scram;
import io.ostraka.server.options.OptionError;
import io.ostraka.server.options.ServerSettings;
import io.ostraka.wire.message.Compressor;
import io.ostraka.wire.message.FrameDecoder;
import io.ostraka.wire.message.FrameEncoder;
import io.ostraka.wire.message.Incoming;
import io.ostraka.wire.message.Message;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.FrameException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.bson.BsonDocument;
import org.bson.BsonType;

/** The Jazzer entry point. The first byte of an input selects a parser, which may fail only with its declared error. */
public final class ParserTarget {
    private enum Parser {
        FRAME,
        BSON,
        SETTINGS,
        COMMAND_LINE,
        SCRAM
    }

    private static final RawDocument DOCUMENT = RawDocument.of(BsonDocument.parse("""
    {find: 'c', a: [1, 2.5, null, true, {$numberLong: '3'}, {$numberDecimal: '4'}, {$minKey: 1}], r: /a/i,
     b: {$binary: {base64: 'AAEC', subType: '02'}}, c: {$code: 'f', $scope: {x: {$date: 1}}}, $db: 'test'}"""));

    private static Path settingsFile;

    private ParserTarget() {}

    static List<byte[]> seeds() {
        byte[] message = FrameEncoder.encode(new Message(1, 0, 0, DOCUMENT, Map.of("documents", List.of(DOCUMENT))));
        List<byte[]> seeds = new ArrayList<>(List.of(
                seed(Parser.FRAME, message),
                seed(Parser.SCRAM, "n,,n=us=2Cer,r=abc\nc=biws,NONCE,p=" + "A".repeat(43) + "="),
                seed(
                        Parser.BSON,
                        Arrays.copyOfRange(FrameEncoder.encode(Message.of(1, DOCUMENT)), 21, 21 + DOCUMENT.size())),
                seed(
                        Parser.SETTINGS,
                        "net: {port: 1, bindIp: [a, b], tls: {mode: allowTLS, CAFile: a, certificateKeyFile: b}}\nsetParameter:\n  a: 1"),
                seed(Parser.SETTINGS, "dbpath = 'data' # comment\nauth=true\nprofileFilter={millis: {$gt: 1}}"),
                seed(
                        Parser.COMMAND_LINE,
                        "-vv --replSet rs/a --keyFile=k --profileFilter {a:/b/} --setParameter a=1")));
        for (Compressor compressor : Compressor.values()) {
            seeds.add(seed(Parser.FRAME, FrameEncoder.compress(message, compressor)));
        }
        return seeds;
    }

    private static byte[] seed(Parser parser, String input) {
        return seed(parser, input.getBytes(StandardCharsets.UTF_8));
    }

    private static byte[] seed(Parser parser, byte[] input) {
        return ByteBuffer.allocate(input.length + 1)
                .put((byte) List.of(Parser.values()).indexOf(parser))
                .put(input)
                .array();
    }

    public static void fuzzerInitialize(String[] arguments) {
        settingsFile = Path.of(arguments[0]);
    }

    public static void fuzzerTestOneInput(byte[] data) throws IOException {
        if (data.length == 0) {
            return;
        }
        byte[] input = Arrays.copyOfRange(data, 1, data.length);
        String text = new String(input, StandardCharsets.UTF_8);
        var _ = switch (Parser.values()[Math.floorMod(data[0], Parser.values().length)]) {
            case FRAME -> input.length >= FrameBounds.HEADER && acceptsFrame(input);
            case SCRAM -> acceptsScram(text);
            case BSON -> acceptsBson(input);
            case SETTINGS ->
                acceptsOptions(List.of("-f", Files.write(settingsFile, input).toString()));
            // A configuration file option would make the parser open an arbitrary path.
            case COMMAND_LINE ->
                !text.contains("-f") && !text.contains("--config") && acceptsOptions(List.of(text.split(" ", -1)));
        };
    }

    private static boolean acceptsFrame(byte[] input) {
        Bytes.putInt(input, 0, input.length);
        try {
            if (FrameDecoder.decode(input) instanceof Incoming.Msg decoded) {
                readAll(decoded.message().body());
                decoded.message().sequences().values().forEach(documents -> documents.forEach(ParserTarget::readAll));
            }
            return true;
        } catch (FrameException rejected) {
            return false;
        }
    }

    private static boolean acceptsBson(byte[] input) {
        try {
            BsonCheck.document(input, 0, input.length);
        } catch (CommandException rejected) {
            return false;
        }
        readAll(RawDocument.at(input, 0));
        return true;
    }

    /** Every value of a validated document must be readable. Only binary content is validated later. */
    private static void readAll(RawDocument document) {
        for (RawCursor field = document.cursor(); field.next(); ) {
            if (field.isDocument() || field.isArray()) {
                readAll(field.document());
            } else {
                try {
                    Objects.requireNonNull(field.value(), field.name());
                } catch (CommandException rejected) {
                    if (field.type() != BsonType.BINARY) {
                        throw rejected;
                    }
                }
            }
        }
    }

    private static boolean acceptsOptions(List<String> arguments) {
        try {
            return ServerSettings.parse("mongod", arguments).settings().isPresent();
        } catch (OptionError rejected) {
            return false;
        }
    }

    /** Parses both client messages. No proof may match the credential. */
    private static boolean acceptsScram(String text) {
        String[] messages = text.split("\n", 2);
        BsonDocument credential =
                BsonDocument.parse("{salt: 'AAAA', iterationCount: 4096, storedKey: 'AAAA', serverKey: 'AAAA'}");
        try {
            ScramExchange exchange = new ScramExchange(Scram.SHA_256, messages[0]);
            String nonce = exchange.challenge(credential).split(",", 2)[0];
            throw new AssertionError("Logged in without the password: "
                    + exchange.verify(messages[messages.length - 1].replace("NONCE", nonce), credential));
        } catch (CommandException rejected) {
            return false;
        }
    }
}
