package io.ostraka.undo.plan;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.sort.KeyedRuns;
import io.ostraka.sync.client.Digest;
import io.ostraka.undo.file.Sorter;
import io.ostraka.undo.source.UnavailableException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Derives the changes that turn one saved state of a collection into another. It sorts digests by {@code _id}, and reads only
 * the documents that differ. A document that matches the filter in one state is looked up in the other. Single-use.
 */
@NullMarked
public final class Comparer {
    private static final String AMBIGUOUS = "its _id occurs with several shard keys, so its counterpart is ambiguous";
    private static final String MOVED_OR_REUSED =
            "a document outside the filter has or had its _id under another shard key, and may be unrelated";
    private static final String UNKNOWN =
            "it entered the scope after the past state was saved, and no source covers that time any more";
    private static final int MAX_LOOKUPS = 1_000;
    private static final int MAX_LOOKUP_BYTES = 1 << 20;

    private static final int WANTED = 0;
    private static final int EXPECTED = 1;
    private static final byte MATCH = 0;
    private static final byte FOUND = 1;
    private static final byte PROBED = 2;

    /** Both states of one {@code _id}. */
    private record Group(ByteBuffer id, Versions wanted, Versions expected) {
        Versions side(int side) {
            return side == WANTED ? wanted : expected;
        }
    }

    /**
     * How documents are paired.
     *
     * @param past the identity under the shard key of the wanted state, which differs after a resharding
     * @param filtered whether the saved states lack the documents outside a filter
     */
    public record Rules(Identity present, Identity past, boolean filtered, EqualIds equalIds) {}

    private final Identity identity;
    private final Rules rules;
    private final List<SavedDocuments> sides;
    private final ChangeSink sink;
    private final Meter meter;
    private final Map<ByteBuffer, Group> incomplete = new LinkedHashMap<>();
    private final Set<Integer> unavailable = new HashSet<>();
    private long incompleteBytes;

    public Comparer(Rules rules, SavedDocuments wanted, SavedDocuments expected, ChangeSink sink, Meter meter) {
        this.rules = rules;
        identity = rules.present();
        this.sink = sink;
        this.meter = meter;
        sides = List.of(wanted, expected);
    }

    public void run(Path scratch) {
        try (Sorter sorter = new Sorter(scratch)) {
            index(WANTED, sorter);
            index(EXPECTED, sorter);
            Group group = null;
            for (Iterator<KeyedRuns.Row> rows = sorter.sorted(); rows.hasNext(); ) {
                KeyedRuns.Row row = rows.next();
                ByteBuffer id = ByteBuffer.wrap(row.key());
                if (group == null || !group.id().equals(id)) {
                    Optional.ofNullable(group).ifPresent(this::accept);
                    group = new Group(id, new Versions(), new Versions());
                }
                decode(row.value(), group);
            }
            Optional.ofNullable(group).ifPresent(this::accept);
            complete();
        }
    }

    private boolean fixedShardKeys() {
        return rules.equalIds() == EqualIds.DIFFERENT_DOCUMENTS;
    }

    private void index(int side, Sorter sorter) {
        sides.get(side).scan(new SavedDocuments.Listener() {
            @Override
            public void document(RawDocument document, long offset, boolean matches) {
                sorter.add(
                        identity.id(document).array(),
                        encode(side, matches ? MATCH : FOUND, version(document, offset, matches)));
                meter.advance(document.size());
            }

            @Override
            public void probed(SavedDocuments.Probe probe) {
                sorter.add(
                        probe.id().array(),
                        encode(side, PROBED, new Versions.Version(probe.shardKey(), Digest.EMPTY, 0, false)));
            }
        });
    }

    private Versions.Version version(RawDocument document, long offset, boolean matches) {
        return new Versions.Version(identity.shardKey(document), StoredDocuments.digest(document), offset, matches);
    }

    private static byte[] encode(int side, byte kind, Versions.Version version) {
        byte[] key = version.shardKey().array();
        return ByteBuffer.allocate(2 + 3 * Long.BYTES + key.length)
                .put((byte) side)
                .put(kind)
                .putLong(version.digest().high())
                .putLong(version.digest().low())
                .putLong(version.offset())
                .put(key)
                .array();
    }

    private static void decode(byte[] encoded, Group group) {
        ByteBuffer row = ByteBuffer.wrap(encoded);
        Versions versions = group.side(row.get());
        byte kind = row.get();
        Digest digest = new Digest(1, row.getLong(), row.getLong());
        long offset = row.getLong();
        ByteBuffer key = ByteBuffer.wrap(Arrays.copyOfRange(encoded, row.position(), encoded.length));
        if (kind == PROBED) {
            versions.markProbed(key);
        } else {
            versions.add(new Versions.Version(key, digest, offset, kind == MATCH));
        }
    }

    private void accept(Group group) {
        meter.advance(0);
        if (toLookUp(group, WANTED).isEmpty() && toLookUp(group, EXPECTED).isEmpty()) {
            compare(group);
            return;
        }
        incomplete.put(group.id(), group);
        incompleteBytes += Stream.concat(group.wanted().all().stream(), group.expected().all().stream())
                .mapToLong(each -> group.id().capacity() + each.shardKey().capacity())
                .sum();
        if (incomplete.size() == MAX_LOOKUPS || incompleteBytes >= MAX_LOOKUP_BYTES) {
            complete();
        }
    }

    /** Returns the documents that have no counterpart yet, if a lookup in one state could find it. */
    private List<Versions.Version> toLookUp(Group group, int side) {
        List<Versions.Version> unpaired = group.side(1 - side).unpairedIn(group.side(side));
        List<Versions.Version> own = group.side(side).unpairedIn(group.side(1 - side));
        if (!rules.filtered() || Stream.concat(unpaired.stream(), own.stream()).noneMatch(Versions.Version::matches)) {
            return List.of();
        }
        return unpaired.stream()
                .filter(version -> version.matches() || !fixedShardKeys())
                .filter(version -> !group.side(side).isProbed(version, fixedShardKeys()))
                .toList();
    }

    /** What one lookup finds can need a counterpart in turn. */
    private void complete() {
        List.of(EXPECTED, WANTED, EXPECTED).forEach(this::lookUp);
        incomplete.values().forEach(this::compare);
        incomplete.clear();
        incompleteBytes = 0;
    }

    private void lookUp(int side) {
        List<RawDocument> values = new ArrayList<>();
        List<SavedDocuments.Probe> probes = new ArrayList<>();
        for (Group group : incomplete.values()) {
            for (Versions.Version version : toLookUp(group, side)) {
                values.add(identity.lookupValues(read(1 - side, version)));
                probes.add(
                        new SavedDocuments.Probe(group.id(), fixedShardKeys() ? version.shardKey() : Versions.ANY_KEY));
            }
        }
        if (probes.isEmpty() || unavailable.contains(side)) {
            return;
        }
        try {
            sides.get(side).lookUp(identity.lookup(values, fixedShardKeys()), probes, new SavedDocuments.Listener() {
                @Override
                public void document(RawDocument document, long offset, boolean matches) {
                    Optional.ofNullable(incomplete.get(identity.id(document)))
                            .ifPresent(group -> group.side(side).add(version(document, offset, matches)));
                    meter.transfer(document.size());
                }

                @Override
                public void probed(SavedDocuments.Probe probe) {
                    Objects.requireNonNull(incomplete.get(probe.id()))
                            .side(side)
                            .markProbed(probe.shardKey());
                }
            });
        } catch (UnavailableException e) {
            unavailable.add(side);
        }
    }

    private void compare(Group group) {
        group.wanted().all().stream()
                .map(Versions.Version::shardKey)
                .distinct()
                .forEach(key -> comparePair(
                        group, group.wanted().withKey(key), group.expected().withKey(key)));
        List<Versions.Version> gone = group.wanted().unpairedIn(group.expected());
        List<Versions.Version> added = group.expected().unpairedIn(group.wanted());
        List<Versions.Version> unpaired =
                Stream.concat(gone.stream(), added.stream()).toList();
        if (unpaired.stream().noneMatch(Versions.Version::matches)) {
            return;
        }
        boolean unique =
                group.wanted().all().size() <= 1 && group.expected().all().size() <= 1;
        if (!toLookUp(group, WANTED).isEmpty() || !toLookUp(group, EXPECTED).isEmpty()) {
            skip(group, UNKNOWN);
        } else if (unique && unpaired.size() == 2 && !fixedShardKeys()) {
            replace(added.getFirst(), gone.getFirst(), false);
        } else if (gone.stream().map(Versions.Version::shardKey).distinct().count() < gone.size()) {
            skip(group, AMBIGUOUS);
        } else if (fixedShardKeys()
                || gone.isEmpty()
                || added.isEmpty()
                || unpaired.stream().allMatch(Versions.Version::matches)) {
            boolean shared = !unique || fixedShardKeys();
            added.stream()
                    .filter(Versions.Version::matches)
                    .forEach(each -> add(Optional.of(each), Optional.empty(), shared));
            gone.stream()
                    .filter(Versions.Version::matches)
                    .forEach(each -> add(Optional.empty(), Optional.of(each), shared));
        } else {
            skip(group, AMBIGUOUS);
        }
    }

    /** Compares the documents with one {@code _id} and one shard key. Only another key or collation can have allowed several. */
    private void comparePair(Group group, List<Versions.Version> wanted, List<Versions.Version> expected) {
        if (expected.isEmpty()
                || Stream.concat(wanted.stream(), expected.stream()).noneMatch(Versions.Version::matches)
                || sum(wanted).equals(sum(expected))) {
            return;
        }
        if (wanted.size() == 1 && expected.size() == 1) {
            replace(
                    expected.getFirst(),
                    wanted.getFirst(),
                    fixedShardKeys() || group.expected().all().size() > 1);
        } else {
            skip(group, AMBIGUOUS);
        }
    }

    private static Digest sum(List<Versions.Version> versions) {
        return versions.stream().map(Versions.Version::digest).reduce(Digest.EMPTY, Digest::plus);
    }

    /** Under another shard key, a document outside the filter can be another tenant's. */
    private void replace(Versions.Version expected, Versions.Version wanted, boolean sharedId) {
        RawDocument from = read(EXPECTED, expected);
        RawDocument to = read(WANTED, wanted);
        if (rules.equalIds() != EqualIds.SAME_DOCUMENT
                && !(expected.matches() && wanted.matches())
                && Stream.of(identity, rules.past())
                        .anyMatch(key -> !key.shardKey(from).equals(key.shardKey(to)))) {
            sink.skip(to, MOVED_OR_REUSED);
        } else {
            sink.add(new Change(Optional.of(from), Optional.of(to), sharedId), wanted.offset());
        }
    }

    private void add(Optional<Versions.Version> expected, Optional<Versions.Version> wanted, boolean sharedId) {
        Change change = new Change(
                expected.map(each -> read(EXPECTED, each)), wanted.map(each -> read(WANTED, each)), sharedId);
        sink.add(change, wanted.or(() -> expected).orElseThrow().offset());
    }

    private void skip(Group group, String reason) {
        int side = group.wanted().all().isEmpty() ? EXPECTED : WANTED;
        sink.skip(read(side, group.side(side).all().getFirst()), reason);
    }

    private RawDocument read(int side, Versions.Version version) {
        return sides.get(side).read(version.offset(), version.matches());
    }
}
