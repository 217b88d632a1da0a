// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.imports;

import io.selvedge.imports.DerivedService.Backend;
import io.selvedge.imports.DerivedService.Family;
import io.selvedge.imports.ImportedService.Problem;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterAdmission;
import io.selvedge.model.ClusterRoutes;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.ExportedService;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.Subject;
import io.selvedge.plan.service.DnsFallbackPlan;
import io.selvedge.plan.service.EndpointCandidate;
import io.selvedge.plan.service.EndpointSelector.Verdict;
import io.selvedge.plan.service.PeerLink;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.plan.service.ServiceFrontendPlanner;
import io.selvedge.replication.service.GlobalService;
import io.selvedge.replication.service.ImportedServices;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.ClusterSetView;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the global services of a cluster from the records and probe results of a cloud node.
 * Each update plans only the services whose inputs may have changed. Not thread-safe.
 */
public final class ImportPlanner {
    /** The namespace of the Service through which CoreDNS reaches the zone {@code global}. */
    public static final String DNS_NAMESPACE = "selvedge";

    /** The name of the Service through which CoreDNS reaches the zone, as in FabEdge. */
    public static final String DNS_NAME = "fabdns";

    /**
     * The limit on derived Services. They also never use more than a quarter of the Service CIDRs,
     * so that another cluster cannot exhaust the ClusterIPs of this cluster.
     */
    private static final int MAX_DERIVED_SERVICES = 5_000;

    private static final int DNS_PORT = 53;

    private final SortedMap<String, ImportedService> services = new TreeMap<>();

    /** The local Services that have the label of a global Service. */
    private final Set<String> labeled = new HashSet<>();

    private final DerivedServiceQuota quota = new DerivedServiceQuota();
    private final SortedMap<String, String> exportProblems = new TreeMap<>();

    /** The global services that lack a derived Service because the limit is reached. */
    private final SortedSet<String> overLimit = new TreeSet<>();

    /** The global services that the current update still has to plan, in order. */
    private final SequencedSet<String> pending = new LinkedHashSet<>();

    /** Whether the services in {@link #overLimit} may fit now. */
    private boolean quotaFreed;

    private @Nullable Inputs inputs;

    /** The changed services that no update has returned yet. */
    private final SortedSet<String> changed = new TreeSet<>();

    /**
     * Applies a new snapshot, and returns the {@code namespace/name} of each changed service. After
     * an exception, the next call plans all services, and also returns the failed call's changes.
     */
    public SortedSet<String> update(ServiceDnsSnapshot facts) {
        var before = inputs;
        if (before == null || !before.facts.isSameAs(facts)) {
            inputs = null;
            if (before == null) {
                labeled.clear();
            }
            inputs = planChanges(before, facts);
        }
        var result = new TreeSet<>(changed);
        changed.clear();
        return result;
    }

    /**
     * Returns whether the cluster is known to be in no cluster set and to have no global service.
     */
    public boolean isUnused() {
        return inputs != null && services.isEmpty() && !inputs.clusterSet.isMember();
    }

    private Inputs planChanges(@Nullable Inputs before, ServiceDnsSnapshot facts) {
        var now = new Inputs(facts);
        // The ClusterIPs from before a restart have precedence if the limit is reached.
        var affected = affected(before, now);
        affected.stream().filter(now::hasDerivedService).forEach(pending::add);
        pending.addAll(affected);
        quotaFreed = before != null && before.maxDerived < now.maxDerived;
        planPending(now);
        if (quotaFreed) {
            pending.addAll(overLimit);
            planPending(now);
        }
        return now;
    }

    private void planPending(Inputs now) {
        while (!pending.isEmpty()) {
            var id = pending.removeFirst();
            var next = plan(id, now);
            var previous = next == null ? services.remove(id) : services.put(id, next);
            if (!Objects.equals(previous, next)) {
                changed.add(id);
            }
        }
    }

    /** Returns the global service {@code namespace/name}, or null if it does not exist. */
    public @Nullable ImportedService get(String id) {
        return services.get(id);
    }

    /** Returns all derived Services without their endpoints. */
    public List<DerivedService> derivedServices() {
        return services.values().stream()
                .flatMap(each -> each.derived().stream())
                .map(DerivedService::withoutBackends)
                .toList();
    }

    /** Returns whether another cluster exports a service to this cluster. */
    public boolean hasImports() {
        return inputs != null && inputs.imported.namesWithPrefix("").findAny().isPresent();
    }

    /** Returns a message for each Service that cannot be exported, and for a reached limit. */
    public List<String> problems() {
        var problems = new ArrayList<>(exportProblems.values());
        if (!overLimit.isEmpty()) {
            problems.addFirst(
                    ("%d global services, such as %s, resolve to pods instead of a ClusterIP, because"
                                    + " the limit of derived Services is reached, and cluster %s uses the most:"
                                    + " export fewer Services, or set spec.exportNamespaces of its Cluster")
                            .formatted(
                                    overLimit.size(), overLimit.getFirst(), quota.largestUser()));
        }
        if (inputs != null) {
            problems.addAll(0, inputs.facts.exports().problems().values());
        }
        return problems;
    }

    /**
     * Returns the Service that leads to the DNS servers of the working connectors, or null if the
     * cluster has no use for the zone {@code global}.
     *
     * @param addresses the configured addresses of the server; if empty, the pod gateway addresses
     * @param port the server's port, or 0 if it is disabled
     */
    public @Nullable DerivedService dnsService(List<IpAddress> addresses, int port) {
        var now = inputs;
        if (now == null || port == 0 || isUnused()) {
            return null;
        }
        var targets = new TreeMap<ServiceSpec.Port, Integer>();
        targets.put(new ServiceSpec.Port("dns", "UDP", DNS_PORT, port, 0), port);
        targets.put(new ServiceSpec.Port("dns-tcp", "TCP", DNS_PORT, port, 0), port);
        var servers =
                !addresses.isEmpty()
                        ? addresses.stream()
                        : now.connectors.stream()
                                .sorted()
                                .flatMap(connector ->
                                        Stream.ofNullable(now.facts.view().grant(connector)))
                                .flatMap(grant ->
                                        DnsFallbackPlan.gateways(now.facts, grant.payload())
                                                .stream());
        return new DerivedService(
                DNS_NAMESPACE,
                DNS_NAME,
                new TreeSet<>(targets.keySet()),
                0,
                now.families,
                servers.map(address -> new Backend(address, targets)).toList());
    }

    @SuppressWarnings("ReferenceEquality") // each input is replaced only when it changes
    private Set<String> affected(@Nullable Inputs before, Inputs now) {
        var ids = new TreeSet<String>();
        for (var id :
                now.facts
                        .services()
                        .changedSince(
                                before == null ? TrustedServices.NONE : before.facts.services())) {
            var local = now.local(id);
            if (local != null && local.options().global()) {
                labeled.add(id);
                ids.add(id);
            } else if (labeled.remove(id)) {
                ids.add(id);
            }
            Stream.ofNullable(quota.serviceOf(id)).forEach(ids::add);
        }
        if (before == null
                || !before.routes.equals(now.routes)
                || !before.reportedRoutes.equals(now.reportedRoutes)
                || !before.families.equals(now.families)
                || !before.clusterSet.equals(now.clusterSet)) {
            ids.addAll(services.keySet());
            ids.addAll(labeled);
            ids.addAll(now.imported.names());
            return ids;
        }
        ids.addAll(now.imported.changedSince(before.imported));
        if (before.facts.view() != now.facts.view()
                || before.facts.plan() != now.facts.plan()
                || !before.facts.links().equals(now.facts.links())) {
            ids.addAll(labeled);
        }
        return ids;
    }

    private @Nullable ImportedService plan(String id, Inputs now) {
        var declared = labeled.contains(id) ? now.local(id) : null;
        var working = declared == null ? List.<EndpointCandidate>of() : now.workingEndpoints(id);
        var local =
                declared == null
                        ? null
                        : declared.withPods(working.stream().map(ImportPlanner::pod).toList());
        var problem = local == null ? null : exportProblem(local, working, now);
        exportProblems.compute(id, (_, _) -> problem == null ? null : problem.message());
        overLimit.remove(id);
        var merged = now.imported.get(id, local);
        var needed = new TreeMap<String, GlobalService>();
        if (merged != null) {
            needed.putAll(merged.derivedServices());
        }
        var previous = services.get(id);
        for (var each : previous == null ? List.<DerivedService>of() : previous.derived()) {
            quotaFreed |= !needed.containsKey(each.name()) && quota.release(each.id());
        }
        if (merged == null) {
            return null;
        }
        var derived = new ArrayList<DerivedService>();
        needed.forEach((name, service) -> {
            var exporters =
                    service.merged().stream()
                            .filter(GlobalService.Exporter::isRemote)
                            .map(GlobalService.Exporter::cluster)
                            .toList();
            var derivedId = merged.namespace() + "/" + name;
            if (quota.claim(derivedId, id, exporters, now.maxDerived, pending::add)) {
                derived.add(now.derive(name, service));
            } else {
                overLimit.add(id);
            }
        });
        return new ImportedService(
                merged.namespace(),
                merged.name(),
                merged.isHeadless(),
                merged.ports(),
                merged.exporters().stream()
                        .map(now::describe)
                        .sorted(Comparator.comparing(ImportedService.Exporter::cluster))
                        .toList(),
                merged.conflicts().stream()
                        .map(each ->
                                new Problem(
                                        each.kind() == GlobalService.Conflict.Kind.TYPE
                                                ? "TypeConflict"
                                                : "PortConflict",
                                        each.message()))
                        .toList(),
                derived,
                problem);
    }

    private static ServiceSpec.Pod pod(EndpointCandidate endpoint) {
        return new ServiceSpec.Pod(
                null, endpoint.pod().name(), endpoint.address(), endpoint.pod().more());
    }

    private static @Nullable Problem exportProblem(
            ServiceSpec local, List<EndpointCandidate> working, Inputs now) {
        var clusterSet = now.clusterSet;
        var subject =
                "Service %s has the label fabedge.io/global-service, but ".formatted(local.id());
        if (!ExportedService.isGlobal(local)) {
            return new Problem(
                    "Unsupported",
                    subject
                            + (DerivedServiceNames.isDerived(local.name())
                                    ? "its name is reserved for derived Services: remove the label"
                                    : "an ExternalName Service cannot be global: remove the label"));
        }
        var own = clusterSet.own();
        if (own == null || own.profile() == null) {
            return null;
        }
        if (!own.admission().mayExport(local.namespace())) {
            return new Problem(
                    "NamespaceNotPermitted",
                    subject
                            + ("cluster %s may not export from that namespace: add the namespace to"
                                            + " spec.exportNamespaces of its Cluster object on the host cluster %s")
                                    .formatted(own.name(), clusterSet.host()));
        }
        var shared = own.sharedPodCidrs();
        return working.isEmpty()
                        || working.stream()
                                .anyMatch(each -> isWithin(now.exportedAddress(each), shared))
                ? null
                : new Problem(
                        "NoSharedEndpoints",
                        subject
                                + ("none of its endpoints is a pod in a Community that is shared with another"
                                                + " cluster: on the host cluster %s, add their edges or %s.connector"
                                                + " to such a Community")
                                        .formatted(clusterSet.host(), own.name()));
    }

    private static boolean isWithin(@Nullable IpAddress address, Collection<Cidr> prefixes) {
        return address != null && prefixes.stream().anyMatch(prefix -> prefix.contains(address));
    }

    /** One snapshot, with the data that all services share. */
    private static final class Inputs {
        private final ServiceDnsSnapshot facts;
        private final ClusterSetView clusterSet;

        /** The connectors of this cluster that are not known to be down, the local node first. */
        private final List<Subject> connectors;

        private final List<ClusterRoutes> routes;

        /** The last reported routes of all connectors, including those that are down. */
        private final List<ClusterRoutes> reportedRoutes;

        private final List<Family> families;
        private final long maxDerived;
        private final ImportedServices imported;
        private final Map<String, List<Cidr>> reachableByCloud = new HashMap<>();
        private @Nullable ServiceFrontendPlanner frontends;

        Inputs(ServiceDnsSnapshot facts) {
            var view = facts.view();
            var settings =
                    Optional.ofNullable(view.settings()).map(each -> each.payload()).stream()
                            .toList();
            this.facts = facts;
            this.clusterSet = view.clusterSet();
            this.connectors =
                    settings.stream()
                            .flatMap(each -> each.connectors().keySet().stream())
                            .filter(each ->
                                    facts.links().getOrDefault(each, PeerLink.STABLE).state()
                                            != PeerLink.State.DOWN)
                            .sorted(Comparator.comparing(each -> !each.equals(facts.plan().self())))
                            .toList();
            this.routes = connectors.stream().map(view::clusterRoutes).toList();
            this.reportedRoutes =
                    settings.stream()
                            .flatMap(each -> each.connectors().keySet().stream())
                            .map(view::clusterRoutes)
                            .toList();
            var served =
                    familiesOf(
                            settings.stream()
                                    .flatMap(each -> each.serviceCidrs().stream())
                                    .map(Cidr::base));
            this.families = served.isEmpty() ? List.of(Family.IPV4) : served;
            var sizes =
                    settings.stream()
                            .flatMap(each -> each.serviceCidrs().stream())
                            .collect(
                                    Collectors.groupingBy(
                                            Cidr::isV6,
                                            Collectors.summingLong(cidr ->
                                                    1L
                                                            << Math.min(
                                                                    cidr.base().bits()
                                                                            - cidr.length(),
                                                                    Integer.SIZE))));
            this.maxDerived =
                    Math.min(
                            MAX_DERIVED_SERVICES,
                            sizes.values().stream().mapToLong(size -> size / 4).min().orElse(0));
            this.imported = new ImportedServices(view, facts.exports(), connectors);
        }

        private static List<Family> familiesOf(Stream<IpAddress> addresses) {
            return addresses.map(Family::of).distinct().sorted().toList();
        }

        @Nullable ServiceSpec local(String id) {
            var trusted = facts.services().get(id);
            return trusted == null ? null : trusted.spec();
        }

        boolean hasDerivedService(String id) {
            int name = id.indexOf('/') + 1;
            return local(id.substring(0, name) + DerivedServiceNames.nearest(id.substring(name)))
                    != null;
        }

        /** Returns the endpoints of a local Service that are ready and whose node responds. */
        List<EndpointCandidate> workingEndpoints(String id) {
            frontends = frontends == null ? facts.frontendTable() : frontends;
            var planner = frontends == null ? null : frontends.planner(id);
            return planner == null
                    ? List.of()
                    : planner.dnsEndpoints(false).stream()
                            .filter(each ->
                                    each.verdict() == Verdict.CHOSEN
                                            || each.verdict() == Verdict.FLAPPING)
                            .map(each -> each.candidate())
                            .toList();
        }

        /** Returns the address at which other clusters reach one of the working endpoints. */
        @Nullable IpAddress exportedAddress(EndpointCandidate endpoint) {
            return frontends == null
                    ? null
                    : frontends.locality().addressForOtherClusters(endpoint);
        }

        ImportedService.Exporter describe(GlobalService.Exporter exporter) {
            var spec = exporter.spec();
            var cluster = exporter.isRemote() ? exporter.cluster() : facts.plan().self().cluster();
            var frontend =
                    local(
                            exporter.isRemote()
                                    ? spec.namespace()
                                            + "/"
                                            + DerivedServiceNames.inCluster(spec.name(), cluster)
                                    : spec.id());
            var known =
                    routes.stream()
                            .flatMap(each -> Stream.ofNullable(each.clusters().get(cluster)))
                            .toList();
            boolean down = exporter.isRemote() && !imported.reaches(cluster);
            var path =
                    !exporter.isRemote()
                            ? ImportedService.Exporter.LOCAL
                            : down
                                    ? ImportedService.Exporter.DOWN
                                    : known.stream()
                                                    .anyMatch(each ->
                                                            each.state()
                                                                    == ClusterRoutes.State.DIRECT)
                                            ? "Direct"
                                            : "Relayed";
            long since = known.stream().mapToLong(ClusterRoutes.Route::since).max().orElse(0);
            return new ImportedService.Exporter(
                    cluster,
                    exporter.zone(),
                    exporter.region(),
                    path,
                    down && since > 0 && since < Integer.MAX_VALUE * 2L
                            ? Instant.ofEpochSecond(since)
                            : null,
                    frontend == null ? List.of() : frontend.clusterIps(),
                    exporter.endpoints().stream()
                            .filter(Inputs::isServing)
                            .map(GlobalService.ClusterEndpoint::pod)
                            .toList());
        }

        private static boolean isServing(GlobalService.ClusterEndpoint endpoint) {
            return endpoint.isReady() || endpoint.exporter().spec().options().unreadyServe();
        }

        /**
         * Selects the nearest endpoints for each port and IP family, as the node agents do. If no
         * exporter is reachable, the last reports of unresponsive connectors are used, because the
         * fault may be in this node while those connectors still have tunnels.
         */
        DerivedService derive(String name, GlobalService service) {
            var ports = service.ports();
            var used = familiesOf(service);
            var usable =
                    service.endpoints().stream()
                            .filter(each -> isServing(each) && isSharedWithCloud(each))
                            .filter(this::isReportedReachable)
                            .toList();
            var targets = new TreeMap<IpAddress, SortedMap<ServiceSpec.Port, Integer>>();
            for (var family : used) {
                for (var port : ports) {
                    var serving =
                            usable.stream()
                                    .filter(each ->
                                            Family.of(each.address()) == family
                                                    && each.target(port) != 0)
                                    .toList();
                    var reachable = serving.stream().filter(this::isReachable).toList();
                    for (var endpoint :
                            GlobalService.nearest(reachable.isEmpty() ? serving : reachable)) {
                        targets.computeIfAbsent(endpoint.address(), _ -> new TreeMap<>())
                                .put(port, endpoint.target(port));
                    }
                }
            }
            var backends =
                    targets.entrySet().stream()
                            .map(each -> new Backend(each.getKey(), each.getValue()))
                            .toList();
            return new DerivedService(
                    service.namespace(), name, ports, service.affinitySeconds(), used, backends);
        }

        /**
         * Returns the IP families that this cluster shares with an exporter. They do not depend on
         * the endpoints, so that the ClusterIPs stay the same while there are none.
         */
        private List<Family> familiesOf(GlobalService service) {
            var exported =
                    familiesOf(
                            service.merged().stream()
                                    .flatMap(each ->
                                            Stream.ofNullable(
                                                    clusterSet.clusters().get(each.cluster())))
                                    .flatMap(each -> each.admission().podCidrs().stream())
                                    .map(Cidr::base));
            var common = families.stream().filter(exported::contains).toList();
            return common.isEmpty() ? List.of(families.getFirst()) : common;
        }

        private boolean isReachable(GlobalService.ClusterEndpoint endpoint) {
            return !endpoint.exporter().isRemote()
                    || imported.reaches(endpoint.exporter().cluster());
        }

        private boolean isReportedReachable(GlobalService.ClusterEndpoint endpoint) {
            return !endpoint.exporter().isRemote()
                    || reportedRoutes.stream()
                            .anyMatch(each -> each.reaches(endpoint.exporter().cluster()));
        }

        private boolean isSharedWithCloud(GlobalService.ClusterEndpoint endpoint) {
            var cluster = endpoint.exporter().cluster();
            return !endpoint.exporter().isRemote()
                    || isWithin(
                            endpoint.address(),
                            reachableByCloud.computeIfAbsent(
                                    cluster, this::prefixesSharedWithCloud));
        }

        private List<Cidr> prefixesSharedWithCloud(String cluster) {
            var own = clusterSet.own();
            var other = clusterSet.clusters().get(cluster);
            return own == null || other == null
                    ? List.of()
                    : own.admission().communities().entrySet().stream()
                            .filter(community ->
                                    community.getValue().contains(ClusterAdmission.CLOUD_MEMBER))
                            .flatMap(community -> other.podCidrs(community.getKey()).stream())
                            .toList();
        }
    }
}
