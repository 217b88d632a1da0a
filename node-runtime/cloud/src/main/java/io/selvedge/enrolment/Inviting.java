// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrolment;

import io.selvedge.authority.RegistrationsFolder;
import io.selvedge.join.Entrance;
import io.selvedge.join.Invitation;
import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Set;

/**
 * Makes invitations for nodes of the manifests.
 *
 * @param askAt where invited machines reach who answers them, {@code host:port}
 * @param server the public key that this one proves there
 */
public record Inviting(NodeEnrolment enrolment, List<String> askAt, IkeKey server) {
    private static final int SECRET_BYTES = 16;

    /** Whoever reads an invitation while it stands can be the node. */
    private static final Duration VALID_MAX = Duration.ofDays(30);

    public Inviting {
        askAt = List.copyOf(askAt);
    }

    /** Invites a node that has no keys; a former invitation of it ends. */
    public Invitation invite(String node, Duration valid, Instant now) throws IOException {
        if (valid.compareTo(VALID_MAX) > 0) {
            throw new IllegalArgumentException(
                    "an invitation is valid for %d days at most: whoever finds it can be the node"
                            .formatted(VALID_MAX.toDays()));
        }
        var authority = enrolment.authority();
        enrolment.requireDeclared(enrolment.standing(), Set.of(node));
        if (new RegistrationsFolder(authority.registrations()).of(node).standing() != null) {
            throw new IOException(
                    authority.invitations().of(node).filter(it -> it.stands(now)).isPresent()
                            ? "%s came with its invitation and may still be waiting for its answer: 'selvedge invite', without a name, goes on answering"
                                    .formatted(node)
                            : "%s is enrolled already: to have it join anew, end its keys with 'selvedge revoke %s'"
                                    .formatted(node, node));
        }
        var random = new byte[SECRET_BYTES];
        new SecureRandom().nextBytes(random);
        var secret = Bytes.of(random);
        var until = Instant.ofEpochSecond(now.plus(valid).getEpochSecond());
        authority.invitations().put(Invited.of(node, secret, until));
        return entrance().inviting(node, until, secret);
    }

    /** Has the tokens of a node that was revoked count again: those issued from now on. */
    public void readmit(String node, Instant now) throws IOException {
        var authority = enrolment.authority();
        enrolment.requireDeclared(enrolment.standing(), Set.of(node));
        try (var _ = authority.take()) {
            var revoked = new RegistrationsFolder(authority.registrations()).of(node).revoked();
            new TokenLeave(now.truncatedTo(ChronoUnit.SECONDS), revoked).write(authority, node);
        }
    }

    /** What all machines may know. */
    public Entrance entrance() throws IOException {
        var authority = enrolment.authority();
        return new Entrance(
                authority.fabric(),
                askAt,
                Invitation.fingerprint(server),
                authority.root(),
                authority.signer().key(),
                authority.caFingerprint());
    }

    /** As it stands before a port. */
    public static String host(IpAddress address) {
        var text = address.toString();
        return text.contains(":") ? "[" + text + "]" : text;
    }
}
