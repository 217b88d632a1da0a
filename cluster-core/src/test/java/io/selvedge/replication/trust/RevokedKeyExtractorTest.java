// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.testing.TestKeys;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests that a revocation cannot be undone by a later version, an equivocation or a malformed
 * record.
 */
class RevokedKeyExtractorTest {
  private static final Signer ROOT = TestKeys.signer(100);
  private static final Signer AUTHORITY = TestKeys.signer(101);
  private static final RecordPublicKey LOST = TestKeys.signer(2).key();
  private static final RecordPublicKey OTHER = TestKeys.signer(3).key();
  private static final RecordSubjectId SUBJECT =
      new RecordSubjectId("beijing", "key:" + LOST.hex());

  private final IndexedRecordSet stored = new IndexedRecordSet();

  RevokedKeyExtractorTest() {
    stored.merge(
        ROOT.sign(
            new RecordSubjectId("beijing", "trust"),
            new ReplicationScope.Fabric(),
            new RecordVersion(1, 1),
            new Payload.TrustBundle(List.of(AUTHORITY.key()))));
    stored.merge(revocation(1, LOST, "lost"));
  }

  @Test
  void laterVersionWithDifferentKeyRevokesBothKeys() {
    stored.merge(revocation(2, OTHER, "junk"));
    assertThat(view().isRevoked(LOST)).isTrue();
    assertThat(view().isRevoked(OTHER)).isTrue();
  }

  @Test
  void equivocationRevokesBothKeys() {
    stored.merge(revocation(1, OTHER, "a second one of that version"));
    assertThat(stored.equivocations()).hasSize(1);
    assertThat(view().isRevoked(LOST)).isTrue();
    assertThat(view().isRevoked(OTHER)).isTrue();
  }

  @Test
  void malformedLaterVersionRevokesKeyInSubject() {
    stored.merge(
        AUTHORITY.sign(
            RecordType.REVOCATION,
            SUBJECT,
            new ReplicationScope.Fabric(),
            new RecordVersion(1, 2),
            Bytes.of(new byte[] {-1})));
    assertThat(view().isRevoked(LOST)).isTrue();
  }

  @Test
  void ignoresRevocationByUnknownWriter() {
    stored.merge(
        TestKeys.signer(9)
            .sign(
                new RecordSubjectId("beijing", "key:" + OTHER.hex()),
                new ReplicationScope.Fabric(),
                new RecordVersion(1, 1),
                new Revocation(OTHER, "")));
    assertThat(view().isRevoked(OTHER)).isFalse();
  }

  private TrustedFabricView view() {
    return TrustedFabricView.of(stored.decoded(), ROOT.key());
  }

  private static SignedRecord revocation(long sequence, RecordPublicKey key, String reason) {
    return AUTHORITY.sign(
        SUBJECT,
        new ReplicationScope.Fabric(),
        new RecordVersion(1, sequence),
        new Revocation(key, reason));
  }
}
