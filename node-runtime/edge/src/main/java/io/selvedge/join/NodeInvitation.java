// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.replication.record.Sha256;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;

/**
 * An invitation that lets one host join a specific fabric as a specific node. It is passed around
 * as a single secret token, and the first host that presents the token becomes the node. All
 * components except the node name, the expiry time and the secret make up the {@link
 * JoinServerInfo}.
 */
public record NodeInvitation(
    String node,
    String fabric,
    List<String> addresses,
    Bytes serverFingerprint,
    Instant expiresAt,
    RecordPublicKey root,
    RecordPublicKey authority,
    Bytes ca,
    Bytes secret) {
  static final String PREFIX = "selvedge-join-";

  public NodeInvitation {
    addresses = List.copyOf(addresses);
  }

  /**
   * Parses a {@link #token}. Whitespace, such as line breaks inserted by a terminal or an email
   * client, is ignored.
   *
   * @throws IllegalArgumentException if the token is malformed or is not for a specific node
   */
  public static NodeInvitation parse(String token) {
    if (read(token, fields -> fields.has("server") && !fields.has("node"))) {
      throw new IllegalArgumentException(
          "this invitation is not for a specific node: pass a Kubernetes"
              + " service account token with --token-file");
    }
    return read(
        token,
        fields ->
            JoinServerInfo.of(fields)
                .invitationFor(
                    fields.text("node"), fields.instant("until"), fields.bytes("secret")));
  }

  static <T> T read(String token, Function<NameValueLines, T> parser) {
    if (token.strip().startsWith(ClusterSetToken.PREFIX)) {
      throw new IllegalArgumentException(
          "this token is for a cluster, not for a node: pass it to 'selvedge cluster"
              + " join', or create a node invitation with 'selvedge invite' on a cloud node");
    }
    try {
      return parser.apply(decode(PREFIX, token));
    } catch (IllegalArgumentException invalid) {
      throw new IllegalArgumentException(
          ("the invitation is incomplete or invalid (%s): copy the entire"
                  + " token that 'selvedge invite' printed")
              .formatted(invalid.getMessage()),
          invalid);
    }
  }

  /**
   * Encodes the invitation as a token that consists of letters, digits, {@code -} and {@code _}.
   */
  public String token() {
    return encode(PREFIX, fields("node"));
  }

  /** Returns the fields of a token, with the invited name in the given field. */
  NameValueLines fields(String nameField) {
    return new JoinServerInfo(fabric, addresses, serverFingerprint, root, authority, ca)
        .fields()
        .with(nameField, node)
        .with("until", expiresAt)
        .with("secret", secret);
  }

  static NameValueLines decode(String prefix, String token) {
    var compact = token.replaceAll("\\s", "");
    if (!compact.startsWith(prefix)) {
      throw new IllegalArgumentException("it does not start with " + prefix);
    }
    byte[] text = Base64.getUrlDecoder().decode(compact.substring(prefix.length()));
    return NameValueLines.parse(new String(text, StandardCharsets.UTF_8));
  }

  static String encode(String prefix, NameValueLines fields) {
    return prefix
        + Base64.getUrlEncoder()
            .withoutPadding()
            .encodeToString(fields.text().getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Returns the fingerprint of the key that a node uses for IKE and TLS: the SHA-256 hash of its
   * SubjectPublicKeyInfo.
   */
  public static Bytes fingerprint(IkeKey key) {
    return Sha256.of(key.spki());
  }

  @Override
  public String toString() {
    return "Invitation[%s of %s, until %s]".formatted(node, fabric, expiresAt);
  }
}
