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
 * A cloud node with a real API server, and two edges. One is rebooted with its pods; the other gets
 * more and more services, and takes turns with its rivals, each in a network of its own.
 */
record ServiceLab(Progress progress) implements Benchmark {
    private static final int PODS = 20;
    private static final List<Integer> SIZES = List.of(100, 1_000, 10_000, 30_000);
    private static final List<Integer> CONTESTED = List.of(1_000, 10_000);
    private static final int TURNS = 4;
    private static final int CHANGES_A_TURN = 100;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** The cloud has nodes without a machine, on which the many pods are said to run. */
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
                progress.print("no services yet");
                edge.stop().start();
                double bare = edge.settledRss();
                figures.add(
                        new Measurement(
                                "rss_0", "memory of an edge without them", Unit.BYTES, bare));
                for (int size : SIZES) {
                    figures.addAll(
                            measure(
                                    new SyntheticServices(size),
                                    edge,
                                    bare,
                                    proxy,
                                    new IptablesBaseline(lab.netns("cloud1-iptables"))));
                }
                progress.print("connections while endpoints change");
                figures.addAll(new ConnectionLoad(lab, edge).measure());
            }
            return figures;
        } catch (IOException | KubernetesPrograms.Unavailable failed) {
            throw new LabException("cannot measure services: " + failed.getMessage(), failed);
        } finally {
            build.removeLab();
        }
    }

    /** With so many pods on edge2. */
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
     * P4: from the power until a neighbour's pod reaches each pod, now at another address, by its
     * own ClusterIP.
     */
    private Measurement reboot(Lab lab) {
        progress.print("an edge with %d pods is rebooted in a cut".formatted(PODS));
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
                                        pod + " does not answer for " + call.address());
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
                        "offline reboot with %d pods, until all ClusterIPs are right"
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
        progress.print("%d services".formatted(crowd.size()));
        figures.add(
                crowd.seconds(
                        "start",
                        "%d services: from the start of the process to the kernel"
                                .formatted(crowd.size()),
                        edge.stop().learn(crowd).start()));
        if (crowd.size() == CONTESTED.getLast()) {
            figures.add(
                    crowd.figure("moreRss", "  more memory", Unit.BYTES, edge.settledRss() - bare));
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
        figures.add(crowd.seconds("change", "  one change", ours.quantile(50)));
        figures.add(crowd.seconds("changeP99", "    p99", ours.quantile(99)));
        figures.add(crowd.seconds("cpu", "    processor time", ours.cpu()));
        if (contested) {
            figures.add(
                    crowd.seconds(
                            "kubeProxyChange", "  kube-proxy: one change", theirs.quantile(50)));
            figures.add(crowd.seconds("kubeProxyCpu", "    processor time", theirs.cpu()));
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

    /** The changes of one contestant, and what all processes of its network spent meanwhile. */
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
