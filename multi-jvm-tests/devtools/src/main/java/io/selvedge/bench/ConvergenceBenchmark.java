// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Measurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/**
 * Measures the time from the start of the first edge process until all pairs of pods in a Community
 * have answered each other's pings. The benchmark sends the pings itself instead of reading the
 * nodes' status, so that all builds are measured in the same way.
 *
 * @param busy the number of busy-loop processes that generate background CPU load
 */
record ConvergenceBenchmark(int edges, int busy, ProgressPrinter progress) implements Benchmark {
    private static final Duration TIMEOUT = Duration.ofMinutes(15);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    @Override
    public List<Measurement> measure(GitCheckout build) {
        try {
            var manifests = Files.createTempDirectory("selvedge-converge-");
            try {
                LanCommunityManifests.write(edges, manifests);
                return List.of(measureUnderLoad(build, manifests));
            } finally {
                Lab.delete(manifests);
            }
        } catch (IOException failure) {
            throw new LabException("failed to write the lab manifests: " + failure, failure);
        }
    }

    private Measurement measureUnderLoad(GitCheckout build, Path manifests) {
        try (var _ = new CpuLoadGenerator(busy)) {
            return time(build, manifests);
        } finally {

            build.removeLab();
        }
    }

    private Measurement time(GitCheckout build, Path manifests) {
        var up =
                Thread.ofVirtual()
                        .start(() -> {
                            try {
                                build.lab("up", "-f", manifests.toString());
                            } catch (LabException timedOut) {
                                // 'lab up' may time out on a large lab, but leaves the lab running.
                                // The benchmark continues, because it detects convergence with its
                                // own pings.
                            }
                        });
        if (!Await.until(TIMEOUT, () -> !run("ip", "netns", "pids", netns("edge1")).isBlank())) {
            throw new LabException(
                    "no node of build " + build.name() + " started before the timeout");
        }
        long start = System.nanoTime();
        var pods = new TreeMap<String, String>();
        var answered = new HashSet<String>();
        int pairs = edges * (edges - 1);
        int reportedQuarter = 0;
        while (answered.size() < pairs) {
            if (System.nanoTime() - start > TIMEOUT.toNanos()) {
                var message =
                        "build %s: only %d of %d pod pairs were reachable after %d minutes"
                                .formatted(
                                        build.name(), answered.size(), pairs, TIMEOUT.toMinutes());
                if (!build.isBaseline()) {
                    throw new LabException(message);
                }
                progress.print(message);
                break;
            }
            Await.sleep(POLL_INTERVAL);
            findPodAddresses(pods);
            pods.forEach((pod, _) -> pingPending(pod, pods, answered));
            if (answered.size() * 4 / pairs > reportedQuarter) {
                reportedQuarter = answered.size() * 4 / pairs;
                progress.print(
                        "%d of %d pod pairs reachable after %.0f s"
                                .formatted(answered.size(), pairs, secondsSince(start)));
            }
        }
        double seconds = secondsSince(start);
        up.interrupt();
        return new Measurement(
                "quiet",
                "time until all pods reach each other",
                answered.size() < pairs ? Unit.SECONDS_AT_LEAST : Unit.SECONDS,
                seconds);
    }

    private void findPodAddresses(TreeMap<String, String> pods) {
        for (int i = 1; pods.size() < edges && i <= edges; i++) {
            var pod = "edge" + i + "-a";
            if (!pods.containsKey(pod)) {
                var output = run("ip", "-n", netns(pod), "-4", "-br", "address", "show", "eth0");
                int slash = output.indexOf('/');
                if (slash > 0) {
                    pods.put(pod, output.substring(output.lastIndexOf(' ', slash) + 1, slash));
                }
            }
        }
    }

    /**
     * Pings, from one pod, all other pods that have not answered it yet, and adds the successful
     * pairs to {@code answered}.
     */
    private static void pingPending(
            String pod, TreeMap<String, String> pods, Set<String> answered) {
        var command =
                new ArrayList<>(
                        List.of("ip", "netns", "exec", netns(pod), "fping", "-a", "-r0", "-t300"));
        int baseSize = command.size();
        pods.forEach((other, address) -> {
            if (!other.equals(pod) && !answered.contains(pod + " " + address)) {
                command.add(address);
            }
        });
        if (command.size() > baseSize) {
            run(command.toArray(String[]::new))
                    .lines()
                    .forEach(address -> answered.add(pod + " " + address.strip()));
        }
    }

    private static String netns(String name) {
        return "selv-" + GitCheckout.LAB + "-" + name;
    }

    private static double secondsSince(long start) {
        return (System.nanoTime() - start) / 1e9;
    }

    private static String run(String... command) {
        return ProcessRunner.run(List.of(command), "").out();
    }
}
