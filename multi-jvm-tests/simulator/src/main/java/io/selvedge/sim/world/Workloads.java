// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.driver.PodSource;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.Frontend;
import io.selvedge.plan.service.RunningPod;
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
 * The pods that really run, and what an API server knows of them: it hears only of nodes that reach
 * the cloud, and takes the pods of others for not ready after a while. Service 0 goes to the
 * nearest, 1 to all alike, 2 by hints for nodes.
 */
public final class Workloads {
    private static final String NAMESPACE = "sim";
    private static final long REPORT_MILLIS = 2_000;
    private static final long GRACE_MILLIS = 40_000;

    private final World world;
    private final SortedMap<Integer, Kubelet> kubelets = new TreeMap<>();
    private final SortedSet<Integer> services = new TreeSet<>();

    /** Addresses by service. */
    private static final class Kubelet {
        private final SortedMap<Integer, IpAddress> running = new TreeMap<>();
        private SortedMap<Integer, IpAddress> reported = new TreeMap<>();
        private long heard;
        private int given;
    }

    Workloads(World world) {
        this.world = world;
    }

    public SortedSet<Integer> services() {
        return Collections.unmodifiableSortedSet(services);
    }

    public static String name(int service) {
        return NAMESPACE + "/s" + service;
    }

    public static Frontend.Entry entry(int service) {
        return new Frontend.Entry(
                Frontend.Kind.CLUSTER_IP,
                IpAddress.parse("10.96.0." + (10 + service)),
                Frontend.Protocol.TCP,
                80);
    }

    /** The address of a node's pod of a service; null when it has none. */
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
                IpAddress.parse("10.244.%d.%d".formatted(node, 2 + kubelet.given++ % 250)));
        world.nodes().get(node).podsChanged();
    }

    void end(int node, int service) {
        var kubelet = kubelets.get(node);
        if (kubelet != null && kubelet.running.remove(service) != null) {
            world.nodes().get(node).podsChanged();
        }
    }

    /** All its pods come back with other addresses. */
    void reboot(int node) {
        services.stream()
                .filter(service -> address(node, service) != null)
                .forEach(service -> start(node, service));
    }

    PodSource.Reading of(int node) {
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
        return new PodSource.Reading("the simulator", pods);
    }

    private void report() {
        long now = world.timeline().now();
        kubelets.forEach((node, kubelet) -> {
            if (world.nodes().get(node).machine().isOn()
                    && !world.underlay().isCut(node, 0)
                    && !world.underlay().isCut(0, node)) {
                kubelet.reported = new TreeMap<>(kubelet.running);
                kubelet.heard = now;
            }
        });
        var wanted = new TreeMap<String, Intent.ServiceIntent>();
        services.forEach(service -> wanted.put(name(service), intent(service, now)));
        if (world.cloud().want(wanted)) {
            world.intentChanged();
        }
        world.timeline().after(REPORT_MILLIS, this::report);
    }

    private Intent.ServiceIntent intent(int service, long now) {
        var pods = new TreeMap<String, SortedSet<ServiceSpec.Pod>>();
        kubelets.forEach((node, kubelet) -> {
            var address = kubelet.reported.get(service);
            var traits =
                    ServiceSpec.Traits.PLAIN
                            .in(
                                    now - kubelet.heard < GRACE_MILLIS
                                            ? ServiceSpec.Condition.READY
                                            : ServiceSpec.Condition.UNREADY)
                            .hinted(
                                    service == 2 ? List.of(SimAuthority.name(node)) : List.of(),
                                    List.of());
            if (address != null && world.cloud().wants(node)) {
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
