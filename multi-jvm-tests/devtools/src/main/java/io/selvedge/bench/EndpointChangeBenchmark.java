// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Measurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.GlobalServiceClient;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.lab.ServiceExportManifests;
import java.io.IOException;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;

/**
 * Measures the cost of one endpoint change with few and with many exported Services. The member
 * changes an EndpointSlice, and the host follows with its Service rules, its DNS data and its
 * Kubernetes objects. The measurement starts when both clusters are idle, and the usage of an
 * equally long idle period is subtracted.
 *
 * @param many the larger number of exported Services
 */
record EndpointChangeBenchmark(Path manifests, int many, int changes, ProgressPrinter progress)
        implements Benchmark {
    static final int FEW = 50;

    private static final ServiceExportManifests WEB = new ServiceExportManifests("web");
    private static final List<String> PODS = List.of("shop-web", "shop-client");
    private static final Duration CONNECT_INTERVAL = Duration.ofMillis(5);
    private static final Duration STORE_TIMEOUT = Duration.ofMinutes(2);

    /** The pause after each change, in which the clusters finish writing their objects. */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    /** The share of one core above which a JVM is not idle. An idle JVM uses about half of it. */
    private static final double MAX_IDLE_LOAD = 0.1;

    /** The time for which both JVMs must be idle. It exceeds the delays of their status writes. */
    private static final Duration IDLE_WINDOW = Duration.ofSeconds(30);

    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(20);

    /** Counts all gossip between the connectors, without the headers that the tunnel adds. */
    private static final String GOSSIP_COUNTER =
            """
            table ip bench {
              counter gossip {}
              chain in { type filter hook input priority -300; ip saddr 244.0.0.0/6 udp dport 7946 counter name gossip; }
              chain out { type filter hook output priority -300; ip daddr 244.0.0.0/6 udp dport 7946 counter name gossip; }
            }
            """;

    /** The prefix of the threads of the node agent's actor system, which has no authority. */
    private static final String AGENT_THREADS = "fabric-";

    private static final Pattern BYTES = Pattern.compile("bytes (\\d+)");

    /** The resources used so far. CPU times are in milliseconds. */
    record Usage(double exporterCpu, double agentCpu, double importerCpu, double bytes) {
        boolean isIdle(Duration period) {
            return Math.max(exporterCpu, importerCpu) <= MAX_IDLE_LOAD * period.toMillis();
        }

        /**
         * Subtracts the usage of an idle period.
         *
         * @throws LabException if any difference is not positive
         */
        Usage above(Usage idle, int services) {
            var cost = minus(idle);
            if (DoubleStream.of(cost.exporterCpu, cost.agentCpu, cost.importerCpu, cost.bytes)
                    .anyMatch(each -> each <= 0)) {
                throw new LabException(
                        ("the measurement with %d Services is invalid, because the idle period"
                                        + " (%s) used at least as much as the changes (%s); stop"
                                        + " other programs, and run it again with more --changes")
                                .formatted(services, idle, this));
            }
            return cost;
        }

        Usage minus(Usage other) {
            return new Usage(
                    exporterCpu - other.exporterCpu,
                    agentCpu - other.agentCpu,
                    importerCpu - other.importerCpu,
                    bytes - other.bytes);
        }
    }

    /**
     * The milliseconds until the new endpoint responded in the other cluster.
     *
     * @param total from the start of kubectl
     * @param fromConnector from the time at which the exporting connector stored the Service record
     */
    private record Delays(double total, double fromConnector) {}

    @Override
    public List<Measurement> measure(GitCheckout build) {
        return SingleNodeLab.run(build, manifests, progress, this::measure);
    }

    private List<Measurement> measure(SingleNodeLab lab) throws IOException {
        var member = lab.member();
        member.netns(SingleNodeLab.MEMBER_NODE).nft(GOSSIP_COUNTER);
        var first = List.of(member.podAddress(PODS.getFirst()));
        member.applyManifest(
                "web.yaml", WEB.service(SingleNodeLab.MEMBER_NODE, first) + WEB.export());
        var clusterIp =
                new GlobalServiceClient(lab.host(), "hq-client")
                        .awaitServedBy(WEB.dnsName(), PODS.getFirst());
        var before = measure(lab, clusterIp, 1, FEW);
        var after = measure(lab, clusterIp, FEW, many);
        var results = new ArrayList<Measurement>();
        results.add(new Measurement("services", "exported Services", Unit.COUNT, many));
        for (int i = 0; i < before.size(); i++) {
            var few = before.get(i);
            double value = after.get(i).value();
            results.add(
                    new Measurement(
                            few.name() + "Few",
                            "%s, %d Services".formatted(few.label(), FEW),
                            few.unit(),
                            few.value()));
            results.add(
                    new Measurement(
                            few.name() + "Many",
                            "  %d Services".formatted(many),
                            few.unit(),
                            value));
            results.add(
                    new Measurement(
                            few.name() + "Ratio", "  ratio", Unit.RATIO, value / few.value()));
        }
        return results;
    }

    /** Raises the number of exported Services, and returns the costs of one change. */
    private List<Measurement> measure(SingleNodeLab lab, String clusterIp, int existing, int size)
            throws IOException {
        var member = lab.member();
        var addresses =
                member.topology().pods().stream()
                        .map(pod -> member.podAddress(pod.name()))
                        .toList();
        SingleNodeLab.create(
                member,
                "stock",
                existing,
                size,
                each -> each.service(SingleNodeLab.MEMBER_NODE, addresses) + each.export());
        progress.print("exported %d Services; waiting for their imports".formatted(size));
        SingleNodeLab.awaitImports(member, size);
        SingleNodeLab.awaitImports(lab.host(), size);
        progress.print("waiting until both clusters are idle");
        awaitIdle(lab);
        progress.print("warming up");
        change(lab, clusterIp);
        progress.print("measuring the changes");
        var atStart = usage(lab);
        long start = System.nanoTime();
        var delays = change(lab, clusterIp);
        var elapsed = Duration.ofNanos(System.nanoTime() - start);
        var atEnd = usage(lab);
        progress.print("measuring the idle clusters");
        Await.sleep(elapsed);
        var idle = usage(lab).minus(atEnd);
        var used = atEnd.minus(atStart).above(idle, size);
        double seconds = elapsed.toMillis() / 1e3;
        int count = delays.size();
        return List.of(
                new Measurement(
                        "totalMillis",
                        "median time from kubectl until the new endpoint responds",
                        Unit.LATENCY_MILLIS,
                        median(delays, Delays::total)),
                new Measurement(
                        "pathMillis",
                        "median time from only the exporting connector",
                        Unit.LATENCY_MILLIS,
                        median(delays, Delays::fromConnector)),
                new Measurement(
                        "bytes", "bytes between the clusters", Unit.COUNT, used.bytes() / count),
                new Measurement(
                        "exporterCpuMillis",
                        "CPU time of the exporting cluster",
                        Unit.LATENCY_MILLIS,
                        used.exporterCpu() / count),
                new Measurement(
                        "exporterAgentCpuMillis",
                        "CPU time of only its node agent",
                        Unit.LATENCY_MILLIS,
                        used.agentCpu() / count),
                new Measurement(
                        "importerCpuMillis",
                        "CPU time of the importing cluster",
                        Unit.LATENCY_MILLIS,
                        used.importerCpu() / count),
                new Measurement(
                        "idleCpuMillis",
                        "CPU time of both idle clusters per second",
                        Unit.LATENCY_MILLIS,
                        (idle.exporterCpu() + idle.importerCpu()) / seconds));
    }

    /** Waits until the clusters have finished writing their objects and their audit logs. */
    private static void awaitIdle(SingleNodeLab lab) {
        Await.require(
                IDLE_TIMEOUT,
                ("the clusters did not become idle: a JVM still uses more than %.0f%% of a core;"
                                + " stop other programs, or try fewer --services")
                        .formatted(100 * MAX_IDLE_LOAD),
                () -> {
                    var before = usage(lab);
                    Await.sleep(IDLE_WINDOW);
                    return usage(lab).minus(before).isIdle(IDLE_WINDOW);
                });
    }

    /** Moves the endpoint to the other pod and back, until there are enough changes. */
    private List<Delays> change(SingleNodeLab lab, String clusterIp) throws IOException {
        var delays = new ArrayList<Delays>();
        while (delays.size() < changes) {
            for (var pod : PODS.reversed()) {
                delays.add(moveTo(lab, clusterIp, pod));
                ClusterSetBenchmark.sleepWithJitter(PAUSE);
            }
        }
        return delays;
    }

    private static Delays moveTo(SingleNodeLab lab, String clusterIp, String pod)
            throws IOException {
        var member = lab.member();
        var client = new ConnectionAttempts(lab.host().netns("hq-client"), CONNECT_INTERVAL);
        var endpoints =
                ServiceExportManifests.endpoints(
                        SingleNodeLab.MEMBER_NODE, List.of(member.podAddress(pod)));
        var records = member.recordsDirectory(SingleNodeLab.MEMBER_NODE);
        try (var threads = Executors.newVirtualThreadPerTaskExecutor();
                var watcher = records.getFileSystem().newWatchService()) {
            records.register(watcher, StandardWatchEventKinds.ENTRY_MODIFY);
            var storedAt =
                    threads.submit(() -> {
                        watcher.take();
                        return System.nanoTime();
                    });
            long start = System.nanoTime();
            var patched =
                    threads.submit(() ->
                            member.runKubectl(
                                    "patch",
                                    "endpointslice/" + WEB.name(),
                                    "--type=merge",
                                    "--patch={\"endpoints\":%s}".formatted(endpoints)));
            long stored = storedAt.get(STORE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            long responded = client.firstResponse(clusterIp, pod);
            patched.get();
            return new Delays((responded - start) / 1e6, (responded - stored) / 1e6);
        } catch (ExecutionException | TimeoutException failed) {
            throw new LabException("failed to change the endpoint: " + failed, failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new LabException("interrupted", interrupted);
        }
    }

    private static double median(List<Delays> delays, Function<Delays, Double> value) {
        return ClusterSetBenchmark.percentile(delays.stream().map(value).toList(), 50);
    }

    private static Usage usage(SingleNodeLab lab) {
        var counter =
                lab.member()
                        .netns(SingleNodeLab.MEMBER_NODE)
                        .runOrThrow("nft", "list", "counter", "ip", "bench", "gossip");
        var bytes = BYTES.matcher(counter);
        if (!bytes.find()) {
            throw new LabException("failed to parse the nftables counter: " + counter);
        }
        var exporter = jvm(lab.member());
        return new Usage(
                (double) exporter.cpuTime().toMillis(),
                exporter.threadCpuTime(AGENT_THREADS).toNanos() / 1e6,
                (double) jvm(lab.host()).cpuTime().toMillis(),
                Double.parseDouble(bytes.group(1)));
    }

    private static ProcessStats jvm(Lab cluster) {
        return NetnsProcesses.of(cluster.netns(cluster.fabric().authority())).jvm();
    }
}
