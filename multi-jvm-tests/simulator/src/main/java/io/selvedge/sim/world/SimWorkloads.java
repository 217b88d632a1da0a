// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.driver.PodSource;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.RunningPod;
import io.selvedge.plan.service.ServiceFrontend;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the running pods and the Kubernetes API server's knowledge of them. The API server gets
 * updates only from nodes that can reach the cloud, and marks the pods of other nodes as not ready
 * after a grace period. Service 0 prefers the nearest pods, service 1 balances evenly, and service
 * 2 uses node hints.
 */
public final class SimWorkloads {
    private static final String NAMESPACE = "sim";
    private static final long REPORT_MILLIS = 2_000;
    private static final long GRACE_MILLIS = 40_000;

    private final SimulatedFabric world;
    private final SortedMap<Integer, Kubelet> kubelets = new TreeMap<>();
    private final SortedSet<Integer> services = new TreeSet<>();

    /**
     * The pod addresses of one node by service, both as they actually are and as last reported to
     * the API server.
     */
    private static final class Kubelet {
        private final SortedMap<Integer, IpAddress> running = new TreeMap<>();
        private SortedMap<Integer, IpAddress> reported = new TreeMap<>();
        private long lastReportAt;
        private int addressesAssigned;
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
        var kubelet = kubelets.get(node);
        return kubelet == null ? null : kubelet.running.get(service);
    }

    void start(int node, int service) {
        if (services.isEmpty()) {
            world.timeline().after(0, this::report);
        }
        services.add(service);
        var kubelet = kubelets.computeIfAbsent(node, _ -> new Kubelet());
        kubelet.running.put(
                service,
                IpAddress.parse(
                        "10.244.%d.%d".formatted(node, 2 + kubelet.addressesAssigned++ % 250)));
        world.nodes().get(node).podsChanged();
    }

    void stop(int node, int service) {
        var kubelet = kubelets.get(node);
        if (kubelet != null && kubelet.running.remove(service) != null) {
            world.nodes().get(node).podsChanged();
        }
    }

    /** Restarts all pods of a node with different addresses. */
    void reboot(int node) {
        services.stream()
                .filter(service -> address(node, service) != null)
                .forEach(service -> start(node, service));
    }

    PodSource.Snapshot podsOf(int node) {
        var pods = new ArrayList<RunningPod>();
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
        return new PodSource.Snapshot("the simulator", pods);
    }

    private void report() {
        long now = world.timeline().now();
        kubelets.forEach((node, kubelet) -> {
            if (world.nodes().get(node).host().isOn()
                    && !world.underlay().isCut(node, 0)
                    && !world.underlay().isCut(0, node)) {
                kubelet.reported = new TreeMap<>(kubelet.running);
                kubelet.lastReportAt = now;
            }
        });
        var desired = new TreeMap<String, Intent.ServiceIntent>();
        services.forEach(service -> desired.put(name(service), intent(service, now)));
        if (world.simAuthority().setServices(desired)) {
            world.intentChanged();
        }
        world.timeline().after(REPORT_MILLIS, this::report);
    }

    private Intent.ServiceIntent intent(int service, long now) {
        var pods = new TreeMap<String, SortedSet<ServiceSpec.Pod>>();
        kubelets.forEach((node, kubelet) -> {
            var address = kubelet.reported.get(service);
            var traits =
                    ServiceSpec.PodAttributes.DEFAULT
                            .withCondition(
                                    now - kubelet.lastReportAt < GRACE_MILLIS
                                            ? ServiceSpec.Condition.READY
                                            : ServiceSpec.Condition.UNREADY)
                            .withHints(
                                    service == 2 ? List.of(SimAuthority.name(node)) : List.of(),
                                    List.of());
            if (address != null && world.simAuthority().isDesired(node)) {
                pods.put(
                        SimAuthority.name(node),
                        new TreeSet<>(
                                List.of(
                                        new ServiceSpec.Pod(
                                                null, pod(node, service), address, traits))));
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
                                ? ServiceSpec.Distribution.NEAREST
                                : ServiceSpec.Distribution.EVEN,
                        new TreeSet<>(),
                        new ServiceSpec.Options(
                                selector(service), List.of(), false, false, false, "", true)),
                pods);
    }

    private static SortedMap<String, String> selector(int service) {
        return new TreeMap<>(Map.of("app", "s" + service));
    }

    private static String pod(int node, int service) {
        return "s%d-%d".formatted(service, node);
    }
}
