// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.zone;

import java.util.List;

/**
 * FabEdge's zone {@code global}. Its first step, the client's own cluster, takes all endpoints
 * while there is one cluster; among them, those that carry and are near the client come first.
 */
record GlobalZone(ServiceDirectory directory) {
    private static final String NO_SUCH_NAME = "no global name has this form, or this cluster";

    ZoneAnswer answer(ZoneQuestion asking) {
        var path = asking.question().name().within(ZoneSettings.GLOBAL).reversed();
        if (path.isEmpty()) {
            return asking.apex();
        }
        // FabEdge has deprecated SERVICE.NAMESPACE.CLUSTER.global, and still answers it.
        boolean known =
                path.getFirst().equals("svc")
                        ? path.size() <= 3 || (path.size() <= 5 && isOwn(path.get(3)))
                        : path.size() <= 3 && isOwn(path.getFirst());
        if (!known) {
            return asking.absent(NO_SUCH_NAME);
        }
        if (path.size() < 3) {
            return path.size() == 1 || directory.hasNamespace(path.get(1))
                    ? asking.empty("names of Services lie below it")
                    : asking.absent("no Service is in this namespace");
        }
        var service = directory.find(path.get(1), path.get(2));
        if (service == null) {
            return asking.absent("this node knows no such Service");
        }
        if (!service.spec().options().global()
                || !service.spec().options().externalName().isEmpty()) {
            return asking.absent(
                    "the Service lacks the label fabedge.io/global-service=true, or is an ExternalName");
        }
        if (path.size() == 5) {
            return asking.endpoints(
                    "the ready endpoints of this hostname",
                    service.isHeadless() ? service.endpoints(path.getLast()) : List.of());
        }
        return service.isHeadless()
                ? asking.endpoints(
                        "the ready endpoints of the client's cluster, nearest first",
                        service.endpoints(true))
                : asking.addresses(
                        "the ClusterIPs of the client's cluster", service.spec().clusterIps());
    }

    private boolean isOwn(String cluster) {
        return directory.cluster().equalsIgnoreCase(cluster);
    }
}
