// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Measurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.ProgressPrinter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Measures the traffic that a demo edge sends through idle tunnels. It then repeatedly cuts the
 * path to a peer while a pod talks only to the cloud, and measures how soon the failure is
 * detected.
 */
record ProbeBenchmark(Path manifests, int times, ProgressPrinter progress) implements Benchmark {
    private static final String EDGE = "edge4";
    private static final List<String> PEERS = List.of("edge1", "edge2", "edge3");
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration MEASURE_TIME = Duration.ofMinutes(3);

    /**
     * The minimum wait between two simulated path failures. Nodes probe faster for a few seconds
     * after a path changes, so an earlier failure would be detected unrealistically quickly.
     */
    private static final Duration COOL_DOWN = Duration.ofSeconds(8);

    private static final Pattern COUNTER_PATTERN = Pattern.compile("packets (\\d+) bytes (\\d+)");

    /**
     * The bytes that IPv4, UDP and ESP with AES-GCM add to a packet whose length is a multiple of
     * four (RFC 3948, RFC 4106).
     */
    private static final int ESP_OVERHEAD = 20 + 8 + 8 + 8 + 4 + 16;

    @Override
    public List<Measurement> measure(GitCheckout build) {
        return build.measureLab(manifests, progress, this::measure);
    }

    private List<Measurement> measure(Lab lab) {
        var idle = bytes(lab);
        try (var _ =
                Pinger.start("cloud", lab.netns(EDGE + "-a"), null, lab.podAddress("cloud1-a"))) {
            Await.sleep(COOL_DOWN);
            return Stream.concat(idle.stream(), measureDetection(lab).stream()).toList();
        }
    }

    private List<Measurement> bytes(Lab lab) {
        progress.print(
                "waiting for "
                        + EDGE
                        + " to become idle, then counting its traffic for three minutes");
        await(lab, "direct");
        Await.sleep(Duration.ofMinutes(1));
        lab.netns(EDGE).nft(counterRules("ipsec0") + counterRules("ipsec1"));
        Await.sleep(MEASURE_TIME);
        return Stream.of(
                        rates(
                                lab,
                                "probes-ipsec1",
                                PEERS.size(),
                                "edge",
                                "probe bytes to each edge"),
                        rates(
                                lab,
                                "all-ipsec1",
                                PEERS.size(),
                                "edgeAll",
                                "  including gossip and cluster membership"),
                        rates(lab, "probes-ipsec0", 1, "connector", "probe bytes to the connector"),
                        rates(
                                lab,
                                "all-ipsec0",
                                1,
                                "connectorAll",
                                "  including gossip, cluster membership and reports"))
                .flatMap(List::stream)
                .toList();
    }

    /**
     * Returns nftables rules that count the probe traffic and the total traffic on a tunnel
     * interface. Pings larger than 200 bytes are MTU probes and are not counted. The table name
     * starts with {@code selvedge}, because the node would send extra probes if it detected another
     * program's table.
     */
    private static String counterRules(String device) {
        return """
        table inet selvedge-bench {
            counter probes-%1$s {}
            counter all-%1$s {}
            chain %1$s {
                type filter hook postrouting priority 500;
                oifname != %1$s return
                icmp type { echo-request, echo-reply } meta length > 200 return
                counter name all-%1$s
                meta l4proto icmp counter name probes-%1$s
                meta l4proto { tcp, udp } th dport 9 counter name probes-%1$s
                tcp sport 9 counter name probes-%1$s
            }
        }
        """
                .formatted(device);
    }

    private static List<Measurement> rates(
            Lab lab, String counter, int peers, String name, String label) {
        var listed =
                lab.netns(EDGE)
                        .runOrThrow("nft", "list", "counter", "inet", "selvedge-bench", counter);
        var counted = COUNTER_PATTERN.matcher(listed).results().findFirst().orElseThrow();
        double packets = Double.parseDouble(counted.group(1)) / peers / MEASURE_TIME.toSeconds();
        double bytes = Double.parseDouble(counted.group(2)) / peers / MEASURE_TIME.toSeconds();
        return List.of(
                new Measurement(name, label, Unit.RATE, bytes),
                new Measurement(
                        name + "Wrapped",
                        "    including ESP, UDP and IP headers",
                        Unit.RATE,
                        bytes + packets * ESP_OVERHEAD));
    }

    private List<Measurement> measureDetection(Lab lab) {
        var first = new ArrayList<Double>();
        var both = new ArrayList<Double>();
        for (int round = 0; round < times; round++) {
            var peer = PEERS.get(round % PEERS.size());
            lab.cut(NetworkPartition.of(EDGE, peer));
            long cut = System.nanoTime();
            await(lab, peer, "relay", 1);
            first.add((System.nanoTime() - cut) / 1e9);
            await(lab, peer, "relay", 2);
            both.add((System.nanoTime() - cut) / 1e9);
            progress.print(
                    ("path to %s cut: one end switched to the relay after %.2f s,"
                                    + " both ends after %.2f s")
                            .formatted(peer, first.getLast(), both.getLast()));
            lab.healAll();
            await(lab, "direct");
            Await.sleep(COOL_DOWN.plusMillis(ThreadLocalRandom.current().nextInt(2_000)));
        }
        return List.of(
                new Measurement(
                        "noticed",
                        "longest time to detect a failed path",
                        Unit.SECONDS,
                        Collections.max(first)),
                new Measurement(
                        "left",
                        "  until both ends use the relay",
                        Unit.SECONDS,
                        Collections.max(both)));
    }

    private static void await(Lab lab, String path) {
        PEERS.forEach(peer -> await(lab, peer, path, 2));
    }

    private static void await(Lab lab, String peer, String path, int ends) {
        if (!Await.until(
                TIMEOUT,
                () ->
                        Stream.of(usesPath(lab, EDGE, peer, path), usesPath(lab, peer, EDGE, path))
                                        .filter(it -> it)
                                        .count()
                                >= ends)) {
            throw new LabException(
                    "timed out waiting for %s and %s to report the path '%s'"
                            .formatted(EDGE, peer, path));
        }
    }

    private static boolean usesPath(Lab lab, String node, String peer, String path) {
        var tunnel = lab.requireStatus(node).tunnel(peer);
        return tunnel != null && tunnel.path().equals(path);
    }
}
