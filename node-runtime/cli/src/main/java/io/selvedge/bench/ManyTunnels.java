// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.authority.RegistrationsFolder;
import io.selvedge.bench.Figure.Unit;
import io.selvedge.driver.ipsec.Charon;
import io.selvedge.driver.ipsec.CharonIpsec;
import io.selvedge.driver.ipsec.CharonSettings;
import io.selvedge.driver.ipsec.Esp;
import io.selvedge.driver.ipsec.OwnIkeKey;
import io.selvedge.fabric.record.Statement;
import io.selvedge.lab.Await;
import io.selvedge.lab.Exec;
import io.selvedge.lab.Interruptible;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabSession;
import io.selvedge.lab.Netns;
import io.selvedge.lab.Progress;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.store.RecordFile;
import io.selvedge.paths.Association;
import io.selvedge.plan.Diff;
import io.selvedge.plan.IpsecResource;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.Planned;
import io.selvedge.plan.Reason;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One IKE daemon plays a {@link Crowd} behind one address, each edge with its own key, and its
 * kernel answers their probes. The connector is one without the authority, and the other is off: so
 * all that its JVM does and holds is for the tunnels.
 */
record ManyTunnels(Path manifests, Crowd crowd, Progress progress) implements Benchmark {
    private static final String NAME = "bench";
    private static final String CONNECTOR = "cloud2";
    private static final IpAddress CONNECTORS = IpAddress.parse("10.99.2.2");

    /**
     * The crowd's, which it is told: to find it, its daemon would read all routes for each tunnel.
     */
    private static final IpAddress OUTSIDE = IpAddress.parse("10.99.2.200");

    private static final Netns PLAYER = new Netns("selv-" + NAME + "-crowd");
    private static final Duration PATIENCE = Duration.ofMinutes(8);

    private static final Duration AGAIN = Duration.ofSeconds(2);

    /**
     * Beginnings under way: one daemon that plays all has no time for more, and drowns in its own
     * repeats.
     */
    private static final int AT_ONCE = 150;

    @Override
    public List<Figure> measure(Checkout build) {
        try {
            build.selvedge("lab", "--lab", NAME, "up", "-f", manifests.toString());
            return measure(LabSession.of(NAME, progress).open());
        } catch (IOException failed) {
            throw new LabException("the crowd cannot be played: " + failed, failed);
        } finally {
            Interruptible.tidy(() -> build.selvedge("lab", "--lab", NAME, "down"));
        }
    }

    private List<Figure> measure(Lab lab) throws IOException {
        long empty = lab.process(CONNECTOR).residentMiB();
        var keys =
                crowd
                        .register(
                                new RegistrationsFolder(
                                        LabSession.authorityConfig(NAME)
                                                .resolveSibling("authority/registrations")))
                        .stream()
                        .map(each ->
                                new OwnIkeKey(
                                        each.ikeKey(), Bytes.of(each.privateKey().getEncoded())))
                        .toList();
        crowd.writeNodes(lab.intentFolder());
        var data = lab.files().resolve("nodes").resolve(CONNECTOR).resolve("data");
        var said = granted(data);
        lab.process("cloud1").kill();
        var connections = connections(said);
        plug(lab, connections);
        var charon =
                new Charon(
                        new CharonSettings(
                                lab.files().resolve("crowd"),
                                Path.of("/usr/sbin/charon-systemd"),
                                PLAYER.command(List.of())),
                        Esp.AUTO);
        try (var player = new CharonIpsec(charon, keys)) {
            load(player, keys, connections);
            progress.print(
                    "all stand for the first time after %.0f s"
                            .formatted(connect(player, connections)));
            long full = lab.process(CONNECTOR).residentMiB();
            charon.stop();
            load(player, keys, connections);
            var jvm = process(lab.process(CONNECTOR).pid().orElseThrow());
            var before = jvm.time();
            ProcessHandle.of(daemon(data)).ifPresent(ProcessHandle::destroyForcibly);
            double seconds = connect(player, connections);
            return List.of(
                    new Figure(
                            "again",
                            crowd.size() + " tunnels stand again after",
                            Unit.SECONDS,
                            seconds),
                    new Figure(
                            "jvm",
                            "  processor time of the JVM and its commands",
                            Unit.SECONDS,
                            jvm.time().minus(before).toMillis() / 1e3),
                    new Figure(
                            "daemon",
                            "  of the IKE daemon",
                            Unit.SECONDS,
                            process(daemon(data)).time().toMillis() / 1e3),
                    new Figure(
                            "memory",
                            "kB of the JVM for a tunnel",
                            Unit.PIECES,
                            1_024.0
                                    * (Math.max(full, lab.process(CONNECTOR).residentMiB()) - empty)
                                    / crowd.size()));
        }
    }

    /** What the connector holds, once all are granted. */
    private List<Payload> granted(Path data) throws IOException {
        progress.print(crowd.size() + " nodes are wanted");
        for (long start = System.nanoTime();
                System.nanoTime() - start < PATIENCE.toNanos();
                Await.pass(AGAIN.multipliedBy(5))) {
            var said =
                    RecordFile.peek(data.resolve("records"), _ -> true).stream()
                            .flatMap(record -> record.statement().stream())
                            .map(Statement::payload)
                            .toList();
            if (played(said).size() == crowd.size()) {
                return said;
            }
        }
        throw new LabException("not all are granted after " + PATIENCE);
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
                                    Connection.IKE_PORT,
                                    true,
                                    own,
                                    wide)
                            .between(OUTSIDE, List.of(CONNECTORS));
                })
                .toList();
    }

    private static void plug(Lab lab, List<Connection> connections) {
        var box = lab.netns("box-" + CONNECTOR).name();
        Exec.must(List.of("ip", "netns", "add", PLAYER.name()), "");
        Exec.must(
                List.of("ip", "-n", box, "-batch", "-"),
                "link add crowd master lan up type veth peer name eth0 netns %s\n"
                        .formatted(PLAYER.name()));
        var addresses =
                connections.stream()
                        .flatMap(each -> each.localSelectors().stream())
                        .map(cidr -> Objects.requireNonNullElse(cidr.probe(), cidr.base()))
                        .map(address -> "address add " + address + "/32 dev own\n");
        Exec.must(
                List.of("ip", "-n", PLAYER.name(), "-batch", "-"),
                addresses.collect(
                        Collectors.joining(
                                "",
                                "link set lo up\nlink set eth0 up\naddress add 10.99.2.200/24 dev eth0\nlink add own up type bridge\n",
                                "")));
    }

    private static void load(CharonIpsec player, List<OwnIkeKey> keys, List<Connection> connections)
            throws IOException {
        var wanted = new TreeMap<String, Planned<IpsecResource>>();
        Stream.<IpsecResource>concat(
                        keys.stream().map(key -> new IpsecResource.OwnKey(key.publicKey())),
                        connections.stream())
                .forEach(resource ->
                        wanted.put(
                                resource.key(),
                                new Planned<>(resource, new Reason("played", List.of()))));
        player.apply(Diff.between(player.observe(), wanted));
    }

    /** Begins what is missing until all stand; in seconds. */
    private double connect(CharonIpsec player, List<Connection> connections) {
        long start = System.nanoTime();
        for (; System.nanoTime() - start < PATIENCE.toNanos(); Await.pass(AGAIN)) {
            try {
                var all = player.associations();
                long standing = all.stream().filter(each -> !each.children().isEmpty()).count();
                progress.print("%d stand".formatted(standing));
                if (standing >= connections.size()) {
                    return (System.nanoTime() - start) / 1e9;
                }
                var begun = all.stream().map(Association::connection).collect(Collectors.toSet());
                long room = AT_ONCE - (all.size() - standing);
                for (var connection : connections) {
                    if (!begun.contains(connection.name()) && room-- > 0) {
                        player.initiate(connection);
                    }
                }
            } catch (IOException busy) {
                progress.print("the crowd's daemon: " + busy.getMessage());
            }
        }
        throw new LabException("not all stand after " + PATIENCE);
    }

    private static long daemon(Path data) throws IOException {
        return Long.parseLong(Files.readString(data.resolve("charon/charon.pid")).strip());
    }

    private static ProcessFiles process(long id) {
        return new ProcessFiles(Path.of("/proc/" + id));
    }
}
