package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

class StorageFailureTest {
    @ParameterizedTest
    @CsvSource({
        "Corruption, block checksum mismatch, true",
        "IOError, While pread offset 0 len 9: 1.sst: Input/output error, true",
        "IOError, While open a file for random read: 1.sst: No such file or directory, true",
        "IOError, While open a file for random read: 1.sst: Too many open files, false",
        "Incomplete, no I/O allowed, false"
    })
    void onlyUnusableFilesAreDamage(Status.Code code, String text, boolean damage) {
        RocksDBException cause = new RocksDBException(new Status(code, Status.SubCode.None, text));
        assertThat(new StorageFailure("A storage read failed", cause).isDamage())
                .isEqualTo(damage);
    }
}
