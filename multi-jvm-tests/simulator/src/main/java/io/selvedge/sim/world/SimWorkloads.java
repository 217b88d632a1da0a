// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.driver.RunningPodLister;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceExposure;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.RunningPod;
import io.selvedge.plan.service.ServiceFrontend;
import io.selvedge.plan.service.UnreachableNodeEndpointTracker;
import io.selvedge.replication.record.DecodedRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the running pods and the Kubernetes API server's knowledge of them. A kubelet's
 * connection to the API server fails with the node's link to the cloud, and also on its own. After
 * a grace period, the Node becomes Unknown and its pods not ready. The authority sees these two
 * changes, and their reversal, in varying order. Service 0 prefers the nearest pods, service 1
 * balances evenly, and service 2 uses node hints.
 */
public final class SimWorkloads {
  private static final String NAMESPACE = "sim";
  private static final long REPORT_MILLIS = 1_000;
  private static final long GRACE_MILLIS = 40_000;

  /** The longest time between the reports of a Node and of its pods after an outage. */
  private static final long RETURN_SKEW_MILLIS = 25_000;

  /** The time that the authority needs to publish a failed readiness probe as final. */
  private static final long PROBE_SETTLING_MILLIS = 15_000;

  private final SimulatedFabric world;
  private final SortedMap<Integer, Kubelet> kubelets = new TreeMap<>();
  private final SortedSet<Integer> services = new TreeSet<>();
  private @Nullable UnreachableNodeEndpointTracker outages;

  /** The pods of one node by service, as they actually are and as the API server knows them. */
  private static final class Kubelet {
    private final SortedMap<Integer, IpAddress> running = new TreeMap<>();
    private final Set<Integer> original = new TreeSet<>();
    private final Set<Integer> relabelled = new TreeSet<>();
    private final Set<Integer> failing = new TreeSet<>();
    private final Set<Integer> everFailed = new TreeSet<>();

    /** The times at which failing probes were reported before the node's first outage. */
    private final Map<Integer, Long> failedEarlyAt = new TreeMap<>();

    private SortedMap<Integer, IpAddress> reported = new TreeMap<>();
    private SortedMap<Integer, IpAddress> beforeOutage = new TreeMap<>();
    private Set<Integer> reportedFailing = Set.of();
    private long apiLostUntil;
    private long lastReportAt;
    private long lastFailureAt;
    private boolean nodeUnknown;
    private boolean nodeWasMarked;
    private boolean podsMarked;
    private int finishedOutages;
    private int addressesAssigned;

    Kubelet(long now) {
      lastReportAt = now;
    }

    /** A returning kubelet reports changed pods at once, and unchanged pods later. */
    boolean isListedAsUnready(int service) {
      return reportedFailing.contains(service)
          || (podsMarked && Objects.equals(reported.get(service), beforeOutage.get(service)));
    }

    /** Updates the API server's knowledge. The variant selects the order of the changes. */
    void sync(boolean connected, long now, long variant) {
      if (!connected) {
        lastFailureAt = now;
        long overdue = now - lastReportAt - GRACE_MILLIS;
        nodeUnknown |= overdue >= (variant % 2 == 0 ? REPORT_MILLIS : 0);
        nodeWasMarked |= nodeUnknown;
        if (overdue >= (variant % 2 == 0 ? 0 : REPORT_MILLIS)) {
          podsMarked = true;
          beforeOutage = reported;
        }
        return;
      }
      lastReportAt = now;
      // Kubernetes marks pods only after it has marked the Node, even if a watch lags.
      if (podsMarked && !nodeUnknown && !nodeWasMarked) {
        nodeUnknown = true;
        nodeWasMarked = true;
        return;
      }
      boolean inOutage = nodeUnknown || podsMarked;
      boolean early = now - lastFailureAt < RETURN_SKEW_MILLIS;
      nodeUnknown &= early && variant % 3 == 1;
      podsMarked &= early && variant % 3 == 2;
      for (int service : failing) {
        if (!inOutage && finishedOutages == 0 && !reportedFailing.contains(service)) {
          failedEarlyAt.put(service, now);
        }
      }
      reported = new TreeMap<>(running);
      reportedFailing = Set.copyOf(failing);
      if (inOutage && !nodeUnknown && !podsMarked) {
        finishedOutages++;
        nodeWasMarked = false;
      }
    }
  }

  SimWorkloads(SimulatedFabric world) {
    this.world = world;
  }

  public SortedSet<Integer> services() {
    return Collections.unmodifiableSortedSet(services);
  }

  public static String name(int service) {
    return NAMESPACE + "/s" + service;
  }

  public static ServiceFrontend.MatchKey entry(int service) {
    return new ServiceFrontend.MatchKey(
        ServiceFrontend.Kind.CLUSTER_IP,
        IpAddress.parse("10.96.0." + (10 + service)),
        ServiceFrontend.Protocol.TCP,
        80);
  }

  /** Returns the address of a node's pod for a service, or null if the node has no such pod. */
  public @Nullable IpAddress address(int node, int service) {
    return kubelet(node).running.get(service);
  }

  /** Returns the address of a node's pod if it should receive connections, or else null. */
  public @Nullable IpAddress servingAddress(int node, int service) {
    var kubelet = kubelet(node);
    return kubelet.relabelled.contains(service) || kubelet.failing.contains(service)
        ? null
        : address(node, service);
  }

  public boolean isRelabelled(int node, int service) {
    return kubelet(node).relabelled.contains(service);
  }

  /** Returns whether a readiness probe of the node's pods for this service has ever failed. */
  public boolean hasEverFailed(int node, int service) {
    return kubelet(node).everFailed.contains(service);
  }

  /** Returns whether the authority saw the pod's probe fail before the node's first outage. */
  public boolean failedBeforeOutage(int node, int service) {
    return kubelet(node).failedEarlyAt.containsKey(service);
  }

  /** Returns the time until Kubernetes and the authority have caught up with all kubelets. */
  public long catchUpMillis() {
    long now = world.timeline().now();
    return kubelets.values().stream()
        .filter(each -> each.apiLostUntil > now || each.podsMarked || each.finishedOutages > 0)
        .mapToLong(each ->
            Math.max(0, each.apiLostUntil - now)
                + RETURN_SKEW_MILLIS
                + UnreachableNodeEndpointTracker.KUBELET_SYNC_MILLIS)
        .max()
        .orElse(0);
  }

  private Kubelet kubelet(int node) {
    return kubelets.computeIfAbsent(node, _ -> new Kubelet(world.timeline().now()));
  }

  void loseApi(int node, long millis) {
    var kubelet = kubelet(node);
    kubelet.apiLostUntil = Math.max(kubelet.apiLostUntil, world.timeline().now() + millis);
  }

  void relabel(int node, int service) {
    if (kubelet(node).original.contains(service)) {
      kubelet(node).relabelled.add(service);
    }
  }

  void failProbe(int node, int service) {
    if (address(node, service) != null) {
      kubelet(node).failing.add(service);
      kubelet(node).everFailed.add(service);
    }
  }

  void start(int node, int service) {
    if (services.isEmpty()) {
      world.timeline().after(0, this::report);
    }
    services.add(service);
    var kubelet = kubelet(node);
    if (world.timeline().now() == 0) {
      kubelet.original.add(service);
    }
    kubelet.running.put(
        service,
        IpAddress.parse("10.244.%d.%d".formatted(node, 2 + kubelet.addressesAssigned++ % 250)));
    world.nodes().get(node).podsChanged();
  }

  void stop(int node, int service) {
    var kubelet = kubelet(node);
    if (kubelet.running.remove(service) != null) {
      kubelet.original.remove(service);
      kubelet.relabelled.remove(service);
      kubelet.failing.remove(service);
      kubelet.failedEarlyAt.remove(service);
      world.nodes().get(node).podsChanged();
    }
  }

  /** Restarts all pods of a node with different addresses. */
  void reboot(int node) {
    services.stream()
        .filter(service -> address(node, service) != null)
        .forEach(service -> start(node, service));
  }

  RunningPodLister.Snapshot podsOf(int node) {
    var pods = new ArrayList<>(world.clusterOf(node).services().podsOf(node));
    for (int service : services) {
      var address = address(node, service);
      if (address != null) {
        pods.add(
            new RunningPod(
                NAMESPACE,
                pod(node, service),
                List.of(address),
                selector(service),
                RunningPod.Readiness.UNKNOWN));
      }
    }
    return new RunningPodLister.Snapshot("the simulator", pods);
  }

  private void report() {
    long now = world.timeline().now();
    var unknownNodes = new TreeSet<String>();
    kubelets.forEach((node, kubelet) -> {
      kubelet.sync(
          world.nodes().get(node).host().isOn()
              && !world.underlay().isCut(node, 0)
              && !world.underlay().isCut(0, node)
              && now >= kubelet.apiLostUntil,
          now,
          Math.floorMod(world.scenario().seed() + node + kubelet.finishedOutages, 6));
      if (kubelet.nodeUnknown) {
        unknownNodes.add(SimAuthority.name(node));
      }
    });
    if (world.nodes().getFirst().isRunning()) {
      var listed = new TreeMap<String, Intent.ServiceIntent>();
      services.forEach(service -> listed.put(name(service), intent(service)));
      outages = outages == null ? resumedTracker() : outages;
      if (world.simAuthority().setServices(outages.next(listed, unknownNodes, now))) {
        world.intentChanged();
      }
    } else {
      outages = null;
      for (var kubelet : kubelets.values()) {
        kubelet.failedEarlyAt.values().removeIf(at -> now - at < PROBE_SETTLING_MILLIS);
      }
    }
    world.timeline().after(REPORT_MILLIS, this::report);
  }

  /** Returns the tracker of an authority that has just started. */
  private UnreachableNodeEndpointTracker resumedTracker() {
    var tracker = new UnreachableNodeEndpointTracker();
    for (var record : world.simAuthority().published()) {
      if (record.decode().map(DecodedRecord::payload).orElse(null) instanceof ServiceSpec part) {
        tracker.resume(part);
      }
    }
    return tracker;
  }

  private Intent.ServiceIntent intent(int service) {
    var pods = new TreeMap<String, SortedSet<ServiceSpec.Pod>>();
    kubelets.forEach((node, kubelet) -> {
      var address = kubelet.reported.get(service);
      var attributes =
          ServiceSpec.PodAttributes.DEFAULT
              .withCondition(
                  kubelet.isListedAsUnready(service)
                      ? ServiceSpec.EndpointCondition.UNREADY
                      : ServiceSpec.EndpointCondition.READY)
              .withHints(service == 2 ? List.of(SimAuthority.name(node)) : List.of(), List.of());
      if (address != null
          && !kubelet.relabelled.contains(service)
          && world.simAuthority().isDesired(node)) {
        pods.put(
            SimAuthority.name(node),
            new TreeSet<>(
                List.of(new ServiceSpec.Pod(null, pod(node, service), address, attributes))));
      }
    });
    return new Intent.ServiceIntent(
        new ServiceSpec(
            NAMESPACE,
            "s" + service,
            List.of(entry(service).address()),
            new TreeSet<>(List.of(new ServiceSpec.Port("", "TCP", 80, 8080, 0))),
            0,
            service == 0
                ? ServiceSpec.TrafficDistribution.NEAREST
                : ServiceSpec.TrafficDistribution.EVEN,
            new TreeSet<>(),
            new ServiceSpec.Options(
                selector(service),
                List.of(),
                false,
                false,
                false,
                "",
                true,
                false,
                ServiceExposure.NONE,
                null)),
        pods);
  }

  private static SortedMap<String, String> selector(int service) {
    return new TreeMap<>(Map.of("app", "s" + service));
  }

  private static String pod(int node, int service) {
    return "s%d-%d".formatted(service, node);
  }
}
