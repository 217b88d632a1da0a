// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.files;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.model.IkeKey;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.TextFormatting;
import java.io.IOException;
import java.io.StringReader;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.spec.X509EncodedKeySpec;
import java.util.Properties;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The registered and revoked keys of one node.
 *
 * <p>The file format has these hexadecimal properties: {@code record-key} (32 bytes), {@code
 * ike-key} (DER SubjectPublicKeyInfo), and {@code revoked} (the node's revoked record keys).
 * Revoked keys remain the node's latest keys until the authority has published the revocation.
 *
 * @param keys the node's latest keys, or null if it has none or their revocation has been published
 */
public record RegisteredNode(@Nullable NodeKeys keys, SortedSet<RecordPublicKey> revoked) {
  static final RegisteredNode NONE = new RegisteredNode(null, new TreeSet<>());

  private static final String RECORD_KEY = "record-key";
  private static final String REVOKED = "revoked";

  public RegisteredNode {
    revoked = ImmutableCopies.sortedSet(revoked);
  }

  /**
   * Parses the output of {@link #text}.
   *
   * @throws IllegalArgumentException if the text is invalid
   */
  static RegisteredNode parse(String text) throws IOException {
    var properties = new Properties();
    properties.load(new StringReader(text));
    var revoked = new TreeSet<RecordPublicKey>();
    for (var key : properties.getProperty(REVOKED, "").split(",", -1)) {
      if (!key.isBlank()) {
        revoked.add(RecordPublicKey.ofHex(key.strip()));
      }
    }
    boolean hasOnlyRevoked = !revoked.isEmpty() && !properties.containsKey(RECORD_KEY);
    return new RegisteredNode(hasOnlyRevoked ? null : keys(properties), revoked);
  }

  String text() {
    var text = new StringBuilder();
    if (keys != null) {
      text.append("record-key=%s\nike-key=%s\n".formatted(keys.recordKey().hex(), keys.ikeKey()));
    }
    if (!revoked.isEmpty()) {
      text.append(
          "revoked=%s\n".formatted(TextFormatting.join(",", revoked, RecordPublicKey::hex)));
    }
    return text.toString();
  }

  /** Returns the node's valid keys, or null if it has none or they are revoked. */
  public @Nullable NodeKeys validKeys() {
    return isRevocationPending() ? null : keys;
  }

  /**
   * Returns whether the latest keys are revoked but the authority has not published the revocation
   * yet.
   */
  public boolean isRevocationPending() {
    return keys != null && revoked.contains(keys.recordKey());
  }

  /** Returns whether the node has revoked keys and no valid keys. */
  public boolean isRevoked() {
    return validKeys() == null && !revoked.isEmpty();
  }

  /** Returns a copy in which the latest keys are marked as revoked. */
  public RegisteredNode withKeysRevoked() {
    if (keys == null) {
      return this;
    }
    var all = new TreeSet<>(revoked);
    all.add(keys.recordKey());
    return new RegisteredNode(keys, all);
  }

  /**
   * Returns a copy without the latest keys, so that new keys can be registered. Call this after the
   * authority has published the revocation.
   */
  public RegisteredNode withoutKeys() {
    return new RegisteredNode(null, revoked);
  }

  private static NodeKeys keys(Properties properties) {
    var ike = IkeKey.ofHex(required(properties, "ike-key"));
    try {
      KeyFactory.getInstance("EC").generatePublic(new X509EncodedKeySpec(ike.spki().toArray()));
    } catch (GeneralSecurityException noKey) {
      throw new IllegalArgumentException("ike-key: " + noKey.getMessage(), noKey);
    }
    return new NodeKeys(RecordPublicKey.ofHex(required(properties, RECORD_KEY)), ike);
  }

  private static String required(Properties properties, String name) {
    String value = properties.getProperty(name, "").strip();
    if (value.isEmpty()) {
      throw new IllegalArgumentException(name + " is missing");
    }
    return value;
  }
}
