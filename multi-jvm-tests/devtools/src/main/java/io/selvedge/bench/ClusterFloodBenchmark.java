// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Measurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.GlobalServiceClient;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabSession;
import io.selvedge.lab.MultiClusterLab;
import io.selvedge.lab.PingReport;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.model.ClusterAdmission;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * Measures the effect of a flood from a hostile member (see {@link ClusterFloodGenerator}) on the
 * host's connector, and on the traffic and records between the host and the other member.
 */
record ClusterFloodBenchmark(Path manifests, int rate, ProgressPrinter progress)
        implements Benchmark {
    private static final Duration SETTLE_TIME = Duration.ofSeconds(20);
    private static final int CHANGES = 3;
    private static final String HOST = "beijing";
    private static final String MEMBER = "shanghai";
    private static final String HOSTILE = "suzhou";
    private static final String CONNECTOR = "cloud1";

    @Override
    public List<Measurement> measure(GitCheckout build) {
        try {
            build.lab("up", "-f", manifests.toString());
            return measure(LabSession.of(GitCheckout.LAB, progress).openClusters());
        } catch (IOException failed) {
            throw new LabException("the flood benchmark failed: " + failed, failed);
        } finally {
            build.removeLab();
        }
    }

    private List<Measurement> measure(MultiClusterLab lab) throws IOException {
        var hostile = lab.cluster(HOSTILE);
        // The hostile node agent keeps running, because the flood can disrupt its own tunnel.
        lab.host()
                .netns(CONNECTOR)
                .nft(
                        "table ip bench { chain input { type filter hook input priority -400; ip saddr %s meta l4proto udp counter; }; }\n"
                                .formatted(controlAddress(hostile)));
        Await.sleep(SETTLE_TIME);
        var results = new ArrayList<>(measure(lab, "idle"));
        for (var kind : ClusterFloodGenerator.Kind.values()) {
            var name = kind.name().toLowerCase(Locale.ROOT);
            progress.print("sending %d datagrams per second: %s".formatted(rate, name));
            var flooder =
                    FloodBenchmark.startFlooder(
                            hostile,
                            CONNECTOR,
                            ClusterFloodGenerator.class,
                            kind.name(),
                            Integer.toString(rate),
                            controlAddress(hostile),
                            controlAddress(lab.host()));
            try {
                results.addAll(measure(lab, name));
            } finally {
                FloodBenchmark.stopFlooder(flooder);
            }
        }
        // Proves that the flood has passed the tunnel and that its exports were valid.
        var client = new GlobalServiceClient(lab.host(), "bj-cloud");
        if (IntStream.range(0, 10)
                .allMatch(
                        i -> client.resolve("flood%d.default.svc.global".formatted(i)).isEmpty())) {
            throw new LabException("the host imported none of the flood's exports");
        }
        return results;
    }

    /** Measures the CPU usage first, because it must not include the work for endpoint changes. */
    private List<Measurement> measure(MultiClusterLab lab, String phase) {
        var host = lab.host();
        var member = lab.cluster(MEMBER);
        var connector = NetnsProcesses.of(host.netns(CONNECTOR));
        long receivedBefore = received(host);
        long start = System.nanoTime();
        double cpu;
        PingReport pings;
        try (var pinger =
                Pinger.start(phase, host.netns("bj-edge"), null, member.podAddress("sh-edge"))) {
            cpu = (FloodBenchmark.cpuUsage(connector) + FloodBenchmark.cpuUsage(connector)) / 2;
            pings = Pinger.stop(List.of(pinger)).getFirst();
        }
        double received = (received(host) - receivedBefore) * 1e9 / (System.nanoTime() - start);
        var atHost = List.of(new GlobalServiceClient(host, "bj-edge"));
        var atMember = List.of(new GlobalServiceClient(member, "sh-edge"));
        double slowest = 0;
        for (int i = 0; i < CHANGES; i++) {
            double toHost = ClusterSetBenchmark.changeEndpoint(lab, MEMBER, "sh-edge", atHost);
            double toMember = ClusterSetBenchmark.changeEndpoint(lab, HOST, "bj-cloud", atMember);
            progress.print(
                    "%s: an endpoint change took %.2f s to the host and %.2f s to the member"
                            .formatted(phase, toHost, toMember));
            slowest = Math.max(slowest, Math.max(toHost, toMember));
        }
        return List.of(
                new Measurement(
                        phase + "Cpu",
                        phase + ": CPU time of the host's connector",
                        Unit.MILLISECONDS,
                        cpu),
                new Measurement(
                        phase + "Received", "  datagrams out of the tunnel", Unit.RATE, received),
                new Measurement(
                        phase + "PingsSent",
                        "  pings between the other clusters",
                        Unit.COUNT,
                        pings.sent()),
                new Measurement(phase + "PingsLost", "  pings lost", Unit.COUNT, pings.lost()),
                new Measurement(
                        phase + "ChangeMaxSeconds",
                        "  slowest endpoint change",
                        Unit.SECONDS,
                        slowest));
    }

    /** Returns the number of datagrams that have reached the host from the hostile connector. */
    private static long received(Lab host) {
        return Long.parseLong(
                host.netns(CONNECTOR)
                        .runOrThrow("nft", "list", "table", "ip", "bench")
                        .replaceFirst("(?s).*packets (\\d+).*", "$1"));
    }

    private static String controlAddress(Lab cluster) {
        var range = ClusterAdmission.CONTROL_RANGE.toString();
        return cluster.netns(CONNECTOR)
                .runOrThrow("ip", "-brief", "-4", "address", "show", "to", range)
                .replaceFirst("(?s).*?([0-9.]+)/.*", "$1");
    }
}
