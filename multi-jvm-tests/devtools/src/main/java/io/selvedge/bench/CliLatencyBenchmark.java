// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Measurement.Unit;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.lab.Await;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabSession;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Measures the latency of diagnostic CLI commands, such as {@code status}, against a test fabric
 * (lab). Each round also times a JVM that exits immediately, and subtracts that time to exclude JVM
 * startup. The commands locate their node through its configuration file, as on a real host.
 *
 * @param manifests the lab's manifests, which are the same for every build
 */
record CliLatencyBenchmark(Path manifests, ProgressPrinter progress) implements Benchmark {
    private static final int REPETITIONS = 15;

    /**
     * The delay between starting the lab and measuring. The lab's five node JVMs fully load two
     * CPUs just after they start, which would distort the results.
     */
    private static final Duration SETTLE_TIME = Duration.ofSeconds(30);

    /** A CLI command to measure, the situation in which it runs, and its expected exit code. */
    private record Query(String id, String situation, String commandLine, ExitCode expectedCode) {}

    private static final List<Query> QUERIES =
            List.of(
                    new Query("status", "healthy fabric", "status", ExitCode.DONE),
                    new Query("explain", "healthy fabric", "explain edge1 edge2", ExitCode.DONE),
                    new Query("why-not", "healthy fabric", "why-not edge1 edge2", ExitCode.DONE),
                    new Query(
                            "apart", "no shared Community", "why-not edge1 edge3", ExitCode.FAILED),
                    new Query(
                            "lostEcho",
                            "nonexistent pod",
                            "explain edge1 10.244.2.99 --no-wait",
                            ExitCode.UNREACHABLE));

    /**
     * The CLI commands that are timed while the JVM of node edge2 is suspended. The {@code
     * --no-wait} option makes each command print its result without waiting for that node.
     */
    private static final List<Query> UNRESPONSIVE_QUERIES =
            List.of(
                    new Query(
                            "unresponsiveStatus",
                            "edge2 unresponsive",
                            "status --no-wait",
                            ExitCode.DONE),
                    new Query(
                            "unresponsiveWhyNot",
                            "edge2 unresponsive",
                            "why-not edge1 edge2 --no-wait",
                            ExitCode.UNREACHABLE));

    private static final List<String> EMPTY_JVM_COMMAND =
            List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-XX:+UseSerialGC",
                    "-XX:TieredStopAtLevel=1",
                    "-XX:+UseCompactObjectHeaders",
                    "-Xshare:auto",
                    "-version");

    @Override
    public List<Measurement> measure(GitCheckout build) {
        try {
            build.lab("up", "-f", manifests.toString());
            Await.require(
                    Duration.ofMinutes(2),
                    "the diagnostic commands did not return the expected results within two"
                            + " minutes of starting the lab",
                    () -> isReady(build));
            Await.sleep(SETTLE_TIME);
            progress.print("the lab has converged; measuring commands");
            var results = new ArrayList<>(medians(build, QUERIES));
            var edge =
                    Long.toString(
                            LabSession.of(GitCheckout.LAB, progress)
                                    .open()
                                    .process("edge2")
                                    .pid()
                                    .orElseThrow());
            progress.print("suspending the JVM of edge2");
            ProcessRunner.runOrThrow(List.of("kill", "-STOP", edge), "");
            try {
                medians(build, UNRESPONSIVE_QUERIES).stream().skip(1).forEach(results::add);
            } finally {
                ProcessRunner.runOrThrow(List.of("kill", "-CONT", edge), "");
            }
            return results;
        } finally {
            build.removeLab();
        }
    }

    private static List<Measurement> medians(GitCheckout build, List<Query> queries) {
        return new MeasurementSeries(
                        build.name(),
                        Stream.generate(() -> run(build, queries)).limit(REPETITIONS).toList())
                .medians();
    }

    /**
     * Returns whether every benchmarked CLI command already exits with its expected code. This
     * takes a while after the lab starts, because the commands query edges through the Akka
     * cluster, which edges join only after their tunnels are established.
     */
    private static boolean isReady(GitCheckout build) {
        try {
            var _ = run(build, QUERIES);
            return true;
        } catch (LabException notYet) {
            return false;
        }
    }

    private static List<Measurement> run(GitCheckout build, List<Query> queries) {
        var results = new ArrayList<Measurement>();
        double jvm = seconds(() -> ProcessRunner.run(EMPTY_JVM_COMMAND, ""));
        results.add(new Measurement("jvm", "JVM start and exit", Unit.SECONDS, jvm));
        for (var query : queries) {
            double total = seconds(() -> run(build, query));
            var label =
                    "  additional time, %s: %s".formatted(query.situation(), query.commandLine());
            results.add(new Measurement(query.id(), label, Unit.SECONDS, total - jvm));
        }
        return results;
    }

    private static void run(GitCheckout build, Query query) {
        var command = new ArrayList<>(List.of(build.file("selvedge").toString()));
        command.addAll(List.of(query.commandLine().split(" ")));
        command.addAll(List.of("--config", LabSession.authorityConfig(GitCheckout.LAB).toString()));
        var result = ProcessRunner.run(command, "");
        if (result.code() != query.expectedCode().code()) {
            throw new LabException(
                    "command '%s' exited with unexpected code %d: %s"
                            .formatted(
                                    query.commandLine(),
                                    result.code(),
                                    result.out() + result.err()));
        }
    }

    private static double seconds(Runnable work) {
        long start = System.nanoTime();
        work.run();
        return (System.nanoTime() - start) / 1e9;
    }
}
