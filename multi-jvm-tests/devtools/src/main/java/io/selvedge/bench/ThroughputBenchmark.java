// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Measurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures the throughput of one TCP stream between two pods, alternately with Selvedge running and
 * with only the strongSwan tunnel. For the second case, the node agents are suspended and all
 * nftables rules are removed, which disables connection tracking.
 */
record ThroughputBenchmark(Path manifests, ProgressPrinter progress) implements Benchmark {
    private static final List<String> TUNNEL_ENDS = List.of("edge4", "cloud1");
    private static final Duration SETTLE_TIME = Duration.ofSeconds(45);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int ROUNDS = 21;

    /**
     * The result of one iperf3 transfer.
     *
     * @param cpuPerGigabyte the CPU seconds that the edge's IKE daemon used per gigabyte
     */
    private record Run(double bytesPerSecond, double cpuPerGigabyte) {}

    @Override
    public List<Measurement> measure(GitCheckout build) {
        return build.measureLab(manifests, progress, this::measure);
    }

    private List<Measurement> measure(Lab lab) throws IOException {

        lab.netns("cloud1-a").runOrThrow("iperf3", "--server", "--daemon");
        Await.sleep(SETTLE_TIME);
        var rounds = new ArrayList<List<Measurement>>();
        for (int round = 0; round < ROUNDS; round++) {
            var selvedge = run(lab);
            var plainTunnel = plainTunnel(lab);
            progress.print(
                    "Selvedge %.0f MB/s, plain strongSwan %.0f MB/s"
                            .formatted(
                                    selvedge.bytesPerSecond() / 1e6,
                                    plainTunnel.bytesPerSecond() / 1e6));
            rounds.add(
                    List.of(
                            new Measurement(
                                    "selvedge",
                                    "throughput per second with Selvedge",
                                    Unit.BYTES,
                                    selvedge.bytesPerSecond()),
                            new Measurement(
                                    "bare",
                                    "throughput per second with plain strongSwan",
                                    Unit.BYTES,
                                    plainTunnel.bytesPerSecond()),
                            new Measurement(
                                    "percent",
                                    "  Selvedge as a percentage of plain strongSwan",
                                    Unit.COUNT,
                                    100 * selvedge.bytesPerSecond() / plainTunnel.bytesPerSecond()),
                            new Measurement(
                                    "cost",
                                    "CPU time of the edge's IKE daemon per gigabyte",
                                    Unit.SECONDS,
                                    selvedge.cpuPerGigabyte())));
        }
        return new MeasurementSeries(GitCheckout.LAB, rounds).medians();
    }

    private static Run plainTunnel(Lab lab) throws IOException {
        signal(lab, "-STOP");
        for (var end : TUNNEL_ENDS) {
            lab.netns(end).runOrThrow("nft", "flush ruleset");
            ProcessRunner.runOrThrow(
                    List.of("chrt", "--all-tasks", "--other", "--pid", "0", daemon(lab, end)), "");
        }
        var run = run(lab);
        signal(lab, "-CONT");
        Await.require(
                TIMEOUT,
                "the node agents did not restore their nftables rules before the timeout",
                () ->
                        TUNNEL_ENDS.stream()
                                .map(end -> lab.netns(end).runOrThrow("nft", "list tables"))
                                .allMatch(tables -> tables.contains("inet selvedge\n")));
        Await.sleep(
                Duration.ofSeconds(
                        5)); // Let the node agents restore the other flushed tables before the next
        // transfer starts.
        return run;
    }

    private static void signal(Lab lab, String signal) {
        for (var end : TUNNEL_ENDS) {
            ProcessRunner.runOrThrow(
                    List.of("kill", signal, "" + lab.process(end).pid().orElseThrow()), "");
        }
    }

    private static String daemon(Lab lab, String node) throws IOException {
        return Files.readString(lab.files().resolve("nodes", node, "data/charon/charon.pid"))
                .strip();
    }

    /** Runs a warm-up transfer, then runs and returns the measured transfer. */
    private static Run run(Lab lab) throws IOException {
        var _ = transfer(lab);
        return transfer(lab);
    }

    private static Run transfer(Lab lab) throws IOException {
        var daemon = new ProcessStats(Path.of("/proc", daemon(lab, "edge4")));
        var before = daemon.cpuTime();

        var transfer = Iperf.run(lab.netns("edge4-a"), lab.podAddress("cloud1-a"), "--time", "4");
        return new Run(
                transfer.bytesPerSecond(),
                daemon.cpuTime().minus(before).toNanos() / transfer.bytes());
    }
}
