// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Measurement.Unit;
import io.selvedge.disk.AtomicFile;
import io.selvedge.lab.Await;
import io.selvedge.lab.JvmCommand;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabSession;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.model.Scope;
import io.selvedge.node.settings.NodeIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.DoubleStream;

/**
 * Measures the effect of a message flood from a hostile node (see {@link FloodGenerator}) on a
 * connector. Reports the additional CPU time of the connector's processes, and the additional delay
 * until an edge receives a configuration change.
 *
 * @param first the message kind that is sent first, before the connector has throttled the sender;
 *     the other kinds that the same connector component handles follow
 * @param oneMinute whether to send only the first kind, for one minute
 */
record FloodBenchmark(
        Path manifests,
        String hostile,
        String flooded,
        int rate,
        FloodGenerator.Kind first,
        boolean oneMinute,
        ProgressPrinter progress)
        implements Benchmark {

    private static final Duration SETTLE_TIME = Duration.ofSeconds(20);
    private static final Duration MEASURE_TIME = Duration.ofSeconds(10);
    private static final int CHANGES = 10;

    @Override
    public List<Measurement> measure(GitCheckout build) {
        try {
            build.lab("up", "-f", manifests.toString());
            return measure(LabSession.of(GitCheckout.LAB, progress).open());
        } catch (IOException failed) {
            throw new LabException("the flood benchmark failed: " + failed, failed);
        } finally {
            build.removeLab();
        }
    }

    private List<Measurement> measure(Lab lab) throws IOException {
        var connector = NetnsProcesses.of(lab.netns(flooded));
        double baseDelay = changeDelays(lab).getFirst();
        if (first.component() != FloodGenerator.Component.FABRIC) {
            lab.process(hostile).kill();
        }
        Await.sleep(SETTLE_TIME);
        var idleSamples =
                DoubleStream.generate(() -> cpuUsage(connector)).limit(5).summaryStatistics();
        // Use the lowest sample as the idle CPU usage, because JIT compilation in the newly started
        // JVM inflates the other samples.
        double idle = idleSamples.getMin();
        var results = new ArrayList<Measurement>();
        results.add(
                new Measurement(
                        "noise",
                        "extra CPU time in the busiest %d s without a flood"
                                .formatted(MEASURE_TIME.toSeconds()),
                        Unit.MILLISECONDS,
                        idleSamples.getMax() - idle));
        if (oneMinute) {
            results.addAll(firstMinute(lab, connector, idle));
            return results;
        }
        var delays = new ArrayList<Double>();
        // Measure CPU time and propagation delay in separate passes. The delay pass changes
        // manifests, and the CPU time for processing those changes must not be attributed to the
        // flood.
        results.add(
                new Measurement(
                        "onset",
                        "extra CPU time in the first %d s: %s"
                                .formatted(MEASURE_TIME.toSeconds(), name(first)),
                        Unit.MILLISECONDS,
                        cpuUsage(lab, connector, first) - idle));
        for (var kind : first.sameComponent()) {
            results.add(
                    new Measurement(
                            name(kind),
                            "extra CPU time, sustained: " + name(kind),
                            Unit.MILLISECONDS,
                            cpuUsage(lab, connector, kind) - idle));
        }
        for (var kind : first.sameComponent()) {
            var flooder = startFlooder(lab, kind);
            try {
                delays.addAll(changeDelays(lab));
            } finally {
                stopFlooder(flooder);
            }
        }

        Collections.sort(delays);
        results.add(
                new Measurement(
                        "delayP99",
                        "extra delay of legitimate changes, p99",
                        Unit.SECONDS,
                        delays.get(Math.ceilDiv(delays.size() * 99, 100) - 1) - baseDelay));
        return results;
    }

    private List<Measurement> firstMinute(Lab lab, NetnsProcesses connector, double idle)
            throws IOException {
        var flooder = startFlooder(lab, first);
        try {
            var extra =
                    DoubleStream.generate(() -> cpuUsage(connector) - idle)
                            .limit(Duration.ofMinutes(1).dividedBy(MEASURE_TIME))
                            .summaryStatistics();
            return List.of(
                    new Measurement(
                            "minute",
                            "extra CPU time in the first minute: " + name(first),
                            Unit.MILLISECONDS,
                            extra.getAverage()),
                    new Measurement(
                            "dearest",
                            "extra CPU time in the busiest %d s of that minute"
                                    .formatted(MEASURE_TIME.toSeconds()),
                            Unit.MILLISECONDS,
                            extra.getMax()));
        } finally {
            stopFlooder(flooder);
        }
    }

    private double cpuUsage(Lab lab, NetnsProcesses connector, FloodGenerator.Kind kind)
            throws IOException {
        var flooder = startFlooder(lab, kind);
        try {
            return cpuUsage(connector);
        } finally {
            stopFlooder(flooder);
        }
    }

    private static String name(FloodGenerator.Kind kind) {
        return kind.name().toLowerCase(Locale.ROOT);
    }

    private Process startFlooder(Lab lab, FloodGenerator.Kind kind) throws IOException {
        progress.print("sending %d messages per second: %s".formatted(rate, name(kind)));
        return startFlooder(
                lab, hostile, FloodGenerator.class, kind.name(), Integer.toString(rate));
    }

    /**
     * Runs a flood program on a node, and waits until it is sending. The program's first argument
     * is the node's configuration file.
     */
    static Process startFlooder(Lab lab, String node, Class<?> program, String... arguments)
            throws IOException {
        var all = new ArrayList<>(List.of(arguments));
        all.addFirst(lab.files().resolve("nodes", node, "node.conf").toString());
        var flooder =
                new ProcessBuilder(lab.netns(node).command(JvmCommand.of(program.getName(), all)))
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        if (flooder.getInputStream().read() < 0) {
            throw new IOException("the flooder process exited before it started sending");
        }
        return flooder;
    }

    static void stopFlooder(Process flooder) {
        if (!flooder.isAlive()) {
            throw new LabException(
                    "the flooder process exited before the measurement was complete");
        }
        flooder.destroyForcibly().onExit().join();
    }

    /** Measures a node's CPU usage for ten seconds, in milliseconds per second. */
    static double cpuUsage(NetnsProcesses node) {
        var before = node.cpuTime();
        long start = System.nanoTime();
        Await.sleep(MEASURE_TIME);
        return node.cpuTime().minus(before).toMillis() * 1e9 / (System.nanoTime() - start);
    }

    /**
     * Changes the connector's Node manifest several times and measures how long each change takes
     * to reach edge1. Returns the delays in seconds, in ascending order.
     */
    private static List<Double> changeDelays(Lab lab) throws IOException {
        var file = lab.intentDirectory().resolve("nodes.yaml");
        var scope =
                new Scope.OfNode(
                        NodeIdentity.load(lab.files().resolve("nodes/cloud1/enrollment"))
                                .subject());
        var seconds = new ArrayList<Double>();
        for (int i = 0; i < CHANGES; i++) {
            var before = digestOf(lab, scope);
            long start = System.nanoTime();
            AtomicFile.write(
                    file, Files.readString(file).replaceFirst("/zone: .*", "/zone: z" + start));
            if (!Await.until(SETTLE_TIME, () -> !digestOf(lab, scope).equals(before))) {
                throw new LabException(
                        "a manifest change did not reach edge1 within " + SETTLE_TIME);
            }
            seconds.add((System.nanoTime() - start) / 1e9);
        }
        Collections.sort(seconds);
        return seconds;
    }

    private static Object digestOf(Lab lab, Scope scope) {
        var digests = (Map<?, ?>) lab.requireStatus("edge1").document().get("digests");
        return Objects.requireNonNull(Objects.requireNonNull(digests).get(scope.toString()));
    }
}
