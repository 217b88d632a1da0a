// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.actors.resource.ResourceEvent;
import io.selvedge.actors.site.SiteEvent;
import java.time.Duration;
import java.util.Map;

/**
 * The rule by which events expire. Only the reports of nodes, outages and the versions of Services
 * expire. The authority's decisions about the fabric, nodes, keys, Communities, clusters and
 * policies are permanent.
 *
 * @param period the minimum time for which an event is retained after it was received, at least one
 *     day; zero retains all events
 */
public record AuditRetention(Duration period) {
  public static final String FIELD = "selvedge.node.authority.audit-retention";

  /** The event class of each entity kind that has events that expire. */
  static final Map<EntityKind, Class<?>> EVENT_CLASSES =
      Map.of(
          EntityKind.NODE,
          NodeEvent.class,
          EntityKind.TUNNEL,
          TunnelEvent.class,
          EntityKind.SITE,
          SiteEvent.class,
          EntityKind.SERVICE,
          ResourceEvent.class);

  /**
   * Creates the rule.
   *
   * @throws IllegalArgumentException if the period is invalid; the message names the setting
   */
  public AuditRetention {
    if (!period.isZero() && period.toDays() < 1) {
      throw new IllegalArgumentException(
          ("%s is %s, but must be at least one day: use a value such as 400d, or 0 to"
                  + " retain all events")
              .formatted(FIELD, period));
    }
  }

  public boolean retainsAll() {
    return period.isZero();
  }

  /**
   * Returns whether an event of one of the {@link #EVENT_CLASSES} expires. An event that expires
   * and an event that is permanent must never change the same part of an entity's state.
   */
  static boolean expires(Object event) {
    return switch (event) {
      case NodeEvent.Reported _, NodeEvent.TunnelReportsAcked _ -> true;
      case NodeEvent.ReportsLost _, NodeEvent.EpochOpened _ -> true;
      case TunnelEvent _, SiteEvent _, ResourceEvent _ -> true;
      default -> false;
    };
  }
}
