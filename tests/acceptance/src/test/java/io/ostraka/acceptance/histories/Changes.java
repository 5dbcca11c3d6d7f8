package io.ostraka.acceptance.histories;

import com.mongodb.client.MongoClient;
import java.util.function.BooleanSupplier;

/** What an administrator does to a cluster without pause, while others read and write. */
public interface Changes {
    /** Until {@code goOn} says no. */
    void work(MongoClient client, BooleanSupplier goOn);

    /** Whether as much was done as shows something; asked by other threads too. */
    boolean isEnough();

    /** Judges what is there now; nothing is going on any more. */
    void check(MongoClient client);

    /** What was done and what was refused, by kinds. */
    String summary();
}
