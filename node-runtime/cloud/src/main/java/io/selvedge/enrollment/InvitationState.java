// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.join.JoinRejectedException;
import io.selvedge.join.NameValueLines;
import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.replication.record.Sha256;
import java.security.MessageDigest;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The authority's stored state of an invitation. It contains a hash of the secret, not the secret
 * itself.
 *
 * @param usedBy the key of the first host that used the invitation, which is the only key accepted
 *     afterwards; null while the invitation is unused
 * @param hasJoined whether the node has confirmed that it received the join response
 */
public record InvitationState(
    String node,
    Bytes secretHash,
    Instant until,
    @Nullable RecordPublicKey usedBy,
    boolean hasJoined) {
  static InvitationState of(String node, Bytes secret, Instant until) {
    return new InvitationState(node, Sha256.of(secret), until, null, false);
  }

  /** Returns whether the invitation can still be used for a first or repeated join request. */
  public boolean isPending(Instant now) {
    return !hasJoined && now.isBefore(until);
  }

  boolean matchesSecret(Bytes secret) {
    return MessageDigest.isEqual(secretHash.toArray(), Sha256.of(secret).toArray());
  }

  /**
   * Returns the state after a join request with the given key. The same key may retry, but any
   * other key is rejected.
   */
  InvitationState usedBy(RecordPublicKey key, Instant now) throws JoinRejectedException {
    if (!now.isBefore(until)) {
      throw new JoinRejectedException(
          ("this invitation expired at %s (the time is now %s); invite %s"
                  + " again with 'selvedge invite %s'")
              .formatted(until, now, node, node));
    }
    if (usedBy != null && !usedBy.equals(key)) {
      throw new JoinRejectedException(
          ("this invitation was already used by a host with key %.8s. If that host is not yours,"
                  + " run 'selvedge revoke %s'. Then invite %s again")
              .formatted(usedBy, node, node));
    }
    return new InvitationState(node, secretHash, until, key, hasJoined);
  }

  InvitationState joined() {
    return new InvitationState(node, secretHash, until, usedBy, true);
  }

  static InvitationState parse(String node, String text) {
    var fields = NameValueLines.parse(text);
    return new InvitationState(
        node,
        fields.bytes("secret-hash"),
        fields.instant("until"),
        fields.has("used-by") ? fields.recordKey("used-by") : null,
        fields.has("joined"));
  }

  String text() {
    var fields = NameValueLines.empty().with("secret-hash", secretHash).with("until", until);
    var used = usedBy == null ? fields : fields.with("used-by", usedBy.bytes());
    return (hasJoined ? used.with("joined", "yes") : used).text();
  }
}
