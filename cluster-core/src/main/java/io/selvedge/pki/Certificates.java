// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.pki;

import io.selvedge.model.Bytes;
import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;

/** Converts X.509 certificates to and from DER and PEM, and verifies signatures of a CA. */
public final class Certificates {
  /** The expiry date of a certificate that never expires (RFC 5280, section 4.1.2.5). */
  public static final Instant NO_EXPIRY = Instant.parse("9999-12-31T23:59:59Z");

  private Certificates() {}

  /**
   * Parses a DER-encoded certificate.
   *
   * @throws IllegalArgumentException if the bytes are not an X.509 certificate
   */
  public static X509Certificate of(Bytes der) {
    try {
      var in = new ByteArrayInputStream(der.toArray());
      return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
    } catch (CertificateException malformed) {
      throw new IllegalArgumentException("not an X.509 certificate", malformed);
    }
  }

  public static Bytes der(X509Certificate certificate) {
    try {
      return Bytes.of(certificate.getEncoded());
    } catch (CertificateEncodingException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  public static X509Certificate fromPem(String pem) {
    return of(Bytes.of(Pem.CERTIFICATE.decode(pem)));
  }

  public static String toPem(X509Certificate certificate) {
    return Pem.CERTIFICATE.encode(der(certificate).toArray());
  }

  /** Returns whether the certificate was signed by the given CA. */
  public static boolean isIssuedBy(X509Certificate certificate, X509Certificate issuer) {
    try {
      certificate.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException invalid) {
      return false;
    }
  }

  /** Returns whether the given CA signed the data with {@link CertificateAuthority#signData}. */
  public static boolean verifyData(X509Certificate issuer, Bytes data, Bytes signatureBytes) {
    try {
      var signature = Signature.getInstance(issuer.getSigAlgName());
      signature.initVerify(issuer.getPublicKey());
      signature.update(data.toArray());
      return signature.verify(signatureBytes.toArray());
    } catch (GeneralSecurityException invalid) {
      return false;
    }
  }
}
