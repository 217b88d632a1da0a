// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Measurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabSession;
import io.selvedge.lab.NodeAnswer;
import io.selvedge.lab.Progress;
import io.selvedge.socket.LineClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.IntToDoubleFunction;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Measures how the demo lab's cloud node starts when the desired state contains many {@link SyntheticNodes}, read first from a real API server and then from a directory. The cloud node is also their connector. The latency of a change is measured from the start of kubectl.
 * @param withEdges whether the JVMs of the four real edges run on the same CPUs during that start
 */
record LargeCluster(Path manifests, SyntheticNodes crowd, boolean besideEdges, Progress progress)
        implements Benchmark {
    private static final String CLOUD = "cloud1";
    private static final List<String> EDGES = List.of("edge1", "edge2", "edge3", "edge4");
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final Duration SETTLING = Duration.ofSeconds(30);

    /**
     * The wait after a member has left the Community, so that the remaining work for its removal is not attributed to its next join.
     */
    private static final Duration APART = Duration.ofSeconds(3);

    private static final int NODE_CHANGES = 100;
    private static final int COMMUNITY_CHANGES = 20;
    private static final Pattern RECORDS = Pattern.compile("(?m)^selvedge_records (\\d+)");

    @Override
    public List<Measurement> measure(Checkout build) {
        var figures =
                new ArrayList<>(measure(build, "kubernetes", "--kubernetes", "--no-operator"));
        figures.addAll(measure(build, "folder"));
        return figures;
    }

    private List<Measurement> measure(Checkout build, String source, String... options) {
        try {
            var up = Stream.of("up", "-f", manifests.toString());
            build.lab(Stream.concat(up, Stream.of(options)).toArray(String[]::new));
            var lab = LabSession.of(Checkout.LAB, progress).open();
            var figures = new ArrayList<Measurement>();
            figures.add(
                    new Measurement(
                            source,
                            source + ": time from startup until all records are signed",
                            Unit.SECONDS,
                            start(build, lab)));
            Await.pass(SETTLING);
            figures.add(
                    new Measurement(
                            source + "Rss",
                            "  JVM memory (RSS)",
                            Unit.BYTES,
                            (double) (lab.process(CLOUD).residentMiB() << 20)));
            if (lab.hasKubernetes()) {
                figures.addAll(
                        spread(
                                "node",
                                "Node change, until its edge has the record",
                                NODE_CHANGES,
                                i -> changeNode(lab, i)));
                figures.addAll(
                        spread(
                                "healthy",
                                "new Community member, until both tunnel ends are healthy",
                                COMMUNITY_CHANGES,
                                _ -> changeCommunity(lab)));
            }
            return figures;
        } catch (IOException failed) {
            throw new LabException("failed to add the synthetic nodes to the lab: " + failed, failed);
        } finally {
            build.removeLab();
        }
    }

    private double start(Checkout build, Lab lab) throws IOException {
        long all = records(CLOUD) + crowd.records();
        var resting = besideEdges ? List.<String>of() : EDGES;
        build.lab("kill", CLOUD);
        resting.forEach(edge -> build.lab("kill", edge));
        crowd.register();
        if (lab.hasKubernetes()) {
            var folder = Files.createDirectory(lab.files().resolve("crowd"));
            crowd.write(folder);
            lab.runKubectl("create", "--validate=false", "-f", folder.toString());
        } else {
            crowd.write(lab.intentFolder());
        }
        progress.print(
                "added %d nodes and as many Services; starting the cloud node"
                        .formatted(crowd.size()));
        double seconds =
                seconds(
                        () -> build.lab("start", CLOUD),
                        () -> {
                            Await.pass(
                                    Duration.ofSeconds(1)); // Poll slowly, because each metrics
                                                            // request makes the node read its packet
                                                            // filter.
                            return records(CLOUD) >= all;
                        });
        progress.print("all records signed after %.0f s".formatted(seconds));
        resting.forEach(edge -> build.lab("start", edge));
        if (!Await.until(
                PATIENCE, () -> EDGES.stream().allMatch(edge -> records(edge) > crowd.size()))) {
            throw new LabException("the edges did not receive all Services within " + PATIENCE);
        }
        return seconds;
    }

    private static long records(String node) {
        try {
            var said =
                    new LineClient(LabSession.socket(Checkout.LAB, node).orElseThrow(), PATIENCE)
                            .ask("metrics");
            var found = RECORDS.matcher(new String(said, StandardCharsets.UTF_8));
            return found.find() ? Long.parseLong(found.group(1)) : 0;
        } catch (IOException ended) {
            throw new LabException("failed to read the metrics of " + node + ": " + ended, ended);
        }
    }

    private static double changeNode(Lab lab, int number) {
        Supplier<@Nullable Object> held = () -> lab.answer("edge1").document().get("digests");
        var before = held.get();
        var zone = "topology.kubernetes.io/zone=z" + number;
        return seconds(
                () -> lab.runKubectl("label", "--overwrite", "node", "edge1", zone),
                () -> !Objects.equals(before, held.get()));
    }

    private static double changeCommunity(Lab lab) {
        seconds(() -> setMembers(lab, "beijing.edge1, beijing.edge4"), () -> ends(lab).isEmpty());
        Await.pass(APART);
        return seconds(
                () -> setMembers(lab, "beijing.edge1, beijing.edge2, beijing.edge4"),
                () ->
                        ends(lab).stream().filter(end -> end.health().equals("healthy")).count()
                                == 2);
    }

    private static List<NodeAnswer.Tunnel> ends(Lab lab) {
        return Stream.of(List.of("edge1", "edge2"), List.of("edge2", "edge1"))
                .flatMap(pair ->
                        Stream.ofNullable(lab.answer(pair.getFirst()).tunnel(pair.getLast())))
                .toList();
    }

    private static void setMembers(Lab lab, String members) {
        var patch = "spec: { members: [%s] }".formatted(members);
        lab.runKubectl("patch", "community", "line-1", "--type=merge", "-p", patch);
    }

    private List<Measurement> spread(
            String name, String words, int times, IntToDoubleFunction change) {
        progress.print("measuring %d times: %s".formatted(times, words));
        var all = IntStream.range(0, times).mapToDouble(change).sorted().toArray();
        return List.of(
                new Measurement(name, "  " + words, Unit.SECONDS, all[times / 2]),
                new Measurement(
                        name + "P99",
                        "    p99",
                        Unit.SECONDS,
                        all[Math.ceilDiv(times * 99, 100) - 1]));
    }

    private static double seconds(Runnable cause, BooleanSupplier effect) {
        long start = System.nanoTime();
        cause.run();
        Await.require(PATIENCE, "a change did not take effect within " + PATIENCE, effect);
        return (System.nanoTime() - start) / 1e9;
    }
}
