// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.node.store.RecordBundleFile;
import io.selvedge.pki.Certificates;
import io.selvedge.pki.IkeKeys;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;

/**
 * The authority's response to a join request: the certificates and signed records that a new node
 * needs to start.
 *
 * @param certificate the certificate for the node's IKE key
 * @param authority the certificate of the fabric's CA
 * @param authorityKey the authority's private key in PEM format; empty except for authority nodes
 */
public record JoinResponse(
    X509Certificate certificate,
    X509Certificate authority,
    List<SignedRecord> records,
    String authorityKey) {
  /**
   * The maximum size of a response in bytes, which is enough for hundreds of cloud nodes and
   * connectors.
   */
  public static final int SIZE_MAX = 4 * 1024 * 1024;

  public JoinResponse {
    records = List.copyOf(records);
  }

  /** Parses the format of {@link #text}. The content is not verified. */
  public static JoinResponse parse(String text) throws IOException {
    try {
      var fields = NameValueLines.parse(text);
      return new JoinResponse(
          Certificates.of(fields.bytes("certificate")),
          Certificates.of(fields.bytes("authority")),
          RecordBundleFile.records("the join response", fields.bytes("records")),
          fields.has("key")
              ? new String(fields.bytes("key").toArray(), StandardCharsets.UTF_8)
              : "");
    } catch (IllegalArgumentException invalid) {
      throw new IOException(
          ("cannot parse the join response (%s): check that the cloud node"
                  + " runs the same Selvedge version")
              .formatted(invalid.getMessage()),
          invalid);
    }
  }

  public String text() {
    var fields = NameValueLines.empty();
    return (authorityKey.isEmpty() ? fields : fields.with("key", Bytes.utf8(authorityKey)))
        .with("certificate", Certificates.der(certificate))
        .with("authority", Certificates.der(authority))
        .with("records", RecordBundleFile.content(records))
        .text();
  }

  @Override
  public String toString() {
    return "JoinResponse";
  }

  /**
   * Checks that the new certificate is already valid according to this host's clock. The check
   * catches a clock that is days slow, which would give the node's reports timestamps from before
   * it joined.
   *
   * @throws IOException if the certificate's validity period starts after {@code now}
   */
  void requireValidAt(Instant now) throws IOException {
    var start = certificate.getNotBefore().toInstant();
    if (now.isBefore(start)) {
      throw new IOException(
          ("this host's clock shows %s, but the new certificate is only"
                  + " valid from %s: set the clock and run the command again")
              .formatted(now, start));
    }
  }

  /**
   * Verifies the response against the invitation's CA and root key and against the node's own keys,
   * and returns the node's grant.
   *
   * @throws IOException if a check fails
   */
  NodeGrant verify(NodeInvitation invitation, RecordPublicKey recordKey, IkeKey ikeKey)
      throws IOException {
    require(
        Sha256.of(Certificates.der(authority)).equals(invitation.ca()),
        "a CA other than the one in the invitation");
    require(isCertified(ikeKey), "a certificate that was not issued for this node's key");
    require(records.stream().allMatch(new RecordVerifier()), "a record with an invalid signature");
    var decoded = SignedRecordFilters.decoded(records);
    var view = TrustedFabricView.of(decoded, invitation.root());
    var self = view.writerOf(recordKey);
    var grant = view.nodeGrant(self);
    if (self == null || grant == null) {
      throw invalidResponse(
          "no grant that is trusted under the invitation's root key (a grant is the"
              + " signed record that admits this node to the fabric; here it is"
              + " missing, or its signer belongs to another fabric)");
    }
    require(
        self.cluster().equals(invitation.fabric())
            && grant.name().equals(invitation.node())
            && grant.ikeKey().equals(ikeKey),
        "a grant for a different node (a grant is the signed record that admits a node)");
    return grant;
  }

  private boolean isCertified(IkeKey ikeKey) {
    return Certificates.isIssuedBy(certificate, authority)
        && IkeKeys.ikeKey(certificate.getPublicKey()).equals(ikeKey);
  }

  private static void require(boolean condition, String problem) throws IOException {
    if (!condition) {
      throw invalidResponse(problem);
    }
  }

  private static IOException invalidResponse(String what) {
    return new IOException(
        ("rejected the join response because it contains %s: on the inviting cloud node, check that"
                + " the authority's directory belongs to this fabric")
            .formatted(what));
  }
}
