// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bootstrap;

import io.selvedge.model.IpAddress;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * The sources from which a cloud node discovers the other cloud nodes.
 *
 * @param recorded supplies the host addresses of each cloud node by its fabric address, according
 *     to the locally stored records; called from multiple threads
 * @param configured additional fabric addresses from the configuration
 * @param serviceAccount the pod's service account directory, which contains {@code token}, {@code
 *     ca.crt} and {@code namespace}
 * @param podSelector the label selector for the pods of cloud nodes; blank if Kubernetes is not
 *     queried
 */
public record CloudNodeDiscoverySources(
    Supplier<Map<IpAddress, List<IpAddress>>> recorded,
    List<IpAddress> configured,
    Path serviceAccount,
    String podSelector) {
  public CloudNodeDiscoverySources {
    configured = List.copyOf(configured);
  }

  public SortedSet<IpAddress> all() {
    var all = new TreeSet<>(recorded.get().keySet());
    all.addAll(configured);
    return all;
  }

  /**
   * Returns the fabric addresses of the cloud nodes whose hosts have one of the given addresses.
   * Pod IPs can be passed, because these pods use the host network.
   */
  SortedSet<IpAddress> onHosts(Set<IpAddress> hostAddresses) {
    var found = new TreeSet<IpAddress>();
    recorded
        .get()
        .forEach((node, addresses) -> {
          if (!Collections.disjoint(addresses, hostAddresses)) {
            found.add(node);
          }
        });
    return found;
  }
}
