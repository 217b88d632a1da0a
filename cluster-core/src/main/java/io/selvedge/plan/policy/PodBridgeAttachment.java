// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import java.util.List;

/**
 * The connection of a pod's sandbox to this node's bridge, as reported by the CNI plugin.
 *
 * @param hostInterface the host's end of the sandbox's veth pair. Each sandbox has a new one.
 * @param namespace empty, like the name, if the container runtime did not identify the pod
 * @param uid empty if the container runtime did not provide it
 * @param mac the MAC address that the CNI result gives the pod; empty if it is unknown
 */
public record PodBridgeAttachment(
    String hostInterface,
    String namespace,
    String name,
    String uid,
    List<IpAddress> addresses,
    Bytes mac) {
  public PodBridgeAttachment {
    addresses = List.copyOf(addresses);
  }

  /** Returns this attachment for a pod whose UID is unknown. */
  public PodBridgeAttachment withName(String podNamespace, String podName) {
    return new PodBridgeAttachment(hostInterface, podNamespace, podName, "", addresses, mac);
  }

  public PodBridgeAttachment withAddresses(List<IpAddress> remaining) {
    return new PodBridgeAttachment(hostInterface, namespace, name, uid, remaining, mac);
  }

  /** Returns {@code namespace/name}. */
  public String id() {
    return namespace + "/" + name;
  }
}
