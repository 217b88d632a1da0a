// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.RecordVersion;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class RecordVersionAllocatorTest {
  private RecordVersion reserved = new RecordVersion(1, 0);

  @Test
  void neverRepeatsVersionAfterCrash() {
    var issued = new TreeSet<RecordVersion>();
    for (int incarnation = 0; incarnation < 50; incarnation++) {
      var versions = incarnation();
      for (int i = 0; i < incarnation * 3; i++) {
        var next = versions.next();
        assertThat(issued.isEmpty() || issued.last().compareTo(next) < 0).isTrue();
        assertThat(next).isLessThanOrEqualTo(reserved);
        issued.add(next);
      }
    }
  }

  @Test
  void raisesVersionAboveVersionSeenByPeers() {
    var versions = incarnation();
    versions.next();
    versions.raiseAbove(new RecordVersion(1, 7_000));
    assertThat(versions.next()).isEqualTo(new RecordVersion(1, 7_001));

    versions.raiseAbove(new RecordVersion(1, 3));
    assertThat(versions.next()).isEqualTo(new RecordVersion(1, 7_002));
    assertThat(incarnation().next()).isGreaterThan(new RecordVersion(1, 7_002));
  }

  @Test
  void continuesAfterSequenceOverflow() {
    var versions = incarnation();
    versions.raiseAbove(new RecordVersion(1, Long.MAX_VALUE - 1));
    for (int i = 0; i < 200; i++) {
      assertThat(versions.next())
          .isGreaterThan(new RecordVersion(1, Long.MAX_VALUE - 1))
          .isLessThanOrEqualTo(reserved);
    }
  }

  @Test
  void adoptsHigherEpoch() {
    var versions = incarnation();
    versions.raiseAbove(new RecordVersion(2, 0));
    assertThat(versions.next()).isEqualTo(new RecordVersion(2, 1));
  }

  private RecordVersionAllocator incarnation() {
    return new RecordVersionAllocator(reserved, upTo -> reserved = upTo);
  }
}
