// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.model.RecordPublicKey;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import org.bouncycastle.crypto.params.ECDomainParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.signers.ECDSASigner;
import org.bouncycastle.crypto.signers.StandardDSAEncoding;
import org.bouncycastle.math.ec.custom.sec.SecP256R1Curve;

/**
 * Proves that the owner of a node's record key and IKE key allows a specific authority to grant
 * them. The proof consists of a signature by each key over both public keys and the authority's
 * key. A joining host presents it, so that it cannot register the public keys of another node.
 */
public final class ProofOfPossession {
  /** The domain separator that prevents these signatures from being valid in any other context. */
  private static final byte[] CONTEXT =
      "selvedge possession 1\0".getBytes(StandardCharsets.US_ASCII);

  private static final int RECORD_SIGNATURE_SIZE = 64;

  /** The size of the record key's signature and the longest DER encoding of a P-256 signature. */
  private static final int MAX_PROOF_SIZE = RECORD_SIGNATURE_SIZE + 72;

  private static final ECDomainParameters P256 = p256();

  private ProofOfPossession() {}

  /**
   * Creates a proof that one node owns both the record key of {@code node} and the IKE key {@code
   * ike}. The proof is valid only for the given authority.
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
   * Returns whether the proof shows that the owner of both keys allows the authority to grant them.
   * The IKE key must be a P-256 key.
   */
  public static boolean verify(
      RecordPublicKey authority,
      RecordPublicKey node,
      IkeKey ike,
      Bytes proof,
      SignatureVerifier verifier) {
    if (proof.size() <= RECORD_SIGNATURE_SIZE || proof.size() > MAX_PROOF_SIZE) {
      return false;
    }
    byte[] both = proof.toArray();
    var signingInput = signingInput(authority, node, ike);
    var byRecordKey = ByteBuffer.allocate(RECORD_SIGNATURE_SIZE);
    byRecordKey.put(both, 0, RECORD_SIGNATURE_SIZE);
    return verifier.verify(node, signingInput, Bytes.of(byRecordKey.array()))
        && verifyIkeSignature(ike, signingInput, both);
  }

  /** Uses Bouncy Castle, which also rejects a key that is not on the curve. */
  private static boolean verifyIkeSignature(IkeKey ike, Bytes signingInput, byte[] proof) {
    try {
      var spki = new X509EncodedKeySpec(ike.spki().toArray());
      var key = (ECPublicKey) KeyFactory.getInstance("EC").generatePublic(spki);
      var w = key.getW();
      var point = P256.getCurve().validatePoint(w.getAffineX(), w.getAffineY());
      var der = Arrays.copyOfRange(proof, RECORD_SIGNATURE_SIZE, proof.length);
      var signature = StandardDSAEncoding.INSTANCE.decode(P256.getN(), der);
      var digest = MessageDigest.getInstance("SHA-256").digest(signingInput.toArray());
      var ecdsa = new ECDSASigner();
      ecdsa.init(false, new ECPublicKeyParameters(point, P256));
      return ecdsa.verifySignature(digest, signature[0], signature[1]);
    } catch (Exception malformedKeyOrSignature) {
      // Both decoders read from memory, so each exception means that the input is malformed.
      return false;
    }
  }

  /** Avoids Bouncy Castle's table of named curves, which loads a class for each curve. */
  private static ECDomainParameters p256() {
    try {
      var parameters = AlgorithmParameters.getInstance("EC");
      parameters.init(new ECGenParameterSpec("secp256r1"));
      var g = parameters.getParameterSpec(ECParameterSpec.class).getGenerator();
      var curve = new SecP256R1Curve();
      return new ECDomainParameters(
          curve, curve.createPoint(g.getAffineX(), g.getAffineY()), curve.getOrder());
    } catch (GeneralSecurityException missing) {
      throw new IllegalStateException("this JDK does not support P-256 keys", missing);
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
