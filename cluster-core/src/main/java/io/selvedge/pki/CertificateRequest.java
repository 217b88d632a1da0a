// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.pki;

import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.security.interfaces.ECPublicKey;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERSet;
import org.bouncycastle.asn1.pkcs.CertificationRequest;
import org.bouncycastle.asn1.pkcs.CertificationRequestInfo;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x500.style.IETFUtils;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;

/**
 * A node's certificate signing request (PKCS#10, RFC 2986). It contains the node's identity and
 * public key, and is signed to prove possession of the private key, which never leaves the node.
 */
public record CertificateRequest(String cluster, String name, IkeKey key) {
  private static final String SIGNATURE = "SHA256withECDSA";
  private static final AlgorithmIdentifier ALGORITHM =
      new AlgorithmIdentifier(X9ObjectIdentifiers.ecdsa_with_SHA256);

  /** Creates a DER-encoded certificate signing request, signed with the node's keys. */
  public static Bytes make(String cluster, String name, IkeKeys keys) {
    var subject =
        new X500NameBuilder(BCStyle.INSTANCE)
            .addRDN(BCStyle.O, cluster)
            .addRDN(BCStyle.CN, name)
            .build();
    var key = SubjectPublicKeyInfo.getInstance(keys.ikeKey().spki().toArray());
    var info = new CertificationRequestInfo(subject, key, new DERSet());
    try {
      var signature = Signature.getInstance(SIGNATURE);
      signature.initSign(keys.privateKey());
      signature.update(info.getEncoded(ASN1Encoding.DER));
      var request = new CertificationRequest(info, ALGORITHM, new DERBitString(signature.sign()));
      return Bytes.of(request.getEncoded(ASN1Encoding.DER));
    } catch (GeneralSecurityException | IOException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /**
   * Parses and verifies a DER-encoded certificate signing request.
   *
   * @throws IllegalArgumentException if the request is malformed or its signature is invalid
   */
  public static CertificateRequest read(Bytes der) {
    try {
      var request = CertificationRequest.getInstance(der.toArray());
      if (!Bytes.of(request.getEncoded(ASN1Encoding.DER)).equals(der)) {
        throw new IllegalArgumentException("the encoding is not valid DER");
      }
      var info = request.getCertificationRequestInfo();
      var key = new IkeKey(Bytes.of(info.getSubjectPublicKeyInfo().getEncoded(ASN1Encoding.DER)));
      if (hasValidSignature(key, info.getEncoded(ASN1Encoding.DER), request)) {
        var subject = info.getSubject();
        return new CertificateRequest(
            attribute(subject, BCStyle.O), attribute(subject, BCStyle.CN), key);
      }
      throw new IllegalArgumentException("the signature does not match the public key");
    } catch (GeneralSecurityException | IOException | RuntimeException invalid) {
      // Bouncy Castle throws a variety of runtime exceptions for malformed input.
      throw new IllegalArgumentException(
          "invalid certificate signing request: " + invalid.getMessage(), invalid);
    }
  }

  private static boolean hasValidSignature(
      IkeKey key, byte[] signedData, CertificationRequest request) throws GeneralSecurityException {
    if (!request.getSignatureAlgorithm().equals(ALGORITHM)) {
      throw new IllegalArgumentException("the signature algorithm must be " + SIGNATURE);
    }
    if (!(IkeKeys.publicKey(key) instanceof ECPublicKey ec)
        || ec.getParams().getOrder().bitLength() != 256) {
      throw new IllegalArgumentException("the key must be a P-256 key");
    }
    var signature = Signature.getInstance(SIGNATURE);
    signature.initVerify(ec);
    signature.update(signedData);
    return signature.verify(request.getSignature().getOctets());
  }

  private static String attribute(X500Name subject, ASN1ObjectIdentifier part) {
    return IETFUtils.valueToString(subject.getRDNs(part)[0].getFirst().getValue());
  }
}
