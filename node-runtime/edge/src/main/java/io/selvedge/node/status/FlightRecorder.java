// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import static io.selvedge.model.EnumNames.lower;

import io.selvedge.paths.Health;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.Plan;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records the last few minutes of each tunnel on this node: the actions taken, the state changes and the packet counters. Memory use is bounded to a few kilobytes per peer. Thread-safe.
 */
public final class FlightRecorder {
    static final int NOTES = 40;

    /**
     * The number of packet counter samples per peer, which covers five minutes.
     */
    static final int SAMPLES = 30;

    static final long SAMPLE_MILLIS = 10_000;

    private final LongSupplier millis;
    private final Map<String, Tape> tapes = new HashMap<>();
    private volatile Consumer<String> listener = _ -> {};

    /**
     * A recorded event, with its age in milliseconds.
     */
    public record Note(long age, String says) {}

    private record Line(long at, String says) {}

    private record Sample(long at, long in, long out) {}

    private static final class Tape {
        private final ArrayDeque<Line> lines = new ArrayDeque<>(4);
        private final ArrayDeque<Sample> samples = new ArrayDeque<>(4);

        /**
         * A copy of the events that led to the last failure, which a long outage would otherwise evict.
         */
        private List<Line> beforeFailure = List.of();

        private @Nullable PeerPath path;
        private @Nullable PeerHealth health;

        void add(long at, String says) {
            if (lines.isEmpty() || !lines.getLast().says().equals(says)) {
                lines.add(new Line(at, says));
            }
            if (lines.size() > NOTES) {
                lines.removeFirst();
            }
        }

        Stream<Line> all() {
            return Stream.concat(
                    lines.stream(),
                    samples.stream()
                            .map(each ->
                                    new Line(
                                            each.at(),
                                            "packets: %d in, %d out"
                                                    .formatted(each.in(), each.out()))));
        }
    }

    /**
     * Creates a recorder that uses the given monotonic clock, in milliseconds.
     */
    public FlightRecorder(LongSupplier millis) {
        this.millis = millis;
    }

    /**
     * Sets the listener that receives the name of each peer whose tunnel fails. The listener must not block.
     */
    public void onFailure(Consumer<String> told) {
        listener = told;
    }

    /**
     * Records an action on the tunnel to a peer.
     */
    public synchronized void note(String peer, String says) {
        tape(peer).add(millis.getAsLong(), says);
    }

    /**
     * Records the observed paths and packet counters, and discards the history of peers that are no longer in the plan.
     */
    public synchronized void see(Plan plan, ObservedPaths observed, Map<String, PeerPath> paths) {
        long now = millis.getAsLong();
        tapes.keySet().retainAll(paths.keySet());
        for (var peer : plan.peers().values()) {
            var path = paths.get(peer.name());
            var tape = tape(peer.name());
            var before = tape.path;
            var associations = observed.with(peer);
            if (tape.samples.isEmpty() || now - tape.samples.getLast().at() >= SAMPLE_MILLIS) {
                sample(tape, associations, now);
            }
            if (path != null && !path.equals(before)) {
                tape.path = path;
                tape.add(now, words(path, associations));
                if (before != null && isOwn(before) && !isOwn(path) && peer.connection() != null) {
                    failed(peer.name(), tape);
                }
            }
        }
    }

    /**
     * Records a health probe result if it differs from the previous result.
     */
    public synchronized void see(PeerHealth health) {
        var tape = tape(health.peer());
        var before = tape.health;
        tape.health = health;
        if (before == null
                || before.health() != health.health()
                || !Objects.equals(before.fault(), health.fault())) {
            var fault = health.fault();
            tape.add(
                    millis.getAsLong(),
                    "probes: "
                            + lower(health.health())
                            + (fault == null ? "" : "; " + fault.words()));
            if (before != null
                    && before.health() != Health.DEAD
                    && before.health() != Health.UNKNOWN
                    && health.health() == Health.DEAD) {
                failed(health.peer(), tape);
            }
        }
    }

    /**
     * Returns all recorded events for a peer, oldest first.
     */
    public synchronized List<Note> of(String peer) {
        var tape = tapes.get(peer);
        long now = millis.getAsLong();
        return tape == null
                ? List.of()
                : Stream.concat(tape.beforeFailure.stream(), tape.all())
                        .distinct()
                        .sorted(Comparator.comparingLong(Line::at))
                        .map(line -> new Note(now - line.at(), line.says()))
                        .toList();
    }

    /**
     * Returns whether a tunnel failure is recorded for a peer. Returns false for a peer that is no longer in the plan.
     */
    public synchronized boolean hasFailed(String peer) {
        var tape = tapes.get(peer);
        return tape != null && !tape.beforeFailure.isEmpty();
    }

    private void failed(String peer, Tape tape) {
        tape.beforeFailure = tape.all().toList();
        listener.accept(peer);
    }

    private Tape tape(String peer) {
        return tapes.computeIfAbsent(peer, _ -> new Tape());
    }

    private static void sample(Tape tape, List<IkeSa> associations, long now) {
        var children =
                associations.stream()
                        .flatMap(each ->
                                Stream.concat(each.children().stream(), each.transit().stream()))
                        .toList();
        if (!children.isEmpty()) {
            tape.samples.add(
                    new Sample(
                            now,
                            children.stream().mapToLong(IkeSa.Child::packetsIn).sum(),
                            children.stream().mapToLong(IkeSa.Child::packetsOut).sum()));
        }
        if (tape.samples.size() > SAMPLES) {
            tape.samples.removeFirst();
        }
    }

    private static boolean isOwn(PeerPath path) {
        return path.way() == PeerPath.Way.DIRECT || path.way() == PeerPath.Way.LAN;
    }

    private static String words(PeerPath path, List<IkeSa> associations) {
        var words = new StringBuilder("path: ").append(lower(path.way()));
        if (path.course().relay() != null) {
            words.append(" via ").append(path.course().relay());
        }
        if (path.course().standby()) {
            words.append(", standby");
        }
        for (var each : associations) {
            words.append("; IKE SA ")
                    .append(each.id())
                    .append(' ')
                    .append(lower(each.state()))
                    .append(" with ")
                    .append(each.remoteAddress())
                    .append(" port ")
                    .append(each.remotePort());
        }
        return words.toString();
    }
}
