// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.testing.TestKeys;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RevocationReceiverTest {
  private final RecordSigner root = TestKeys.signer(1);
  private final RecordSigner unknown = TestKeys.signer(2);
  private final List<SignedRecord> published = new ArrayList<>();
  private final RevocationReceiver receiver =
      new RevocationReceiver(
          "edge1", () -> TrustedFabricView.of(List.of(), root.key()), published::add);

  @Test
  void publishesARevocationFromATrustedKey() {
    var revocation = revocationBy(root);
    assertThat(receiver.answer(RevocationReceiver.request(revocation))).contains("\"status\":200");
    assertThat(published).containsExactly(revocation);
  }

  @Test
  void rejectsUntrustedKeysWrongSignaturesAndMalformedLines() {
    var untrusted = revocationBy(unknown);
    var trusted = revocationBy(root);
    var forged = new SignedRecord(trusted.header(), trusted.body(), untrusted.signature());
    assertThat(receiver.answer(RevocationReceiver.request(untrusted))).contains("\"status\":403");
    assertThat(receiver.answer(RevocationReceiver.request(forged))).contains("\"status\":403");
    assertThat(receiver.answer("revoke edge1")).contains("\"status\":400");
    assertThat(published).isEmpty();
  }

  private SignedRecord revocationBy(RecordSigner signer) {
    var subject = new RecordSubjectId("shops", "key:" + unknown.key().hex());
    return signer.sign(
        new RecordHeader(
            RecordType.REVOCATION,
            subject,
            signer.key(),
            new ReplicationScope.Fabric(),
            new RecordVersion(0, 0),
            0),
        Revocation.ofNode(
            unknown.key(),
            new Revocation.RevokedKeyOwner(
                new RecordSubjectId("shops", "uid-2"),
                "edge2",
                IpAddress.parse("100.71.0.2"),
                IkeKey.ofHex("22".repeat(91)))));
  }
}
