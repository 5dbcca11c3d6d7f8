package io.ostraka.lab.model;

import org.jspecify.annotations.NullMarked;

/** The database that will run the recommended commands. Only Ostraka has global indexes and colocation. */
@NullMarked
public enum Product {
    OSTRAKA,
    MONGODB
}
