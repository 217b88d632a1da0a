// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.OfNode;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.ServiceSpec.EndpointFlag;
import io.selvedge.model.ServiceSpec.Pod;
import java.util.Collection;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Flags the hand-written endpoints that name a node, but whose address belongs neither to that node
 * nor to a pod. Such an endpoint is a device on the node's LAN, to which no tunnel leads.
 *
 * @param nodes returns the Node with a given name, or null if there is none
 */
record LanDeviceEndpointDetector(
    Collection<Cidr> clusterCidrs, Function<String, @Nullable OfNode> nodes) {
  /** Returns the service with its devices flagged, or the same object if it has no devices. */
  ServiceIntent flag(ServiceIntent service) {
    boolean hasSelector = !service.spec().options().selector().isEmpty();
    var changed = new TreeMap<String, SortedSet<Pod>>();
    service
        .podsByNode()
        .forEach((node, pods) -> {
          for (var pod : pods) {
            if ((pod.name().isEmpty() || !hasSelector) && isDevice(node, pod)) {
              var flagged = changed.computeIfAbsent(node, _ -> new TreeSet<>(pods));
              flagged.remove(pod);
              flagged.add(pod.withAttributes(pod.attributes().withFlag(EndpointFlag.LAN_DEVICE)));
            }
          }
        });
    if (changed.isEmpty()) {
      return service;
    }
    service.podsByNode().forEach(changed::putIfAbsent);
    return new ServiceIntent(service.spec(), changed);
  }

  /**
   * Returns whether an endpoint is a device. If the Node declares no address, an endpoint that
   * names a pod is assumed to be in the host network. A device remains one when its Node is
   * deleted, because every site would otherwise look for it on its own LAN.
   */
  private boolean isDevice(String nodeName, Pod pod) {
    var address = pod.address();
    if (nodeName.isEmpty() || address == null || address.isWithin(clusterCidrs)) {
      return false;
    }
    var node = nodes.apply(nodeName);
    if (node == null || node.node().publicAddresses().contains(address)) {
      return node == null;
    }
    var internal = node.node().cloudAccess().addresses();
    return !internal.contains(address) && (pod.name().isEmpty() || !internal.isEmpty());
  }
}
