// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.disk.DirectoryFileStorage;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests opening the record store with and without its HMAC key, and prints the time that each start
 * takes. Use {@code -Dstart.records=10000} for meaningful timings.
 */
class StartFromDiskTest {
  private static final int RECORDS = Integer.getInteger("start.records", 1_000);

  private final AtomicInteger verified = new AtomicInteger();

  @TempDir Path directory;

  @Test
  void verifiesSignaturesOnlyWhenStoreKeyIsLost() throws IOException {
    try (var file = FileRecordStore.open(directory, new SecureRandom(), verifier())) {
      file.append(records());
    }
    start("HMACs");
    assertThat(verified).hasValue(0);

    DirectoryFileStorage.at(directory).delete(RecordStoreHmacKey.NAME);
    start("signatures");
    assertThat(verified).hasValue(RECORDS);

    start("HMACs (warm)");
    assertThat(verified).hasValue(RECORDS);
  }

  private void start(String verifiedBy) throws IOException {
    long startNanos = System.nanoTime();
    try (var file = FileRecordStore.open(directory, new SecureRandom(), verifier())) {
      long opened = System.nanoTime();
      assertThat(file.load().records()).hasSize(RECORDS);
      System.out.printf(
          "%d records by %s: opened in %d ms, loaded in %d ms%n",
          RECORDS,
          verifiedBy,
          (opened - startNanos) / 1_000_000,
          (System.nanoTime() - opened) / 1_000_000);
    }
  }

  private Predicate<SignedRecord> verifier() {
    var verifier = new RecordVerifier();
    return record -> {
      verified.incrementAndGet();
      return verifier.test(record);
    };
  }

  private static List<SignedRecord> records() {
    var keys = RecordKeyPair.generate(new SecureRandom());
    var signer = new RecordSigner(keys.privateKey(), keys.recordKey());
    return IntStream.range(0, RECORDS)
        .mapToObj(number -> {
          var subject = new RecordSubjectId("beijing", "n" + number);
          return signer.sign(
              subject,
              new ReplicationScope.OfNode(subject),
              new RecordVersion(1, 1),
              new Payload.Endpoint(List.of(), 500, 1));
        })
        .toList();
  }
}
