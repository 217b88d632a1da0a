// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class InMemoryFileStorageTest extends FileStorageContract {
  private final InMemoryFileStorage disk = new InMemoryFileStorage();

  @Override
  FileStorage disk() {
    return disk;
  }

  @Test
  void powerLossKeepsSyncedDataAndAnyPrefixOfTheRest() throws IOException {
    var outcomes = new TreeSet<String>();
    for (int seed = 0; seed < 200; seed++) {
      var torn = new InMemoryFileStorage();
      torn.append("log", bytes("ab"));
      torn.force("log");
      torn.append("log", bytes("cd"));
      torn.losePower(new SplittableRandom(seed));
      outcomes.add(new String(torn.read("log"), StandardCharsets.UTF_8));
    }

    assertThat(outcomes).containsExactlyInAnyOrder("ab", "abc", "abcd", "ab\0\0", "abc\0");
  }

  @Test
  void powerLossMayDropUnsyncedFile() throws IOException {
    int kept = 0;
    for (int seed = 0; seed < 100; seed++) {
      var lossy = new InMemoryFileStorage();
      lossy.append("log", bytes("ab"));
      lossy.losePower(new SplittableRandom(seed));
      kept += lossy.list().size();
    }
    assertThat(kept).isBetween(20, 80);
  }

  @Test
  void powerLossDuringReplaceLeavesOldOrNewContent() throws IOException {
    var outcomes = new TreeSet<String>();
    for (int cut = 1; cut <= 3; cut++) {
      for (int seed = 0; seed < 20; seed++) {
        var failing = new InMemoryFileStorage();
        failing.replace("file", out -> out.write('o'));
        failing.cutPowerAfter(cut);
        assertThatThrownBy(() -> failing.replace("file", out -> out.write('n')))
            .isInstanceOf(InMemoryFileStorage.PowerCut.class);
        assertThatThrownBy(failing::list).isInstanceOf(InMemoryFileStorage.PowerCut.class);
        failing.losePower(new SplittableRandom(seed));
        outcomes.add(cut + " " + (char) failing.read("file")[0]);
      }
    }
    assertThat(outcomes).containsExactly("1 o", "2 n", "2 o", "3 n");
  }

  @Test
  void fullDiskAppendsPartiallyAndRejectsReplace() throws IOException {
    disk.append("log", bytes("ab"));
    disk.setCapacity(3);

    assertThatIOException().isThrownBy(() -> disk.append("log", bytes("cd")));
    assertThat(disk.read("log")).asString().isEqualTo("abc");
    assertThatIOException().isThrownBy(() -> disk.replace("log", out -> out.write('n')));
    disk.truncate("log", 2);
    disk.append("log", bytes("x"));
    assertThat(disk.read("log")).asString().isEqualTo("abx");
  }

  @Test
  void retryingFailedSyncDoesNotPersistData() throws IOException {
    disk.append("log", bytes("ab"));
    disk.force("log");
    disk.append("log", bytes("cd"));
    disk.failForces(1, 1);
    assertThatIOException().isThrownBy(() -> disk.force("log"));
    disk.force("log");
    disk.losePower(new SplittableRandom(1));
    assertThat(disk.read("log")).asString().isEqualTo("ab\0\0");
  }

  @Test
  void persistsDataRewrittenAfterFailedSyncAndTruncate() throws IOException {
    disk.append("log", bytes("ab"));
    disk.failForces(1, 1);
    assertThatIOException().isThrownBy(() -> disk.force("log"));
    disk.truncate("log", 0);
    disk.append("log", bytes("cd"));
    disk.force("log");
    disk.losePower(new SplittableRandom(1));
    assertThat(disk.read("log")).asString().isEqualTo("cd");
  }

  @Test
  void flipCorruptsOneBit() throws IOException {
    disk.append("log", bytes("ab"));
    disk.flipBit("log", 9);
    assertThat(disk.read("log")).asString().isEqualTo("a`");
  }
}
