// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.ExportedService;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.ServiceFrontend.Backend;
import io.selvedge.plan.service.ServiceFrontend.MatchKey;
import io.selvedge.replication.service.TrustedServices;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the Service frontends (address and port, with their backends) of one node, and their
 * incremental changes. To save memory the frontends are not stored. Instead, each Service that may
 * have changed is planned with both the old and the new inputs, and the results are compared. Not
 * thread-safe.
 */
public final class ServiceFrontendPlanner {
  /**
   * The maximum number of Services in an incremental update. Above this, a full resync with the
   * host is cheaper.
   */
  private static final int TOUCHED_MAX = 1_000;

  private static final String HOST_NETWORK = "the host's network";

  /** The pod reports published by nodes, by Service and then by node. */
  private final Map<String, SortedMap<RecordSubjectId, List<LocalServicePods.Entry>>> claims =
      new HashMap<>();

  /**
   * The ports of local host-network backends, by Service. Several Services can use the same port.
   */
  private final SortedMap<String, Map<MatchKey, Backend>> hostPorts = new TreeMap<>();

  private final SortedMap<String, ServiceLoadBalancingPlanner.HealthCheckResponse> healthChecks =
      new TreeMap<>();

  /** The first warning of each Service that has any. */
  private final SortedMap<String, Problem> warnings = new TreeMap<>();

  private TrustedServices services;
  private EndpointReachabilitySnapshot locality;

  /** The old and new frontends of every Service in which at least one frontend changed. */
  public record Change(List<ServiceFrontend> before, List<ServiceFrontend> after) {
    public boolean isEmpty() {
      return before.isEmpty() && after.isEmpty();
    }
  }

  public ServiceFrontendPlanner(TrustedServices services, EndpointReachabilitySnapshot locality) {
    this.services = services;
    this.locality = locality;
    locality
        .view()
        .grants()
        .keySet()
        .forEach(node -> updateClaims(node, LocalServicePods.NONE, locality.view().pods(node)));
  }

  /**
   * Returns a planner for the Service {@code namespace/name}, or null if there is no such Service.
   */
  public @Nullable ServiceLoadBalancingPlanner planner(String service) {
    var trusted = services.get(service);
    if (trusted == null) {
      return null;
    }
    var spec = trusted.spec();
    var global = DerivedServiceNames.isDerived(spec.name()) ? globalNameOf(spec) : null;
    if (global == null) {
      return new ServiceLoadBalancingPlanner(spec, claimsOf(service), locality);
    }
    var imported =
        spec.name().equals(DerivedServiceNames.clusterSet(global))
            ? clusterSet(spec.namespace() + "/" + global)
            : null;
    if (imported != null) {
      return imported.derived(spec);
    }
    var target = targetOf(spec, global);
    return target == null
        ? new ServiceLoadBalancingPlanner(spec.withPods(List.of()), List.of(), locality)
        : target.derived(spec);
  }

  /**
   * Returns the name of the global Service whose hash is in the name of a derived Service. Null
   * means that the name may only resemble that of a derived Service.
   */
  private @Nullable String globalNameOf(ServiceSpec derived) {
    var prefix = derived.namespace() + "/";
    return DerivedServiceNames.serviceOf(
        derived.name(),
        start ->
            Stream.concat(
                    services.namesWithPrefix(prefix + start),
                    locality.imports().namesWithPrefix(prefix + start))
                .map(id -> id.substring(prefix.length())));
  }

  /** Returns the global Service, or one cluster's part of it, to which a derived Service leads. */
  private @Nullable GlobalServicePlanner targetOf(ServiceSpec derived, String name) {
    var prefix = derived.namespace() + "/";
    var imports = locality.imports();
    var nearest = DerivedServiceNames.nearest(name);
    if (derived.name().equals(nearest)) {
      return global(prefix + name);
    }
    var inCluster =
        imports.get(
            prefix + name,
            null,
            cluster -> derived.name().equals(nearest + DerivedServiceNames.suffix(cluster)));
    return inCluster == null
        ? null
        : new GlobalServicePlanner(inCluster, new ExportedEndpoints(null, Map.of(), locality));
  }

  /**
   * Returns a planner for the global Service {@code namespace/name}, or null if no cluster exports
   * such a Service.
   */
  public @Nullable GlobalServicePlanner global(String service) {
    var trusted = services.get(service);
    var local = trusted == null ? null : trusted.spec();
    var merged = locality.imports().get(service, local);
    return merged == null
        ? null
        : new GlobalServicePlanner(
            merged, new ExportedEndpoints(local, claimsOf(service), locality));
  }

  /**
   * Returns a planner for the Service {@code namespace/name} in {@code clusterset.local}, or null
   * if no cluster has a ServiceExport for it.
   */
  public @Nullable ClusterSetServicePlanner clusterSet(String service) {
    var trusted = services.get(service);
    var local = trusted == null ? null : trusted.spec();
    var merged = locality.imports().clusterSet(service, local);
    return merged == null
        ? null
        : new ClusterSetServicePlanner(
            merged, new ExportedEndpoints(local, claimsOf(service), locality));
  }

  /** Returns the derived Services of the global Service {@code namespace/name}. */
  public Stream<String> derivedServices(String service) {
    int name = service.indexOf('/') + 1;
    return services.namesWithPrefix(
        service.substring(0, name) + DerivedServiceNames.nearest(service.substring(name)));
  }

  Map<RecordSubjectId, List<LocalServicePods.Entry>> claimsOf(String service) {
    return claims.getOrDefault(service, Collections.emptySortedMap());
  }

  TrustedServices services() {
    return services;
  }

  /** Returns the Services for which a node reports a pod at the given address. */
  public SortedSet<String> claimedAt(IpAddress address) {
    var node = locality.view().podCidrOwner(address.asCidr());
    var names = new TreeSet<String>();
    for (var entry :
        (node == null ? LocalServicePods.NONE : locality.view().pods(node)).entries()) {
      if (entry.address().equals(address)) {
        names.add(entry.service());
      }
    }
    return names;
  }

  public EndpointReachabilitySnapshot locality() {
    return locality;
  }

  /** Returns the health checks of the Services that were last planned. */
  public List<ServiceLoadBalancingPlanner.HealthCheckResponse> healthChecks() {
    return List.copyOf(healthChecks.values());
  }

  /** Returns a warning about the Services that do not fully work on this node, or null. */
  public @Nullable Problem warning() {
    var first = warnings.firstEntry();
    return first == null
        ? null
        : first
            .getValue()
            .withMessage(
                "Service %s: %s%s"
                    .formatted(
                        first.getKey(),
                        first.getValue().message(),
                        warnings.size() == 1
                            ? ""
                            : " (other Services with warnings: %s)"
                                .formatted(warnings.keySet().stream().skip(1).limit(10).toList())));
  }

  /** Passes every frontend to the consumer. Must be called once before {@link #next}. */
  public void forEach(Consumer<ServiceFrontend> consumer) {
    hostPorts.clear();
    healthChecks.clear();
    warnings.clear();
    services.names().forEach(service -> plan(service).forEach(consumer));
    hostPortFrontends().forEach(consumer);
  }

  /**
   * Switches to the new inputs and returns the changed frontends. Returns null if any frontend may
   * have changed; the caller must then read them all with {@link #forEach}.
   */
  public @Nullable Change next(
      TrustedServices newServices, EndpointReachabilitySnapshot newLocality) {
    var rewritten = newLocality.view().rewrittenSince(locality.view());
    var touched = touched(newServices, newLocality, rewritten);
    var before = new HashMap<String, List<ServiceFrontend>>();
    var hostsBefore = hostPortFrontends();
    if (touched != null) {
      touched.forEach(service -> before.put(service, plan(service)));
    }
    switchTo(newServices, newLocality, rewritten);
    if (touched == null) {
      return null;
    }
    var change = new Change(new ArrayList<>(), new ArrayList<>());
    touched.forEach(
        service -> addIfChanged(before.getOrDefault(service, List.of()), plan(service), change));
    addIfChanged(hostsBefore, hostPortFrontends(), change);
    return change;
  }

  /**
   * Switches to the new inputs without planning any frontend. Returns the Services that may have
   * changed, or null if all may have.
   */
  @Nullable Set<String> advance(
      TrustedServices newServices, EndpointReachabilitySnapshot newLocality) {
    var rewritten = newLocality.view().rewrittenSince(locality.view());
    var touched = touched(newServices, newLocality, rewritten);
    switchTo(newServices, newLocality, rewritten);
    return touched;
  }

  /**
   * Switches a {@linkplain ServiceDnsSnapshot#frontendTable frontend table} to a later snapshot.
   * Returns the Services that may have changed, or null if the caller needs a new table.
   */
  public @Nullable Set<String> advance(ServiceDnsSnapshot to) {
    var next = EndpointReachabilitySnapshot.forDns(to.view(), to.plan(), to.links(), locality);
    return next == null ? null : advance(to.services(), next.withExports(to.exports()));
  }

  private void switchTo(
      TrustedServices newServices,
      EndpointReachabilitySnapshot newLocality,
      Set<RecordSubjectId> rewritten) {
    rewritten.forEach(
        node -> updateClaims(node, locality.view().pods(node), newLocality.view().pods(node)));
    services = newServices;
    locality = newLocality;
  }

  private static void addIfChanged(
      List<ServiceFrontend> before, List<ServiceFrontend> after, Change change) {
    if (!before.equals(after)) {
      change.before().addAll(before);
      change.after().addAll(after);
    }
  }

  private @Nullable SortedSet<String> touched(
      TrustedServices newServices,
      EndpointReachabilitySnapshot newLocality,
      Set<RecordSubjectId> rewritten) {
    var moved = newLocality.changedNodesSince(locality, rewritten);
    if (moved == null) {
      return null;
    }
    var touched = new TreeSet<>(newServices.changedSince(services));
    touched.addAll(newServices.candidatesOn(moved));
    for (var node : ImmutableCopies.concat(moved, rewritten)) {
      var before = locality.view().pods(node).entries();
      var after = newLocality.view().pods(node).entries();
      var same =
          moved.contains(node) ? new HashSet<LocalServicePods.Entry>() : new HashSet<>(before);
      same.retainAll(new HashSet<>(after));
      Stream.concat(before.stream(), after.stream())
          .filter(entry -> !same.contains(entry))
          .forEach(entry -> touched.add(entry.service()));
    }
    if (touched.size() > TOUCHED_MAX) {
      return null;
    }
    // A derived Service that is new or removed is already among the changed Services.
    touched.addAll(
        Stream.concat(touched.stream(), newLocality.changedImportsSince(locality).stream())
            .flatMap(this::derivedServices)
            .toList());
    return touched.size() > TOUCHED_MAX ? null : touched;
  }

  private void updateClaims(RecordSubjectId node, LocalServicePods before, LocalServicePods after) {
    for (var entry : before.entries()) {
      claims.computeIfPresent(
          entry.service(),
          (_, byNode) -> {
            byNode.remove(node);
            return byNode.isEmpty() ? null : byNode;
          });
    }
    for (var entry : after.entries()) {
      claims
          .computeIfAbsent(entry.service(), _ -> new TreeMap<>())
          .computeIfAbsent(node, _ -> new ArrayList<>())
          .add(entry);
    }
  }

  private List<ServiceFrontend> plan(String service) {
    var planner = planner(service);
    var ports = planner == null ? Map.<MatchKey, Backend>of() : planner.hostPorts();
    if (ports.isEmpty()) {
      hostPorts.remove(service);
    } else {
      hostPorts.put(service, ports);
    }
    healthChecks.compute(service, (_, _) -> planner == null ? null : planner.healthCheck());
    var found = planner == null ? List.<Problem>of() : planner.warnings();
    warnings.compute(service, (_, _) -> found.isEmpty() ? null : found.getFirst());
    return planner == null ? List.of() : planner.frontends();
  }

  private List<ServiceFrontend> hostPortFrontends() {
    var all = new LinkedHashMap<MatchKey, Backend>();
    var exported = new HashSet<MatchKey>();
    hostPorts.forEach((service, ports) -> {
      ports.forEach(all::putIfAbsent);
      var trusted = services.get(service);
      if (trusted != null && ExportedService.isExported(trusted.spec())) {
        exported.addAll(ports.keySet());
      }
    });
    return all.entrySet().stream()
        .map(port ->
            new ServiceFrontend(
                HOST_NETWORK,
                port.getKey(),
                List.of(port.getValue()),
                List.of(),
                0,
                List.of(),
                exported.contains(port.getKey()) ? null : List.of()))
        .toList();
  }
}
