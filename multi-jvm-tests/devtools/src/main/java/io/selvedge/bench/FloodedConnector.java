// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Measurement.Unit;
import io.selvedge.disk.AtomicFile;
import io.selvedge.lab.Await;
import io.selvedge.lab.Jvm;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabSession;
import io.selvedge.lab.Progress;
import io.selvedge.model.Scope;
import io.selvedge.node.settings.Identity;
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
 * Measures a lab connector while a {@link Flooder} on another node floods it. Reports the additional CPU time of all the connector's processes, and the additional delay until an edge receives a change.
 * @param first the message kind that is sent first, before the connector has throttled the sender; the other kinds of its group follow
 * @param minute whether to send only the first kind, for one minute
 */
record FloodedConnector(
        Path manifests,
        String hostile,
        String flooded,
        int rate,
        Flooder.Kind first,
        boolean minute,
        Progress progress)
        implements Benchmark {

    private static final Duration SETTLING = Duration.ofSeconds(20);
    private static final Duration WATCHED = Duration.ofSeconds(10);
    private static final int CHANGES = 10;

    @Override
    public List<Measurement> measure(Checkout build) {
        try {
            build.lab("up", "-f", manifests.toString());
            return measure(LabSession.of(Checkout.LAB, progress).open());
        } catch (IOException failed) {
            throw new LabException("the flood benchmark failed: " + failed, failed);
        } finally {
            build.removeLab();
        }
    }

    private List<Measurement> measure(Lab lab) throws IOException {
        var connector = NetworkProcesses.of(lab.netns(flooded));
        double usual = changes(lab).getFirst();
        if (first.plane() != Flooder.Plane.FABRIC) {
            lab.process(hostile).kill();
        }
        Await.pass(SETTLING);
        var rest = DoubleStream.generate(() -> spent(connector)).limit(5).summaryStatistics();
        // Use the minimum of several samples, because a newly started JVM is still compiling code.
        double idle = rest.getMin();
        var figures = new ArrayList<Measurement>();
        figures.add(
                new Measurement(
                        "noise",
                        "extra CPU time in the busiest %d s without a flood".formatted(WATCHED.toSeconds()),
                        Unit.MILLISECONDS,
                        rest.getMax() - idle));
        if (minute) {
            figures.addAll(firstMinute(lab, connector, idle));
            return figures;
        }
        var delays = new ArrayList<Double>();
        // Measure CPU time and delays in separate passes, or the authority's work on the changes
        // would be attributed to the flood.
        figures.add(
                new Measurement(
                        "onset",
                        "extra CPU time in the first %d s: %s".formatted(WATCHED.toSeconds(), name(first)),
                        Unit.MILLISECONDS,
                        spent(lab, connector, first) - idle));
        for (var kind : first.siblings()) {
            figures.add(
                    new Measurement(
                            name(kind),
                            "extra CPU time, sustained: " + name(kind),
                            Unit.MILLISECONDS,
                            spent(lab, connector, kind) - idle));
        }
        for (var kind : first.siblings()) {
            var flooder = flood(lab, kind);
            try {
                delays.addAll(changes(lab));
            } finally {
                end(flooder);
            }
        }

        Collections.sort(delays);
        figures.add(
                new Measurement(
                        "delayP99",
                        "extra delay of legitimate changes, p99",
                        Unit.SECONDS,
                        delays.get(Math.ceilDiv(delays.size() * 99, 100) - 1) - usual));
        return figures;
    }

    private List<Measurement> firstMinute(Lab lab, NetworkProcesses connector, double idle)
            throws IOException {
        var flooder = flood(lab, first);
        try {
            var more =
                    DoubleStream.generate(() -> spent(connector) - idle)
                            .limit(Duration.ofMinutes(1).dividedBy(WATCHED))
                            .summaryStatistics();
            return List.of(
                    new Measurement(
                            "minute",
                            "extra CPU time in the first minute: " + name(first),
                            Unit.MILLISECONDS,
                            more.getAverage()),
                    new Measurement(
                            "dearest",
                            "extra CPU time in the busiest %d s of that minute".formatted(WATCHED.toSeconds()),
                            Unit.MILLISECONDS,
                            more.getMax()));
        } finally {
            end(flooder);
        }
    }

    private double spent(Lab lab, NetworkProcesses connector, Flooder.Kind kind)
            throws IOException {
        var flooder = flood(lab, kind);
        try {
            return spent(connector);
        } finally {
            end(flooder);
        }
    }

    private static String name(Flooder.Kind kind) {
        return kind.name().toLowerCase(Locale.ROOT);
    }

    private Process flood(Lab lab, Flooder.Kind kind) throws IOException {
        progress.print("sending %d messages per second: %s".formatted(rate, name(kind)));
        var command =
                Jvm.of(
                        Flooder.class.getName(),
                        List.of(
                                lab.files().resolve("nodes", hostile, "node.conf").toString(),
                                kind.name(),
                                Integer.toString(rate)));
        var flooder =
                new ProcessBuilder(lab.netns(hostile).command(command))
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        if (flooder.getInputStream().read() < 0) {
            throw new IOException("the flooder process exited before it started sending");
        }
        return flooder;
    }

    private static void end(Process flooder) {
        if (!flooder.isAlive()) {
            throw new LabException("the flooder process exited before the measurement was complete");
        }
        flooder.destroyForcibly().onExit().join();
    }

    private static double spent(NetworkProcesses node) {
        var before = node.time();
        long start = System.nanoTime();
        Await.pass(WATCHED);
        return node.time().minus(before).toMillis() * 1e9 / (System.nanoTime() - start);
    }

    /**
     * Changes the connector's Node manifest several times and returns the seconds until an edge had each new grant, in ascending order.
     */
    private static List<Double> changes(Lab lab) throws IOException {
        var file = lab.intentFolder().resolve("nodes.yaml");
        var scope =
                new Scope.OfNode(
                        Identity.load(lab.files().resolve("nodes/cloud1/enrolment")).subject());
        var seconds = new ArrayList<Double>();
        for (int i = 0; i < CHANGES; i++) {
            var before = held(lab, scope);
            long start = System.nanoTime();
            AtomicFile.write(
                    file, Files.readString(file).replaceFirst("/zone: .*", "/zone: z" + start));
            if (!Await.until(SETTLING, () -> !held(lab, scope).equals(before))) {
                throw new LabException("a manifest change did not reach edge1 within " + SETTLING);
            }
            seconds.add((System.nanoTime() - start) / 1e9);
        }
        Collections.sort(seconds);
        return seconds;
    }

    private static Object held(Lab lab, Scope scope) {
        var digests = (Map<?, ?>) lab.answer("edge1").document().get("digests");
        return Objects.requireNonNull(Objects.requireNonNull(digests).get(scope.toString()));
    }
}
