// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.ike;

import io.selvedge.model.Cidr;
import io.selvedge.plan.ConnectorEndpoints;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.sim.ike.IkePacket.AuthReply;
import io.selvedge.sim.ike.IkePacket.AuthRequest;
import io.selvedge.sim.ike.IkePacket.InitReply;
import io.selvedge.sim.net.UdpEndpoint;
import java.util.Collections;
import org.jspecify.annotations.Nullable;

/**
 * Implements the IKE_SA_INIT and IKE_AUTH exchanges that establish an IKE SA, for one simulated IKE
 * daemon.
 */
final class IkeHandshakes {
  private final SimIkeDaemon daemon;

  IkeHandshakes(SimIkeDaemon daemon) {
    this.daemon = daemon;
  }

  /**
   * Handles an IKE_SA_INIT request. The request does not identify the peer, so the daemon replies
   * whenever it has at least one connection configured.
   */
  void onInitRequest(UdpEndpoint from, long spi) {
    if (!daemon.connections().isEmpty()) {
      daemon.reply(from, new InitReply(spi));
    }
  }

  void onInitReply(@Nullable SimIkeSa sa) {
    if (sa == null || sa.established || !(sa.pending instanceof IkePacket.InitRequest)) {
      return;
    }
    var own = sa.connection;
    if (!daemon.keys().contains(own.localKey())) {
      daemon.remove(sa);
      return;
    }
    daemon.request(
        sa,
        new AuthRequest(
            sa.spi,
            own.localId(),
            own.remoteId().replace(ConnectorEndpoints.TRIAL_SUFFIX, ""),
            own.localKey(),
            own.remoteKey(),
            own.localSelectors(),
            own.remoteSelectors()));
  }

  /** Handles an IKE_AUTH request. A retransmitted request gets the same reply as the original. */
  void onAuthRequest(UdpEndpoint from, AuthRequest request, long now) {
    var known = daemon.byPeerSpi(request.initiatorSpi());
    if (known != null) {
      known.lastInboundAt = now;
      daemon.reply(from, reply(request, known));
      return;
    }
    var connection = connectionFor(request);
    if (connection == null) {
      var noSelectors = Collections.<Cidr>emptySortedSet();
      daemon.reply(from, new AuthReply(request.initiatorSpi(), 0, noSelectors, noSelectors));
      return;
    }
    var sa = daemon.add(connection, false, from);
    var trial = connection.trial();
    if (trial != null && trial.local().equals(request.responderSelectors())) {
      daemon.establish(sa, request.initiatorSpi(), trial.local(), trial.remote());
      daemon.reply(from, reply(request, sa));
      return;
    }
    // A connection can have a primary CHILD_SA and a transit CHILD_SA, for traffic forwarded
    // between connectors. Choose the one whose traffic selectors fit the proposal best.
    var transit = connection.transit();
    var primary = Cidr.intersection(connection.localSelectors(), request.responderSelectors());
    boolean useTransit =
        transit != null
            && Cidr.intersection(transit.local(), primary).equals(primary)
            && !Cidr.intersection(transit.local(), request.responderSelectors()).equals(primary);
    daemon.establish(
        sa,
        request.initiatorSpi(),
        Cidr.intersection(
            transit != null && useTransit ? transit.local() : connection.localSelectors(),
            request.responderSelectors()),
        Cidr.intersection(connection.remoteSelectors(), request.initiatorSelectors()));
    daemon.reply(from, reply(request, sa));
  }

  private static AuthReply reply(AuthRequest request, SimIkeSa sa) {
    return new AuthReply(request.initiatorSpi(), sa.spi, sa.remoteSelectors, sa.localSelectors);
  }

  void onAuthReply(@Nullable SimIkeSa sa, AuthReply reply) {
    if (sa == null || sa.established || !(sa.pending instanceof AuthRequest)) {
      return;
    }
    if (reply.responderSpi() == 0) {
      daemon.remove(sa);
    } else {
      daemon.establish(
          sa, reply.responderSpi(), reply.initiatorSelectors(), reply.responderSelectors());
    }
  }

  /**
   * Returns the connection whose identities and keys match the request, or null. Prefers a
   * connection whose traffic selectors mirror the proposal.
   */
  private @Nullable Connection connectionFor(AuthRequest request) {
    Connection firstMatch = null;
    for (var own : daemon.connections().values()) {
      boolean matches =
          own.localId().equals(request.responderId())
              && own.remoteId().equals(request.initiatorId())
              && own.localKey().equals(request.responderKey())
              && own.remoteKey().equals(request.initiatorKey())
              && daemon.keys().contains(own.localKey());
      if (matches && mirrors(own, request)) {
        return own;
      }
      if (matches && firstMatch == null) {
        firstMatch = own;
      }
    }
    return firstMatch;
  }

  private static boolean mirrors(Connection own, AuthRequest request) {
    return own.localSelectors().equals(request.responderSelectors())
        && own.remoteSelectors().equals(request.initiatorSelectors());
  }
}
