// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Measurement.Unit;
import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.ipsec.Charon;
import io.selvedge.driver.ipsec.CharonSettings;
import io.selvedge.driver.ipsec.Esp;
import io.selvedge.driver.ipsec.OwnIkeKey;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabSession;
import io.selvedge.lab.Progress;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.store.RecordFile;
import io.selvedge.plan.IkeWorker;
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
 * Measures how a connector handles tunnels from many {@link SyntheticNodes}, which are emulated by {@link EmulatedSite}s. The measured connector does not run the authority and the other connector is stopped, so the JVM's CPU time and memory are attributable to the tunnels.
 */
record ManyTunnels(Path manifests, SyntheticNodes crowd, boolean workers, Progress progress)
        implements Benchmark {
    private static final String CONNECTOR = "cloud2";
    private static final IpAddress CONNECTORS = IpAddress.parse("10.99.2.2");

    private static final Duration PATIENCE = Duration.ofMinutes(8);

    private static final Duration AGAIN = Duration.ofSeconds(2);

    @Override
    public List<Measurement> measure(Checkout build) {
        try {
            build.lab("up", "-f", manifests.toString());
            return measure(LabSession.of(Checkout.LAB, progress).open());
        } catch (IOException failed) {
            throw new LabException("failed to emulate the edges: " + failed, failed);
        } finally {
            build.removeLab();
        }
    }

    private List<Measurement> measure(Lab lab) throws IOException {
        if (workers) {
            var fabric = lab.intentFolder().resolve("fabric.yaml");
            AtomicFile.write(fabric, Files.readString(fabric) + "  connectorWorkers: true\n");
        }
        long empty = lab.process(CONNECTOR).residentMiB();
        var keys =
                crowd.register().stream()
                        .map(each ->
                                new OwnIkeKey(
                                        each.ikeKey(), Bytes.of(each.privateKey().getEncoded())))
                        .toList();
        crowd.writeNodes(lab.intentFolder());
        var data = lab.files().resolve("nodes").resolve(CONNECTOR).resolve("data");
        var said = granted(data);
        lab.process("cloud1").kill();
        var sites = sites(lab, connections(said), keys);
        try {
            for (var site : sites) {
                site.begin();
            }
            progress.print("all tunnels initially established after %.0f s".formatted(connect(sites)));

            for (var site : sites) {
                site.begin();
            }
            var jvm = ProcessFiles.of(lab.process(CONNECTOR).pid().orElseThrow());
            var former = daemons(data);
            former.forEach(ProcessHandle::destroyForcibly);
            former.forEach(each ->
                    each.onExit().join()); // The CPU time of the killed daemons is now part of the
                                           // JVM's child process time.
            var before = jvm.time();
            double seconds = connect(sites);
            return List.of(
                    new Measurement(
                            "again",
                            "time to re-establish " + crowd.size() + " tunnels",
                            Unit.SECONDS,
                            seconds),
                    new Measurement(
                            "jvm",
                            "  CPU time of the JVM and its child processes",
                            Unit.SECONDS,
                            jvm.time().minus(before).toMillis() / 1e3),
                    new Measurement(
                            "daemon",
                            "  CPU time of the IKE daemons",
                            Unit.SECONDS,
                            daemons(data).stream()
                                            .mapToLong(each ->
                                                    ProcessFiles.of(each.pid()).time().toMillis())
                                            .sum()
                                    / 1e3),
                    new Measurement(
                            "memory",
                            "peak JVM memory per tunnel, in kB",
                            Unit.PIECES,
                            (jvm.number("VmHWM") - 1_024.0 * empty) / crowd.size()));
        } finally {
            sites.forEach(EmulatedSite::close);
        }
    }

    /**
     * Waits until the connector has a grant for every synthetic node, and returns the payloads of all its records.
     */
    private List<Payload> granted(Path data) throws IOException {
        progress.print("waiting for the grants of " + crowd.size() + " nodes");
        for (long start = System.nanoTime();
                System.nanoTime() - start < PATIENCE.toNanos();
                Await.pass(AGAIN.multipliedBy(5))) {
            var said =
                    RecordFile.peek(data.resolve("records"), _ -> true).stream()
                            .flatMap(record -> record.statement().stream())
                            .map(DecodedRecord::payload)
                            .toList();
            if (played(said).size() == crowd.size()) {
                return said;
            }
        }
        throw new LabException("the connector did not receive all grants within " + PATIENCE);
    }

    private static List<NodeGrant> played(List<Payload> said) {
        return all(NodeGrant.class, said).filter(grant -> grant.name().startsWith("off")).toList();
    }

    private static <P> Stream<P> all(Class<P> kind, List<Payload> said) {
        return said.stream().filter(kind::isInstance).map(kind::cast);
    }

    private static List<Connection> connections(List<Payload> said) {
        var settings = all(Payload.FabricSettings.class, said).findFirst().orElseThrow();
        var connector =
                all(NodeGrant.class, said)
                        .filter(grant -> grant.name().equals(CONNECTOR))
                        .findFirst()
                        .orElseThrow();
        var wide = new TreeSet<>(settings.clusterCidrs());
        wide.add(settings.fabricCidr());
        return played(said).stream()
                .map(edge -> {
                    var own = new TreeSet<>(edge.podCidrs());
                    own.add(edge.fabricAddress().asCidr());
                    return new Connection(
                            edge.name(),
                            edge.ikeKey(),
                            CONNECTOR,
                            connector.ikeKey(),
                            List.of(CONNECTORS),
                            settings.ports().workers()
                                    ? IkeWorker.of(edge.fabricAddress()).port()
                                    : Connection.IKE_PORT,
                            true,
                            own,
                            wide);
                })
                .toList();
    }

    private static List<EmulatedSite> sites(
            Lab lab, List<Connection> connections, List<OwnIkeKey> keys) {
        var sites = new ArrayList<EmulatedSite>();
        for (var some :
                connections.stream().gather(Gatherers.windowFixed(EmulatedSite.EDGES)).toList()) {
            var own = some.stream().map(Connection::localKey).collect(Collectors.toSet());
            sites.add(
                    new EmulatedSite(
                            lab,
                            "crowd" + sites.size(),
                            lab.netns("box-" + CONNECTOR),
                            IpAddress.parse("10.99.2." + (100 + sites.size())),
                            some,
                            keys.stream().filter(key -> own.contains(key.publicKey())).toList()));
        }
        return sites;
    }

    /**
     * Initiates missing tunnels until all are established, and returns the elapsed seconds.
     */
    private double connect(List<EmulatedSite> sites) throws IOException {
        long start = System.nanoTime();
        for (; System.nanoTime() - start < PATIENCE.toNanos(); Await.pass(AGAIN)) {
            long standing = 0;
            for (var site : sites) {
                standing += site.connect();
            }
            progress.print("%d tunnels established".formatted(standing));
            if (standing >= crowd.size()) {
                return (System.nanoTime() - start) / 1e9;
            }
        }
        throw new LabException("not all tunnels were established within " + PATIENCE);
    }

    private static List<ProcessHandle> daemons(Path data) {
        return CharonSettings.all(data, EmulatedSite.CHARON).stream()
                .flatMap(each -> Stream.ofNullable(new Charon(each, Esp.AUTO).process()))
                .toList();
    }
}
