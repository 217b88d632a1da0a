// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.IkeSaQueries;
import io.selvedge.paths.PeerIkeSas;
import io.selvedge.paths.PeerPath;
import io.selvedge.paths.PeerPath.PathType;
import io.selvedge.paths.PeerPath.State;
import io.selvedge.plan.ConnectorEndpoint;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.PeerTunnelPlan.IkeDaemon;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the {@link PeerPath} of a peer from its IKE SAs and from the path that {@link
 * TunnelPathSelector} has selected.
 */
final class PeerPathBuilder {
  private PeerPathBuilder() {}

  static PeerPath of(
      PeerTunnelPlan peer,
      IkeSaAndRouteSnapshot observed,
      boolean directHealthy,
      boolean endToEndBlocked,
      @Nullable PeerTunnelPlan relay,
      long now) {
    var connection = peer.connection();
    var established = PeerIkeSas.with(peer, observed).current();
    var type = typeOf(peer, !established.isEmpty(), directHealthy, relay != null);
    boolean initiated =
        connection != null && !IkeSaQueries.of(connection.name(), observed.with(peer)).isEmpty();
    var state = type != PathType.NONE ? State.UP : initiated ? State.CONNECTING : State.DOWN;
    var endToEnd = peer.relayed().endToEnd();
    var encrypting =
        type == PathType.RELAY && endToEnd != null && observed.has(endToEnd.daemon())
            ? PeerIkeSas.with(endToEnd, observed).current()
            : established;
    var details =
        new PeerPath.Details(
            type == PathType.RELAY && relay != null ? relay.name() : null,
            peer.daemon() == IkeDaemon.RELAY && relay != null && !relay.peer().equals(peer.peer()),
            transport(type == PathType.RELAY && relay != null ? relay : peer, observed),
            !encrypting.isEmpty() && encrypting.stream().allMatch(IkeSa::postQuantum),
            endToEndBlocked);
    var sas = established.isEmpty() ? encrypting : established;
    return new PeerPath(
        peer.name(),
        state,
        type,
        sas.stream().map(IkeSa::id).toList(),
        sas.stream().flatMap(a -> a.children().stream()).map(c -> c.id()).toList(),
        now,
        details);
  }

  private static ConnectorEndpoint.Transport transport(
      PeerTunnelPlan nextHop, IkeSaAndRouteSnapshot observed) {
    var sas = PeerIkeSas.with(nextHop, observed).current();
    return Optional.ofNullable(nextHop.alternates().endpoints()).stream()
        .flatMap(all -> Stream.concat(Stream.of(all.current()), all.candidates().stream()))
        .filter(each -> sas.stream().anyMatch(sa -> sa.remoteAddress().equals(each.ikeAddress())))
        .map(ConnectorEndpoint::transport)
        .findFirst()
        .orElse(ConnectorEndpoint.Transport.UDP);
  }

  private static PathType typeOf(
      PeerTunnelPlan peer, boolean established, boolean directHealthy, boolean relayUp) {
    return switch (peer.daemon()) {
      case RELAY -> established ? PathType.DIRECT : PathType.NONE;
      case DIRECT, END_TO_END -> {
        if (directHealthy) {
          yield peer.via() == PeerTunnelPlan.PathType.LAN ? PathType.LAN : PathType.DIRECT;
        }
        yield relayUp ? PathType.RELAY : PathType.NONE;
      }
    };
  }
}
