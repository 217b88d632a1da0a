// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import java.util.regex.Pattern;

/**
 * The request with which a host joins a fabric. It contains the invitation's secret, the node's
 * public keys and the proof that the node has the private keys. The request is idempotent.
 *
 * @param certificateRequest a certificate signing request in the format of {@link
 *     io.selvedge.pki.CertificateRequest}
 * @param possession the proof, in the format of {@link
 *     io.selvedge.replication.record.ProofOfPossession}
 */
public record JoinRequest(
    String node,
    Bytes secret,
    RecordPublicKey recordKey,
    Bytes certificateRequest,
    Bytes possession) {
  /** The maximum size of a request in bytes, which is several times the usual size. */
  public static final int SIZE_MAX = 8 * 1024;

  /** The pattern of valid node names, as in manifests. Node names are also used as file names. */
  private static final Pattern NAME = Pattern.compile("[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?");

  public JoinRequest {
    if (!NAME.matcher(node).matches()) {
      throw new IllegalArgumentException("invalid node name");
    }
  }

  /**
   * Parses the format of {@link #text}.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  public static JoinRequest parse(String text) {
    var fields = NameValueLines.parse(text);
    return new JoinRequest(
        fields.text("node"),
        fields.bytes("secret"),
        fields.recordKey("record-key"),
        fields.bytes("certificate-request"),
        fields.bytes("possession"));
  }

  public String text() {
    return NameValueLines.empty()
        .with("node", node)
        .with("secret", secret)
        .with("record-key", recordKey.bytes())
        .with("certificate-request", certificateRequest)
        .with("possession", possession)
        .text();
  }

  @Override
  public String toString() {
    return "JoinRequest[%s, %s]".formatted(node, recordKey);
  }
}
