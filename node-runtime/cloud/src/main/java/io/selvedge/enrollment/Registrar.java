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
 * Lets nodes in that were invited: each invitation one, by its keys. What it decided is on disk
 * before it goes on, so whatever ends it, the same node that asks again gets the same answer, and
 * no other gets any.
 */
public final class Registrar {
    /** For which a token counts as an invitation, so that what was interrupted can go on. */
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
     * Registers a node, waits for its grant, and gives it what it starts from.
     *
     * @throws JoinRefused when it may not join; any other failure may pass
     */
    JoinAnswer admit(JoinRequest request) throws IOException {
        invited(request);
        enrolment.requireDeclared(enrolment.standing(), Set.of(request.node()));
        return grant(request, keys(request));
    }

    /**
     * The same for who has a token, which becomes its invitation. The keys that the node had before
     * are revoked first.
     */
    JoinAnswer admit(JoinRequest request, BoundToken token) throws IOException {
        var keys = keys(request);
        var former = spend(request, token);
        if (former != null) {
            enrolment.awaitRevoked(request.node(), former);
        }
        return grant(request, keys);
    }

    /** Gives the key whose revocation is due, if any. */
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
                        "the key %.8s of %s was revoked: remove the folder that it is in, and new ones are made"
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

    /** Refuses who expects another; null from versions that do not say. */
    void requireCa(@Nullable String expected) throws IOException {
        if (expected != null && !expected.equals(enrolment.authority().caFingerprint().hex())) {
            throw new JoinRefused(
                    "the fabric has another CA by now: do 'selvedge invite' again, as before, and take what it prints");
        }
    }

    /** Takes a node's word that it has its answer: the invitation has done what it was for. */
    void close(JoinRequest request) throws IOException {
        try (var _ = enrolment.authority().take()) {
            var invited = invited(request);
            if (request.recordKey().equals(invited.usedBy())) {
                invitations.put(invited.joined());
            }
        }
    }

    /** Who does not know the secret learns nothing, not even whether the node was invited. */
    private InvitationState invited(JoinRequest request) throws IOException {
        return invitations
                .of(request.node())
                .filter(invited -> invited.isSecret(request.secret()))
                .orElseThrow(() ->
                        new JoinRefused(
                                "no invitation of %s has this secret: it is mistyped, of another node, replaced by a later one, or ended; have the node invited again"
                                        .formatted(request.node())));
    }

    /** Proven before the invitation is spent on them. */
    private NodeKeys keys(JoinRequest request) throws IOException {
        var authority = enrolment.authority();
        var asked = asked(request);
        if (!asked.name().equals(request.node()) || !asked.cluster().equals(authority.fabric())) {
            throw new JoinRefused(
                    "the request for a certificate names %s of %s, and the invitation is for %s of %s"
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
            throw new JoinRefused("the machine does not prove that the keys are its own");
        }
        return new NodeKeys(request.recordKey(), asked.key(), request.possession());
    }

    private static CertificateRequest asked(JoinRequest request) throws JoinRefused {
        try {
            return CertificateRequest.read(request.certificateRequest());
        } catch (IllegalArgumentException wrong) {
            throw new JoinRefused("refused: " + wrong.getMessage());
        }
    }

    /** Of two that come at once with one invitation, the first is the node. */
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
                        "%s was enrolled with other keys since it was invited: end those with 'selvedge revoke %s', and have it invited again"
                                .formatted(node, node));
            }
        }
    }
}
