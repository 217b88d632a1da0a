// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.OfEndpointSlice;
import io.selvedge.intent.DeclaredManifestObject.OfService;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.MemoizingCache;
import io.selvedge.model.ServiceExportSettings;
import io.selvedge.model.ServiceSpec.Pod;
import io.selvedge.model.ServiceSpec.PodAttributes;
import io.selvedge.model.ServiceSpec.Port;
import io.selvedge.model.ServiceSpec.TopologyLevel;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Combines each service with the pods that its EndpointSlices list. */
final class ServiceAssembler {
  /** The number of ports above which a pod's target ports could overflow a record. */
  private static final int MANY_PORTS = 100;

  private final Map<String, List<OfEndpointSlice>> slices;
  private final UnaryOperator<String> zones;
  private final MemoizingCache<Inputs, ServiceIntent> memo;

  /**
   * All inputs of an assembled service, used as its cache key. The zones of the pods' nodes are
   * included only if the service has a traffic distribution preference.
   */
  record Inputs(
      OfService service,
      List<IpAddress> addresses,
      List<OfEndpointSlice> slices,
      List<String> zones,
      @Nullable ServiceExportSettings export) {}

  /**
   * Indexes the given EndpointSlices by service.
   *
   * @param zones maps a node name to its zone, or to an empty string if the node has no zone
   */
  ServiceAssembler(
      Collection<OfEndpointSlice> slices,
      UnaryOperator<String> zones,
      MemoizingCache<Inputs, ServiceIntent> memo) {
    this.memo = memo;
    this.slices = slices.stream().collect(Collectors.groupingBy(OfEndpointSlice::service));
    this.zones = zones;
  }

  /**
   * Returns a service together with its pods.
   *
   * @param addresses the service's cluster IPs that are within the Fabric's service CIDRs
   * @param export null if the service has no ServiceExport
   */
  ServiceIntent intent(
      OfService service, List<IpAddress> addresses, @Nullable ServiceExportSettings export) {
    var own = slices.getOrDefault(service.spec().id(), List.of());
    var podZones =
        service.prefers() == TopologyLevel.ALL
            ? List.<String>of()
            : own.stream()
                .flatMap(slice -> slice.podsByNode().keySet().stream())
                .map(zones)
                .toList();
    return memo.get(
        service.spec().id(),
        new Inputs(service, addresses, own, podZones, export),
        () -> intent(service, addresses, own, export));
  }

  private ServiceIntent intent(
      OfService service,
      List<IpAddress> addresses,
      List<OfEndpointSlice> own,
      @Nullable ServiceExportSettings export) {
    var ports = new TreeSet<Port>();
    for (var port : service.spec().ports()) {
      // Use the target port of the largest slice as the default, so that few pods need an
      // override.
      int target =
          own.stream()
              .filter(slice -> slice.ports().containsKey(port.name()))
              .max(
                  Comparator.comparingInt(OfEndpointSlice::size)
                      .thenComparing(slice -> slice.ports().getOrDefault(port.name(), 0)))
              .map(slice -> slice.ports().get(port.name()))
              .orElse(port.targetPort());
      ports.add(new Port(port.name(), port.protocol(), port.port(), target, port.nodePort()));
    }
    var prefers =
        own.stream().anyMatch(ServiceAssembler::hasHints) ? TopologyLevel.ALL : service.prefers();
    var pods = new TreeMap<String, SortedSet<Pod>>();
    for (var slice : own) {
      var targets = targets(slice.ports(), ports);
      slice
          .podsByNode()
          .forEach((node, all) ->
              all.forEach(pod ->
                  pods.computeIfAbsent(node, _ -> new TreeSet<>())
                      .add(withAttributes(pod, node, targets, prefers))));
    }
    if (ports.size() > MANY_PORTS) {
      pods.replaceAll((_, all) -> compact(all, ports));
    }
    var spec = service.spec().withFrontend(addresses, ports);
    return new ServiceIntent(export == null ? spec : spec.withExport(export), pods);
  }

  /**
   * Shortens the target ports of the pods of a service with many ports. A pod whose ports are
   * spread over several slices is listed once, and a pod that serves few ports lists only those.
   */
  private static SortedSet<Pod> compact(SortedSet<Pod> pods, SortedSet<Port> ports) {
    var compacted = new TreeSet<Pod>();
    var served = new HashMap<Pod, SortedMap<String, Integer>>();
    for (var pod : pods) {
      var targets = served.computeIfAbsent(withTargets(pod, new TreeMap<>()), _ -> new TreeMap<>());
      ports.stream()
          .filter(port -> pod.target(port) != 0)
          .forEach(port -> targets.putIfAbsent(port.name(), pod.target(port)));
    }
    served.forEach((pod, targets) -> {
      var overrides = targets(targets, ports);
      targets.put(PodAttributes.OTHER_PORTS, 0);
      compacted.add(withTargets(pod, targets.size() < overrides.size() ? targets : overrides));
    });
    return compacted;
  }

  private static Pod withTargets(Pod pod, SortedMap<String, Integer> targets) {
    return new Pod(null, pod.name(), pod.address(), pod.attributes().withTargets(targets));
  }

  /**
   * Returns the target ports of an EndpointSlice that differ from the service's defaults, by port
   * name. A port that the slice does not list is mapped to 0, which means that the slice's pods do
   * not serve it.
   */
  private static SortedMap<String, Integer> targets(
      Map<String, Integer> listed, Collection<Port> ports) {
    var others = new TreeMap<String, Integer>();
    for (var port : ports) {
      int target = listed.getOrDefault(port.name(), 0);
      if (target != port.targetPort()) {
        others.put(port.name(), target);
      }
    }
    return others;
  }

  /**
   * Adds target port overrides and topology hints to a pod. The EndpointSlice controller normally
   * sets the hints, but no such controller runs when the manifests come from a directory.
   */
  private Pod withAttributes(
      Pod pod, String node, SortedMap<String, Integer> targets, TopologyLevel prefers) {
    if (targets.isEmpty() && prefers == TopologyLevel.ALL) {
      return pod;
    }
    var attributes = pod.attributes().withTargets(targets);
    if (prefers != TopologyLevel.ALL) {
      var zone = attributes.zone().isEmpty() ? zones.apply(node) : attributes.zone();
      attributes =
          attributes.withHints(
              prefers == TopologyLevel.NODE && !node.isEmpty() ? List.of(node) : List.of(),
              zone.isEmpty() ? List.of() : List.of(zone));
    }
    return new Pod(null, pod.name(), pod.address(), attributes);
  }

  private static boolean hasHints(OfEndpointSlice slice) {
    return slice.podsByNode().values().stream()
        .flatMap(Set::stream)
        .map(Pod::attributes)
        .anyMatch(
            attributes -> !attributes.forNodes().isEmpty() || !attributes.forZones().isEmpty());
  }
}
