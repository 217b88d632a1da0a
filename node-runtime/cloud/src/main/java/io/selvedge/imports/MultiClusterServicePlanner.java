// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.imports;

import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.DnsFallbackPlan;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.plan.service.ServiceEndpointCandidate;
import io.selvedge.replication.service.GlobalService;
import io.selvedge.replication.service.TrustedServices;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the global services and ServiceImports of a cluster from the records and probe results
 * of a cloud node. Each update plans only the services whose inputs may have changed. Not
 * thread-safe.
 */
public final class MultiClusterServicePlanner {
  /** The namespace of the Service through which CoreDNS reaches the zone {@code global}. */
  public static final String DNS_NAMESPACE = "selvedge";

  /** The name of the Service through which CoreDNS reaches the zone, as in FabEdge. */
  public static final String DNS_NAME = "fabdns";

  private static final int DNS_PORT = 53;

  private final SortedMap<String, ImportedGlobalService> services = new TreeMap<>();

  /** The global services that another cluster exports. */
  private final Set<String> remote = new HashSet<>();

  private final SortedMap<String, PlannedServiceImport> imports = new TreeMap<>();

  /** The reasons why other clusters cannot use the local Services that have a ServiceExport. */
  private final SortedMap<String, String> exportFailures = new TreeMap<>();

  /** The {@link PlannedServiceImport#warning} of each ServiceImport that has one. */
  private final SortedMap<String, String> importWarnings = new TreeMap<>();

  /** The local Services that have the label of a global Service, or a ServiceExport. */
  private final Set<String> labeled = new HashSet<>();

  private final DerivedServiceQuota quota = new DerivedServiceQuota();
  private final SortedMap<String, String> exportProblems = new TreeMap<>();

  /** The global services that lack a derived Service because the limit is reached. */
  private final SortedSet<String> overLimit = new TreeSet<>();

  /** The global services that the current update still has to plan, in order. */
  private final SequencedSet<String> pending = new LinkedHashSet<>();

  /** Whether the services in {@link #overLimit} may fit now. */
  private boolean quotaFreed;

  private @Nullable ServiceImportInputs inputs;

  /** The changed services that no update has returned yet. */
  private final SortedSet<String> changed = new TreeSet<>();

  private final boolean plansImports;

  /** Creates a planner for global services and ServiceImports. */
  public MultiClusterServicePlanner() {
    this(true);
  }

  /**
   * Creates a planner.
   *
   * @param plansImports false if the Multi-Cluster Services API is left to other software
   */
  public MultiClusterServicePlanner(boolean plansImports) {
    this.plansImports = plansImports;
  }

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

  /** Returns whether the cluster is known to be in no cluster set and to have no global service. */
  public boolean isUnused() {
    return inputs != null
        && services.isEmpty()
        && imports.isEmpty()
        && !inputs.clusterSet.isMember();
  }

  private ServiceImportInputs planChanges(
      @Nullable ServiceImportInputs before, ServiceDnsSnapshot facts) {
    var now = new ServiceImportInputs(facts);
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

  private void planPending(ServiceImportInputs now) {
    while (!pending.isEmpty()) {
      var id = pending.removeFirst();
      var declared = labeled.contains(id) ? now.local(id) : null;
      var working =
          declared == null ? List.<ServiceEndpointCandidate>of() : now.workingEndpoints(id);
      var local =
          declared == null
              ? null
              : declared.withPods(working.stream().map(MultiClusterServicePlanner::pod).toList());
      overLimit.remove(id);
      store(services, id, plan(id, local, working, now));
      var imported = planImport(id, local, working, now);
      store(imports, id, imported);
      importWarnings.compute(id, (_, _) -> imported == null ? null : imported.warning());
      store(exportFailures, id, ServiceExportProblemFinder.exportFailure(local, working, now));
    }
  }

  private <T> void store(Map<String, T> plans, String id, @Nullable T next) {
    if (!Objects.equals(next == null ? plans.remove(id) : plans.put(id, next), next)) {
      changed.add(id);
    }
  }

  /** Returns the ServiceImport {@code namespace/name}, or null if it does not exist. */
  public @Nullable PlannedServiceImport serviceImport(String id) {
    return imports.get(id);
  }

  /**
   * Returns the reason why other clusters cannot use the local ServiceExport {@code
   * namespace/name}, or null if no such reason is known.
   */
  public @Nullable String exportFailure(String id) {
    return exportFailures.get(id);
  }

  /** Returns the global service {@code namespace/name}, or null if it does not exist. */
  public @Nullable ImportedGlobalService get(String id) {
    return services.get(id);
  }

  /** Returns all derived Services without their endpoints. */
  public List<DerivedClusterIpService> derivedServices() {
    return Stream.concat(
            services.values().stream().flatMap(each -> each.derived().stream()),
            imports.values().stream().flatMap(each -> Stream.ofNullable(each.derived())))
        .map(DerivedClusterIpService::withoutBackends)
        .toList();
  }

  /** Returns whether another cluster exports a global service to this cluster. */
  public boolean hasImports() {
    return !remote.isEmpty();
  }

  /** Returns a message for each Service that cannot be exported, and for a reached limit. */
  public List<String> problems() {
    var problems = new ArrayList<>(exportProblems.values());
    problems.addAll(exportFailures.values());
    problems.addAll(importWarnings.values());
    if (!overLimit.isEmpty()) {
      problems.addFirst(
          ("%d global services, such as %s, resolve to pods instead of a ClusterIP, because"
                  + " the limit of derived Services is reached, and cluster %s uses the most:"
                  + " export fewer Services, or set spec.exportNamespaces of its Cluster")
              .formatted(overLimit.size(), overLimit.getFirst(), quota.largestUser()));
    }
    if (inputs != null) {
      problems.addAll(0, inputs.facts.exports().problems().values());
    }
    return problems;
  }

  /**
   * Returns the Service that leads to the DNS servers of the working connectors, or null if the
   * cluster has no use for the zones of a cluster set.
   *
   * @param addresses the configured addresses of the server; if empty, the pod gateway addresses
   * @param port the server's port, or 0 if it is disabled
   */
  public @Nullable DerivedClusterIpService dnsService(List<IpAddress> addresses, int port) {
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
                .flatMap(connector -> Stream.ofNullable(now.facts.view().grant(connector)))
                .flatMap(grant -> DnsFallbackPlan.gateways(now.facts, grant.payload()).stream());
    return new DerivedClusterIpService(
        DNS_NAMESPACE,
        DNS_NAME,
        new TreeSet<>(targets.keySet()),
        0,
        now.families,
        servers
            .filter(address -> now.families.contains(IpFamily.of(address)))
            .sorted()
            .distinct()
            .map(address -> ImportedEndpoint.of(address, targets))
            .toList());
  }

  private Set<String> affected(@Nullable ServiceImportInputs before, ServiceImportInputs now) {
    var ids = new TreeSet<String>();
    for (var id :
        now.facts
            .services()
            .changedSince(before == null ? TrustedServices.NONE : before.facts.services())) {
      var local = now.local(id);
      if (local != null && (local.options().global() || local.options().export() != null)) {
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
        || !before.headlessFamilies.equals(now.headlessFamilies)
        || !before.clusterSet.equals(now.clusterSet)) {
      ids.addAll(services.keySet());
      ids.addAll(imports.keySet());
      ids.addAll(labeled);
      ids.addAll(now.imported.names());
      return ids;
    }
    ids.addAll(now.imported.changedSince(before.imported));
    Objects.requireNonNullElse(now.continueFrom(before), labeled).stream()
        .filter(labeled::contains)
        .forEach(ids::add);
    return ids;
  }

  private @Nullable PlannedServiceImport planImport(
      String id,
      @Nullable ServiceSpec local,
      List<ServiceEndpointCandidate> working,
      ServiceImportInputs now) {
    var merged = plansImports ? now.imported.clusterSet(id, local) : null;
    var planner = merged == null ? null : new ServiceImportPlanner(merged, working, now);
    var derived = planner == null ? null : planner.derivedService();
    var previous = imports.get(id);
    if (derived == null && previous != null && previous.derived() != null) {
      quotaFreed |= quota.release(previous.derived().id());
    }
    if (planner == null) {
      return null;
    }
    if (derived != null
        && !quota.claim(derived.id(), id, planner.clusters(), now.maxDerived, pending::add)) {
      overLimit.add(id);
      derived = null;
    }
    return planner.plan(derived);
  }

  private @Nullable ImportedGlobalService plan(
      String id,
      @Nullable ServiceSpec local,
      List<ServiceEndpointCandidate> working,
      ServiceImportInputs now) {
    var problem = ServiceExportProblemFinder.exportProblem(local, working, now);
    exportProblems.compute(id, (_, _) -> problem == null ? null : problem.message());
    var merged = now.imported.get(id, local);
    if (merged != null && merged.exporters().getLast().isRemote()) {
      remote.add(id);
    } else {
      remote.remove(id);
    }
    var needed = new TreeMap<String, GlobalService>();
    if (merged != null) {
      needed.putAll(merged.derivedServices());
    }
    var previous = services.get(id);
    for (var each : previous == null ? List.<DerivedClusterIpService>of() : previous.derived()) {
      quotaFreed |= !needed.containsKey(each.name()) && quota.release(each.id());
    }
    if (merged == null) {
      return null;
    }
    var derived = new ArrayList<DerivedClusterIpService>();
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
    return new ImportedGlobalService(
        merged.namespace(),
        merged.name(),
        merged.isHeadless(),
        merged.ports(),
        merged.exporters().stream()
            .map(now::describe)
            .sorted(Comparator.comparing(ImportedGlobalService.Exporter::cluster))
            .toList(),
        merged.conflicts(),
        derived,
        problem);
  }

  private static ServiceSpec.Pod pod(ServiceEndpointCandidate endpoint) {
    return new ServiceSpec.Pod(
        null, endpoint.pod().name(), endpoint.address(), endpoint.pod().attributes());
  }
}
