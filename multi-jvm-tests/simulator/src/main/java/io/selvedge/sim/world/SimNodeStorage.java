// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.disk.InMemoryFileStorage;
import io.selvedge.model.Bytes;
import io.selvedge.model.RecordVersion;
import io.selvedge.node.store.FileRecordStore;
import io.selvedge.node.store.RecordVersionReservationFile;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The persistent storage of a simulated node, which runs the production file formats on in-memory
 * disks.
 */
final class SimNodeStorage {
  private static final String SEQUENCE_FILE = "sequence";

  private InMemoryFileStorage disk = new InMemoryFileStorage();
  private InMemoryFileStorage sequenceDisk = new InMemoryFileStorage();
  private InMemoryFileStorage policyDisk = new InMemoryFileStorage();
  private final RandomGenerator policyRandom;
  private @Nullable FileRecordStore policyFile;
  private @Nullable FileRecordStore file;
  private @Nullable RecordVersionReservationFile versions;

  /**
   * Creates empty disks.
   *
   * @param policyRandom the source of the random choices for the saved policy snapshot
   */
  SimNodeStorage(RandomGenerator policyRandom) {
    this.policyRandom = policyRandom;
  }

  /**
   * Makes the disk full after the given number of additional bytes. {@link Long#MAX_VALUE} removes
   * the limit.
   */
  void limitFreeSpace(long freeBytes) {
    boolean limited = freeBytes != Long.MAX_VALUE;
    disk.setCapacity(limited ? disk.size() + freeBytes : freeBytes);
    policyDisk.setCapacity(limited ? policyDisk.size() + freeBytes : freeBytes);
    sequenceDisk.setCapacity(limited ? sequenceDisk.size() + freeBytes : freeBytes);
  }

  /** Schedules a crash of the node agent after the given number of disk operations. */
  void crashAfter(int operations) {
    disk.cutPowerAfter(operations);
    policyDisk.cutPowerAfter(operations);
  }

  void cancelCrash() {
    disk.cancelPowerCut();
    policyDisk.cancelPowerCut();
  }

  /**
   * Closes the store after the node agent has crashed. If the host lost power, data that was not
   * synced may be lost.
   */
  void close(boolean powerLost, RandomGenerator random) {
    file = null;
    policyFile = null;
    versions = null;
    if (powerLost) {
      disk.losePower(random);
      sequenceDisk.losePower(random);
      policyDisk.losePower(policyRandom);
    } else {
      disk.restart();
      sequenceDisk.restart();
      policyDisk.restart();
    }
  }

  /** Erases all stored records. The node agent must not be running. */
  void loseRecords() {
    disk = new InMemoryFileStorage();
    policyDisk = new InMemoryFileStorage();
  }

  /**
   * Erases the file in which the node agent records which record version numbers it has reserved.
   * The node agent must not be running.
   */
  void loseReservations() {
    sequenceDisk = new InMemoryFileStorage();
  }

  /** Flips random bits in the record files. */
  void corrupt(int bits, RandomGenerator random) throws IOException {
    corrupt(disk, bits, random);
    corrupt(policyDisk, policyRandom.nextInt(bits + 1), policyRandom);
  }

  private static void corrupt(InMemoryFileStorage disk, int bits, RandomGenerator random)
      throws IOException {
    for (int i = 0; i < bits; i++) {
      var names = List.copyOf(disk.list());
      if (!names.isEmpty()) {
        var name = names.get(random.nextInt(names.size()));
        long size = 8L * disk.read(name).length;
        if (size > 0) {
          disk.flipBit(name, random.nextLong(size));
        }
      }
    }
  }

  IndexedRecordSet open(RandomGenerator random, Predicate<SignedRecord> verifier)
      throws IOException {
    if (file != null) {
      file.close();
      file = null;
    }
    var opened = FileRecordStore.open(disk, random, verifier);
    file = opened;
    versions = RecordVersionReservationFile.open(sequenceDisk, SEQUENCE_FILE);
    var loaded = new IndexedRecordSet(opened);
    opened.load().records().forEach(loaded::merge);
    loaded.evictBodies();
    return loaded;
  }

  RecordVersion reserved() throws IOException {
    return sequence().reserved();
  }

  void reserve(RecordVersion upTo) throws IOException {
    sequence().reserve(upTo);
  }

  void append(List<SignedRecord> added) throws IOException {
    records().append(added);
    records().compactIfNeeded();
  }

  void drop(List<SignedRecord> dropped) throws IOException {
    records().drop(dropped);
    records().compactIfNeeded();
  }

  /** Opens the saved policy snapshot and returns its records. */
  List<SignedRecord> openPolicySnapshot(Predicate<SignedRecord> verifier) throws IOException {
    if (policyFile != null) {
      policyFile.close();
      policyFile = null;
    }
    policyFile = FileRecordStore.open(policyDisk, policyRandom, verifier);
    return policyFile.load().records();
  }

  void savePolicySnapshot(List<SignedRecord> added, List<Bytes> removed) throws IOException {
    if (policyFile == null) {
      throw new IOException("the policy snapshot is not open");
    }
    policyFile.append(added);
    policyFile.delete(removed);
    policyFile.compactIfNeeded();
  }

  private FileRecordStore records() throws IOException {
    if (file == null) {
      throw new IOException("the record file is not open");
    }
    return file;
  }

  private RecordVersionReservationFile sequence() throws IOException {
    if (versions == null) {
      throw new IOException("the sequence file is not open");
    }
    return versions;
  }
}
