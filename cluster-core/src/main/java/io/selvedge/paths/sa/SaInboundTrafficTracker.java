// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.sa;

import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaQueries;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Tracks the inbound packet counters of the IKE SAs with one peer, which show through which SA the
 * peer sends. Queries accept only the SAs of the last call to {@link #observe}. Not thread-safe.
 * Times are milliseconds on a monotonic clock.
 */
final class SaInboundTrafficTracker {
  /** The time without inbound packets that shows that the other end does not use an SA. */
  private static final long IDLE_MILLIS = 3_000;

  private Map<Long, Activity> activities = Map.of();

  private record Activity(boolean usable, long since, long packets, long lastPacketAt) {}

  void observe(List<IkeSa> sas, long now) {
    var next = new HashMap<Long, Activity>();
    for (var sa : sas) {
      var known = activities.get(sa.id());
      boolean usable = IkeSaQueries.isUsable(sa);
      long packets = IkeSaQueries.packetsIn(sa);
      next.put(
          sa.id(),
          known == null || known.usable() != usable
              ? new Activity(usable, now, packets, now)
              : new Activity(
                  usable,
                  known.since(),
                  packets,
                  packets == known.packets() ? known.lastPacketAt() : now));
    }
    activities = next;
  }

  /** Returns the time at which the SA was first seen, or last became usable or unusable. */
  long since(IkeSa sa) {
    return activity(sa).since();
  }

  /** Returns the time at which the SA's inbound packet counter was last seen to change. */
  long lastPacketAt(IkeSa sa) {
    return activity(sa).lastPacketAt();
  }

  boolean isIdle(IkeSa sa, long now) {
    return now - lastPacketAt(sa) >= IDLE_MILLIS;
  }

  private Activity activity(IkeSa sa) {
    return Objects.requireNonNull(activities.get(sa.id()));
  }
}
