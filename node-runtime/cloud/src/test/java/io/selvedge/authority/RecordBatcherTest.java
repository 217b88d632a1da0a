// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.model.Backoff;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.SignedRecord;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RecordBatcherTest {
  @Test
  void batchesRecordsInOrderWhileListenerIsBusy() {
    var records = records(4);
    var batches = new CopyOnWriteArrayList<List<SignedRecord>>();
    var unblock = new CompletableFuture<Boolean>();
    var batcher = new RecordBatcher();
    batcher.addListener(batch -> {
      batches.add(batch);
      unblock.join();
    });

    batcher.add(records.subList(0, 1));
    await().until(() -> batches.size() == 1);
    records.stream().skip(1).map(List::of).forEach(batcher::add);
    unblock.complete(true);

    await().until(() -> batches.size() == 2);
    assertThat(batches.getLast()).isEqualTo(records.subList(1, 4));
  }

  @Test
  void forwardsTheRestOfALargeChangeWithoutDelay() {
    var records = records(20);
    var batches = new CopyOnWriteArrayList<List<SignedRecord>>();
    var batcher = new RecordBatcher(Backoff.between(Duration.ofHours(1), Duration.ofHours(1)));
    batcher.addListener(batches::add);
    batcher.add(records.subList(0, 1));
    await().until(() -> batches.size() == 1);

    batcher.add(records.subList(1, 20));
    batcher.flush();

    await().until(() -> batches.size() == 2);
    assertThat(batches.getLast()).hasSize(19);
  }

  private static List<SignedRecord> records(int count) {
    var keys = RecordKeyPair.generate(new SecureRandom());
    var signer = new RecordSigner(keys.privateKey(), keys.recordKey());
    var endpoint = new Payload.Endpoint(List.of(), 500, 1);
    return IntStream.rangeClosed(1, count)
        .mapToObj(i ->
            signer.sign(
                new RecordSubjectId("beijing", "edge1"),
                new ReplicationScope.Fabric(),
                new RecordVersion(0, i),
                endpoint))
        .toList();
  }
}
