// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import io.selvedge.disk.Disk;
import io.selvedge.disk.FolderDisk;
import io.selvedge.model.Bytes;
import io.selvedge.replication.index.RecordBodies;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.MalformedRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The on-disk store for a node's records. It consists of a snapshot and an append-only log, which are compacted into a new snapshot when most of their content is obsolete. Each record has an HMAC with a node-local key, so signatures need not be verified again at startup. Only the locations of the records are in memory.
 * <p>Appended records survive any crash. A torn write is truncated when the store is opened. Corrupt records are skipped, and gossip fetches them again. A call that throws an {@link IOException} has no effect, and the store remains usable.
 * <p>Calls block on the disk. Not thread-safe. The directory is locked against other processes.
 */
public final class RecordFile implements RecordBodies, AutoCloseable {
    /**
     * The total file size in bytes below which the store is never compacted.
     */
    private static final long FLOOR = 256 * 1024;

    private static final int PEEKS_MAX = 5;

    private static final Logger LOG = LoggerFactory.getLogger(RecordFile.class);

    private final Disk disk;
    private final StoreFiles files;
    private final RecordIndex index;
    private final Found found;
    private final long floor;
    private long rewriteAbove;

    /**
     * The records that were read when the store was opened, or null once they have been loaded or are out of date.
     */
    private @Nullable List<SignedRecord> opened;

    /**
     * The damage that was found when the store was opened.
     * @param tornBytes the number of bytes of a torn write that were truncated after the last valid record
     * @param damaged whether there was other corruption, so that records may be missing
     * @param unproven whether all signatures had to be verified because the HMAC key was lost
     * @param keptAside the names of the backup copies of the corrupt files
     */
    public record Found(
            long tornBytes, boolean damaged, boolean unproven, SortedSet<String> keptAside) {
        public Found {
            keptAside = new TreeSet<>(keptAside);
        }
    }

    /**
     * The stored records, together with the damage that was found when the store was opened.
     */
    public record Loaded(List<SignedRecord> records, Found found) {
        public Loaded {
            records = List.copyOf(records);
        }
    }

    private RecordFile(
            Disk disk, StoreFiles files, StoreRecovery reading, Found found, long floor) {
        this.disk = disk;
        this.files = files;
        this.index = reading.index();
        this.opened = reading.records();
        this.found = found;
        this.floor = floor;
        this.rewriteAbove = floor;
    }

    /**
     * Opens the store in a directory, which is created if it does not exist.
     */
    public static RecordFile open(
            Path folder, RandomGenerator random, Predicate<SignedRecord> verifier)
            throws IOException {
        return open(FolderDisk.at(folder), random, verifier);
    }

    /**
     * Opens the store on a disk, which stays locked until {@link #close}.
     * @param random used to generate the HMAC key, at the first start or if the key was lost
     * @param verifier verifies the signatures of records that have no valid HMAC
     */
    public static RecordFile open(
            Disk disk, RandomGenerator random, Predicate<SignedRecord> verifier)
            throws IOException {
        return open(disk, random, verifier, FLOOR);
    }

    static RecordFile open(
            Disk disk, RandomGenerator random, Predicate<SignedRecord> verifier, long floor)
            throws IOException {
        disk.lock();
        try {
            var known = StoreKey.read(disk);
            var reading = StoreRecovery.of(disk, known, verifier);
            var key = known == null ? StoreKey.mint(disk, random) : known;
            return new StoreRepair(disk, key, reading).open(floor);
        } catch (IOException | RuntimeException notOpened) {
            disk.close();
            throw notOpened;
        }
    }

    /**
     * Reads the records in a directory without modifying it. Can be used while the node is running.
     * @throws IOException if reading fails, or if the node compacts the store during every attempt
     */
    public static List<SignedRecord> peek(Path folder, Predicate<SignedRecord> verifier)
            throws IOException {
        if (!Files.isDirectory(folder)) {
            throw new IOException(folder + " is not a record store: specify a node's data-dir");
        }
        var disk = FolderDisk.at(folder);
        for (int attempt = 0; attempt < PEEKS_MAX; attempt++) {
            var reading = StoreRecovery.of(disk, StoreKey.read(disk), verifier);
            if (StoreRecovery.generation(disk) == reading.generation()) {
                return reading.records();
            }
        }
        throw new IOException(folder + " kept changing while it was being read: try again");
    }

    static RecordFile of(
            Disk disk, StoreFiles files, StoreRecovery reading, Found found, long floor) {
        return new RecordFile(disk, files, reading, found, floor);
    }

    /**
     * Returns all records in the order in which they were stored. Each record was authenticated by its HMAC or its signature. If this is the first call after opening, the files are not read again.
     */
    public Loaded load() {
        var known = opened;
        opened = null;
        return new Loaded(known == null ? readAll() : known, found);
    }

    private List<SignedRecord> readAll() {
        var records = new ArrayList<SignedRecord>();
        for (var held : List.copyOf(index.held())) {
            var record = read(held.hash());
            if (record != null) {
                records.add(record);
            }
        }
        return records;
    }

    /**
     * Reads a record by its hash, as specified by {@link RecordBodies}. A record that has become corrupt is removed from the index, so that it can be appended again.
     * @throws UncheckedIOException if the disk cannot be read
     */
    @Override
    public @Nullable SignedRecord read(Bytes hash) {
        try {
            var body = body(hash);
            return body == null ? null : SignedRecord.parse(body);
        } catch (IOException noAnswer) {
            throw new UncheckedIOException(noAnswer);
        } catch (MalformedRecord neverSealed) {
            throw new IllegalStateException("a stored record has a valid HMAC but cannot be parsed", neverSealed);
        }
    }

    /**
     * Appends records and returns once they are durable. Records that are already stored or superseded are skipped.
     */
    public void append(Collection<SignedRecord> records) throws IOException {
        var fresh =
                records.stream()
                        .filter(record ->
                                switch (index.judge(record)) {
                                    case ACCEPTED, EQUIVOCATION -> true;
                                    case ALREADY_KNOWN, SUPERSEDED -> false;
                                })
                        .distinct()
                        .toList();
        var places =
                say(
                        fresh.stream()
                                .map(record -> new Frame(Frame.Kind.RECORD, record.bytes()))
                                .toList());
        for (int i = 0; i < places.size(); i++) {
            index.merge(fresh.get(i), places.get(i));
        }
        shrink();
    }

    /**
     * Deletes the given records, like {@link #forget}.
     */
    public void drop(Collection<SignedRecord> records) throws IOException {
        forget(records.stream().map(SignedRecord::hash).toList());
    }

    /**
     * Deletes the records with the given hashes and returns once the deletion is durable. Unknown hashes are ignored.
     */
    public void forget(Collection<Bytes> hashes) throws IOException {
        var held = hashes.stream().filter(hash -> index.place(hash) != null).distinct().toList();
        say(held.stream().map(hash -> new Frame(Frame.Kind.DROP, hash)).toList());
        held.forEach(index::remove);
        shrink();
    }

    @Override
    public void close() throws IOException {
        disk.close();
    }

    private List<FramePlace> say(List<Frame> frames) throws IOException {
        opened = null;
        if (frames.isEmpty()) {
            return List.of();
        }
        if (!files.clear()) {
            rewrite();
        }
        return files.append(frames);
    }

    /**
     * Compacts the store if most of it is obsolete. If compaction fails, the files stay valid and keep growing.
     */
    private void shrink() {
        if (files.size() <= Math.max(rewriteAbove, 2 * index.bytes())) {
            return;
        }
        try {
            rewrite();
        } catch (IOException notWritten) {
            rewriteAbove = 2 * files.size();
            LOG.atWarn()
                    .setCause(notWritten)
                    .log("failed to compact the record store; its log will keep growing");
        }
    }

    private void rewrite() throws IOException {
        var held = List.copyOf(index.held());
        index.move(files.rewrite(held, record -> body(record.hash())));
        rewriteAbove = floor;
    }

    private @Nullable Bytes body(Bytes hash) throws IOException {
        var place = index.place(hash);
        if (place == null) {
            return null;
        }
        var body = files.read(place);
        if (body == null) {
            opened = null;
            index.remove(hash);
            LOG.atWarn()
                    .addKeyValue("file", place.file().name())
                    .addKeyValue("at", place.at())
                    .log("a stored record is corrupt and must be fetched again through gossip");
        }
        return body;
    }
}
