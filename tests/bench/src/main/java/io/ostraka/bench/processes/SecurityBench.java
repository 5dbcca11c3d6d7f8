package io.ostraka.bench.processes;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Measures what access control and TLS cost a point read on a standalone server. It needs {@code openssl}. */
@NullMarked
public final class SecurityBench {
    private static final int ROUNDS = 300;
    private static final int READS = 100;

    private SecurityBench() {}

    /** Takes the directory of MongoDB's programs, or nothing for this build. */
    public static void run(Optional<Path> installation) throws IOException, GeneralSecurityException {
        try (ProcessCluster processes = new ProcessCluster(installation)) {
            Path pem = certificate(processes.directory());
            String open = start(
                    processes,
                    "open",
                    "--tlsMode",
                    "allowTLS",
                    "--tlsCertificateKeyFile",
                    pem.toString(),
                    "--tlsCAFile",
                    pem.toString(),
                    "--tlsAllowConnectionsWithoutCertificates");
            String secured = start(processes, "secured", "--auth");
            for (String server : List.of(open, secured)) {
                try (MongoClient setup = MongoClients.create("mongodb://" + server)) {
                    ProcessCluster.admin(
                            setup, "{createUser: 'reader', pwd: 'reader', roles: ['readWriteAnyDatabase']}");
                }
            }
            // All clients log in, so that the driver does the same work and only the server's checks differ.

            SSLContext trust = trusting(pem.resolveSibling("certificate.pem"));
            try (MongoClient plain = MongoClients.create("mongodb://reader:reader@" + open);
                    MongoClient authorized = MongoClients.create("mongodb://reader:reader@" + secured);
                    MongoClient encrypted = MongoClients.create(MongoClientSettings.builder()
                            .applyConnectionString(new ConnectionString("mongodb://reader:reader@" + open))
                            .applyToSslSettings(tls -> tls.enabled(true).context(trust))
                            .build())) {
                List.of(plain, authorized)
                        .forEach(client -> client.getDatabase("bench")
                                .getCollection("c")
                                .insertOne(new Document("_id", 1).append("text", "x".repeat(1_000))));
                int warmUp = installation.isPresent() ? ROUNDS / 2 : 2 * ROUNDS;
                print("access control", compare(authorized, plain, warmUp));
                print("TLS", compare(encrypted, plain, warmUp / 2));
            }
        }
    }

    /** Gives both sides the same warm-up, and lets them take turns at going first. */
    private static double[] compare(MongoClient with, MongoClient without, int warmUp) {
        double[] ratios = new double[ROUNDS];
        for (int round = -warmUp; round < ROUNDS; round++) {
            ratios[Math.max(0, round)] = round % 2 == 0
                    ? time(with, READS) / time(without, READS)
                    : 1 / (time(without, READS) / time(with, READS));
        }
        return ratios;
    }

    private static void print(String feature, double[] ratios) {
        Arrays.sort(ratios);
        System.out.printf(
                Locale.ROOT,
                "Relative latency with %s: median %.3f, quartiles %.3f to %.3f%n",
                feature,
                ratios[ROUNDS / 2],
                ratios[ROUNDS / 4],
                ratios[3 * ROUNDS / 4]);
    }

    private static double time(MongoClient client, int reads) {
        MongoCollection<Document> collection = client.getDatabase("bench").getCollection("c");
        long start = System.nanoTime();
        for (int i = 0; i < reads; i++) {
            Objects.requireNonNull(collection.find(new Document("_id", 1)).first());
        }
        return (double) (System.nanoTime() - start);
    }

    private static String start(ProcessCluster processes, String name, String... options) throws IOException {
        return processes.spawn(
                "mongod",
                Stream.concat(
                                Stream.of(
                                        "--dbpath",
                                        Files.createDirectory(
                                                        processes.directory().resolve(name))
                                                .toString()),
                                Stream.of(options))
                        .toList());
    }

    private static Path certificate(Path directory) throws IOException {
        String command =
                "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=bench -addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out certificate.pem";
        if (new ProcessBuilder(command.split(" ", -1))
                        .directory(directory.toFile())
                        .start()
                        .onExit()
                        .join()
                        .exitValue()
                != 0) {
            throw new IOException("openssl could not create a certificate");
        }
        return Files.writeString(
                directory.resolve("server.pem"),
                Files.readString(directory.resolve("certificate.pem"))
                        + Files.readString(directory.resolve("key.pem")));
    }

    private static SSLContext trusting(Path certificate) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        try (InputStream in = Files.newInputStream(certificate)) {
            store.setCertificateEntry(
                    "server", CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }
}
