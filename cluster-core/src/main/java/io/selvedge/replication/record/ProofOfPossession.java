// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordType;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.spec.X509EncodedKeySpec;

/**
 * Proves that the owner of a node's record key and IKE key allows a specific authority to grant
 * them. The proof consists of a signature by each key over both public keys and the authority's
 * key. Another site authority can copy the public keys into its own grant, but cannot produce the
 * proof.
 *
 * <p>The proof is optional, because older grants have none. A grant with an invalid proof is
 * rejected like a record with an invalid signature, so the proof in a stored grant is always valid.
 */
public final class ProofOfPossession {
    /**
     * The domain separator that prevents these signatures from being valid in any other context.
     */
    private static final byte[] CONTEXT =
            "selvedge possession 1\0".getBytes(StandardCharsets.US_ASCII);

    private static final int RECORD_SIGNATURE_SIZE = 64;

    private ProofOfPossession() {}

    /**
     * Creates a proof that one node owns both the record key of {@code node} and the IKE key {@code
     * ike}. The proof is valid only in grants from the given authority.
     *
     * @throws IllegalArgumentException if {@code ikePrivate} is not an EC key
     */
    public static Bytes prove(
            Signer node, IkeKey ike, PrivateKey ikePrivate, RecordPublicKey authority) {
        var signingInput = signingInput(authority, node.key(), ike);
        try {
            var signature = Signature.getInstance("SHA256withECDSA");
            signature.initSign(ikePrivate);
            signature.update(signingInput.toArray());
            byte[] byIke = signature.sign();
            byte[] byRecordKey = node.sign(signingInput).toArray();
            return Bytes.of(
                    ByteBuffer.allocate(byRecordKey.length + byIke.length)
                            .put(byRecordKey)
                            .put(byIke)
                            .array());
        } catch (GeneralSecurityException notAnEcKey) {
            throw new IllegalArgumentException(
                    "the IKE key cannot sign; it must be an EC key", notAnEcKey);
        }
    }

    /**
     * Returns whether the proof shows that the owner of both keys allows the authority to grant
     * them.
     */
    public static boolean verify(
            RecordPublicKey authority,
            RecordPublicKey node,
            IkeKey ike,
            Bytes proof,
            SignatureVerifier verifier) {
        if (proof.size() <= RECORD_SIGNATURE_SIZE) {
            return false;
        }
        byte[] both = proof.toArray();
        var signingInput = signingInput(authority, node, ike);
        var byRecordKey = ByteBuffer.allocate(RECORD_SIGNATURE_SIZE);
        byRecordKey.put(both, 0, RECORD_SIGNATURE_SIZE);
        return verifier.verify(node, signingInput, Bytes.of(byRecordKey.array()))
                && verifyIkeSignature(ike, signingInput, both);
    }

    /**
     * Returns false if the record is a grant with an invalid proof of possession, and true
     * otherwise.
     */
    static boolean isValidOrAbsent(SignedRecord record, SignatureVerifier verifier) {
        if (!record.header().type().equals(RecordType.NODE_GRANT)) {
            return true;
        }
        var payload = record.decode().map(DecodedRecord::payload).orElse(null);
        return !(payload instanceof NodeGrant grant)
                || grant.possession().size() == 0
                || verify(
                        record.header().writer(),
                        grant.recordKey(),
                        grant.ikeKey(),
                        grant.possession(),
                        verifier);
    }

    private static boolean verifyIkeSignature(IkeKey ike, Bytes signingInput, byte[] proof) {
        try {
            var key =
                    KeyFactory.getInstance("EC")
                            .generatePublic(new X509EncodedKeySpec(ike.spki().toArray()));
            var verification = Signature.getInstance("SHA256withECDSA");
            verification.initVerify(key);
            verification.update(signingInput.toArray());
            return verification.verify(
                    proof, RECORD_SIGNATURE_SIZE, proof.length - RECORD_SIGNATURE_SIZE);
        } catch (GeneralSecurityException noKeyOrNoSignature) {
            return false;
        }
    }

    private static Bytes signingInput(RecordPublicKey authority, RecordPublicKey node, IkeKey ike) {
        var spki = ike.spki().toArray();
        return Bytes.of(
                ByteBuffer.allocate(CONTEXT.length + 64 + spki.length)
                        .put(CONTEXT)
                        .put(authority.bytes().toArray())
                        .put(node.bytes().toArray())
                        .put(spki)
                        .array());
    }
}
