// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.LocalPods;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.Subject;
import io.selvedge.replication.service.GlobalService;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Computes the backends and the DNS endpoints of one global Service on one node. */
public final class GlobalServicePlanner {
    private final GlobalService service;
    private final @Nullable ServiceSpec local;
    private final Map<Subject, List<LocalPods.Entry>> claims;
    private final EndpointLocality locality;

    /**
     * Creates a planner.
     *
     * @param local the Service of that name in the own cluster, or null
     * @param claims the reports about the local Service's pods, by reporting node
     */
    GlobalServicePlanner(
            GlobalService service,
            @Nullable ServiceSpec local,
            Map<Subject, List<LocalPods.Entry>> claims,
            EndpointLocality locality) {
        this.service = service;
        this.local = local;
        this.claims = claims;
        this.locality = locality;
    }

    public GlobalService service() {
        return service;
    }

    /** Returns the planner for one cluster's export, or null if that cluster exports nothing. */
    public @Nullable GlobalServicePlanner inCluster(String cluster) {
        var part = service.inCluster(cluster);
        return part == null ? null : new GlobalServicePlanner(part, local, claims, locality);
    }

    /** Returns the local endpoints with their nodes' corrections, or the exported endpoints. */
    private List<EndpointCandidate> candidates(GlobalService.Exporter exporter) {
        if (exporter.isRemote() || local == null) {
            return exporter.endpoints().stream()
                    .map(each ->
                            new EndpointCandidate(
                                    each.pod(), each.address(), null, false, exporter))
                    .toList();
        }
        return EndpointCandidate.of(local, claims, locality).stream()
                .map(each -> each.exportedBy(exporter, each.pod()))
                .toList();
    }

    /**
     * Returns the planner for a derived Service of this global Service. The derived Service
     * provides only the addresses, so that ports and endpoints follow the exports while the API
     * server is unavailable. Within the own cluster, the policies of the local Service apply.
     */
    ServicePlanner derived(ServiceSpec derived) {
        var ports = service.ports();
        var candidates = new ArrayList<EndpointCandidate>();
        for (var exporter : service.merged()) {
            var matching = new HashMap<String, ServiceSpec.Port>();
            ports.forEach(port -> matching.compute(port.name(), (_, _) -> exporter.matching(port)));
            for (var each : candidates(exporter)) {
                var targets = new TreeMap<>(Map.of(ServiceSpec.PodAttributes.OTHER_PORTS, 0));
                matching.forEach((name, own) -> targets.put(name, each.pod().target(own)));
                candidates.add(
                        each.exportedBy(
                                exporter,
                                each.pod().withTraits(each.pod().traits().withTargets(targets))));
            }
        }
        var policy =
                local == null || service.exporters().getFirst().isRemote()
                        ? ServiceSpec.tombstone("", "")
                        : local;
        var spec =
                new ServiceSpec(
                        derived.namespace(),
                        derived.name(),
                        derived.clusterIps(),
                        ports,
                        service.affinitySeconds(),
                        policy.distribution(),
                        new TreeSet<>(),
                        new ServiceSpec.Options(
                                new TreeMap<>(),
                                policy.options().nearness(),
                                policy.options().internalLocal(),
                                false,
                                false,
                                "",
                                false));
        return new ServicePlanner(spec, candidates, locality);
    }

    /**
     * Returns all endpoints in the order for DNS answers. Remote endpoints that this node may not
     * reach are not published.
     */
    public List<DnsRankedEndpoint> dnsEndpoints() {
        var all = new ArrayList<DnsRankedEndpoint>();
        for (var exporter : service.merged()) {
            var spec = exporter.isRemote() || local == null ? exporter.spec() : local;
            for (var candidate : candidates(exporter)) {
                var ranked = DnsRankedEndpoint.of(candidate, spec, true, locality);
                all.add(
                        exporter.isRemote()
                                        && ranked.verdict() == EndpointSelector.Verdict.NOT_ALLOWED
                                ? ranked.omit()
                                : ranked);
            }
        }
        all.sort(DnsRankedEndpoint.ORDER);
        return all;
    }

    /**
     * Returns the {@link #dnsEndpoints}, of which only the working endpoints of the nearest
     * clusters are published. Resolvers reorder addresses, so DNS can prefer an endpoint only by
     * omitting the others. If no endpoint works, the nearest unreachable endpoints are published.
     */
    public List<DnsRankedEndpoint> nearestDnsEndpoints() {
        var all = dnsEndpoints();
        Predicate<DnsRankedEndpoint> eligible =
                all.stream().anyMatch(DnsRankedEndpoint::isWorking)
                        ? DnsRankedEndpoint::isWorking
                        : DnsRankedEndpoint::isPublished;
        var nearest =
                all.stream()
                        .filter(eligible)
                        .map(each -> each.candidate().proximity())
                        .min(Comparator.naturalOrder())
                        .orElse(GlobalService.Proximity.ALL);
        return all.stream()
                .map(each ->
                        eligible.test(each) && each.candidate().proximity() == nearest
                                ? each
                                : each.omit())
                .sorted(DnsRankedEndpoint.ORDER)
                .toList();
    }
}
