// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Measurement.Unit;
import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.ipsec.CharonSettings;
import io.selvedge.driver.ipsec.CharonSupervisor;
import io.selvedge.driver.ipsec.EspBackend;
import io.selvedge.driver.ipsec.LocalIkeKeyPair;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.store.FileRecordStore;
import io.selvedge.plan.IkeWorkerDaemon;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.replication.record.DecodedRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Measures the time, CPU and memory that a connector needs to re-establish tunnels with many edges,
 * which {@link EmulatedSite}s emulate. The measured connector does not run the authority, so its
 * resource usage comes only from the tunnels.
 */
record TunnelBenchmark(
        Path manifests, SyntheticNodes synthetic, boolean workers, ProgressPrinter progress)
        implements Benchmark {
    private static final String CONNECTOR = "cloud2";
    private static final IpAddress CONNECTOR_ADDRESS = IpAddress.parse("10.99.2.2");

    private static final Duration TIMEOUT = Duration.ofMinutes(8);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    @Override
    public List<Measurement> measure(GitCheckout build) {
        return build.measureLab(manifests, progress, this::measure);
    }

    private List<Measurement> measure(Lab lab) throws IOException {
        if (workers) {
            var fabric = lab.intentDirectory().resolve("fabric.yaml");
            AtomicFile.write(fabric, Files.readString(fabric) + "  connectorWorkers: true\n");
        }
        long baseMiB = lab.process(CONNECTOR).residentMiB();
        var keys =
                synthetic.register().stream()
                        .map(each ->
                                new LocalIkeKeyPair(
                                        each.ikeKey(), Bytes.of(each.privateKey().getEncoded())))
                        .toList();
        synthetic.writeNodes(lab.intentDirectory());
        var data = lab.files().resolve("nodes").resolve(CONNECTOR).resolve("data");
        var payloads = awaitGrants(data);
        lab.process("cloud1").kill();
        var sites = sites(lab, connections(payloads), keys);
        try {
            for (var site : sites) {
                site.restartDaemon();
            }
            progress.print(
                    "all tunnels initially established after %.0f s".formatted(connect(sites)));

            for (var site : sites) {
                site.restartDaemon();
            }
            var jvm = ProcessStats.of(lab.process(CONNECTOR).pid().orElseThrow());
            var oldDaemons = daemons(data);
            oldDaemons.forEach(ProcessHandle::destroyForcibly);
            oldDaemons.forEach(each ->
                    each.onExit().join()); // Wait for the killed daemons to exit. The kernel then
            // adds their CPU time to the parent JVM, which must
            // happen before the measurement starts.
            var before = jvm.cpuTime();
            double seconds = connect(sites);
            return List.of(
                    new Measurement(
                            "again",
                            "time to re-establish " + synthetic.size() + " tunnels",
                            Unit.SECONDS,
                            seconds),
                    new Measurement(
                            "jvm",
                            "  CPU time of the JVM and its child processes",
                            Unit.SECONDS,
                            jvm.cpuTime().minus(before).toMillis() / 1e3),
                    new Measurement(
                            "daemon",
                            "  CPU time of the IKE daemons",
                            Unit.SECONDS,
                            daemons(data).stream()
                                            .mapToLong(each ->
                                                    ProcessStats.of(each.pid())
                                                            .cpuTime()
                                                            .toMillis())
                                            .sum()
                                    / 1e3),
                    new Measurement(
                            "memory",
                            "peak JVM memory per tunnel, in kB",
                            Unit.COUNT,
                            (jvm.number("VmHWM") - 1_024.0 * baseMiB) / synthetic.size()));
        } finally {
            sites.forEach(EmulatedSite::close);
        }
    }

    /**
     * Waits until the connector has received the grant (the authority's signed identity record) of
     * every synthetic node. Returns the payloads of all records that the connector stores.
     */
    private List<Payload> awaitGrants(Path data) throws IOException {
        progress.print("waiting for the grants of " + synthetic.size() + " nodes");
        for (long start = System.nanoTime();
                System.nanoTime() - start < TIMEOUT.toNanos();
                Await.sleep(POLL_INTERVAL.multipliedBy(5))) {
            var payloads =
                    FileRecordStore.peek(data.resolve("records"), _ -> true).stream()
                            .flatMap(record -> record.decode().stream())
                            .map(DecodedRecord::payload)
                            .toList();
            if (syntheticGrants(payloads).size() == synthetic.size()) {
                return payloads;
            }
        }
        throw new LabException("the connector did not receive all grants within " + TIMEOUT);
    }

    private static List<NodeGrant> syntheticGrants(List<Payload> payloads) {
        return all(NodeGrant.class, payloads)
                .filter(grant -> grant.name().startsWith("off"))
                .toList();
    }

    private static <P> Stream<P> all(Class<P> kind, List<Payload> payloads) {
        return payloads.stream().filter(kind::isInstance).map(kind::cast);
    }

    private static List<Connection> connections(List<Payload> payloads) {
        var settings = all(Payload.FabricSettings.class, payloads).findFirst().orElseThrow();
        var connector =
                all(NodeGrant.class, payloads)
                        .filter(grant -> grant.name().equals(CONNECTOR))
                        .findFirst()
                        .orElseThrow();
        var remoteSelectors = new TreeSet<>(settings.clusterCidrs());
        remoteSelectors.add(settings.fabricCidr());
        return syntheticGrants(payloads).stream()
                .map(edge -> {
                    var own = new TreeSet<>(edge.podCidrs());
                    own.add(edge.fabricAddress().asCidr());
                    return new Connection(
                            edge.name(),
                            edge.ikeKey(),
                            CONNECTOR,
                            connector.ikeKey(),
                            List.of(CONNECTOR_ADDRESS),
                            settings.ports().workers()
                                    ? IkeWorkerDaemon.of(edge.fabricAddress()).port()
                                    : Connection.IKE_PORT,
                            true,
                            own,
                            remoteSelectors);
                })
                .toList();
    }

    private static List<EmulatedSite> sites(
            Lab lab, List<Connection> connections, List<LocalIkeKeyPair> keys) {
        var sites = new ArrayList<EmulatedSite>();
        for (var group :
                connections.stream().gather(Gatherers.windowFixed(EmulatedSite.EDGES)).toList()) {
            var own = group.stream().map(Connection::localKey).collect(Collectors.toSet());
            sites.add(
                    new EmulatedSite(
                            lab,
                            "crowd" + sites.size(),
                            lab.netns("box-" + CONNECTOR),
                            IpAddress.parse("10.99.2." + (100 + sites.size())),
                            group,
                            keys.stream().filter(key -> own.contains(key.publicKey())).toList()));
        }
        return sites;
    }

    /** Initiates missing tunnels until all are established, and returns the elapsed seconds. */
    private double connect(List<EmulatedSite> sites) throws IOException {
        long start = System.nanoTime();
        for (; System.nanoTime() - start < TIMEOUT.toNanos(); Await.sleep(POLL_INTERVAL)) {
            long established = 0;
            for (var site : sites) {
                established += site.connect();
            }
            progress.print("%d tunnels established".formatted(established));
            if (established >= synthetic.size()) {
                return (System.nanoTime() - start) / 1e9;
            }
        }
        throw new LabException("not all tunnels were established within " + TIMEOUT);
    }

    private static List<ProcessHandle> daemons(Path data) {
        return CharonSettings.all(data, EmulatedSite.CHARON).stream()
                .flatMap(each ->
                        Stream.ofNullable(new CharonSupervisor(each, EspBackend.AUTO).process()))
                .toList();
    }
}
