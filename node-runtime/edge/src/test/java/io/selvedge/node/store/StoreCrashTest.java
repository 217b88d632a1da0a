// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.disk.InMemoryFileStorage;
import io.selvedge.model.RecordVersion;
import io.selvedge.testkit.TestRunSettings;
import java.io.IOException;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Tests the record store against power loss, a full disk, failed syncs and bit flips, injected at
 * every step of a workload.
 */
class StoreCrashTest {
  private static final int OPERATIONS = 25;
  private static final long COMPACTION_FLOOR = 800;

  @Test
  void powerLossAtAnyStepNeitherLosesNorInventsRecords() throws IOException {
    for (int seed = 0; seed < 8; seed++) {
      long steps = diskStepsOfOneRun(seed);
      assertThat(steps).isGreaterThan(2 * OPERATIONS);
      for (long cut = 1; cut <= steps; cut++) {
        var disk = new InMemoryFileStorage();
        var workload = new StoreWorkload(disk, seed, COMPACTION_FLOOR);
        disk.cutPowerAfter(cut);
        assertThatThrownBy(() -> workload.run(OPERATIONS))
            .isInstanceOf(InMemoryFileStorage.PowerCut.class);
        disk.losePower(new SplittableRandom(seed * 1_000_003L + cut));
        workload.recover();
        workload.run(3);
        workload.recover();
      }
    }
  }

  @Test
  void powerLossDuringRecoveryLosesNothing() throws IOException {
    for (int seed = 0; seed < 80; seed++) {
      var random = new SplittableRandom(seed);
      var disk = new InMemoryFileStorage();
      var workload = new StoreWorkload(disk, seed, COMPACTION_FLOOR);
      for (int run = 0; run < 12; run++) {
        disk.cutPowerAfter(random.nextInt(1, 12));
        try {
          workload.recover();
          workload.run(5);
        } catch (InMemoryFileStorage.PowerCut expected) {
          // the next run recovers from the remaining data
        }
        disk.losePower(random);
      }
      workload.recover();
    }
  }

  @Test
  void processKillLosesNothing() throws IOException {
    for (int seed = 0; seed < 5; seed++) {
      long steps = diskStepsOfOneRun(seed);
      for (long kill = 1; kill <= steps; kill++) {
        var disk = new InMemoryFileStorage();
        var workload = new StoreWorkload(disk, seed, COMPACTION_FLOOR);
        disk.cutPowerAfter(kill);
        assertThatThrownBy(() -> workload.run(OPERATIONS))
            .isInstanceOf(InMemoryFileStorage.PowerCut.class);
        disk.restart();
        workload.recover();
      }
    }
  }

  @Test
  void fullDiskFailsOperationsButLosesNothing() throws IOException {
    int failures = 0;
    int step = TestRunSettings.isFull() ? 1 : 5;
    for (long capacity = 60; capacity < 1_500; capacity += step) {
      var disk = new InMemoryFileStorage();
      var workload = new StoreWorkload(disk, 1 + capacity % 7, COMPACTION_FLOOR);
      disk.setCapacity(capacity);
      try {
        workload.run(OPERATIONS);
      } catch (IOException diskFull) {
        assertThat(capacity).isLessThan(80);
      }
      failures += workload.failures();
      disk.setCapacity(Long.MAX_VALUE);
      if (capacity % 2 == 0) {
        disk.losePower(new SplittableRandom(capacity));
      }
      workload.recover();
      workload.run(5);
      workload.recover();
    }
    assertThat(failures).isGreaterThan(1_000 / step);
  }

  @Test
  void failedSyncAtAnyStepLosesNothing() throws IOException {
    int failures = 0;
    for (int seed = 0; seed < 8; seed++) {
      for (int first = 1; first < 3 * OPERATIONS; first++) {
        var disk = new InMemoryFileStorage();
        var workload = new StoreWorkload(disk, seed, COMPACTION_FLOOR);
        workload.run(1);
        disk.failForces(first, 1 + (seed + first) % 5);
        workload.run(first % OPERATIONS);
        failures += workload.failures();
        disk.losePower(new SplittableRandom(first));
        workload.recover();
      }
    }
    assertThat(failures).isGreaterThan(12);
  }

  @Test
  void bitFlipNeverLoadsUnverifiedRecord() throws IOException {
    var intact = new InMemoryFileStorage();
    var workload = new StoreWorkload(intact, 3, COMPACTION_FLOOR);
    workload.run(OPERATIONS);
    var possibleHashes = workload.possibleHashes();
    for (var name : intact.list()) {
      long bits = intact.read(name).length * 8L;
      for (long bit = 0; bit < bits; bit += 3) {
        var disk = new InMemoryFileStorage();
        for (var other : intact.list()) {
          byte[] content = intact.read(other);
          disk.replace(other, out -> out.write(content));
        }
        disk.flipBit(name, bit);
        try (var file =
            FileRecordStore.open(
                disk, new SplittableRandom(2), FakeSignedRecords::isSigned, COMPACTION_FLOOR)) {
          var loaded = file.load();
          assertThat(loaded.records()).allMatch(FakeSignedRecords::isSigned);
          assertThat(
                  loaded.report().damaged()
                      || loaded.report().signaturesVerified()
                      || loaded.report().tornBytes() > 0)
              .as("flipped bit %d of %s is detected", bit, name)
              .isTrue();
          if (!name.equals(RecordStoreHmacKey.NAME)) {
            assertThat(loaded.records().size()).isGreaterThan(possibleHashes.size() - 2);
          }
        }
      }
    }
  }

  @Test
  void powerLossKeepsReservedVersion() throws IOException {
    for (int cut = 1; cut < 60; cut++) {
      var random = new SplittableRandom(cut);
      var disk = new InMemoryFileStorage();
      var acknowledged = RecordVersionReservationFile.FIRST;
      for (int run = 0; run < 10; run++) {
        disk.cutPowerAfter(1 + (cut + run) % 13);
        try {
          var versions = RecordVersionReservationFile.open(disk, "sequence");
          assertThat(versions.reserved()).isGreaterThanOrEqualTo(acknowledged);
          for (int i = 0; i < 30; i++) {
            var upTo = new RecordVersion(1, versions.reserved().sequence() + 64);
            versions.reserve(upTo);
            acknowledged = upTo;
          }
        } catch (InMemoryFileStorage.PowerCut expected) {
          // the next run continues from the remaining data
        }
        disk.losePower(random);
      }
      assertThat(acknowledged).isGreaterThan(RecordVersionReservationFile.FIRST);
    }
  }

  private static long diskStepsOfOneRun(long seed) throws IOException {
    var disk = new InMemoryFileStorage();
    new StoreWorkload(disk, seed, COMPACTION_FLOOR).run(OPERATIONS);
    return disk.steps();
  }
}
