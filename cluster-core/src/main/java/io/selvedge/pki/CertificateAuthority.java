// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.pki;

import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * Selvedge's X.509 certificate authority (CA), one per cluster. It certifies the nodes' IKE keys
 * for use in TLS. By default its certificates do not expire (RFC 5280, section 4.1.2.5): trust is
 * withdrawn by revocation, and an expiry date must not disconnect a node.
 */
public record CertificateAuthority(PrivateKey privateKey, X509Certificate certificate) {
  /** Certificates are backdated by this duration, because the clock of an edge may be slow. */
  private static final Duration CLOCK_SKEW_ALLOWANCE = Duration.ofDays(1);

  /** Creates a self-signed CA with a new P-256 key. */
  public static CertificateAuthority create(String cluster, Instant now, SecureRandom random) {
    var keys = IkeKeys.generate(random);
    var name = name("Selvedge CA", cluster);
    var builder =
        builder(name, name, keys.publicKey(), new Validity(now, Certificates.NO_EXPIRY), random);
    try {
      var ids = new JcaX509ExtensionUtils();
      builder
          .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
          .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign))
          .addExtension(
              Extension.subjectKeyIdentifier,
              false,
              ids.createSubjectKeyIdentifier(keys.publicKey()));
      return new CertificateAuthority(keys.privateKey(), sign(builder, keys.privateKey(), random));
    } catch (GeneralSecurityException | IOException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /**
   * Issues a non-expiring TLS server and client certificate for a node's name, fabric address and
   * key. Peers verify the address that they connect to against the certificate.
   */
  public X509Certificate issue(
      CertificateSubject holder, IkeKey key, Instant now, SecureRandom random) {
    return issue(holder, key, new Validity(now, Certificates.NO_EXPIRY), random);
  }

  /** The issue time and expiry time of a certificate. */
  public record Validity(Instant now, Instant until) {}

  /** Issues a TLS server and client certificate for a node that expires at the given time. */
  public X509Certificate issue(
      CertificateSubject holder, IkeKey key, Validity validity, SecureRandom random) {
    var publicKey = IkeKeys.publicKey(key);
    var issuer = X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded());
    var subjectName = name(holder.name(), holder.cluster());
    var names =
        new GeneralNames(
            new GeneralName[] {
              new GeneralName(GeneralName.dNSName, holder.name()),
              new GeneralName(GeneralName.iPAddress, holder.fabricAddress().toString())
            });
    var purposes =
        new ExtendedKeyUsage(
            new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth});
    var builder = builder(issuer, subjectName, publicKey, validity, random);
    try {
      var ids = new JcaX509ExtensionUtils();
      builder
          .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
          .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
          .addExtension(Extension.extendedKeyUsage, false, purposes)
          .addExtension(Extension.subjectAlternativeName, false, names)
          .addExtension(
              Extension.authorityKeyIdentifier,
              false,
              ids.createAuthorityKeyIdentifier(certificate));
      return sign(builder, privateKey, random);
    } catch (GeneralSecurityException | IOException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Signs arbitrary data with the CA key. {@link Certificates#verifyData} checks the signature. */
  public Bytes signData(Bytes data) {
    try {
      var signature = Signature.getInstance(certificate.getSigAlgName());
      signature.initSign(privateKey);
      signature.update(data.toArray());
      return Bytes.of(signature.sign());
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Returns the CA's private key in the PEM format that {@link #fromPem} reads. */
  public String keyPem() {
    return Pkcs8.toPem(privateKey);
  }

  public String certificatePem() {
    return Certificates.toPem(certificate);
  }

  /**
   * Loads a CA from its PEM-encoded private key and certificate.
   *
   * @throws IllegalArgumentException if the key or certificate is invalid
   */
  public static CertificateAuthority fromPem(String key, String certificate) {
    return new CertificateAuthority(
        IkeKeys.fromPem(key).privateKey(), Certificates.fromPem(certificate));
  }

  /** The node identity that a certificate is issued to. */
  public record CertificateSubject(String cluster, String name, IpAddress fabricAddress) {}

  @Override
  public String toString() {
    return "CertificateAuthority[" + certificate.getSubjectX500Principal() + "]";
  }

  private static X500Name name(String commonName, String cluster) {
    return new X500NameBuilder(BCStyle.INSTANCE)
        .addRDN(BCStyle.O, cluster)
        .addRDN(BCStyle.CN, commonName)
        .build();
  }

  private static X509v3CertificateBuilder builder(
      X500Name issuer, X500Name subject, PublicKey key, Validity validity, SecureRandom random) {
    return new JcaX509v3CertificateBuilder(
        issuer,
        new BigInteger(126, random).setBit(126),
        Date.from(validity.now().minus(CLOCK_SKEW_ALLOWANCE)),
        Date.from(validity.until()),
        subject,
        key);
  }

  private static X509Certificate sign(
      X509v3CertificateBuilder builder, PrivateKey key, SecureRandom random)
      throws CertificateException {
    try {
      var signer =
          new JcaContentSignerBuilder("SHA256withECDSA").setSecureRandom(random).build(key);
      return new JcaX509CertificateConverter().getCertificate(builder.build(signer));
    } catch (OperatorCreationException impossible) {
      throw new IllegalStateException(impossible);
    }
  }
}
