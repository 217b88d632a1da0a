// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.join.NodeInvitation;
import io.selvedge.model.EnumNames;
import io.selvedge.model.IkeKey;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.RecordPublicKey;
import java.time.Instant;
import java.util.Objects;
import java.util.SortedSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node and its enrollment state, as listed by {@code selvedge get enrollments}.
 *
 * @param site the node's site, or empty if none is set
 * @param fabricAddress the node's fabric address, or null if it has no grant
 * @param certificateUntil the expiry time of the node's certificate, or null if the certificate is
 *     not stored here
 * @param recordKey the node's registered record key, or null if it has none
 */
public record NodeInventoryEntry(
    String name,
    SortedSet<NodeRole> roles,
    String site,
    @Nullable IpAddress fabricAddress,
    Stage stage,
    @Nullable Instant certificateUntil,
    @Nullable RecordPublicKey recordKey,
    @Nullable IkeKey ikeKey) {
  public NodeInventoryEntry {
    roles = ImmutableCopies.sortedSet(roles);
  }

  /** The enrollment states, in the order in which a node passes through them. */
  public enum Stage {
    /** The node is only declared in the manifests. */
    DECLARED,
    /** The node has a pending invitation. */
    INVITED,
    /** The node's keys are registered, but the authority has not issued a grant yet. */
    ENROLLED,
    GRANTED,
    /** The node's latest keys are revoked. */
    REVOKED;

    @Override
    public String toString() {
      return EnumNames.lower(this);
    }
  }

  /**
   * Returns the SHA-256 fingerprint of the IKE key in hexadecimal, or null if the node has no keys.
   */
  public @Nullable String ikeFingerprint() {
    return ikeKey == null ? null : NodeInvitation.fingerprint(ikeKey).hex();
  }

  /**
   * Returns whether the text is a prefix, at least eight hex digits long, of the node's record key
   * or IKE key fingerprint.
   */
  public boolean hasKeyPrefix(String hex) {
    return hex.length() >= 8
        && Stream.of(Objects.toString(recordKey, ""), Objects.toString(ikeFingerprint(), ""))
            .anyMatch(key -> key.startsWith(hex));
  }
}
