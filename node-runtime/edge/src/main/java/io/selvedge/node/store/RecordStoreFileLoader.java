// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import io.selvedge.disk.FileStorage;
import io.selvedge.model.Bytes;
import io.selvedge.node.store.RecordStoreFileName.Kind;
import io.selvedge.node.store.RecordStoreScanResult.LocatedFrame;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.MalformedRecordException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the files of a record store when it is opened, without modifying them. Frames are
 * authenticated by their HMAC. If the key is missing or no frame has a valid HMAC, records are
 * authenticated by their signatures instead.
 */
final class RecordStoreFileLoader {
  private final FileStorage disk;
  private final @Nullable RecordStoreHmacKey key;
  private final Predicate<SignedRecord> verifier;
  private final long generation;
  private final RecordIndex index = new RecordIndex();
  private final Map<Bytes, SignedRecord> bodies = new HashMap<>();
  private final TreeSet<String> damaged = new TreeSet<>();
  private final TreeSet<String> outdated = new TreeSet<>();
  private boolean signaturesVerified;

  private long snapshotEnd;
  private long logEnd;
  private long tornBytes;

  private RecordStoreFileLoader(
      FileStorage disk,
      @Nullable RecordStoreHmacKey key,
      Predicate<SignedRecord> verifier,
      long generation) {
    this.disk = disk;
    this.key = key;
    this.verifier = verifier;
    this.generation = generation;
  }

  static RecordStoreFileLoader of(
      FileStorage disk, @Nullable RecordStoreHmacKey key, Predicate<SignedRecord> verifier)
      throws IOException {
    long generation = generation(disk);
    var recovery = new RecordStoreFileLoader(disk, key, verifier, generation);
    if (generation > 0) {
      recovery.readFiles();
    }

    recovery.findOutdated();
    return recovery;
  }

  /**
   * Returns the highest generation number among the snapshot and log files on the disk, or 0 for a
   * new store. Each compaction starts a new generation.
   */
  static long generation(FileStorage disk) throws IOException {
    return disk.list().stream()
        .flatMap(name -> RecordStoreFileName.parse(name).stream())
        .mapToLong(RecordStoreFileName::generation)
        .max()
        .orElse(0);
  }

  /** Returns the generation that was read. */
  long generation() {
    return generation;
  }

  RecordIndex index() {
    return index;
  }

  /** Returns the bytes of a recovered record, or null if there is no record with that hash. */
  @Nullable Bytes body(Bytes hash) {
    var record = bodies.get(hash);
    return record == null ? null : record.bytes();
  }

  /** Returns all recovered records in the order in which they were stored. */
  List<SignedRecord> records() {
    return index.entries().stream()
        .flatMap(entry -> Stream.ofNullable(bodies.get(entry.hash())))
        .toList();
  }

  /**
   * Returns the names of the files that are corrupt. A torn tail of the log is not treated as
   * corruption.
   */
  Set<String> damaged() {
    return damaged;
  }

  /** Returns the names of the files of earlier generations. */
  Set<String> outdated() {
    return outdated;
  }

  /**
   * Returns whether the records were authenticated by their signatures, because the HMAC key was
   * missing or no stored HMAC was valid.
   */
  boolean usedSignatures() {
    return signaturesVerified;
  }

  long snapshotEnd() {
    return snapshotEnd;
  }

  long logEnd() {
    return logEnd;
  }

  /** Returns the number of bytes after the last valid frame of the log. */
  long tornBytes() {
    return tornBytes;
  }

  private void readFiles() throws IOException {
    var snapshotFile = new RecordStoreFileName(Kind.SNAPSHOT, generation);
    var logFile = new RecordStoreFileName(Kind.LOG, generation);
    byte[] snapshotBytes = content(snapshotFile);
    byte[] logBytes = content(logFile);
    var snapshot = RecordStoreScanResult.of(snapshotFile, snapshotBytes, this::hasValidHmac);
    var log = RecordStoreScanResult.of(logFile, logBytes, this::hasValidHmac);
    if (snapshot.valid().isEmpty() && log.valid().isEmpty()) {
      signaturesVerified = true;
      snapshot = RecordStoreScanResult.of(snapshotFile, snapshotBytes, this::isSigned);
      log = RecordStoreScanResult.of(logFile, logBytes, this::isSigned);
    }
    merge(snapshot);
    merge(log);
    if (!isComplete(snapshot, snapshotBytes.length)) {
      damaged.add(snapshotFile.name());
    }
    if (log.corruptBytes() > 0) {
      damaged.add(logFile.name());
    }
    snapshotEnd = snapshot.end();
    logEnd = log.end();
    tornBytes = (long) logBytes.length - log.end();
  }

  private byte[] content(RecordStoreFileName file) throws IOException {
    try {
      return disk.read(file.name());
    } catch (NoSuchFileException absent) {
      return new byte[0];
    }
  }

  private boolean hasValidHmac(LocatedFrame located, byte[] content) {
    return key != null
        && key.verify(located.location(), content, (int) located.location().offset());
  }

  private boolean isSigned(LocatedFrame located, byte[] content) {
    return switch (located.frame().kind()) {
      case RECORD -> {
        try {
          yield verifier.test(SignedRecord.parse(located.frame().body()));
        } catch (MalformedRecordException malformed) {
          yield false;
        }
      }
      case DROP -> located.frame().body().size() == 32;
      case END -> located.frame().body().size() == Long.BYTES;
    };
  }

  private void merge(RecordStoreScanResult scan) throws IOException {
    for (var located : scan.valid()) {
      switch (located.frame().kind()) {
        case RECORD -> merge(parse(located), located.location());
        case DROP -> drop(located.frame().body());
        case END -> {}
      }
    }
  }

  private void merge(SignedRecord record, RecordFileLocation location) {
    index.merge(record, location);
    bodies.put(record.hash(), record);
  }

  /**
   * Applies a deletion, unless the HMACs could not be verified. Deletions have no signature, so
   * only the HMAC can authenticate them.
   */
  private void drop(Bytes hash) {
    if (!signaturesVerified) {
      index.remove(hash);
    }
  }

  private static SignedRecord parse(LocatedFrame located) throws IOException {
    try {
      return SignedRecord.parse(located.frame().body());
    } catch (MalformedRecordException notOfThisVersion) {
      throw new IOException(
          ("%s contains a record that this version cannot read; run the"
                  + " version that wrote it, or move the file out of the directory")
              .formatted(located.location().file().name()),
          notOfThisVersion);
    }
  }

  private static boolean isComplete(RecordStoreScanResult snapshot, int length) {
    if (snapshot.valid().isEmpty() || snapshot.end() < length || snapshot.corruptBytes() > 0) {
      return false;
    }
    var last = snapshot.valid().getLast().frame();
    return last.kind() == RecordStoreFileEntry.Kind.END
        && ByteBuffer.wrap(last.body().toArray()).getLong() == snapshot.valid().size() - 1;
  }

  private void findOutdated() throws IOException {
    for (var name : disk.list()) {
      boolean older =
          RecordStoreFileName.parse(name)
              .filter(file -> file.generation() < generation)
              .isPresent();
      if (older) {
        outdated.add(name);
      }
    }
  }
}
