// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.imports;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.FlapDampedLinkState;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.plan.service.ServiceEndpointCandidate;
import io.selvedge.plan.service.ServiceEndpointSelector.Verdict;
import io.selvedge.plan.service.ServiceFrontendPlanner;
import io.selvedge.replication.service.GlobalService;
import io.selvedge.replication.service.ImportedServices;
import io.selvedge.replication.trust.TrustedClusterSetView;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One snapshot of a cloud node, with the data that all imported services share. */
final class ServiceImportInputs {
  /**
   * The limit on derived Services. They also never use more than a quarter of the Service CIDRs, so
   * that another cluster cannot exhaust the ClusterIPs of this cluster.
   */
  private static final int MAX_DERIVED_SERVICES = 5_000;

  final ServiceDnsSnapshot facts;
  final TrustedClusterSetView clusterSet;

  /** The connectors of this cluster that are not known to be down, the local node first. */
  final List<RecordSubjectId> connectors;

  final List<RemoteClusterRoutes> routes;

  /** The last reported routes of all connectors, including those that are down. */
  final List<RemoteClusterRoutes> reportedRoutes;

  /** The IP families of the ClusterIPs; never empty. */
  final List<IpFamily> families;

  /** The IP families of the ClusterIPs and the pods, which a headless import can use. */
  final List<IpFamily> headlessFamilies;

  final long maxDerived;
  final ImportedServices imported;
  private final Map<String, List<Cidr>> reachableByCloud = new HashMap<>();
  private @Nullable ServiceFrontendPlanner frontends;

  ServiceImportInputs(ServiceDnsSnapshot facts) {
    var view = facts.view();
    var settings =
        Optional.ofNullable(view.settings()).map(each -> each.payload()).stream().toList();
    this.facts = facts;
    this.clusterSet = view.clusterSet();
    this.connectors =
        settings.stream()
            .flatMap(each -> each.connectors().keySet().stream())
            .filter(each ->
                facts.links().getOrDefault(each, FlapDampedLinkState.STABLE).state()
                    != FlapDampedLinkState.State.DOWN)
            .sorted(Comparator.comparing(each -> !each.equals(facts.plan().self())))
            .toList();
    this.routes = connectors.stream().map(view::clusterRoutes).toList();
    this.reportedRoutes =
        settings.stream()
            .flatMap(each -> each.connectors().keySet().stream())
            .map(view::clusterRoutes)
            .toList();
    var serviceCidrs = settings.stream().flatMap(each -> each.serviceCidrs().stream()).toList();
    var podCidrs = settings.stream().flatMap(each -> each.clusterCidrs().stream());
    this.families = familiesOrIpv4(serviceCidrs.stream());
    this.headlessFamilies = familiesOrIpv4(Stream.concat(serviceCidrs.stream(), podCidrs));
    var sizes =
        serviceCidrs.stream()
            .collect(
                Collectors.groupingBy(
                    Cidr::isV6,
                    Collectors.summingLong(
                        cidr -> 1L << Math.min(cidr.base().bits() - cidr.length(), Integer.SIZE))));
    this.maxDerived =
        Math.min(
            MAX_DERIVED_SERVICES,
            sizes.values().stream().mapToLong(size -> size / 4).min().orElse(0));
    this.imported = new ImportedServices(view, facts.exports(), connectors);
  }

  private static List<IpFamily> familiesOrIpv4(Stream<Cidr> cidrs) {
    var found = familiesOf(cidrs.map(Cidr::base));
    return found.isEmpty() ? List.of(IpFamily.IPV4) : found;
  }

  private static List<IpFamily> familiesOf(Stream<IpAddress> addresses) {
    return addresses.map(IpFamily::of).distinct().sorted().toList();
  }

  @Nullable ServiceSpec local(String id) {
    var trusted = facts.services().get(id);
    return trusted == null ? null : trusted.spec();
  }

  boolean hasDerivedService(String id) {
    int name = id.indexOf('/') + 1;
    var namespace = id.substring(0, name);
    return local(namespace + DerivedServiceNames.nearest(id.substring(name))) != null
        || local(namespace + DerivedServiceNames.clusterSet(id.substring(name))) != null;
  }

  /**
   * Takes over the frontend table of the previous inputs, which must not be used afterwards.
   * Returns the local Services whose working endpoints may differ, or null if all may.
   */
  @Nullable Set<String> continueFrom(ServiceImportInputs before) {
    var touched = before.frontends == null ? null : before.frontends.advance(facts);
    frontends = touched == null ? null : before.frontends;
    return touched;
  }

  /** Returns the endpoints of a local Service that are ready and whose node responds. */
  List<ServiceEndpointCandidate> workingEndpoints(String id) {
    frontends = frontends == null ? facts.frontendTable() : frontends;
    var planner = frontends == null ? null : frontends.planner(id);
    return planner == null
        ? List.of()
        : planner.dnsEndpoints(false).stream()
            .filter(each -> each.verdict() == Verdict.CHOSEN || each.verdict() == Verdict.FLAPPING)
            .map(each -> each.candidate())
            .toList();
  }

  /**
   * Returns why other clusters can reach none of a local Service's working endpoints, or null if
   * they can reach one, or there are no endpoints or no cluster set.
   */
  @Nullable String sharingProblem(List<ServiceEndpointCandidate> working) {
    var own = clusterSet.own();
    if (own == null || own.profile() == null || working.isEmpty()) {
      return null;
    }
    var shared =
        clusterSet.partners().stream()
            .flatMap(partner -> own.sharedWith(partner).stream())
            .flatMap(community -> own.podCidrs(community).stream())
            .toList();
    return working.stream().anyMatch(each -> isWithin(exportedAddress(each), shared))
        ? null
        : ("none of its endpoints is a pod in a Community that is shared with another cluster: on"
                + " the host cluster %s, add their edges or %s.connector to such a Community")
            .formatted(clusterSet.host(), own.name());
  }

  /** Returns the address at which other clusters reach one of the working endpoints. */
  private @Nullable IpAddress exportedAddress(ServiceEndpointCandidate endpoint) {
    return frontends == null ? null : frontends.locality().addressInTunnels(endpoint);
  }

  ImportedGlobalService.Exporter describe(GlobalService.Exporter exporter) {
    var spec = exporter.spec();
    var cluster = exporter.isRemote() ? exporter.cluster() : facts.plan().self().cluster();
    var frontend =
        local(
            exporter.isRemote()
                ? spec.namespace() + "/" + DerivedServiceNames.inCluster(spec.name(), cluster)
                : spec.id());
    var known =
        routes.stream().flatMap(each -> Stream.ofNullable(each.clusters().get(cluster))).toList();
    boolean down = exporter.isRemote() && !imported.reaches(cluster);
    boolean direct =
        known.stream().anyMatch(each -> each.state() == RemoteClusterRoutes.State.DIRECT);
    var remotePath = direct ? "Direct" : "Relayed";
    var workingPath = exporter.isRemote() ? remotePath : ImportedGlobalService.Exporter.LOCAL;
    var path = down ? ImportedGlobalService.Exporter.DOWN : workingPath;
    long since = known.stream().mapToLong(RemoteClusterRoutes.Route::since).max().orElse(0);
    return new ImportedGlobalService.Exporter(
        cluster,
        exporter.zone(),
        exporter.region(),
        path,
        down && since > 0 && since < Integer.MAX_VALUE * 2L ? Instant.ofEpochSecond(since) : null,
        frontend == null ? List.of() : frontend.clusterIps(),
        exporter.endpoints().stream()
            .filter(ServiceImportInputs::isServing)
            .map(GlobalService.ExportedEndpoint::pod)
            .toList());
  }

  static boolean isServing(GlobalService.ExportedEndpoint endpoint) {
    return endpoint.isReady() || endpoint.exporter().spec().options().publishNotReady();
  }

  /**
   * Returns the ports on which each endpoint receives connections, as the node agents select them.
   *
   * @param onlyNearest whether only the nearest endpoints of each port and IP family are selected
   */
  Map<GlobalService.ExportedEndpoint, Set<ServiceSpec.Port>> select(
      List<GlobalService.ExportedEndpoint> endpoints,
      List<IpFamily> used,
      Set<ServiceSpec.Port> ports,
      boolean onlyNearest) {
    // An endpoint's hash code would cover all endpoints of its exporter.
    var chosen = new IdentityHashMap<GlobalService.ExportedEndpoint, Set<ServiceSpec.Port>>();
    for (var family : used) {
      for (var port : ports) {
        var usable = usable(endpoints, family, port);
        for (var each : onlyNearest ? GlobalService.nearest(usable) : usable) {
          chosen.computeIfAbsent(each, _ -> new HashSet<>()).add(port);
        }
      }
    }
    return chosen;
  }

  /**
   * Returns the endpoints to which cloud pods can connect on a port. If no exporter is reachable,
   * the last reports of unresponsive connectors are used, because the fault may be in this node
   * while those connectors still have tunnels.
   */
  private List<GlobalService.ExportedEndpoint> usable(
      List<GlobalService.ExportedEndpoint> endpoints, IpFamily family, ServiceSpec.Port port) {
    var serving =
        endpoints.stream()
            .filter(each -> IpFamily.of(each.address()) == family && each.target(port) != 0)
            .filter(each -> isServing(each) && isSharedWithCloud(each))
            .filter(this::isReportedReachable)
            .toList();
    var reachable = serving.stream().filter(this::isReachable).toList();
    return reachable.isEmpty() ? serving : reachable;
  }

  /** Returns the derived Service that leads to the nearest endpoints of a global service. */
  DerivedClusterIpService derive(String name, GlobalService service) {
    var ports = service.ports();
    var used = familiesOf(service);
    var endpoints = service.endpoints();
    var targets = new TreeMap<IpAddress, SortedMap<ServiceSpec.Port, Integer>>();
    var chosen = select(endpoints, used, ports, /* onlyNearest= */ true);
    for (var endpoint : endpoints) {
      for (var port : chosen.getOrDefault(endpoint, Set.of())) {
        targets
            .computeIfAbsent(endpoint.address(), _ -> new TreeMap<>())
            .put(port, endpoint.target(port));
      }
    }
    var backends =
        targets.entrySet().stream()
            .map(each -> ImportedEndpoint.of(each.getKey(), each.getValue()))
            .toList();
    return new DerivedClusterIpService(
        service.namespace(), name, ports, service.affinitySeconds(), used, backends);
  }

  /**
   * Returns the IP families that this cluster shares with an exporter. They do not depend on the
   * endpoints, so that the ClusterIPs stay the same while there are none.
   */
  private List<IpFamily> familiesOf(GlobalService service) {
    var exported =
        familiesOf(
            service.merged().stream()
                .flatMap(each -> Stream.ofNullable(clusterSet.clusters().get(each.cluster())))
                .flatMap(each -> each.admission().podCidrs().stream())
                .map(Cidr::base));
    var common = families.stream().filter(exported::contains).toList();
    return common.isEmpty() ? List.of(families.getFirst()) : common;
  }

  boolean isReachable(GlobalService.ExportedEndpoint endpoint) {
    return !endpoint.exporter().isRemote() || imported.reaches(endpoint.exporter().cluster());
  }

  private boolean isReportedReachable(GlobalService.ExportedEndpoint endpoint) {
    return !endpoint.exporter().isRemote()
        || reportedRoutes.stream().anyMatch(each -> each.reaches(endpoint.exporter().cluster()));
  }

  boolean isSharedWithCloud(GlobalService.ExportedEndpoint endpoint) {
    var cluster = endpoint.exporter().cluster();
    return !endpoint.exporter().isRemote()
        || isWithin(
            endpoint.address(),
            reachableByCloud.computeIfAbsent(cluster, this::prefixesSharedWithCloud));
  }

  private List<Cidr> prefixesSharedWithCloud(String cluster) {
    var own = clusterSet.own();
    var other = clusterSet.clusters().get(cluster);
    return own == null || other == null
        ? List.of()
        : own.admission().communities().entrySet().stream()
            .filter(community -> community.getValue().contains(ClusterSetAdmission.CLOUD_MEMBER))
            .flatMap(community -> other.podCidrs(community.getKey()).stream())
            .toList();
  }

  private static boolean isWithin(@Nullable IpAddress address, Collection<Cidr> prefixes) {
    return address != null && address.isWithin(prefixes);
  }
}
