// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import io.selvedge.model.PersistentSortedMap;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * One of the additional IKE daemons across which a connector distributes its tunnels. A daemon's
 * cost per tunnel, and per packet with libipsec, grows with its number of tunnels. The main daemon
 * still accepts connections from any node. See ADR 6.
 *
 * @param number the worker number, from 1 to {@value #COUNT}
 */
public record IkeWorkerDaemon(int number) {
  /**
   * The number of IKE worker daemons on a connector. Each node derives its worker from this number,
   * so it is not configurable: a node that missed a change would connect to a worker that has no
   * configuration for the node.
   */
  public static final int COUNT = 8;

  public static final List<IkeWorkerDaemon> ALL =
      IntStream.rangeClosed(1, COUNT).mapToObj(IkeWorkerDaemon::new).toList();

  public static final List<String> DEVICES = ALL.stream().map(IkeWorkerDaemon::device).toList();

  /** The UDP ports of all workers, formatted as a range. */
  public static final String PORTS = ALL.getFirst().port() + "-" + ALL.getLast().port();

  public IkeWorkerDaemon {
    if (number < 1 || number > COUNT) {
      throw new IllegalArgumentException(
          "invalid IKE worker number %d: must be between 1 and %d".formatted(number, COUNT));
    }
  }

  /**
   * Returns the worker assigned to the node with the given fabric address. Fabric addresses are
   * allocated sequentially, so the workers get equal numbers of nodes.
   */
  public static IkeWorkerDaemon of(IpAddress fabricAddress) {
    byte[] bytes = fabricAddress.bytes().toArray();
    return ALL.get(Math.floorMod(bytes[bytes.length - 1], COUNT));
  }

  /** Returns whether the plan belongs to a connector that runs IKE workers. */
  public static boolean areEnabled(NodeNetworkPlan plan) {
    return plan.ip().containsKey(new KernelIpResource.DeviceForwarding(DEVICES.getLast()).key());
  }

  /** Returns the worker's UDP port for IKE and ESP. */
  public int port() {
    return 4510 + number;
  }

  /**
   * Returns the name of the worker's tunnel device. The numbering continues from the main daemon's
   * {@link HostNetworkSettings#RELAY_DEVICE}.
   */
  public String device() {
    return "ipsec" + number;
  }

  /** Returns the routing table into which the worker installs its routes. */
  public int table() {
    return 230 + number;
  }

  /**
   * Returns the resources from {@link NodeNetworkPlan#relay} that this worker loads, or an empty
   * map if the plan does not use workers.
   */
  public SortedMap<String, PlannedHostResource<IpsecResource>> resources(NodeNetworkPlan plan) {
    var resources = new TreeMap<String, PlannedHostResource<IpsecResource>>();
    if (areEnabled(plan)) {
      resources.putAll(PersistentSortedMap.withPrefix(plan.relay(), "key "));
      for (var peers : List.of(plan.peers(), plan.assignment().unassigned())) {
        for (var peer : peers.values()) {
          if (peer.connection() != null && equals(peer.alternates().worker())) {
            resources.compute(peer.connection().key(), (key, _) -> plan.relay().get(key));
          }
        }
      }
    }
    return resources;
  }
}
