// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.files.RegistrationsFolder;
import io.selvedge.join.Invitation;
import io.selvedge.join.JoinEndpoint;
import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Makes invitations for nodes of the manifests.
 *
 * @param askAt where invited machines reach who answers them, {@code host:port}
 * @param server the public key that this one proves there
 */
public record InvitationIssuer(NodeEnrolment enrolment, List<String> askAt, IkeKey server) {
    private static final int SECRET_BYTES = 16;

    /** Whoever reads an invitation while it stands can be the node. */
    private static final Duration VALID_MAX = Duration.ofDays(30);

    /** Of one that nobody asked for; another follows it. */
    private static final Duration KEPT = Duration.ofDays(1);

    public InvitationIssuer {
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
        authority.invitations().put(InvitationState.of(node, secret, until));
        return entrance().inviting(node, until, secret);
    }

    /**
     * The invitations of those of these nodes that have yet to join: the same ones while they
     * stand, whoever was killed meanwhile. None for a node that a person has invited, or revoked
     * and not {@link #readmit}ted.
     */
    public List<Invitation> keepInvited(Collection<String> nodes, Instant now) throws IOException {
        var authority = enrolment.authority();
        var entrance = entrance();
        var key = authority.keyPem();
        var kept = new ArrayList<Invitation>();
        for (var node : nodes) {
            if (isDue(node, now)) {
                try (var _ = authority.take()) {
                    if (isDue(node, now)) {
                        var until = now.plus(KEPT).truncatedTo(ChronoUnit.SECONDS);
                        authority
                                .invitations()
                                .put(InvitationState.of(node, secret(key, node, until), until));
                    }
                }
            }
            authority
                    .invitations()
                    .of(node)
                    .filter(it -> it.stands(now) && it.isSecret(secret(key, node, it.until())))
                    .ifPresent(it ->
                            kept.add(
                                    entrance.inviting(
                                            node, it.until(), secret(key, node, it.until()))));
        }
        return kept;
    }

    private boolean isDue(String node, Instant now) throws IOException {
        var authority = enrolment.authority();
        var registered = new RegistrationsFolder(authority.registrations()).of(node);
        return registered.standing() == null
                && TokenPolicy.read(authority, node).admits(registered.revoked())
                && authority.invitations().of(node).filter(it -> it.stands(now)).isEmpty();
    }

    /** Known again to whoever has the authority's key, so that it is kept nowhere. */
    private static Bytes secret(String key, String node, Instant until) {
        try {
            var mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(key.getBytes(StandardCharsets.UTF_8), mac.getAlgorithm()));
            return Bytes.of(
                    mac.doFinal(
                            "invitation %s %s"
                                    .formatted(node, until)
                                    .getBytes(StandardCharsets.UTF_8)));
        } catch (GeneralSecurityException impossible) {
            throw new IllegalStateException("every JVM has HMAC", impossible);
        }
    }

    /** Has the tokens of a node that was revoked count again: those issued from now on. */
    public void readmit(String node, Instant now) throws IOException {
        var authority = enrolment.authority();
        enrolment.requireDeclared(enrolment.standing(), Set.of(node));
        try (var _ = authority.take()) {
            var revoked = new RegistrationsFolder(authority.registrations()).of(node).revoked();
            new TokenPolicy(now.truncatedTo(ChronoUnit.SECONDS), revoked).write(authority, node);
        }
    }

    /** What all machines may know. */
    public JoinEndpoint entrance() throws IOException {
        var authority = enrolment.authority();
        return new JoinEndpoint(
                authority.fabric(),
                askAt,
                Invitation.fingerprint(server),
                authority.root(),
                authority.signer().key(),
                authority.caFingerprint());
    }

    /** Where the manifests say that a node is reached. */
    public static List<String> hosts(String node, Intent intent) {
        var declared = intent.nodes().get(node);
        return intent
                .fabric()
                .connectors()
                .getOrDefault(node, declared == null ? List.of() : declared.publicAddresses())
                .stream()
                .map(InvitationIssuer::host)
                .toList();
    }

    /** As it stands before a port. */
    public static String host(IpAddress address) {
        var text = address.toString();
        return text.contains(":") ? "[" + text + "]" : text;
    }
}
