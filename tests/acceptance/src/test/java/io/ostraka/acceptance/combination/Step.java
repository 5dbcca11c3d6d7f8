package io.ostraka.acceptance.combination;

/** An action on a collection. It draws from its own seed, so it stays much the same when other steps are removed. */
record Step(Action action, Slot slot, long seed) {}
