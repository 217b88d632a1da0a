// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import io.selvedge.disk.DirectoryFileStorage;
import io.selvedge.disk.FileStorage;
import io.selvedge.failure.FailureReporter;
import io.selvedge.model.Bytes;
import io.selvedge.replication.index.RecordBodyReader;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.MalformedRecordException;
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
 * The on-disk store for a node's records. It consists of a snapshot and an append-only log, which
 * {@link #compactIfNeeded} compacts into a new snapshot. Each record has an HMAC with a node-local
 * key, so signatures need not be verified again at startup. Only the locations of the records are
 * in memory.
 *
 * <p>Appended records survive any crash. A torn write is truncated when the store is opened.
 * Corrupt records are skipped, and gossip fetches them again. A call that throws an {@link
 * IOException} has no effect, and the store remains usable.
 *
 * <p>Calls block on the disk. Not thread-safe. The directory is locked against other processes.
 */
public final class FileRecordStore implements RecordBodyReader, AutoCloseable {
  /** The total file size in bytes below which the store is never compacted. */
  private static final long COMPACTION_THRESHOLD = 256 * 1024;

  private static final int MAX_PEEK_ATTEMPTS = 5;

  private static final Logger LOG = LoggerFactory.getLogger(FileRecordStore.class);
  private final FailureReporter failure =
      new FailureReporter("record-store", "check that the disk is writable and has free space");

  private final FileStorage disk;
  private final RecordStoreWriter files;
  private final RecordIndex index;
  private final RecoveryReport report;
  private final long threshold;
  private long compactAbove;

  /**
   * The records that were read when the store was opened, or null once they have been loaded or are
   * out of date.
   */
  private @Nullable List<SignedRecord> initialRecords;

  /**
   * The damage that was found when the store was opened.
   *
   * @param tornBytes the number of bytes of a torn write that were truncated after the last valid
   *     record
   * @param damaged whether there was other corruption, so that records may be missing
   * @param signaturesVerified whether all signatures had to be verified because the HMAC key was
   *     lost
   * @param backups the names of the backup copies of the corrupt files
   */
  public record RecoveryReport(
      long tornBytes, boolean damaged, boolean signaturesVerified, SortedSet<String> backups) {
    public RecoveryReport {
      backups = new TreeSet<>(backups);
    }
  }

  /** The stored records, together with the damage that was found when the store was opened. */
  public record LoadedRecords(List<SignedRecord> records, RecoveryReport report) {
    public LoadedRecords {
      records = List.copyOf(records);
    }
  }

  private FileRecordStore(
      FileStorage disk,
      RecordStoreWriter files,
      RecordStoreFileLoader recovery,
      RecoveryReport report,
      long threshold) {
    this.disk = disk;
    this.files = files;
    this.index = recovery.index();
    this.initialRecords = recovery.records();
    this.report = report;
    this.threshold = threshold;
    this.compactAbove = threshold;
  }

  /** Opens the store in a directory, which is created if it does not exist. */
  public static FileRecordStore open(
      Path directory, RandomGenerator random, Predicate<SignedRecord> verifier) throws IOException {
    return open(DirectoryFileStorage.at(directory), random, verifier);
  }

  /**
   * Opens the store on a disk, which stays locked until {@link #close}.
   *
   * @param random used to generate the HMAC key, at the first start or if the key was lost
   * @param verifier verifies the signatures of records that have no valid HMAC
   */
  public static FileRecordStore open(
      FileStorage disk, RandomGenerator random, Predicate<SignedRecord> verifier)
      throws IOException {
    return open(disk, random, verifier, COMPACTION_THRESHOLD);
  }

  static FileRecordStore open(
      FileStorage disk, RandomGenerator random, Predicate<SignedRecord> verifier, long threshold)
      throws IOException {
    disk.lock();
    try {
      var known = RecordStoreHmacKey.read(disk);
      var recovery = RecordStoreFileLoader.of(disk, known, verifier);
      var key = known == null ? RecordStoreHmacKey.generate(disk, random) : known;
      return new RecordStoreRepair(disk, key, recovery).open(threshold);
    } catch (IOException | RuntimeException notOpened) {
      disk.close();
      throw notOpened;
    }
  }

  /**
   * Reads the records in a directory without modifying it. Can be used while the node is running.
   *
   * @throws IOException if reading fails, or if the node compacts the store during every attempt
   */
  public static List<SignedRecord> peek(Path directory, Predicate<SignedRecord> verifier)
      throws IOException {
    if (!Files.isDirectory(directory)) {
      throw new IOException(directory + " is not a record store: specify a node's data-dir");
    }
    var disk = DirectoryFileStorage.at(directory);
    for (int attempt = 0; attempt < MAX_PEEK_ATTEMPTS; attempt++) {
      var recovery = RecordStoreFileLoader.of(disk, RecordStoreHmacKey.read(disk), verifier);
      if (RecordStoreFileLoader.generation(disk) == recovery.generation()) {
        return recovery.records();
      }
    }
    throw new IOException(directory + " kept changing while it was being read: try again");
  }

  static FileRecordStore of(
      FileStorage disk,
      RecordStoreWriter files,
      RecordStoreFileLoader recovery,
      RecoveryReport report,
      long threshold) {
    return new FileRecordStore(disk, files, recovery, report, threshold);
  }

  /**
   * Returns all records in the order in which they were stored. Each record was authenticated by
   * its HMAC or its signature. If this is the first call after opening, the files are not read
   * again.
   */
  public LoadedRecords load() {
    var known = initialRecords;
    initialRecords = null;
    return new LoadedRecords(known == null ? readAll() : known, report);
  }

  private List<SignedRecord> readAll() {
    var records = new ArrayList<SignedRecord>();
    for (var stored : List.copyOf(index.entries())) {
      var record = read(stored.hash());
      if (record != null) {
        records.add(record);
      }
    }
    return records;
  }

  /**
   * Reads a record by its hash, as specified by {@link RecordBodyReader}. A record that has become
   * corrupt is removed from the index, so that it can be appended again.
   *
   * @throws UncheckedIOException if the disk cannot be read
   */
  @Override
  public @Nullable SignedRecord read(Bytes hash) {
    try {
      var body = body(hash);
      return body == null ? null : SignedRecord.parse(body);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    } catch (MalformedRecordException malformed) {
      throw new IllegalStateException(
          "a stored record has a valid HMAC but cannot be parsed", malformed);
    }
  }

  /**
   * Appends records and returns once they are durable. Records that are already stored or
   * superseded are skipped.
   */
  public void append(Collection<SignedRecord> records) throws IOException {
    var fresh =
        records.stream()
            .filter(record ->
                switch (index.previewMerge(record)) {
                  case ACCEPTED, EQUIVOCATION -> true;
                  case ALREADY_KNOWN, SUPERSEDED -> false;
                })
            .distinct()
            .toList();
    var locations =
        appendFrames(
            fresh.stream()
                .map(record ->
                    new RecordStoreFileEntry(RecordStoreFileEntry.Kind.RECORD, record.bytes()))
                .toList());
    for (int i = 0; i < locations.size(); i++) {
      index.merge(fresh.get(i), locations.get(i));
    }
  }

  /** Deletes the given records, like {@link #delete}. */
  public void drop(Collection<SignedRecord> records) throws IOException {
    delete(records.stream().map(SignedRecord::hash).toList());
  }

  /**
   * Deletes the records with the given hashes and returns once the deletion is durable. Unknown
   * hashes are ignored.
   */
  public void delete(Collection<Bytes> hashes) throws IOException {
    var stored = hashes.stream().filter(hash -> index.location(hash) != null).distinct().toList();
    appendFrames(
        stored.stream()
            .map(hash -> new RecordStoreFileEntry(RecordStoreFileEntry.Kind.DROP, hash))
            .toList());
    stored.forEach(index::remove);
  }

  @Override
  public void close() throws IOException {
    disk.close();
  }

  private List<RecordFileLocation> appendFrames(List<RecordStoreFileEntry> frames)
      throws IOException {
    initialRecords = null;
    if (frames.isEmpty()) {
      return List.of();
    }
    if (!files.prepareAppend()) {
      rewrite();
    }
    return files.append(frames);
  }

  /**
   * Compacts the store if most of it is obsolete. If compaction fails, the files stay valid and
   * keep growing. Compaction is slow, so call this after the written records have been used.
   */
  public void compactIfNeeded() {
    if (files.size() <= Math.max(compactAbove, 2 * index.bytes())) {
      return;
    }
    try {
      rewrite();
      failure.clear();
    } catch (IOException notWritten) {
      compactAbove = 2 * files.size();
      failure.persists("failed to compact the record store", notWritten);
    }
  }

  private void rewrite() throws IOException {
    var stored = List.copyOf(index.entries());
    index.relocate(files.rewrite(stored, record -> body(record.hash())));
    compactAbove = threshold;
  }

  private @Nullable Bytes body(Bytes hash) throws IOException {
    var location = index.location(hash);
    if (location == null) {
      return null;
    }
    var body = files.read(location);
    if (body == null) {
      initialRecords = null;
      index.remove(hash);
      LOG.atWarn()
          .addKeyValue("file", location.file().name())
          .addKeyValue("at", location.offset())
          .log("a stored record is corrupt and must be fetched again through gossip");
    }
    return body;
  }
}
