// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.replication.service.TrustedServiceExports;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of all inputs from which a node answers DNS queries for Services.
 *
 * @param plan the plan that is applied to the host
 */
public record ServiceDnsSnapshot(
    TrustedServices services,
    TrustedFabricView view,
    NodeNetworkPlan plan,
    Map<RecordSubjectId, FlapDampedLinkState> links,
    TrustedServiceExports exports) {
  public ServiceDnsSnapshot {
    links = Map.copyOf(links);
  }

  /** Returns the fabric's DNS settings, or the defaults if the node has no settings record. */
  public FabricDnsSettings fabricDns() {
    var settings = view.fabricSettings();
    return settings == null ? FabricDnsSettings.DEFAULT : settings.dns();
  }

  /**
   * Builds the frontend table for this snapshot, or returns null if the node has no grant. The cost
   * grows with the size of the fabric.
   */
  public @Nullable ServiceFrontendPlanner frontendTable() {
    return frontendTable(null);
  }

  /** Builds the frontend table for the site of a node, or for this node's site if it is null. */
  public @Nullable ServiceFrontendPlanner frontendTable(@Nullable NodeGrant client) {
    var locality = EndpointReachabilitySnapshot.forDns(view, plan, links, null);
    return locality == null
        ? null
        : new ServiceFrontendPlanner(services, locality.with(exports, client));
  }

  /**
   * Returns whether both snapshots have the same inputs. The check mostly compares references, so
   * it can return false for equal snapshots.
   */
  @SuppressWarnings("ReferenceEquality") // each input is replaced only when it changes
  public boolean isSameAs(ServiceDnsSnapshot other) {
    return services == other.services
        && exports == other.exports
        && view == other.view
        && plan == other.plan
        && links.equals(other.links);
  }
}
