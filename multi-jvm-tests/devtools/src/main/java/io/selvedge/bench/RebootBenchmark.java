// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Measurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ProcessRunner;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/**
 * Measures how soon an edge's pod is reachable again after a reboot. The benchmark kills the
 * processes of a demo edge, removes their kernel state, restarts the edge, and pings its pod from
 * other nodes.
 */
record RebootBenchmark(Path manifests, int busy) implements Benchmark {
    private static final String NETNS_PREFIX = "selv-" + GitCheckout.LAB + "-";
    private static final String EDGE = "edge2";
    private static final String POD_ADDRESS = "10.244.2.2";
    private static final Duration SETTLE_TIME = Duration.ofSeconds(20);

    /**
     * The time between the simulated power-off of the edge and its restart. A real host takes
     * longer than this to boot.
     */
    private static final Duration DOWNTIME = Duration.ofSeconds(10);

    private static final String POWER_OFF_SCRIPT =
            """
            nft flush ruleset
            while ip rule del protocol 83 2>/dev/null; do :; done
            for rule in 220 40000; do ip rule del priority $rule; done
            ip route flush table all proto 83
            ip link del selvedge-probe
            ip link del selvedge0
            """;

    @Override
    public List<Measurement> measure(GitCheckout build) {
        try {
            build.lab("up", "-f", manifests.toString());
            Await.sleep(SETTLE_TIME);
            build.lab("kill", EDGE);
            ProcessRunner.runOrThrow(List.of("ip", "netns", "pids", NETNS_PREFIX + EDGE), "")
                    .lines()
                    .flatMap(pid -> ProcessHandle.of(Long.parseLong(pid)).stream())
                    .forEach(ProcessHandle::destroyForcibly);
            ProcessRunner.runOrThrow(
                    List.of("ip", "netns", "exec", NETNS_PREFIX + EDGE, "sh"), POWER_OFF_SCRIPT);
            Await.sleep(DOWNTIME);
            return boot(build);
        } finally {
            build.removeLab();
        }
    }

    private List<Measurement> boot(GitCheckout build) {
        try (var _ = new CpuLoadGenerator(busy);
                var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            var start = CompletableFuture.supplyAsync(RebootBenchmark::awaitFirstProcess, threads);
            var pings =
                    Stream.of("cloud1", "edge4")
                            .map(from ->
                                    CompletableFuture.supplyAsync(
                                            () -> awaitReachable(from, start.join()), threads))
                            .toList();
            build.lab("start", EDGE);
            return pings.stream().map(CompletableFuture::join).toList();
        }
    }

    /**
     * Waits for the edge's first process and returns the {@link System#nanoTime} at which it
     * appeared. Timing starts there to exclude the considerable startup time of the lab command.
     */
    private static long awaitFirstProcess() {
        var pids = List.of("ip", "netns", "pids", NETNS_PREFIX + EDGE);
        Await.require(
                SETTLE_TIME,
                EDGE + " did not start before the timeout",
                () -> !ProcessRunner.runOrThrow(pids, "").isBlank());
        return System.nanoTime();
    }

    private static Measurement awaitReachable(String from, long start) {
        var ping =
                List.of(
                        "ip",
                        "netns",
                        "exec",
                        NETNS_PREFIX + from + "-a",
                        "fping",
                        "-r0",
                        "-t100",
                        POD_ADDRESS);
        if (!Await.until(Duration.ofMinutes(3), () -> ProcessRunner.run(ping, "").code() == 0)) {
            throw new LabException(
                    ("the pod on %s did not answer pings from the pod on %s within"
                                    + " three minutes")
                            .formatted(EDGE, from));
        }
        return new Measurement(
                from,
                "time until the pod is reachable from " + from,
                Unit.SECONDS,
                (System.nanoTime() - start) / 1e9);
    }
}
