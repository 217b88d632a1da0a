// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Measurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.Cut;
import io.selvedge.lab.Exec;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabSession;
import io.selvedge.lab.Progress;
import io.selvedge.lab.ServiceCall;
import io.selvedge.lab.ServiceManifest;
import io.selvedge.lab.kubernetes.KubernetesPrograms;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.DoubleSupplier;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Benchmarks service load balancing in a lab with a cloud node, a real API server and two edges. One edge is rebooted with its pods. The other edge gets an increasing number of services and is compared with kube-proxy and iptables-restore, each in its own network namespace.
 */
record ServiceLab(Progress progress) implements Benchmark {
    private static final int PODS = 20;
    private static final List<Integer> SIZES = List.of(100, 1_000, 10_000, 30_000);
    private static final List<Integer> CONTESTED = List.of(1_000, 10_000);
    private static final int TURNS = 4;
    private static final int CHANGES_A_TURN = 100;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /**
     * The manifests of cloud Nodes that have no real host, to which the synthetic pods are assigned.
     */
    private static final String FAR =
            IntStream.range(0, SyntheticServices.PODS)
                    .mapToObj(i ->
                            "---\n{ apiVersion: v1, kind: Node, metadata: { name: far%1$d }, spec: { podCIDRs: [10.244.%2$d.0/18] }, status: { addresses: [{ type: InternalIP, address: 10.99.1.1%1$d }] } }\n"
                                    .formatted(i, 64 * (i + 1)))
                    .collect(Collectors.joining());

    @Override
    public List<Measurement> measure(Checkout build) {
        try {
            var programs = KubernetesPrograms.find(build.file("."), "kube-proxy");
            var lab = up(build, PODS, progress);
            Exec.must(lab.kubectl(List.of("create", "-f", "-")), FAR);
            var figures = new ArrayList<>(List.of(reboot(lab)));
            lab.mishaps().switchOff("edge2");
            lab.process("cloud1").kill();
            try (var edge = new EdgeUnderTest(lab);
                    var proxy = new KubeProxyBaseline(lab, lab.netns("cloud1-proxy"), programs)) {
                progress.print("measuring the edge without services");
                edge.stop().start();
                double bare = edge.settledRss();
                figures.add(
                        new Measurement(
                                "rss_0", "edge memory without services", Unit.BYTES, bare));
                for (int size : SIZES) {
                    figures.addAll(
                            measure(
                                    new SyntheticServices(size),
                                    edge,
                                    bare,
                                    proxy,
                                    new IptablesBaseline(lab.netns("cloud1-iptables"))));
                }
                progress.print("measuring connections while endpoints change");
                figures.addAll(new ConnectionLoad(lab, edge).measure());
            }
            return figures;
        } catch (IOException | KubernetesPrograms.Unavailable failed) {
            throw new LabException("the service benchmark failed: " + failed.getMessage(), failed);
        } finally {
            build.removeLab();
        }
    }

    /**
     * Starts the benchmark lab with the given number of pods on edge2.
     */
    static Lab up(Checkout build, int many, Progress progress) throws IOException {
        var pods =
                Stream.concat(
                                Stream.of(
                                        "cloud1-proxy",
                                        "cloud1-iptables",
                                        "cloud1-a",
                                        "edge1-a",
                                        "edge1-b"),
                                IntStream.range(0, many).mapToObj(i -> "edge2-p" + i))
                        .map(pod ->
                                "{ name: %s, node: %s }"
                                        .formatted(pod, pod.substring(0, pod.indexOf('-'))));
        var file = Files.createTempDirectory("selvedge-bench").resolve("all.yaml");
        var labFile = file.resolveSibling("lab.yaml");
        try (var own =
                Objects.requireNonNull(ServiceLab.class.getResourceAsStream("services.yaml"))) {
            var texts = new String(own.readAllBytes(), StandardCharsets.UTF_8).split("---\n", 2);
            Files.writeString(labFile, texts[0].formatted(pods.collect(Collectors.joining(", "))));
            Files.writeString(file, texts[1]);
            build.lab(
                    "up", "--kubernetes", "--no-operator", "-f", String.valueOf(file.getParent()));
            return LabSession.of(Checkout.LAB, progress).open();
        } finally {
            Files.deleteIfExists(file);
            Files.deleteIfExists(labFile);
            Files.delete(file.getParent());
        }
    }

    /**
     * Reboots an edge that is cut off from the cloud, which gives its pods new addresses. Measures the time from power-on until a pod on a neighboring edge reaches each of them through its ClusterIP.
     */
    private Measurement reboot(Lab lab) {
        progress.print("rebooting an edge with %d pods while the cloud is unreachable".formatted(PODS));
        var calls = new TreeMap<String, ServiceCall>();
        for (int i = 0; i < PODS; i++) {
            var call = new ServiceCall(lab.netns("edge1-a"), "10.96.0." + (100 + i), 80);
            calls.put("edge2-p" + i, call);
            new ServiceManifest("p" + i, call.address(), "", "", List.of("edge2-p" + i)).apply(lab);
        }
        Runnable answered =
                () ->
                        calls.forEach((pod, call) -> {
                            if (!Await.until(PATIENCE, () -> call.once().equals(pod))) {
                                throw new LabException(
                                        "pod " + pod + " did not respond at ClusterIP " + call.address() + " before the timeout");
                            }
                        });
        answered.run();
        lab.cut(Cut.of("plant", null));
        lab.mishaps().switchOff("edge2");
        long start = System.nanoTime();
        lab.mishaps().switchOn("edge2", true);
        answered.run();
        var figure =
                new Measurement(
                        "reboot",
                        "offline reboot with %d pods, until all ClusterIPs work"
                                .formatted(PODS),
                        Unit.SECONDS,
                        (System.nanoTime() - start) / 1e9);
        progress.print(figure.words() + ": " + figure.text());
        lab.healAll();
        lab.awaitCarrying(PATIENCE);
        return figure;
    }

    private List<Measurement> measure(
            SyntheticServices crowd,
            EdgeUnderTest edge,
            double bare,
            KubeProxyBaseline proxy,
            IptablesBaseline iptables)
            throws IOException {
        boolean contested = CONTESTED.contains(crowd.size());
        var figures = new ArrayList<Measurement>();
        progress.print("measuring %d services".formatted(crowd.size()));
        figures.add(
                crowd.seconds(
                        "start",
                        "%d services: time from process start to installed rules"
                                .formatted(crowd.size()),
                        edge.stop().learn(crowd).start()));
        if (crowd.size() == CONTESTED.getLast()) {
            figures.add(
                    crowd.figure("moreRss", "  additional memory", Unit.BYTES, edge.settledRss() - bare));
        }
        figures.add(
                crowd.seconds(
                        "load",
                        "  full load",
                        median(DoubleStream.generate(edge::reload).limit(3))));
        if (contested) {
            figures.addAll(proxy.start(crowd));
        }
        var ours = new Turns();
        var theirs = new Turns();
        for (int turn = 0; turn < TURNS; turn++) {
            ours.take(edge.processes(), CHANGES_A_TURN, () -> edge.change(crowd));
            if (contested) {
                theirs.take(proxy.processes(), 1, () -> proxy.change(crowd));
            }
        }
        edge.confirm();
        figures.add(crowd.seconds("change", "  single change", ours.quantile(50)));
        figures.add(crowd.seconds("changeP99", "    p99", ours.quantile(99)));
        figures.add(crowd.seconds("cpu", "    CPU time", ours.cpu()));
        if (contested) {
            figures.add(
                    crowd.seconds(
                            "kubeProxyChange", "  kube-proxy: single change", theirs.quantile(50)));
            figures.add(crowd.seconds("kubeProxyCpu", "    CPU time", theirs.cpu()));
            figures.add(crowd.figure("kubeProxyRss", "    memory", Unit.BYTES, proxy.rss()));
            proxy.stop();
            figures.addAll(iptables.measure(crowd));
        }
        figures.forEach(figure -> progress.print(figure.words() + ": " + figure.text()));
        return figures;
    }

    static double median(DoubleStream values) {
        var sorted = values.sorted().toArray();
        return sorted[sorted.length / 2];
    }

    /**
     * Collects the latency of endpoint changes for one implementation, and the CPU time that the processes in its network namespace used for them.
     */
    private static final class Turns {
        private final List<Double> seconds = new ArrayList<>();
        private Duration spent = Duration.ZERO;

        void take(NetworkProcesses processes, int changes, DoubleSupplier change) {
            var before = processes.time();
            DoubleStream.generate(change).limit(changes).forEach(seconds::add);
            spent = spent.plus(processes.time().minus(before));
        }

        double quantile(int percent) {
            return seconds.stream()
                    .sorted()
                    .toList()
                    .get(Math.ceilDiv(seconds.size() * percent, 100) - 1);
        }

        double cpu() {
            return spent.toNanos() / 1e9 / seconds.size();
        }
    }
}
