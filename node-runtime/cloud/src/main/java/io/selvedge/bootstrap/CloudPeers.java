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
 * From where a cloud node knows of the others.
 *
 * @param recorded by the records on its disk: the addresses of each one's machine, by its fabric
 *     address; asked on many threads
 * @param configured fabric addresses beside those
 * @param account the folder of a pod's service account: {@code token}, {@code ca.crt} and {@code
 *     namespace}
 * @param podSelector the labels of cloud nodes' pods; blank where Kubernetes is not asked
 */
public record CloudPeers(
        Supplier<Map<IpAddress, List<IpAddress>>> recorded,
        List<IpAddress> configured,
        Path account,
        String podSelector) {
    public CloudPeers {
        configured = List.copyOf(configured);
    }

    /** These, and no others. */
    public static CloudPeers of(List<IpAddress> configured) {
        return new CloudPeers(Map::of, configured, Path.of(""), "");
    }

    SortedSet<IpAddress> all() {
        var all = new TreeSet<>(recorded.get().keySet());
        all.addAll(configured);
        return all;
    }

    /** Those on machines with these addresses: their pods are in their hosts' networks. */
    SortedSet<IpAddress> on(Set<IpAddress> machines) {
        var found = new TreeSet<IpAddress>();
        recorded.get()
                .forEach((node, addresses) -> {
                    if (!Collections.disjoint(addresses, machines)) {
                        found.add(node);
                    }
                });
        return found;
    }
}
