// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.authority.Enrolment;
import io.selvedge.authority.files.RegistrationsFolder;
import io.selvedge.join.JoinAnswer;
import io.selvedge.join.JoinRefused;
import io.selvedge.join.JoinRequest;
import io.selvedge.model.RecordKey;
import io.selvedge.pki.CertificateRequest;
import io.selvedge.replication.record.ProofOfPossession;
import io.selvedge.replication.record.RecordVerifier;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Processes join requests. Each invitation admits one node, identified by its keys.
 * <p>Every decision is written to disk before the next step. After a crash, the same node therefore gets the same response when it retries, and all other nodes are rejected.
 */
public final class Registrar {
    /**
     * The time for which a token acts as an invitation, so that an interrupted join can be resumed.
     */
    private static final Duration TO_FINISH = Duration.ofHours(1);

    private final NodeEnrolment enrolment;
    private final InvitationsFolder invitations;
    private final InstantSource clock;

    public Registrar(NodeEnrolment enrolment, InstantSource clock) {
        this.enrolment = enrolment;
        this.invitations = enrolment.authority().invitations();
        this.clock = clock;
    }

    /**
     * Registers an invited node, waits for its grant, and returns the certificates and records that it needs in order to start.
     * @throws JoinRefused if the node may not join; any other failure may be temporary
     */
    JoinAnswer admit(JoinRequest request) throws IOException {
        invited(request);
        enrolment.requireDeclared(enrolment.standing(), Set.of(request.node()));
        return grant(request, keys(request));
    }

    /**
     * Admits a node that presents a Kubernetes token, which then acts as its invitation. Any previous keys of the node are revoked first.
     */
    JoinAnswer admit(JoinRequest request, BoundToken token) throws IOException {
        var keys = keys(request);
        var former = spend(request, token);
        if (former != null) {
            enrolment.awaitRevoked(request.node(), former);
        }
        return grant(request, keys);
    }

    /**
     * Marks the token as used. Returns the node's previous key if it must be revoked, or null otherwise.
     */
    private @Nullable RecordKey spend(JoinRequest request, BoundToken token) throws IOException {
        var authority = enrolment.authority();
        var registrations = new RegistrationsFolder(authority.registrations());
        var node = token.node();
        var key = request.recordKey();
        var now = clock.instant();
        try (var _ = authority.take()) {
            var registered = registrations.of(node);
            var former = registered.keys() == null ? key : registered.keys().recordKey();
            var next = former.equals(key) ? registered : registered.withoutTrust();
            var leave =
                    TokenPolicy.read(authority, node)
                            .after(token, registered.revoked(), next.revoked());
            if (registered.revoked().contains(key)) {
                throw new JoinRefused(
                        ("key %.8s of %s was revoked; remove the directory that" + " contains it, and retry to generate new keys")
                                .formatted(key, node));
            }
            SpentTokens.read(authority, node).with(token, key, now).write(authority);
            invitations.put(
                    InvitationState.of(node, request.secret(), now.plus(TO_FINISH))
                            .usedBy(key, now));
            leave.write(authority, node);
            if (former.equals(key)) {
                return null;
            }
            registrations.put(node, next);
            return former;
        }
    }

    private JoinAnswer grant(JoinRequest request, NodeKeys keys) throws IOException {
        register(request, keys);
        var names = new TreeMap<RecordKey, String>();
        names.put(keys.recordKey(), request.node());
        var enrolled = enrolment.decide(names);
        var authority = enrolment.authority();
        return new JoinAnswer(
                authority.certificate(enrolled.grants().getFirst()),
                authority.issuer().certificate(),
                Enrolment.recordsFor(request.node(), enrolled.published()));
    }

    /**
     * Rejects a client that expects a different CA.
     * @param expected the CA fingerprint in hexadecimal, or null for client versions that do not send it
     */
    void requireCa(@Nullable String expected) throws IOException {
        if (expected != null && !expected.equals(enrolment.authority().caFingerprint().hex())) {
            throw new JoinRefused(
                    "the fabric's CA has changed; run the same 'selvedge invite'" + " command again and use its new output");
        }
    }

    /**
     * Records a node's confirmation that it received the join response, which completes the invitation.
     */
    void close(JoinRequest request) throws IOException {
        try (var _ = enrolment.authority().take()) {
            var invited = invited(request);
            if (request.recordKey().equals(invited.usedBy())) {
                invitations.put(invited.joined());
            }
        }
    }

    /**
     * Returns the invitation that matches the request's secret. Without the secret, a client cannot even find out whether the node was invited.
     */
    private InvitationState invited(JoinRequest request) throws IOException {
        return invitations
                .of(request.node())
                .filter(invited -> invited.isSecret(request.secret()))
                .orElseThrow(() ->
                        new JoinRefused(
                                ("no invitation for %s matches this secret; it may" + " be mistyped, meant for another node, replaced or" + " revoked. Invite the node again")
                                        .formatted(request.node())));
    }

    /**
     * Returns the keys in the request after verifying the proof of possession. This check runs before the invitation is used up.
     */
    private NodeKeys keys(JoinRequest request) throws IOException {
        var authority = enrolment.authority();
        var asked = asked(request);
        if (!asked.name().equals(request.node()) || !asked.cluster().equals(authority.fabric())) {
            throw new JoinRefused(
                    ("the certificate request is for node %s in fabric %s, but the" + " invitation is for node %s in fabric %s")
                            .formatted(
                                    asked.name(),
                                    asked.cluster(),
                                    request.node(),
                                    authority.fabric()));
        }
        if (!ProofOfPossession.holds(
                authority.signer().key(),
                request.recordKey(),
                asked.key(),
                request.possession(),
                new RecordVerifier())) {
            throw new JoinRefused("the joining host did not prove that it owns its keys");
        }
        return new NodeKeys(request.recordKey(), asked.key(), request.possession());
    }

    private static CertificateRequest asked(JoinRequest request) throws JoinRefused {
        try {
            return CertificateRequest.read(request.certificateRequest());
        } catch (IllegalArgumentException wrong) {
            throw new JoinRefused("invalid certificate request: " + wrong.getMessage());
        }
    }

    /**
     * Registers the keys. If two hosts use the same invitation concurrently, the first one wins.
     */
    private void register(JoinRequest request, NodeKeys keys) throws IOException {
        var authority = enrolment.authority();
        var registrations = new RegistrationsFolder(authority.registrations());
        var node = request.node();
        try (var _ = authority.take()) {
            invitations.put(invited(request).usedBy(keys.recordKey(), clock.instant()));
            var standing = registrations.of(node).standing();
            if (standing == null) {
                registrations.register(node, keys);
            } else if (!standing.recordKey().equals(keys.recordKey())) {
                throw new JoinRefused(
                        ("%s was enrolled with different keys after it was invited;" + " run 'selvedge revoke %s' and invite it again")
                                .formatted(node, node));
            }
        }
    }
}
