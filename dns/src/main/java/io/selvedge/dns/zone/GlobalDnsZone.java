// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.zone;

import io.selvedge.dns.message.DomainName;
import java.util.List;

/**
 * Answers DNS queries for the FabEdge-compatible zone {@code global}. FabEdge prefers endpoints in
 * the client's own cluster. A fabric has only one cluster, so all endpoints qualify. Healthy
 * endpoints close to the client are listed first.
 */
record GlobalDnsZone(ServiceDirectory directory) {
    private static final String NO_SUCH_NAME =
            "the name does not match any name pattern of the global zone, or refers to"
                    + " another cluster";

    /**
     * Returns whether a name under {@code global} belongs to the cluster. That zone is also a
     * public top-level domain, in which the cluster's name may be registered, so a name without
     * {@code svc} belongs to the cluster only if it refers to a global Service.
     */
    boolean contains(DomainName name) {
        var path = name.relativeTo(ZoneSettings.GLOBAL).reversed();
        if (path.size() >= 2 && path.getFirst().equals("svc")) {
            return path.size() > 2 || directory.hasNamespace(path.get(1));
        }
        var service =
                path.size() == 3 && isLocalCluster(path.getFirst())
                        ? directory.find(path.get(1), path.get(2))
                        : null;
        return service != null && service.spec().options().global();
    }

    DnsZoneAnswer answer(DnsZoneQuestion query) {
        var path = query.question().name().relativeTo(ZoneSettings.GLOBAL).reversed();
        if (path.isEmpty()) {
            return query.apex();
        }
        // FabEdge has deprecated SERVICE.NAMESPACE.CLUSTER.global but still resolves it.
        boolean known =
                path.getFirst().equals("svc")
                        ? path.size() <= 3 || (path.size() <= 5 && isLocalCluster(path.get(3)))
                        : path.size() <= 3 && isLocalCluster(path.getFirst());
        if (!known) {
            return query.nxDomain(NO_SUCH_NAME);
        }
        if (path.size() < 3) {
            return path.size() == 1 || directory.hasNamespace(path.get(1))
                    ? query.noData("this name is only a parent of Service names")
                    : query.nxDomain("there is no Service in this namespace");
        }
        var service = directory.find(path.get(1), path.get(2));
        if (service == null) {
            return query.nxDomain("this node has no record of this Service");
        }
        if (!service.spec().options().global()
                || !service.spec().options().externalName().isEmpty()) {
            return query.nxDomain(
                    "the Service does not have the label"
                            + " fabedge.io/global-service=true, or is an ExternalName Service");
        }
        if (path.size() == 5) {
            return query.endpoints(
                    "the name resolves to the ready endpoints with this hostname",
                    service.isHeadless() ? service.endpoints(path.getLast()) : List.of());
        }
        return service.isHeadless()
                ? query.endpoints(
                        "the name resolves to the ready endpoints in the client's"
                                + " cluster, nearest first",
                        service.endpoints(true))
                : query.addresses(
                        "the name resolves to the ClusterIPs in the client's cluster",
                        service.spec().clusterIps());
    }

    private boolean isLocalCluster(String cluster) {
        return directory.cluster().equalsIgnoreCase(cluster);
    }
}
