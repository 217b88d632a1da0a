// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.authority.OfflineAuthorityRunner;
import io.selvedge.join.JoinRejectedException;
import io.selvedge.join.JoinRequest;
import io.selvedge.join.JoinResponse;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.pki.CertificateRequest;
import io.selvedge.replication.record.ProofOfPossession;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecordFilters;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Processes join requests. Each invitation admits one node, identified by its keys.
 *
 * <p>Every decision is written to disk before the next step. After a crash, the same node therefore
 * gets the same response when it retries, and all other nodes are rejected.
 */
public final class JoinRequestHandler {
  /**
   * The time for which a host can repeat an interrupted join with a Kubernetes token. During this
   * time, the token is stored as the node's invitation.
   */
  private static final Duration TOKEN_RETRY_WINDOW = Duration.ofHours(1);

  final NodeEnrollmentAdmin enrollment;
  private final InvitationStore invitations;
  private final InstantSource clock;

  public JoinRequestHandler(NodeEnrollmentAdmin enrollment, InstantSource clock) {
    this.enrollment = enrollment;
    this.invitations = enrollment.authority().invitations();
    this.clock = clock;
  }

  /**
   * Registers an invited node, waits for its grant, and returns the certificates and records that
   * it needs in order to start.
   *
   * @throws JoinRejectedException if the node may not join; any other failure may be temporary
   */
  JoinResponse admit(JoinRequest request) throws IOException {
    invitation(request);
    var intent = enrollment.effectiveIntent();
    if (!intent.nodes().containsKey(request.node())) {
      throw new JoinRejectedException(
          "node %s is no longer declared; declare it again, and repeat this command"
              .formatted(request.node()));
    }
    enrollment.requireApprovedRole(intent, request.node());
    var keys = keys(request);
    enrollment.awaitPendingRevocation(request.node());
    return grant(request, keys, /* isAuthority= */ false);
  }

  /**
   * Admits a node that presents a Kubernetes token, which then acts as its invitation. Any previous
   * keys of the node are revoked first.
   */
  JoinResponse admit(JoinRequest request, BoundServiceAccountToken token) throws IOException {
    var keys = keys(request);
    rejectReplacementOfConnector(request);
    var previousKey = consumeToken(request, token);
    if (previousKey != null) {
      enrollment.awaitRevoked(request.node(), previousKey);
    }
    return grant(request, keys, token.isAuthority());
  }

  /**
   * Rejects a token that would replace the keys of a connector. Edges learn a connector's new key
   * only through a tunnel, so the replacement would disconnect those that have no other connector.
   */
  private void rejectReplacementOfConnector(JoinRequest request) throws IOException {
    var registrations = enrollment.authority().registrationStore();
    var current = registrations.of(request.node()).validKeys();
    if (current != null
        && !current.recordKey().equals(request.recordKey())
        && enrollment.effectiveIntent().fabric().connectors().containsKey(request.node())) {
      throw new JoinRejectedException(
          ("connector %s has already joined with other keys; restore /etc/selvedge on its host, or"
                  + " run 'selvedge revoke %1$s' and 'selvedge invite --tokens %1$s'")
              .formatted(request.node()));
    }
  }

  /**
   * Marks the token as used. Returns the node's previous key if it must be revoked, or null
   * otherwise.
   */
  private @Nullable RecordPublicKey consumeToken(
      JoinRequest request, BoundServiceAccountToken token) throws IOException {
    var authority = enrollment.authority();
    var registrations = authority.registrationStore();
    var node = token.node();
    var key = request.recordKey();
    var now = clock.instant();
    try (var _ = authority.lock()) {
      var registered = registrations.of(node);
      var previousKey = registered.keys() == null ? key : registered.keys().recordKey();
      var next = previousKey.equals(key) ? registered : registered.withKeysRevoked();
      var policy =
          TokenReusePolicy.read(authority, node).after(token, registered.revoked(), next.revoked());
      if (registered.revoked().contains(key)) {
        throw new JoinRejectedException(
            ("key %.8s of %s was revoked; remove the directory that"
                    + " contains it, and retry to generate new keys")
                .formatted(key, node));
      }
      JoinTokenHistory.read(authority, node).with(token, key, now).write(authority);
      invitations.put(
          InvitationState.of(node, request.secret(), now.plus(TOKEN_RETRY_WINDOW))
              .usedBy(key, now));
      policy.write(authority, node);
      if (previousKey.equals(key)) {
        return null;
      }
      registrations.put(node, next);
      return previousKey;
    }
  }

  private JoinResponse grant(JoinRequest request, NodeKeys keys, boolean isAuthority)
      throws IOException {
    register(request, keys);
    var names = new TreeMap<RecordPublicKey, String>();
    names.put(keys.recordKey(), request.node());
    var enrolled = enrollment.awaitGrants(names);
    var authority = enrollment.authority();
    var grant = enrolled.grants().getFirst();
    if (isAuthority && !grant.hasAuthority()) {
      throw new IOException(
          "the new role of %s is not published yet; try again".formatted(grant.name()));
    }
    var records = OfflineAuthorityRunner.recordsFor(request.node(), enrolled.published());
    // A node receives further records only through a tunnel, and its first leads to a connector.
    if (isAuthority
        && SignedRecordFilters.payloads(records, Payload.NodeGrant.class).stream()
            .noneMatch(Payload.NodeGrant::isConnector)) {
      throw new IOException("no connector has joined yet; try again");
    }
    return new JoinResponse(
        authority.certificate(grant),
        authority.issuer().certificate(),
        records,
        isAuthority ? authority.keyPem() : "");
  }

  /**
   * Rejects a client that expects a different CA.
   *
   * @param expected the CA fingerprint in hexadecimal, or null for client versions that do not send
   *     it
   */
  void requireCa(@Nullable String expected) throws IOException {
    if (expected != null && !expected.equals(enrollment.authority().caFingerprint().hex())) {
      throw new JoinRejectedException(
          "the fabric's CA has changed; run the same 'selvedge invite'"
              + " command again and use its new output");
    }
  }

  /**
   * Records a node's confirmation that it received the join response, which completes the
   * invitation.
   */
  void confirmJoined(JoinRequest request) throws IOException {
    try (var _ = enrollment.authority().lock()) {
      var invitation = invitation(request);
      if (request.recordKey().equals(invitation.usedBy())) {
        invitations.put(invitation.joined());
      }
    }
  }

  /**
   * Returns the node's invitation if the request contains its secret, and rejects the request
   * otherwise. A wrong secret and a missing invitation give the same error, so a client cannot find
   * out which nodes were invited.
   */
  private InvitationState invitation(JoinRequest request) throws IOException {
    return invitations
        .of(request.node())
        .filter(invitation -> invitation.matchesSecret(request.secret()))
        .orElseThrow(() ->
            new JoinRejectedException(
                ("no invitation for %s matches this secret; it may be mistyped, meant for another"
                        + " node, replaced or revoked. Invite the node again")
                    .formatted(request.node())));
  }

  /**
   * Returns the public keys in a join request, after verifying that the host owns the private keys.
   * This check runs before the invitation is marked as used, so an invalid request does not consume
   * the invitation.
   */
  private NodeKeys keys(JoinRequest request) throws IOException {
    var authority = enrollment.authority();
    var certificateRequest = certificateRequest(request);
    if (!certificateRequest.name().equals(request.node())
        || !certificateRequest.cluster().equals(authority.fabric())) {
      throw new JoinRejectedException(
          ("the certificate request is for node %s in fabric %s, but the"
                  + " invitation is for node %s in fabric %s")
              .formatted(
                  certificateRequest.name(),
                  certificateRequest.cluster(),
                  request.node(),
                  authority.fabric()));
    }
    if (!ProofOfPossession.verify(
        authority.signer().key(),
        request.recordKey(),
        certificateRequest.key(),
        request.possession(),
        new RecordVerifier())) {
      throw new JoinRejectedException("the joining host did not prove that it owns its keys");
    }
    return new NodeKeys(request.recordKey(), certificateRequest.key());
  }

  private static CertificateRequest certificateRequest(JoinRequest request)
      throws JoinRejectedException {
    try {
      return CertificateRequest.read(request.certificateRequest());
    } catch (IllegalArgumentException invalid) {
      throw new JoinRejectedException("invalid certificate request: " + invalid.getMessage());
    }
  }

  /** Registers the keys. If two hosts use the same invitation concurrently, the first one wins. */
  private void register(JoinRequest request, NodeKeys keys) throws IOException {
    var authority = enrollment.authority();
    var registrations = authority.registrationStore();
    var node = request.node();
    try (var _ = authority.lock()) {
      invitations.put(invitation(request).usedBy(keys.recordKey(), clock.instant()));
      var validKeys = registrations.of(node).validKeys();
      if (validKeys == null) {
        registrations.register(node, keys);
      } else if (!validKeys.recordKey().equals(keys.recordKey())) {
        throw new JoinRejectedException(
            ("%s was enrolled with different keys after it was invited;"
                    + " run 'selvedge revoke %s' and invite it again")
                .formatted(node, node));
      }
    }
  }
}
