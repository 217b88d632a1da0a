// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import io.selvedge.lab.Await;
import io.selvedge.lab.ClearTextCounters;
import io.selvedge.lab.Exec;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabSession;
import io.selvedge.lab.NodeAnswer;
import io.selvedge.lab.PingReport;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.Progress;
import io.selvedge.socket.LineClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The demo's fabric, up with direct paths, and what tests do to it and ask of it. One thread at a
 * time.
 */
final class LabUnderTest implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofSeconds(150);

    /** The pairs of edges that may talk and can meet, and their best path. */
    private static final Map<List<String>, String> DIRECT =
            Map.of(
                    List.of("edge1", "edge2"), "lan",
                    List.of("edge1", "edge4"), "direct",
                    List.of("edge2", "edge4"), "direct",
                    List.of("edge3", "edge4"), "direct");

    private final LabSession session;
    private Lab lab;
    private final Progress progress;
    private final NameWatch names;

    private LabUnderTest(LabSession session, Lab lab, Progress progress) {
        this.session = session;
        this.lab = lab;
        this.progress = progress;
        this.names = new NameWatch(lab);
    }

    static LabUnderTest up(String name) {
        return up(name, examples());
    }

    static LabUnderTest up(String name, Path manifests) {
        return up(name, manifests, _ -> {});
    }

    static LabUnderTest up(String name, Path manifests, Consumer<Lab> untouched) {
        var progress = new Progress(System.out);
        var session = LabSession.of(name, progress).showingUntouched(untouched);
        session.down();
        return new LabUnderTest(
                session, session.up(manifests, (_, _) -> List.of(), PATIENCE), progress);
    }

    static Path checkout() {
        return Path.of("../..").toAbsolutePath().normalize();
    }

    static Path examples() {
        return checkout().resolve("examples/demo");
    }

    Lab lab() {
        return lab;
    }

    NameWatch names() {
        return names;
    }

    /** After a command added a machine, or removed one. */
    void look() {
        lab = lab.anew();
    }

    /** A line for whoever reads the log: what was measured. */
    void figure(String text) {
        progress.print("FIGURE " + text);
    }

    /** Nothing cut, the manifests of the demo, all carrying, all paths at their best. */
    void calm() {
        lab.healAll();
        for (var file : List.of("communities.yaml", "nodes.yaml")) {
            lab.applyManifests(examples().resolve(file));
        }
        awaitCalm();
    }

    void awaitCalm() {
        if (!Await.until(PATIENCE, () -> restless().isEmpty())) {
            throw new AssertionError("after %s: %s".formatted(PATIENCE, restless()));
        }
    }

    /** Why it is not calm; empty when it is. */
    List<String> restless() {
        var why = new ArrayList<String>();
        lab.notCarrying().forEach((node, said) -> why.add(node + ": " + said));
        DIRECT.forEach((pair, best) -> {
            for (var ends : List.of(pair, pair.reversed())) {
                var path = path(ends.getFirst(), ends.getLast());
                if (!path.equals(best)) {
                    why.add("%s %s, not %s".formatted(ends, path, best));
                }
            }
        });
        return why;
    }

    /** The path that a node says its packets to a peer take; "none" without a tunnel or node. */
    String path(String node, String peer) {
        var status = lab.status(node);
        var tunnel = status == null ? null : status.tunnel(peer);
        return tunnel == null ? "none" : tunnel.path();
    }

    NodeAnswer status(String node) {
        return lab.answer(node);
    }

    List<NodeAnswer> statuses() {
        return lab.topology().nodes().stream().map(node -> status(node.name())).toList();
    }

    private List<NodeAnswer> answering() {
        return lab.topology().nodes().stream()
                .flatMap(node -> Stream.ofNullable(lab.status(node.name())))
                .toList();
    }

    /** The operations of all drivers of all nodes since their start, with the last cause. */
    SortedMap<String, String> operations() {
        var all = new TreeMap<String, String>();
        for (var status : statuses()) {
            status.operations()
                    .forEach((driver, done) ->
                            all.put(
                                    status.node() + " " + driver,
                                    done.count() + ", last for " + done.lastCause()));
        }
        return all;
    }

    /**
     * Until the cloud can ask every node. On a busy machine edges begin their cluster plane up to
     * two minutes after their tunnels.
     */
    void awaitClusterPlane() {
        long all = lab.topology().nodes().size();
        if (!Await.until(PATIENCE, () -> membersUp().getOrDefault("cloud1", 0L) == all)) {
            throw new AssertionError("Up after %s: %s".formatted(PATIENCE, membersUp()));
        }
    }

    /** Which node sees how many members Up. */
    SortedMap<String, Long> membersUp() {
        var up = new TreeMap<String, Long>();
        for (var status : statuses()) {
            var members = status.document().get("members");
            up.put(
                    status.node(),
                    members instanceof List<?> list
                            ? list.stream()
                                    .filter(one ->
                                            one instanceof Map<?, ?> member
                                                    && "Up".equals(member.get("status")))
                                    .count()
                            : 0L);
        }
        return up;
    }

    /** Pings from the pod of one node to the pod of another. */
    Pinger ping(String from, String to) {
        return Pinger.start(
                from + "->" + to, lab.netns(from + "-a"), null, lab.podAddress(to + "-a"));
    }

    /** Pings from the fabric address of one node to that of another. */
    Pinger pingFabric(String from, String to) {
        return Pinger.start(from + "=>" + to, lab.netns(from), fabric(from), fabric(to));
    }

    private String fabric(String node) {
        return lab.fabric().member(node).fabricAddress();
    }

    static PingReport stop(Pinger pinger) {
        return Pinger.stop(List.of(pinger)).getFirst();
    }

    /** Stops them. A loss is told with what each node dropped, did and logged last. */
    void assertNothingLost(List<Pinger> pingers) {
        var reports = Pinger.stop(pingers);
        if (reports.stream().allMatch(report -> report.lostAt().isEmpty())) {
            return;
        }
        var told = new StringBuilder("at %s: %s".formatted(Instant.now(), reports));
        for (var node : answering()) {
            told.append("\n%s dropped %s".formatted(node.node(), node.document().get("drops")));
            log(node.node())
                    .lines()
                    .filter(line -> line.contains(" i.s."))
                    .toList()
                    .reversed()
                    .stream()
                    .limit(4)
                    .forEach(line -> told.append("\n  ").append("%.200s".formatted(line)));
        }
        throw new AssertionError(told);
    }

    /** How long until none of them is answered for a second. */
    static Duration untilSilent(List<Pinger> pingers, Duration patience) {
        long start = System.nanoTime();
        while (System.nanoTime() - start < patience.toNanos()) {
            long now = System.nanoTime();
            var sent = pingers.stream().map(Pinger::highest).toList();
            if (!Await.within(Duration.ofSeconds(1), () -> anyAnswered(pingers, sent))) {
                return Duration.ofNanos(now - start);
            }
        }
        throw new AssertionError("still answered after " + patience);
    }

    private static boolean anyAnswered(List<Pinger> pingers, List<Integer> sent) {
        for (int i = 0; i < pingers.size(); i++) {
            // One that was under way when the look began is none.
            if (pingers.get(i).answeredAfter(sent.get(i) + 1)) {
                return true;
            }
        }
        return false;
    }

    /** How long until each of them is answered. */
    static Duration untilAnswered(List<Pinger> pingers, Duration patience) {
        long start = System.nanoTime();
        var sent = pingers.stream().map(Pinger::highest).toList();
        var silent = new ArrayList<Pinger>();
        boolean answered =
                Await.until(
                        patience,
                        () -> {
                            silent.clear();
                            for (int i = 0; i < pingers.size(); i++) {
                                if (!pingers.get(i).answeredAfter(sent.get(i))) {
                                    silent.add(pingers.get(i));
                                }
                            }
                            return silent.isEmpty();
                        });
        if (!answered) {
            throw new AssertionError("not answered after " + patience + ": " + silent);
        }
        return Duration.ofNanos(System.nanoTime() - start);
    }

    /** Runs it on a node, or in a pod; it has to succeed. */
    String run(String where, String... command) {
        var result = Exec.run(lab.netns(where).command(List.of(command)), "");
        if (result.code() != 0) {
            throw new AssertionError(String.join(" ", command) + ": " + result.err());
        }
        return result.out();
    }

    /** Asks a node over its Unix socket. */
    String ask(String node, String line) throws IOException {
        var client = new LineClient(data(node).resolve("node.sock"), PATIENCE);
        return new String(client.ask(line), StandardCharsets.UTF_8);
    }

    /** The process of one of a node's IKE daemons: {@code charon} or {@code direct}. */
    ProcessHandle daemon(String node, String name) throws IOException {
        var pid = Files.readString(data(node).resolve(name).resolve("charon.pid")).strip();
        return ProcessHandle.of(Long.parseLong(pid)).orElseThrow();
    }

    /** Whether another process has taken the place of a node's daemon that died. */
    boolean isReplaced(ProcessHandle dead, String node, String name) {
        try {
            var now = daemon(node, name);
            return now.isAlive() && now.pid() != dead.pid();
        } catch (IOException | NoSuchElementException | NumberFormatException notYet) {
            return false;
        }
    }

    private Path data(String node) {
        return lab.files().resolve("nodes").resolve(node).resolve("data");
    }

    String log(String node) {
        return String.join("\n", lab.process(node).logTail(Integer.MAX_VALUE));
    }

    long clearTextPackets() {
        return ClearTextCounters.total(lab.counters().read());
    }

    @Override
    public void close() {
        try {
            figure("%d answers of DNS, none failed, none wrong".formatted(names.end()));
        } finally {
            session.down();
        }
    }
}
