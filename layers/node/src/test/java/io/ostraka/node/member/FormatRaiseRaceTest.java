package io.ostraka.node.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.format.DataFormat;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.view.StoredFormat;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FormatRaiseRaceTest {
    @Test
    void aFormatThatIsStoredDuringTheCheckIsNotMistakenForOldData(@TempDir Path directory) {
        try (TestMember test = new TestMember(directory.resolve("data"))) {
            Member member = test.member();
            storeFormat(test, DataFormat.FIRST);
            FormatRaise raise = new FormatRaise(directory, FormatRaise.Consent.NONE, member.snapshots(), () -> {
                storeFormat(test, DataFormat.LATEST);
                return true;
            });
            raise.checkWritable();
            raise.run(member.atomicWrite(), _ -> {}, test.operation());
            assertThat(raise.failure()).isEmpty();
            assertThat(StoredFormat.read(member.snapshots())).isEqualTo(DataFormat.LATEST);
        }
    }

    private static void storeFormat(TestMember test, int version) {
        var _ = test.member().atomicWrite().run(List.of(Catalog.SET_CONFIG), List.of(), test.operation(), write -> {
            write.put(Catalog.SET_CONFIG, StoredFormat.document(version));
            return version;
        });
    }
}
