// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import static io.selvedge.node.store.FakeSignedRecords.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.selvedge.disk.InMemoryFileStorage;
import io.selvedge.node.store.RecordStoreFileName.Kind;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileRecordStoreTest {
  private static final List<SignedRecord> RECORDS =
      IntStream.range(0, 4).mapToObj(i -> record(i, 1)).toList();
  private static final String LOG = new RecordStoreFileName(Kind.LOG, 1).name();
  private static final FileRecordStore.RecoveryReport NO_DAMAGE = found(0, false, false);

  private final InMemoryFileStorage disk = new InMemoryFileStorage();
  private int verified;

  @Test
  void loadsAppendedRecordsWithoutVerifyingSignatures() throws IOException {
    append(RECORDS);

    assertThat(load()).isEqualTo(new FileRecordStore.LoadedRecords(RECORDS, NO_DAMAGE));
    assertThat(verified).isZero();
  }

  @Test
  void readsRecordByHash() throws IOException {
    try (var file = open(1)) {
      file.append(RECORDS);
      file.append(List.of(record(2, 2)));
      file.compactIfNeeded();

      assertThat(file.read(RECORDS.get(1).hash())).isEqualTo(RECORDS.get(1));
      assertThat(file.read(record(2, 2).hash())).isEqualTo(record(2, 2));
      assertThat(file.read(RECORDS.get(2).hash())).as("superseded").isNull();
    }
  }

  @Test
  void truncatesTornTailAtAnyOffset() throws IOException {
    append(RECORDS);
    byte[] intact = disk.read(LOG);
    int frame = intact.length / RECORDS.size();
    for (int length = 0; length < intact.length; length++) {
      put(LOG, Arrays.copyOf(intact, length));
      int good = length / frame;

      assertThat(load())
          .as("truncated after %d bytes", length)
          .isEqualTo(
              new FileRecordStore.LoadedRecords(
                  RECORDS.subList(0, good), found(length % frame, false, false)));

      append(RECORDS);
      assertThat(load()).isEqualTo(new FileRecordStore.LoadedRecords(RECORDS, NO_DAMAGE));
    }
  }

  @Test
  void treatsZeroFilledTailAsTorn() throws IOException {
    append(RECORDS);
    disk.append(LOG, new byte[5_000]);

    assertThat(load())
        .isEqualTo(new FileRecordStore.LoadedRecords(RECORDS, found(5_000, false, false)));
  }

  @Test
  void corruptFrameLosesOneRecordAndFileIsSetAsideOnce() throws IOException {
    append(RECORDS);
    byte[] intact = disk.read(LOG);
    int frame = intact.length / RECORDS.size();
    for (int at = 0; at < 3 * frame; at++) {
      var corruptDisk = new InMemoryFileStorage();
      for (var name : disk.list()) {
        byte[] content = disk.read(name);
        corruptDisk.replace(name, out -> out.write(content));
      }
      corruptDisk.flipBit(LOG, at * 8L + at % 8);
      byte[] broken = corruptDisk.read(LOG);

      var others = new TreeSet<>(List.of(0, 1, 2, 3));
      others.remove(at / frame);
      var rest = others.stream().map(RECORDS::get).toList();
      assertThat(load(corruptDisk))
          .as("corrupt at byte %d", at)
          .isEqualTo(
              new FileRecordStore.LoadedRecords(rest, found(0, true, false, LOG + ".broken")));
      assertThat(corruptDisk.read(LOG + ".broken")).isEqualTo(broken);
      assertThat(load(corruptDisk)).isEqualTo(new FileRecordStore.LoadedRecords(rest, NO_DAMAGE));
    }
    assertThat(verified).isZero();
  }

  @Test
  void reportsSnapshotWithoutEndFrameAsDamaged() throws IOException {
    try (var file = open(1)) {
      file.append(RECORDS);
      file.append(List.of(record(0, 2), record(1, 2), record(2, 2), record(3, 2)));
      file.append(List.of(record(0, 3), record(1, 3), record(2, 3), record(3, 3)));
      file.compactIfNeeded();
    }
    var snapshot = disk.list().stream().filter(n -> n.startsWith("snapshot")).findAny();
    var name = snapshot.orElseThrow();
    byte[] intact = disk.read(name);
    assertThat(intact.length).isGreaterThan(500);
    put(name, Arrays.copyOf(intact, intact.length - RecordStoreFileEntry.end(0).size()));

    assertThat(load().report()).isEqualTo(found(0, true, false, name + ".broken"));
    assertThat(load().report()).isEqualTo(NO_DAMAGE);
  }

  @Test
  void verifiesEachRecordOnceWhenStoreKeyIsLost() throws IOException {
    append(RECORDS);
    disk.delete(RecordStoreHmacKey.NAME);

    assertThat(load()).isEqualTo(new FileRecordStore.LoadedRecords(RECORDS, found(0, false, true)));
    assertThat(verified).isEqualTo(RECORDS.size());
    assertThat(load()).isEqualTo(new FileRecordStore.LoadedRecords(RECORDS, NO_DAMAGE));
    assertThat(verified).isEqualTo(RECORDS.size());
  }

  @Test
  void treatsCorruptStoreKeyAsLost() throws IOException {
    for (int bit = 0; bit < 36 * 8; bit += 7) {
      append(RECORDS);
      disk.flipBit(RecordStoreHmacKey.NAME, bit);
      assertThat(load())
          .isEqualTo(new FileRecordStore.LoadedRecords(RECORDS, found(0, false, true)));
    }
  }

  @Test
  void treatsReplacedStoreKeyAsLost() throws IOException {
    append(RECORDS);
    RecordStoreHmacKey.generate(disk, new SplittableRandom(77));

    assertThat(load()).isEqualTo(new FileRecordStore.LoadedRecords(RECORDS, found(0, false, true)));
    assertThat(load().report()).isEqualTo(NO_DAMAGE);
  }

  @Test
  void loadsOnlyValidlySignedRecordsWithoutStoreKey() throws IOException {
    append(RECORDS);
    byte[] log = disk.read(LOG);
    for (int bit = 0; bit < log.length * 8; bit += 5) {
      var corruptDisk = new InMemoryFileStorage();
      corruptDisk.replace(LOG, out -> out.write(log));
      corruptDisk.flipBit(LOG, bit);

      assertThat(RECORDS).containsAll(load(corruptDisk).records());
    }
  }

  @Test
  void rejectsFrameMovedToAnotherOffset() throws IOException {
    append(RECORDS);
    byte[] log = disk.read(LOG);
    int frame = log.length / RECORDS.size();
    byte[] swapped = log.clone();
    System.arraycopy(log, 0, swapped, frame, frame);
    System.arraycopy(log, frame, swapped, 0, frame);
    put(LOG, swapped);

    assertThat(load().records()).isEqualTo(RECORDS.subList(2, 4));
  }

  @Test
  void reverifiesOldLogRenamedToNewerGeneration() throws IOException {
    append(RECORDS);
    byte[] log = disk.read(LOG);
    disk.delete(LOG);
    var later = new RecordStoreFileName(Kind.LOG, 2).name();
    put(later, log);
    try (var file = open(1)) {
      assertThat(file.load().report().signaturesVerified()).isTrue();
    }
    assertThat(verified).isEqualTo(RECORDS.size());
  }

  @Test
  void compactsWhenMostRecordsAreSuperseded() throws IOException {
    try (var file = open(2_000)) {
      for (int version = 1; version <= 100; version++) {
        file.append(List.of(record(1, version), record(2, version)));
        file.compactIfNeeded();
        assertThat(disk.size()).isLessThan(3_000);
      }
    }
    assertThat(disk.list()).hasSize(3);
    assertThat(load().records()).containsExactly(record(1, 100), record(2, 100));
  }

  @Test
  void persistsDropAndAllowsAppendingAgain() throws IOException {
    append(RECORDS);
    try (var file = open(1_000_000)) {
      file.drop(RECORDS.subList(1, 4));
      assertThat(file.read(RECORDS.get(1).hash())).isNull();
    }
    assertThat(load().records()).containsExactly(RECORDS.get(0));

    append(RECORDS);
    assertThat(load().records()).isEqualTo(RECORDS);
  }

  @Test
  void persistsProofOfEquivocation() throws IOException {
    var conflicting = List.of(record(1, 1, 500), record(1, 1, 501), record(1, 1, 502));
    append(conflicting);

    var loaded = new IndexedRecordSet(load().records());

    assertThat(loaded).isEqualTo(new IndexedRecordSet(conflicting));
    assertThat(loaded.equivocations()).hasSize(1);
  }

  @Test
  void doesNotWriteDuplicateRecords() throws IOException {
    append(RECORDS);
    long size = disk.size();
    append(RECORDS);

    assertThat(disk.size()).isEqualTo(size);
  }

  @Test
  void dropsRecordCorruptedWhileOpenAndAllowsAppendingAgain() throws IOException {
    try (var file = open(1_000_000)) {
      file.append(RECORDS);
      disk.flipBit(LOG, 100);
      assertThat(file.read(RECORDS.get(0).hash())).isNull();
      file.append(RECORDS);
      assertThat(file.read(RECORDS.get(0).hash())).isEqualTo(RECORDS.get(0));
    }
    assertThat(new HashSet<>(load().records())).isEqualTo(new HashSet<>(RECORDS));
  }

  @Test
  void worksOnRealDirectoryAndLocksIt(@TempDir Path directory) throws IOException {
    try (var first = FileRecordStore.open(directory, random(), this::verify)) {
      assertThatIOException()
          .isThrownBy(() -> FileRecordStore.open(directory, random(), this::verify))
          .withMessageContaining("is in use by another process");
      first.append(RECORDS);
    }
    try (var again = FileRecordStore.open(directory, random(), this::verify)) {
      assertThat(again.load()).isEqualTo(new FileRecordStore.LoadedRecords(RECORDS, NO_DAMAGE));
      again.drop(RECORDS.subList(0, 1));
      assertThat(again.read(RECORDS.get(1).hash())).isEqualTo(RECORDS.get(1));
    }
    byte[] log = Files.readAllBytes(directory.resolve(LOG));
    Files.write(directory.resolve(LOG), Arrays.copyOf(log, log.length - 1));
    try (var torn = FileRecordStore.open(directory, random(), this::verify)) {
      assertThat(torn.load().records()).isEqualTo(RECORDS);
    }
  }

  private void append(List<SignedRecord> records) throws IOException {
    try (var file = open(1_000_000)) {
      file.append(records);
    }
  }

  private FileRecordStore.LoadedRecords load() throws IOException {
    return load(disk);
  }

  private FileRecordStore.LoadedRecords load(InMemoryFileStorage from) throws IOException {
    try (var file = FileRecordStore.open(from, random(), this::verify)) {
      return file.load();
    }
  }

  private FileRecordStore open(long floor) throws IOException {
    return FileRecordStore.open(disk, random(), this::verify, floor);
  }

  private boolean verify(SignedRecord record) {
    verified++;
    return FakeSignedRecords.isSigned(record);
  }

  private void put(String name, byte[] content) throws IOException {
    disk.replace(name, out -> out.write(content));
  }

  private static SplittableRandom random() {
    return new SplittableRandom(1);
  }

  private static FileRecordStore.RecoveryReport found(
      long torn, boolean damaged, boolean unverified, String... aside) {
    return new FileRecordStore.RecoveryReport(
        torn, damaged, unverified, new TreeSet<>(List.of(aside)));
  }
}
