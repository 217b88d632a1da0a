// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.renewal;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.Certificates;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.record.Signer;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A new certificate for a node's existing key, together with the CAs that the node should trust.
 *
 * <p>A renewal is sent as one line that is signed both by an authority and by a CA that the node
 * already trusts. An attacker who steals only one of these two keys therefore cannot replace the
 * node's certificate or its trusted CAs.
 *
 * @param trusted the issuing CA, followed by the other CA during a CA rollover
 */
public record CertificateRenewal(X509Certificate certificate, List<X509Certificate> trusted) {
  /**
   * The prefix of a renewal line. It is included in the signed text, so the signature cannot be
   * reused for another kind of message.
   */
  public static final String PREFIX = "renewal ";

  public CertificateRenewal {
    trusted = List.copyOf(trusted);
    if (trusted.isEmpty()
        || trusted.size() > 2
        || !Certificates.isIssuedBy(certificate, trusted.getFirst())) {
      throw new IllegalArgumentException(
          "a renewal must contain the certificate's issuing CA and at most one other CA");
    }
  }

  public String line(Signer authority, CertificateAuthority issuer) {
    var text = new StringBuilder(PREFIX).append(authority.key().hex());
    text.append(' ').append(Certificates.der(certificate).hex());
    trusted.forEach(ca -> text.append(' ').append(Certificates.der(ca).hex()));
    var byIssuer = issuer.signData(bytes(text.toString()));
    text.append(' ').append(byIssuer.hex());
    return text + " " + authority.sign(bytes(text.toString())).hex();
  }

  /**
   * Parses a {@link #line} and verifies both signatures.
   *
   * @throws IllegalArgumentException if the line is malformed, or is not signed by a trusted
   *     authority and a trusted CA
   */
  static CertificateRenewal read(
      String line,
      Predicate<RecordPublicKey> isAuthority,
      Supplier<Set<X509Certificate>> trustedCas) {
    var words = List.of(line.split(" ", -1));
    var writer =
        words.size() < 6 || !line.startsWith(PREFIX) ? null : RecordPublicKey.ofHex(words.get(1));
    if (writer == null
        || !isAuthority.test(writer)
        || !new RecordVerifier()
            .verify(
                writer,
                bytes(line.substring(0, line.lastIndexOf(' '))),
                Bytes.ofHex(words.getLast()))) {
      throw new IllegalArgumentException("the renewal is not signed by a trusted authority");
    }
    var signed = words.subList(0, words.size() - 2);
    var all =
        signed.subList(2, signed.size()).stream().map(Bytes::ofHex).map(Certificates::of).toList();
    var issuer = all.get(1);
    if (!trustedCas.get().contains(issuer)
        || !Certificates.verifyData(
            issuer, bytes(String.join(" ", signed)), Bytes.ofHex(words.get(signed.size())))) {
      throw new IllegalArgumentException("the renewal is not signed by a CA that the node trusts");
    }
    return new CertificateRenewal(all.getFirst(), all.subList(1, all.size()));
  }

  /**
   * Returns the receipt with which a node confirms that it has stored a renewed certificate. The
   * receipt is the SHA-256 hash of the renewal line. Other nodes cannot forge it, because they
   * never see that line.
   */
  public static String receipt(String line) {
    return Sha256.of(bytes(line)).hex();
  }

  private static Bytes bytes(String text) {
    return Bytes.utf8(text);
  }
}
