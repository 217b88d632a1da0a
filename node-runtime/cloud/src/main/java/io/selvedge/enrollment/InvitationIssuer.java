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
 * Creates invitations for nodes that the manifests declare.
 * @param askAt the addresses of the join listener, as {@code host:port}
 * @param server the public key with which the join listener authenticates itself
 */
public record InvitationIssuer(NodeEnrolment enrolment, List<String> askAt, IkeKey server) {
    private static final int SECRET_BYTES = 16;

    /**
     * The maximum validity of an invitation. It is limited because anyone who obtains a valid invitation can join as that node.
     */
    private static final Duration VALID_MAX = Duration.ofDays(30);

    /**
     * The validity of an automatically created invitation. A new invitation replaces it when it expires.
     */
    private static final Duration KEPT = Duration.ofDays(1);

    public InvitationIssuer {
        askAt = List.copyOf(askAt);
    }

    /**
     * Invites a node that has no valid keys. Replaces any previous invitation for the node.
     */
    public Invitation invite(String node, Duration valid, Instant now) throws IOException {
        if (valid.compareTo(VALID_MAX) > 0) {
            throw new IllegalArgumentException(
                    ("an invitation can be valid for at most %d days, because anyone" + " who obtains it can join as the node")
                            .formatted(VALID_MAX.toDays()));
        }
        var authority = enrolment.authority();
        enrolment.requireDeclared(enrolment.standing(), Set.of(node));
        if (new RegistrationsFolder(authority.registrations()).of(node).standing() != null) {
            throw new IOException(
                    authority.invitations().of(node).filter(it -> it.stands(now)).isPresent()
                            ? ("%s has already used its invitation and may still be" + " waiting for the response; run 'selvedge invite'" + " without a name to resume serving it")
                                    .formatted(node)
                            : ("%s is already enrolled; to let it join again, first" + " run 'selvedge revoke %s'")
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
     * Returns invitations for those of the given nodes that have not joined yet, creating them as needed. The same invitations are returned until they expire, even after a restart. Skips nodes that an operator invited manually, and revoked nodes until {@link #readmit} is called.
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

    /**
     * Derives an invitation's secret from the authority's key, so that the secret does not have to be stored.
     */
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
            throw new IllegalStateException("HmacSHA256 is not available in this JVM", impossible);
        }
    }

    /**
     * Allows a revoked node to join again with tokens that are issued from now on.
     */
    public void readmit(String node, Instant now) throws IOException {
        var authority = enrolment.authority();
        enrolment.requireDeclared(enrolment.standing(), Set.of(node));
        try (var _ = authority.take()) {
            var revoked = new RegistrationsFolder(authority.registrations()).of(node).revoked();
            new TokenPolicy(now.truncatedTo(ChronoUnit.SECONDS), revoked).write(authority, node);
        }
    }

    /**
     * Returns the addresses and fingerprints that a host needs in order to join. They contain no secret.
     */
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

    /**
     * Returns the public addresses of a node according to the manifests.
     */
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

    /**
     * Formats an address for use in {@code host:port}, with brackets around an IPv6 address.
     */
    public static String host(IpAddress address) {
        var text = address.toString();
        return text.contains(":") ? "[" + text + "]" : text;
    }
}
