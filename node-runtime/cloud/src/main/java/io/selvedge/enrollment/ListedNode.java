// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.join.Invitation;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordKey;
import io.selvedge.model.Role;
import java.time.Instant;
import java.util.Collections;
import java.util.Locale;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node by its name, and how far it has come.
 *
 * @param site empty when nothing says it
 * @param fabricAddress null without a grant
 * @param certificateUntil null when its certificate is not known here
 * @param recordKey that it is registered with; null without
 */
public record ListedNode(
        String name,
        SortedSet<Role> roles,
        String site,
        @Nullable IpAddress fabricAddress,
        Stage stage,
        @Nullable Instant certificateUntil,
        @Nullable RecordKey recordKey,
        @Nullable IkeKey ikeKey) {
    public ListedNode {
        roles = Collections.unmodifiableSortedSet(new TreeSet<>(roles));
    }

    /** In the order in which a node goes through them. */
    public enum Stage {
        /** The manifests have it, and nobody more. */
        WANTED,
        /** Some machine may still join under its name. */
        INVITED,
        /** It has keys, and the authority is yet to grant them. */
        ENROLLED,
        GRANTED,
        /** Its last keys count no more. */
        REVOKED;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** SHA-256 over the IKE key, as certificates are told apart. */
    public @Nullable String ikeFingerprint() {
        return ikeKey == null ? null : Invitation.fingerprint(ikeKey).hex();
    }

    /** Whether a text of at least eight digits is the beginning of one of its keys. */
    public boolean hasKey(String hex) {
        return hex.length() >= 8
                && Stream.of(
                                Objects.toString(recordKey, ""),
                                Objects.toString(ikeFingerprint(), ""))
                        .anyMatch(key -> key.startsWith(hex));
    }
}
