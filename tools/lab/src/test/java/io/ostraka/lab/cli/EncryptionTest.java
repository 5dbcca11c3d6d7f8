package io.ostraka.lab.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks which keys encryption rules out. */
class EncryptionTest {
    @ParameterizedTest
    @CsvSource({
        "c, deterministic, candidates, deterministic",
        "c, random, rejected, randomly encrypted",
        "c, card, rejected, randomly encrypted",
        "c, queryable, rejected, randomly encrypted",
        "c, person, rejected, uses Queryable Encryption",
        "c, person.id, candidates, person.id",
        "c, _id, notes, Ostraka does not support",
        "enxcol_.c.esc, _id, rejected, metadata collection",
        "enxcol_.c.ecoc, _id, rejected, metadata collection"
    })
    void rejectsOnlyUnusableKeys(String collection, String field, String section, String text, @TempDir Path directory)
            throws IOException {
        Path documents = Files.write(
                directory.resolve("c.json"),
                IntStream.range(10, 50)
                        .mapToObj(i -> """
                        {_id: #, person: {id: #}, card: {number: BinData(6, "Ag#")}, deterministic: BinData(6, "AQ#"), random: BinData(6, "Ag#"), queryable: BinData(6, "Dg#")}
                        """.replace("#", String.valueOf(i)))
                        .toList());
        Files.writeString(
                directory.resolve("c.metadata.json"),
                "{indexes: [], options: {encryptedFields: {fields: [{path: 'person.idCard'}]}}}");
        Document report = LabRun.of(
                        "--json", "--collection=shop." + collection, "--key={'" + field + "': 1}", "--dump", documents)
                .json();
        assertThat(report.get(section)).asString().contains(text);
    }
}
