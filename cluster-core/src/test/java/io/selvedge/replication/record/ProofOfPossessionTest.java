// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import static io.selvedge.replication.gossip.TestRecords.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.pki.IkeKeys;
import io.selvedge.testing.TestKeys;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class ProofOfPossessionTest {

  private final RecordSigner edge = TestKeys.signer(2);
  private final RecordSigner owner = TestKeys.signer(3);
  private final RecordSigner thief = TestKeys.signer(4);
  private final IkeKeys ike = IkeKeys.generate(new SecureRandom());
  private final Bytes proof =
      ProofOfPossession.prove(edge, ike.ikeKey(), ike.privateKey(), owner.key());
  private final RecordVerifier verifier = new RecordVerifier();

  @Test
  void proofIsBoundToAuthorityAndKeyPair() {
    var other = IkeKeys.generate(new SecureRandom());
    assertThat(verifies(owner, edge, ike, proof)).isTrue();
    assertThat(verifies(thief, edge, ike, proof)).isFalse();
    assertThat(verifies(owner, thief, ike, proof)).isFalse();
    assertThat(verifies(owner, edge, other, proof)).isFalse();
    assertThat(verifies(owner, edge, ike, Bytes.ofHex("00"))).isFalse();

    var mismatched = ProofOfPossession.prove(edge, ike.ikeKey(), other.privateKey(), owner.key());
    assertThat(verifies(owner, edge, ike, mismatched))
        .as("the proof was signed with a different IKE key")
        .isFalse();
  }

  @Test
  void acceptsSignaturesOfEveryLength() {
    // The DER encoding is one byte longer for each of the two integers whose first bit is set.
    var sizes = new TreeSet<Integer>();
    while (!sizes.containsAll(List.of(134, 135, 136))) {
      var next = ProofOfPossession.prove(edge, ike.ikeKey(), ike.privateKey(), owner.key());
      assertThat(verifies(owner, edge, ike, next)).isTrue();
      sizes.add(next.size());
    }
  }

  @Test
  void rejectsProofWithChangedOrMissingBytes() {
    for (int i = 64; i < proof.size(); i++) {
      var changed = proof.toArray();
      changed[i] ^= 1;
      assertThat(verifies(owner, edge, ike, Bytes.of(changed))).as("byte %d", i).isFalse();
      assertThat(verifies(owner, edge, ike, Bytes.of(Arrays.copyOf(proof.toArray(), i))))
          .as("%d bytes", i)
          .isFalse();
    }
  }

  @Test
  void rejectsIkeKeyThatIsNotOnTheCurve() {
    var spki = ike.ikeKey().spki().toArray();
    spki[spki.length - 1] ^= 1;
    var invalid = new IkeKeys(ike.privateKey(), new IkeKey(Bytes.of(spki)));
    var signed = ProofOfPossession.prove(edge, invalid.ikeKey(), ike.privateKey(), owner.key());

    assertThat(verifies(owner, edge, invalid, signed)).isFalse();
  }

  private boolean verifies(
      RecordSigner authority, RecordSigner node, IkeKeys keys, Bytes proofBytes) {
    return ProofOfPossession.verify(
        authority.key(), node.key(), keys.ikeKey(), proofBytes, verifier);
  }
}
