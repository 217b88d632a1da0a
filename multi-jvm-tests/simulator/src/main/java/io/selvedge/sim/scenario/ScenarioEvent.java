// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scenario;

import io.selvedge.sim.link.LinkProfile;
import io.selvedge.sim.net.SimConnectorAccess;
import java.util.Set;

/**
 * A fault or change that a scenario injects into the simulation at a virtual time in milliseconds.
 * Nodes are identified by their numbers.
 */
public sealed interface ScenarioEvent {
  long at();

  /** Returns whether this event involves the node with this number. */
  default boolean concerns(int node) {
    return switch (this) {
      case PodPacketSent sent -> sent.from() == node || sent.to() == node;
      case NodeEvent event -> event.node() == node;
      case LinkCut cut -> cut.from() == node || cut.to() == node;
      case LinkRestored restored -> restored.from() == node || restored.to() == node;
      case NatReset _,
          SiteShaped _,
          SiteRestricted _,
          FabricCidrsChanged _,
          JournalFailed _,
          PolicyEvent _ ->
          false;
    };
  }

  /** An event that involves exactly one node. */
  sealed interface NodeEvent extends ScenarioEvent {
    int node();
  }

  /** An event that involves network policies but no particular node. */
  sealed interface PolicyEvent extends ScenarioEvent {}

  /** Cuts a link, so that datagrams from one node to another are lost from now on. */
  record LinkCut(long at, int from, int to, boolean bidirectional) implements ScenarioEvent {}

  /** Restores a link that was cut. */
  record LinkRestored(long at, int from, int to, boolean bidirectional) implements ScenarioEvent {}

  /**
   * Cuts a node off from all nodes outside its LAN. Isolating the connector simulates a cloud
   * outage.
   */
  record NodeIsolated(long at, int node) implements NodeEvent {}

  /** Restores the links of an isolated node. */
  record NodeReconnected(long at, int node) implements NodeEvent {}

  /**
   * Crashes a node agent after it has performed the given number of further steps, such as disk
   * writes or driver operations.
   *
   * @param reboot whether the host goes down too, losing its kernel state and IKE daemons
   */
  record NodeCrashed(long at, int node, int steps, boolean reboot) implements NodeEvent {}

  /** Starts a node agent that is not running, and powers on its host if necessary. */
  record NodeStarted(long at, int node) implements NodeEvent {}

  /** Steps the wall clock of a node by the given number of milliseconds. */
  record ClockJumped(long at, int node, long millis) implements NodeEvent {}

  /** Makes the clocks of a node run fast or slow, by a rate in parts per thousand. */
  record ClockDrifted(long at, int node, int perMille) implements NodeEvent {}

  /** Clears all mappings of a site's NAT gateway. */
  record NatReset(long at, int site) implements ScenarioEvent {}

  /** Changes the profile of a site's link to the WAN. */
  record SiteShaped(long at, int site, LinkProfile profile) implements ScenarioEvent {}

  /** Replaces the rules with which a site's firewall blocks the ways to the connectors. */
  record SiteRestricted(long at, int site, Set<SimConnectorAccess.Block> blocks)
      implements ScenarioEvent {}

  /** Assigns a node a different underlay address. */
  record AddressChanged(long at, int node) implements NodeEvent {}

  /** Drains a connector, or returns it to service. */
  record ConnectorDrained(long at, int node, boolean drained) implements NodeEvent {}

  /** Makes a pod of one node send a packet to a pod of another node. */
  record PodPacketSent(long at, int from, int to) implements ScenarioEvent {}

  /** Adds a node to a Community. */
  record CommunityJoined(long at, int community, int node) implements NodeEvent {}

  /** Removes a node from a Community. */
  record CommunityLeft(long at, int community, int node) implements NodeEvent {}

  /** Adds a second pod CIDR to the fabric, or removes it again. */
  record FabricCidrsChanged(long at, boolean added) implements ScenarioEvent {}

  /** Adds a second pod CIDR to a node, or removes it again. */
  record NodeCidrsChanged(long at, int node, boolean added) implements NodeEvent {}

  /**
   * Starts a node's pod of a service. If the pod already runs, it is restarted with a different
   * address.
   */
  record PodStarted(long at, int node, int service) implements NodeEvent {}

  /** Stops a node's pod of a service. */
  record PodStopped(long at, int node, int service) implements NodeEvent {}

  /**
   * Changes the labels of a pod so that its service no longer selects it. The container runtime
   * continues to report the original labels. Only pods that have existed from the start are
   * affected.
   */
  record PodRelabelled(long at, int node, int service) implements NodeEvent {}

  /** Makes the readiness probe of a pod fail, which only the kubelet can observe. */
  record PodProbeFailed(long at, int node, int service) implements NodeEvent {}

  /**
   * Disconnects a node's kubelet from the Kubernetes API server for the given number of
   * milliseconds, without affecting the tunnels. The outage may outlast all other faults.
   */
  record ApiLost(long at, int node, long millis) implements NodeEvent {}

  /** Removes a node from the desired state, which revokes its key. */
  record NodeRemoved(long at, int node) implements NodeEvent {}

  /** Injects a fault into the next calls of one of a node's drivers. */
  record DriverFaulted(long at, int node, DriverKind driver, FaultKind fault, int times)
      implements NodeEvent {}

  /** Blocks reconciliation on a node for the given number of milliseconds, as if a driver hung. */
  record DriverHung(long at, int node, long millis) implements NodeEvent {}

  /** Limits the free space on a node's disk to the given number of bytes. */
  record DiskFilled(long at, int node, long bytesLeft) implements NodeEvent {}

  /** Removes the limit on the free space of a node's disk. */
  record DiskFreed(long at, int node) implements NodeEvent {}

  /**
   * Powers off a host and erases its stored records. The node's keys and enrollment credentials are
   * preserved, so it can start again.
   */
  record DiskLost(long at, int node) implements NodeEvent {}

  /** Flips random bits in the record files of a stopped node. */
  record DiskCorrupted(long at, int node, int bits) implements NodeEvent {}

  /** Makes the next writes to the authority's journal fail. */
  record JournalFailed(long at, int times) implements ScenarioEvent {}

  /** Restarts one of a node's IKE daemons, which loses its state. */
  record DaemonRestarted(long at, int node, boolean direct) implements NodeEvent {}

  /** Makes one of a node's IKE daemons rekey all its CHILD_SAs. */
  record ChildSasRekeyed(long at, int node, boolean direct) implements NodeEvent {}

  /** Makes a node with a valid key sign and send malicious records. */
  record KeyMisused(long at, int node, Misuse kind) implements NodeEvent {}

  /** Joins a node's cluster to the host, as soon as the authorities of both clusters run. */
  record ClusterJoined(long at, int node) implements NodeEvent {}

  /** Makes the host remove a node's cluster from the cluster set. */
  record ClusterRemoved(long at, int node) implements NodeEvent {}

  /** Makes a node's cluster leave the cluster set. */
  record ClusterLeft(long at, int node) implements NodeEvent {}

  /** Stops the API server of a node's cluster for the given number of milliseconds. */
  record ClusterApiLost(long at, int node, long millis) implements NodeEvent {}

  /** Starts a node's pod of every global Service with a new address, or stops these pods. */
  record GlobalPodsChanged(long at, int node, boolean running) implements NodeEvent {}

  /**
   * Makes a node's cluster exceed its admission. Until the faults stop, its profile claims the pod
   * CIDR of the host. The cluster also sends a forged admission and forbidden exports to other
   * clusters.
   */
  record ClusterLimitsExceeded(long at, int node) implements NodeEvent {}

  /** Creates or replaces a network policy. The variant determines its content. */
  record PolicyApplied(long at, int policy, int variant) implements PolicyEvent {}

  /** Deletes a network policy. */
  record PolicyDeleted(long at, int policy) implements PolicyEvent {}

  /** Makes the API server lose data, which an administrator recreates after the given time. */
  record ApiDataLost(long at, DataLoss kind, long millis) implements PolicyEvent {}

  /** Starts a pod that network policies can select, or replaces the sandbox of that pod. */
  record SandboxStarted(long at, int node, int pod, AddressChoice address) implements NodeEvent {}

  /** Deletes a pod that network policies can select. */
  record PodDeleted(long at, int node, int pod) implements NodeEvent {}

  /** The kinds of data loss on an API server. */
  enum DataLoss {
    /** The server has no objects. */
    EMPTIED,
    /** The server has the objects and the resource version of a backup. */
    RESTORED,
    /** The server has the objects of a backup, and its resource version has caught up. */
    RESTORED_AND_CAUGHT_UP
  }

  /** The address that a new sandbox receives. */
  enum AddressChoice {
    NEW,
    /** The sandbox receives the address of the pod's previous sandbox. */
    SAME,
    /** The sandbox receives the free address that another pod has released most recently. */
    REUSED
  }

  /** The drivers of a simulated host into which faults can be injected. */
  enum DriverKind {
    IP,
    FILTER,
    CNI,
    PATHS,
    RELAY,
    DIRECT
  }

  /** The kinds of fault that can be injected into a simulated driver. */
  enum FaultKind {
    /** The driver applies half of a change and reports the failure. */
    FAILS,
    /** The driver applies half of a change but reports success. */
    LIES,
    /** The driver fails when its state is queried. */
    IS_BLIND
  }

  /** The kinds of malicious record that a hostile node can sign with its valid key. */
  enum Misuse {
    /** The hostile node signs two different endpoint records with the same version. */
    EQUIVOCATION,
    /**
     * The hostile node signs its own grant, which only the authority may issue, and declares itself
     * a member of every Community.
     */
    SELF_GRANT,
    /** The hostile node signs a Community record that lists all nodes, including itself. */
    OWN_COMMUNITY,
    /** The hostile node signs an endpoint record for another node. */
    FOREIGN_ENDPOINT,
    /**
     * The hostile node signs a record that reports another node's public address as seen through
     * NAT. Only connectors may publish such records.
     */
    FALSE_OBSERVATION,
    /** The hostile node signs a revocation of another node's key. */
    FALSE_REVOCATION,
    /**
     * The hostile node advertises a pod address as its IKE endpoint, although an endpoint must be
     * an underlay address.
     */
    LYING_ENDPOINT,
    /** The hostile node sends a large number of records at once. */
    FLOOD
  }
}
