// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import java.time.Instant;
import java.util.List;

/**
 * The addresses at which hosts can join a fabric, and the public keys by which they authenticate
 * that fabric. Contains no secrets.
 *
 * @param addresses the addresses of the join server, as {@code host:port}
 * @param serverFingerprint the SHA-256 hash of the join server's public key; the key is pinned
 *     because every node has a certificate from the fabric's CA
 * @param root the fabric's root key, which determines the trusted authorities
 * @param authority the key of the authority to which a node proves possession of its keys
 * @param ca the SHA-256 hash of the fabric's CA certificate
 */
public record JoinServerInfo(
    String fabric,
    List<String> addresses,
    Bytes serverFingerprint,
    RecordPublicKey root,
    RecordPublicKey authority,
    Bytes ca) {
  public JoinServerInfo {
    addresses = List.copyOf(addresses);
  }

  /** Parses the format of {@link #text}, or extracts the endpoint from an invitation token. */
  public static JoinServerInfo parse(String text) {
    return NodeInvitation.read(text, JoinServerInfo::of);
  }

  static JoinServerInfo of(NameValueLines fields) {
    return new JoinServerInfo(
        fields.text("fabric"),
        List.of(fields.text("ask").split(",")),
        fields.bytes("server"),
        fields.recordKey("root"),
        fields.recordKey("authority"),
        fields.bytes("ca"));
  }

  /** Encodes the endpoint as a token in the same format as an invitation. */
  public String text() {
    return NodeInvitation.encode(NodeInvitation.PREFIX, fields());
  }

  /** Returns an invitation to this endpoint for the given node, expiry time and secret. */
  public NodeInvitation invitationFor(String node, Instant expiresAt, Bytes secret) {
    return new NodeInvitation(
        node, fabric, addresses, serverFingerprint, expiresAt, root, authority, ca, secret);
  }

  NameValueLines fields() {
    return NameValueLines.empty()
        .with("fabric", fabric)
        .with("ask", String.join(",", addresses))
        .with("server", serverFingerprint)
        .with("root", root.bytes())
        .with("authority", authority.bytes())
        .with("ca", ca);
  }
}
