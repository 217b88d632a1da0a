// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.index;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.Sha256;
import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PerScopeRecordIndexTest {
  private static PerScopeRecordIndex index(int size) {
    var index = new PerScopeRecordIndex(new ReplicationScope.OfExports("beijing"));
    var writer = new RecordPublicKey(Bytes.of(new byte[32]));
    for (int i = 0; i < size; i++) {
      index.add(new RecordIndexEntry(Bytes.ofLongs(i, 1), Bytes.ofLongs(2, i), writer, 3, 4, 5, 6));
    }
    return index;
  }

  /** Nodes of other releases compute the digest in this way. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 64, 1_000})
  void digestIsOneHashOfAllSlotsVersionsAndContents(int size) {
    var sum = Digests.sha256();
    for (int i = 0; i < size; i++) {
      sum.update(Bytes.ofLongs(i, 1, 3, 4, 2, i).toArray());
    }

    assertThat(index(size).digest()).isEqualTo(Sha256.truncated(sum));
  }

  @Test
  void digestAllocatesNoMemoryPerRecord() {
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    var index = index(5_000);
    var _ = index(5_000).digest();

    long before = threads.getCurrentThreadAllocatedBytes();
    var _ = index.digest();

    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(20_000);
  }
}
