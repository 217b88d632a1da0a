// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.join.Fields;
import io.selvedge.join.JoinRefused;
import io.selvedge.model.Bytes;
import io.selvedge.model.RecordKey;
import io.selvedge.replication.record.Sha256;
import java.security.MessageDigest;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * What the authority keeps of an invitation: enough to know its secret again, and not the secret.
 *
 * @param usedBy the one key that it lets in, once somebody came with it
 * @param hasJoined whether that node said that it has its answer
 */
public record InvitationState(
        String node,
        Bytes secretHash,
        Instant until,
        @Nullable RecordKey usedBy,
        boolean hasJoined) {
    static InvitationState of(String node, Bytes secret, Instant until) {
        return new InvitationState(node, Sha256.of(secret), until, null, false);
    }

    /** Whether somebody may still come with it, or ask again. */
    public boolean stands(Instant now) {
        return !hasJoined && now.isBefore(until);
    }

    boolean isSecret(Bytes secret) {
        return MessageDigest.isEqual(secretHash.toArray(), Sha256.of(secret).toArray());
    }

    /** After a node with this key came; the same one may come again, and no other. */
    InvitationState usedBy(RecordKey key, Instant now) throws JoinRefused {
        if (!now.isBefore(until)) {
            throw new JoinRefused(
                    "this invitation ended at %s, and it is %s: have %s invited again, with 'selvedge invite %s'"
                            .formatted(until, now, node, node));
        }
        if (usedBy != null && !usedBy.equals(key)) {
            throw new JoinRefused(
                    "this invitation was used already, by a machine with the key %.8s: if that is none of yours, end it with 'selvedge revoke %s'; then have %s invited again"
                            .formatted(usedBy, node, node));
        }
        return new InvitationState(node, secretHash, until, key, hasJoined);
    }

    InvitationState joined() {
        return new InvitationState(node, secretHash, until, usedBy, true);
    }

    static InvitationState parse(String node, String text) {
        var fields = Fields.parse(text);
        return new InvitationState(
                node,
                fields.bytes("secret-hash"),
                fields.instant("until"),
                fields.has("used-by") ? fields.recordKey("used-by") : null,
                fields.has("joined"));
    }

    String text() {
        var fields = Fields.none().with("secret-hash", secretHash).with("until", until);
        var used = usedBy == null ? fields : fields.with("used-by", usedBy.bytes());
        return (hasJoined ? used.with("joined", "yes") : used).text();
    }
}
