// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.files.AuthorityFiles;
import io.selvedge.join.ClusterSetToken;
import io.selvedge.join.JoinServerInfo;
import io.selvedge.join.NodeInvitation;
import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Creates invitations for nodes that the manifests declare.
 *
 * @param joinAddresses the addresses of the join listener, as {@code host:port}
 */
public record InvitationIssuer(NodeEnrollmentAdmin enrollment, List<String> joinAddresses) {
  private static final int SECRET_BYTES = 16;
  private static final int MAX_RELAY_ADDRESSES = 8;

  /**
   * The maximum validity of an invitation. It is limited because anyone who obtains a valid
   * invitation can join as that node.
   */
  private static final Duration MAX_VALIDITY = Duration.ofDays(30);

  /**
   * The validity of an automatically created invitation. A new invitation replaces it when it
   * expires.
   */
  private static final Duration AUTO_VALIDITY = Duration.ofDays(1);

  public InvitationIssuer {
    joinAddresses = List.copyOf(joinAddresses);
  }

  /** Throws if {@link #invite} would reject the same arguments. */
  public void requireInvitable(String node, Duration validity, Instant now) throws IOException {
    if (validity.compareTo(MAX_VALIDITY) > 0) {
      throw new IllegalArgumentException(
          ("an invitation can be valid for at most %d days, because anyone"
                  + " who obtains it can join as the node")
              .formatted(MAX_VALIDITY.toDays()));
    }
    var authority = enrollment.authority();
    enrollment.requireDeclared(enrollment.effectiveIntent(), Set.of(node));
    if (authority.registrationStore().of(node).validKeys() != null) {
      throw new IOException(
          authority.invitations().of(node).filter(it -> it.isPending(now)).isPresent()
              ? ("%s has already used its invitation, but has not confirmed that it finished"
                      + " joining; run the same 'selvedge join' command on its host again")
                  .formatted(node)
              : "%s is already enrolled; to let it join again, first run 'selvedge revoke %s'"
                  .formatted(node, node));
    }
  }

  /**
   * Invites a node that has no valid keys, and approves its role. Replaces any previous invitation
   * for the node.
   */
  public NodeInvitation invite(String node, Duration validity, Instant now) throws IOException {
    requireInvitable(node, validity, now);
    enrollment.approveDeclaredRole(enrollment.effectiveIntent(), node);
    var authority = enrollment.authority();
    var random = new byte[SECRET_BYTES];
    new SecureRandom().nextBytes(random);
    var secret = Bytes.of(random);
    var until = Instant.ofEpochSecond(now.plus(validity).getEpochSecond());
    authority.invitations().put(InvitationState.of(node, secret, until));
    return endpoint().invitationFor(node, until, secret);
  }

  /**
   * Returns invitations for those of the given nodes that have not joined yet, creating them as
   * needed. The same invitations are returned until they expire, even after a restart. Skips nodes
   * that an operator invited manually, and revoked nodes until {@link #readmit} is called.
   */
  public List<NodeInvitation> ensureInvited(Collection<String> nodes, Instant now)
      throws IOException {
    var authority = enrollment.authority();
    var endpoint = endpoint();
    var key = authority.keyPem();
    var invitations = new ArrayList<NodeInvitation>();
    for (var node : nodes) {
      if (needsInvitation(node, now)) {
        try (var _ = authority.lock()) {
          if (needsInvitation(node, now)) {
            var until = now.plus(AUTO_VALIDITY).truncatedTo(ChronoUnit.SECONDS);
            authority.invitations().put(InvitationState.of(node, secret(key, node, until), until));
          }
        }
      }
      authority
          .invitations()
          .of(node)
          .filter(it -> it.isPending(now) && it.matchesSecret(secret(key, node, it.until())))
          .ifPresent(it ->
              invitations.add(
                  endpoint.invitationFor(node, it.until(), secret(key, node, it.until()))));
    }
    return invitations;
  }

  private boolean needsInvitation(String node, Instant now) throws IOException {
    var authority = enrollment.authority();
    var registered = authority.registrationStore().of(node);
    return registered.validKeys() == null
        && TokenReusePolicy.read(authority, node).admits(registered.revoked())
        && authority.invitations().of(node).filter(it -> it.isPending(now)).isEmpty();
  }

  /**
   * Derives an invitation's secret from the authority's key, so that the secret does not have to be
   * stored.
   */
  private static Bytes secret(String key, String node, Instant until) {
    var mac = Digests.hmacSha256(key.getBytes(StandardCharsets.UTF_8));
    return Bytes.of(
        mac.doFinal("invitation %s %s".formatted(node, until).getBytes(StandardCharsets.UTF_8)));
  }

  /** Allows a revoked node to join again with tokens that are issued from now on. */
  public void readmit(String node, Instant now) throws IOException {
    var authority = enrollment.authority();
    enrollment.requireDeclared(enrollment.effectiveIntent(), Set.of(node));
    try (var _ = authority.lock()) {
      var revoked = authority.registrationStore().of(node).revoked();
      new TokenReusePolicy(now.truncatedTo(ChronoUnit.SECONDS), revoked).write(authority, node);
    }
  }

  /**
   * Returns the addresses and fingerprints that a host needs in order to join. They contain no
   * secret.
   */
  public JoinServerInfo endpoint() throws IOException {
    var authority = enrollment.authority();
    return new JoinServerInfo(
        authority.fabric(),
        joinAddresses,
        NodeInvitation.fingerprint(authority.joinServerKey().ikeKey()),
        authority.root(),
        authority.signer().key(),
        authority.caFingerprint());
  }

  /**
   * Returns the public addresses at which hosts reach the join port of an authority node. If no
   * connector runs the authority, or another node may take it over, these are the connectors'
   * addresses, because the connectors forward the port.
   */
  public static List<String> hosts(String node, Intent intent, AuthorityDirectory authority) {
    var connectors = intent.fabric().connectors();
    boolean isRelayed =
        AuthorityFiles.isShared(authority.path())
            || connectors.keySet().stream()
                .map(name -> intent.nodes().get(name))
                .allMatch(each -> each != null && each.roles().contains(NodeRole.AGENT));
    var ports = intent.fabric().ports();
    var declared = intent.nodes().get(node);
    var hosts = new ArrayList<String>();
    for (var name : isRelayed ? connectors.keySet() : Set.of(node)) {
      if (ports.join()) { // A proxy may allow only names.
        hosts.addAll(ports.hosts().getOrDefault(name, List.of()));
      }
      connectors
          .getOrDefault(name, declared == null ? List.of() : declared.publicAddresses())
          .forEach(each -> hosts.add(host(each)));
    }
    return hosts.stream().limit(MAX_RELAY_ADDRESSES).toList();
  }

  /** Adds ports to the hosts that have none. The connectors' TCP port, if enabled, comes first. */
  public static List<String> addresses(List<String> hosts, Intent intent, int joinPort) {
    var ports = intent.fabric().ports();
    return Stream.of(ports.join() ? ports.tcp() : joinPort, joinPort)
        .flatMap(port -> hosts.stream().map(host -> ClusterSetToken.address(host, port)))
        .distinct()
        .toList();
  }

  /** Formats an address for use in {@code host:port}, with brackets around an IPv6 address. */
  public static String host(IpAddress address) {
    var text = address.toString();
    return text.contains(":") ? "[" + text + "]" : text;
  }
}
