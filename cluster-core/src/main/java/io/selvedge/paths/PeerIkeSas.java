// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.PeerTunnelPlan;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The usable IKE SAs with one peer in one IKE daemon. If several SAs match a packet, the newest is
 * used, so each end sends through a replacement SA as soon as it is installed locally, possibly
 * before the other end has installed it.
 *
 * @param planned the SAs that match the current plan
 * @param unplanned the SAs from another plan: an earlier local plan, or the peer's plan, which may
 *     be older or newer
 */
public record PeerIkeSas(List<IkeSa> planned, List<IkeSa> unplanned) {
  private static final long NONE = 0;

  public static PeerIkeSas with(PeerTunnelPlan peer, IkeSaAndRouteSnapshot observed) {
    var connection = peer.connection();
    var planned = new ArrayList<IkeSa>();
    var unplanned = new ArrayList<IkeSa>();
    for (var sa : observed.with(peer)) {
      if (!IkeSaQueries.isUsable(sa)) {
        continue;
      }
      if (connection != null
          && sa.connection().equals(connection.name())
          && IkeSaQueries.isAccepted(sa, connection)) {
        planned.add(sa);
      } else {
        unplanned.add(sa);
      }
    }
    return new PeerIkeSas(List.copyOf(planned), List.copyOf(unplanned));
  }

  public boolean isEstablished() {
    return !planned.isEmpty() || !unplanned.isEmpty();
  }

  public Stream<IkeSa> all() {
    return Stream.concat(planned.stream(), unplanned.stream());
  }

  /** Returns the id of the newest CHILD_SA for relayed (transit) traffic, or 0 if there is none. */
  public long newestTransitId(@Nullable IpAddress address) {
    return all()
        .flatMap(each -> each.wide(address).stream())
        .mapToLong(IkeSa.ChildSa::id)
        .max()
        .orElse(NONE);
  }

  /**
   * Returns the routes with the tunnel device of the IKE daemon that has the newest SA to the peer,
   * preferring SAs for relayed traffic. On a connector, that daemon may be a worker.
   */
  public List<Route> routeToDaemon(List<Route> routes, @Nullable IpAddress self) {
    var worker =
        all()
            .filter(each -> !each.wide(self).isEmpty())
            .reduce(IkeSa::newer)
            .or(() -> all().reduce(IkeSa::newer))
            .map(owner -> IkeSa.workerOf(owner.id()))
            .orElse(null);
    return worker == null
        ? routes
        : routes.stream().map(route -> route.withDevice(worker.device())).toList();
  }

  /**
   * Returns the SAs of the planned connection, or the unplanned SAs if the planned connection has
   * none.
   */
  public List<IkeSa> current() {
    return planned.isEmpty() ? unplanned : planned;
  }

  /** Returns whether no planned SA exists and an SA from another plan covers the route. */
  public boolean onlyUnplannedCovers(Route route) {
    return planned.isEmpty()
        && IkeSaQueries.anyCovers(unplanned, Objects.requireNonNull(route.source()), route.to());
  }

  /** Returns the id of the IKE SA that outgoing packets use, or 0 if there is none. */
  public long activeSaId() {
    return all().max(Comparator.comparingLong(IkeSa::newestChildId)).map(IkeSa::id).orElse(NONE);
  }

  /**
   * Returns whether both ends of the tunnel have switched to the planned connection. This is the
   * case if outgoing packets use it, and it has either received packets or is the only connection
   * to the peer.
   */
  public boolean isPlannedInUse() {
    return planned.stream().anyMatch(each -> each.id() == activeSaId())
        && (unplanned.isEmpty() || hasPlannedInbound());
  }

  /** Returns the sum of one packet counter over the CHILD_SAs of all these IKE SAs. */
  public long packets(ToLongFunction<IkeSa.ChildSa> counter) {
    return all().flatMap(each -> each.children().stream()).mapToLong(counter).sum();
  }

  /**
   * Returns whether packets have arrived through the planned connection, which shows that the peer
   * has installed it too.
   */
  boolean hasPlannedInbound() {
    return planned.stream().anyMatch(each -> IkeSaQueries.packetsIn(each) > 0);
  }
}
