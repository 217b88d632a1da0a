// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.imports.DerivedServiceIpAllocator;
import io.selvedge.imports.MultiClusterServicePlanner;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceExportSettings;
import io.selvedge.model.ServiceExposure;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.RunningPod;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the global Services of one cluster: a ClusterIP Service and a headless Service, which
 * select the same pods and also have a ServiceExport. The cluster declares them when its first pod
 * starts. The production {@link MultiClusterServicePlanner} and {@link DerivedServiceIpAllocator}
 * provide the derived Services.
 */
public final class SimGlobalServices {
  public static final String NAMESPACE = "shop";
  public static final String CLUSTER_IP_SERVICE = "web";
  public static final String HEADLESS_SERVICE = "stock";
  public static final int PORT = 80;

  private static final IpAddress CLUSTER_IP = IpAddress.parse("10.96.0.100");
  private static final ServiceExportSettings EXPORT =
      new ServiceExportSettings(
          0, new TreeMap<>(), new TreeMap<>(), new TreeMap<>(), List.of(IpFamily.IPV4), false, "");

  private final SimulatedFabric world;
  private final SortedMap<Integer, IpAddress> running = new TreeMap<>();
  private final MultiClusterServicePlanner imports = new MultiClusterServicePlanner();
  private final DerivedServiceIpAllocator allocator = new DerivedServiceIpAllocator();
  private final Map<Integer, String> names = new HashMap<>();
  private @Nullable String stoppedName;
  private int addressesAssigned;
  private long apiLostUntil;

  SimGlobalServices(SimulatedFabric world) {
    this.world = world;
  }

  /** Returns the address of a node's pod, or null if the node has no pod. */
  public @Nullable IpAddress address(int node) {
    return running.get(node);
  }

  /**
   * Starts or stops a node's pod. A new pod takes the name of the last stopped pod, so it has
   * moved.
   */
  void setRunning(int node, boolean runs) {
    var host = world.nodes().get(node);
    if (runs) {
      if (!names.containsKey(node)) {
        names.put(node, stoppedName == null ? "pod-" + addressesAssigned : stoppedName);
        stoppedName = null;
      }
      running.put(node, host.podCidr().address(10 + addressesAssigned++ % 200));
    } else if (running.remove(node) != null) {
      stoppedName = names.remove(node);
    }
    host.podsChanged();
  }

  private String nameOf(int node) {
    return Objects.requireNonNull(names.get(node));
  }

  /** Restarts a node's pod with a different address. */
  void reboot(int node) {
    if (running.containsKey(node)) {
      setRunning(node, true);
    }
  }

  void loseApi(long millis) {
    apiLostUntil = Math.max(apiLostUntil, world.timeline().now() + millis);
  }

  void restoreApi() {
    apiLostUntil = 0;
  }

  boolean hasApi() {
    return world.timeline().now() >= apiLostUntil;
  }

  List<RunningPod> podsOf(int node) {
    return Stream.ofNullable(running.get(node))
        .map(address ->
            new RunningPod(
                NAMESPACE,
                nameOf(node),
                List.of(address),
                selector(),
                RunningPod.Readiness.UNKNOWN))
        .toList();
  }

  /** Returns the Services that the API server lists, including the derived Services. */
  SortedMap<String, Intent.ServiceIntent> declared(
      SimNode authorityNode, SortedSet<Cidr> serviceCidrs) {
    var pods = new TreeMap<String, SortedSet<ServiceSpec.Pod>>();
    running.forEach((node, address) ->
        pods.put(
            SimAuthority.name(node),
            new TreeSet<>(
                List.of(
                    new ServiceSpec.Pod(
                        null, nameOf(node), address, ServiceSpec.PodAttributes.DEFAULT)))));
    var services = new TreeMap<String, Intent.ServiceIntent>();
    if (addressesAssigned > 0) {
      for (var spec :
          List.of(
              spec(NAMESPACE, CLUSTER_IP_SERVICE, List.of(CLUSTER_IP)),
              spec(NAMESPACE, HEADLESS_SERVICE, List.of()))) {
        services.put(spec.id(), new Intent.ServiceIntent(spec.withExport(EXPORT), pods));
      }
    }
    var process = authorityNode.process();
    var facts = process == null ? null : process.dnsSnapshot();
    if (facts != null && facts.view().settings() != null) {
      imports.update(facts);
    }
    return allocator.addTo(
        services,
        serviceCidrs,
        new DerivedServiceIpAllocator.DesiredServices(imports.derivedServices(), true));
  }

  static ServiceSpec spec(String namespace, String name, List<IpAddress> clusterIps) {
    return new ServiceSpec(
        namespace,
        name,
        clusterIps,
        new TreeSet<>(List.of(new ServiceSpec.Port("", "TCP", PORT, 8080, 0))),
        0,
        ServiceSpec.TrafficDistribution.EVEN,
        new TreeSet<>(),
        new ServiceSpec.Options(
            selector(),
            List.of(),
            false,
            false,
            false,
            "",
            true,
            false,
            ServiceExposure.NONE,
            null));
  }

  private static SortedMap<String, String> selector() {
    return new TreeMap<>(Map.of("app", NAMESPACE));
  }
}
