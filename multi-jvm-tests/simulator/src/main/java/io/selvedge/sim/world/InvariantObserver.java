// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.Bytes;
import io.selvedge.model.PolicyIntent;
import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.replication.node.ReplicationEffect;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.TrustedServiceExports;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.List;

/**
 * Observes the events of a simulation, and throws {@link InvariantViolation} when an invariant is
 * violated.
 */
public interface InvariantObserver {
  InvariantObserver NONE = new InvariantObserver() {};

  /** Called after a node has loaded its records from disk. */
  default void onStoreOpened(SimNode node) {}

  /** Called after a node's disk has been erased or corrupted. */
  default void onDiskLost(SimNode node) {}

  /** Called after the authority has processed the desired state. */
  default void onAuthorityUpdated() {}

  /**
   * Called after the authority has read the network policies from the API server.
   *
   * @param dataLost whether the API server lacks data that it had earlier
   */
  default void onPoliciesRead(PolicyIntent read, boolean dataLost) {}

  /** Called after a node has written records to its disk. */
  default void onStored(SimNode node, List<SignedRecord> records) {}

  /** Called before a node deletes records from its disk. */
  default void beforeDelete(SimNode node, List<SignedRecord> records) {}

  /**
   * Called when a node has derived a new view (its trusted state of the fabric) from its stored
   * records.
   */
  default void onViewUpdated(SimNode node, TrustedFabricView view) {}

  /**
   * Called when a node has computed a plan (its desired host configuration) that differs from its
   * previous plan.
   */
  default void onPlanned(SimNode node, NodeNetworkPlan plan) {}

  /**
   * Called after a node's drivers have reported that a plan is applied. A faulty driver may have
   * reported this falsely.
   */
  default void onPlanApplied(SimNode node, NodeNetworkPlan plan) {}

  /** Called after a node has reconciled its tunnel paths with the given plan. */
  default void onPathsReconciled(SimNode node, NodeNetworkPlan pathPlan) {}

  /** Called after a node has reconciled its service rules with the given update. */
  default void onServicesReconciled(SimNode node, NodeAgentEffect.UpdateServices update) {}

  /**
   * Called after a service update has changed the data from which a node answers DNS queries.
   *
   * @param facts the node's new DNS data
   */
  default void onDnsUpdated(
      SimNode node, NodeAgentEffect.UpdateServices update, ServiceDnsSnapshot facts) {}

  /**
   * Called after a node has processed a gossip datagram, with the resulting effects.
   *
   * @param from the number of the sending node, or a negative value if the sender is unknown
   */
  default void onReceived(SimNode at, int from, List<ReplicationEffect> effects) {}

  /** Called before a node sends a gossip datagram. */
  default void beforeSend(SimNode node, Bytes datagram) {}

  /** Called after every simulated event. */
  default void afterEvent() {}

  /** Called when the exported Services that a node trusts have changed. */
  default void onExportsUpdated(SimNode node, TrustedServiceExports exports) {}
}
