// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import static io.selvedge.replication.gossip.TestRecords.OTHER_PLANT;
import static io.selvedge.replication.gossip.TestRecords.PLANT;
import static io.selvedge.replication.gossip.TestRecords.granted;
import static io.selvedge.replication.gossip.TestRecords.key;
import static io.selvedge.replication.gossip.TestRecords.node;
import static io.selvedge.replication.gossip.TestRecords.revoked;
import static io.selvedge.replication.gossip.TestRecords.view;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.CloudToEdgeAccess;
import io.selvedge.model.IkeKey;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordVersion;
import io.selvedge.pki.IkeKeys;
import io.selvedge.replication.gossip.TestRecords;
import io.selvedge.testing.TestKeys;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Tests that a site authority cannot exclude another authority's node by issuing a grant with that
 * node's keys.
 */
class ProofOfPossessionTest {
    private static final DecodedRecord ALL = TestRecords.trusted(PLANT, OTHER_PLANT);
    private static final Bytes PROOF = Bytes.ofHex("01".repeat(136));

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

        var mismatched =
                ProofOfPossession.prove(edge, ike.ikeKey(), other.privateKey(), owner.key());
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

    @Test
    void rejectsGrantWithInvalidProof() {
        assertThat(verifier.verify(signed(owner, proof))).isTrue();
        assertThat(verifier.verify(signed(owner, Bytes.EMPTY))).isTrue();
        assertThat(verifier.verify(signed(thief, proof))).isFalse();
    }

    @Test
    void prefersGrantWithProof() {
        var stolen = granted(PLANT, 3, TestRecords.grant(3, 3, 3, 17));
        var plain = granted(OTHER_PLANT, 17, TestRecords.grant(17));
        var withProof = granted(OTHER_PLANT, 17, withProof(TestRecords.grant(17), PROOF));

        assertThat(view(ALL, stolen, plain).grants()).containsOnlyKeys(node(3));
        assertThat(view(ALL, stolen, withProof).grants()).containsOnlyKeys(node(17));
        assertThat(view(ALL, withProof, stolen).grants()).containsOnlyKeys(node(17));
    }

    @Test
    void ignoresRevocationByAuthorityWithoutProof() {
        var stolen = granted(PLANT, 3, TestRecords.grant(3, 3, 3, 17));
        var withProof = granted(OTHER_PLANT, 17, withProof(TestRecords.grant(17), PROOF));

        assertThat(view(ALL, stolen, withProof, revoked(PLANT, key(17))).isRevoked(key(17)))
                .isFalse();
        assertThat(view(ALL, stolen, withProof, revoked(OTHER_PLANT, key(17))).isRevoked(key(17)))
                .isTrue();
    }

    @Test
    void unconstrainedAuthorityNeedsNoProof() {
        var all = TestRecords.trusted(TestRecords.FIRST, OTHER_PLANT);
        var moved = granted(TestRecords.FIRST, 3, TestRecords.grant(3, 3, 3, 17));
        var withProof = granted(OTHER_PLANT, 17, withProof(TestRecords.grant(17), PROOF));

        assertThat(view(all, moved, withProof).grants()).containsOnlyKeys(node(3));
    }

    private boolean verifies(
            RecordSigner authority, RecordSigner node, IkeKeys keys, Bytes proofBytes) {
        return ProofOfPossession.verify(
                authority.key(), node.key(), keys.ikeKey(), proofBytes, verifier);
    }

    private SignedRecord signed(RecordSigner writer, Bytes possession) {
        var template = TestRecords.grant(2);
        var grant =
                new NodeGrant(
                        template.name(),
                        template.roles(),
                        template.site(),
                        "",
                        "",
                        template.fabricAddress(),
                        template.podCidrs(),
                        template.publicAddresses(),
                        template.communities(),
                        template.backbone(),
                        edge.key(),
                        ike.ikeKey(),
                        possession,
                        CloudToEdgeAccess.PODS_ONLY,
                        0);
        return writer.sign(node(2), TestRecords.scope(2), new RecordVersion(1, 1), grant);
    }

    private static NodeGrant withProof(NodeGrant template, Bytes possession) {
        return new NodeGrant(
                template.name(),
                template.roles(),
                template.site(),
                template.zone(),
                template.region(),
                template.fabricAddress(),
                template.podCidrs(),
                template.publicAddresses(),
                template.communities(),
                template.backbone(),
                template.recordKey(),
                template.ikeKey(),
                possession,
                CloudToEdgeAccess.PODS_ONLY,
                0);
    }
}
