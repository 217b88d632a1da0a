// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.model.Cause;
import io.selvedge.model.Report;
import io.selvedge.model.Report.Stage;
import io.selvedge.model.Report.Way;
import io.selvedge.model.Subject;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.Plan;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Compares a node's plans and paths with those it saw before, and says what there is to report. Of
 * the peers of the first plan it waits for the first look: what stands then may have stood before
 * the process did, and is reported as found; what a former process gave up without a word, the
 * inventory of that plan lacks. Owned by one thread.
 */
public final class ChangeReporter {
    /** About; the smallest outbox has room for them. */
    static final int RETOLD_AT_ONCE = 32;

    private @Nullable Plan plan;
    private long epoch;
    private Map<Subject, Long> proven = Map.of();
    private boolean lost;
    private boolean retelling;
    private @Nullable Subject retoldUpTo;
    private final Map<Subject, Carriage> carriages = new TreeMap<>();
    private final Set<Subject> unseen = new HashSet<>();

    /** How a peer is reached, as far as a change of it is worth a report. */
    private record Carriage(Way way, Set<Long> children, Set<String> ends) {
        static final Carriage NONE = new Carriage(Way.NONE, Set.of(), Set.of());
    }

    /** An authority in another epoch may have lost what it was told. */
    public List<Report> heardIn(long next) {
        boolean same = epoch == next;
        epoch = next;
        return same ? List.of() : delivered(false);
    }

    /**
     * What to report when the outbox has room. After a loss that is all that stands, some at a
     * time, lest that be lost for the same reason; one more loss waits until all had their turn.
     *
     * @param whole whether nothing was lost since the last time
     */
    public List<Report> delivered(boolean whole) {
        if (plan == null) {
            return List.of();
        }
        lost |= !whole;
        if (lost && !retelling) {
            lost = false;
            retelling = true;
            retoldUpTo = null;
        }
        var reports = new ArrayList<Report>();
        while (retelling && reports.size() < RETOLD_AT_ONCE) {
            var some = PeerListChunker.behind(retoldUpTo, plan.peers());
            reports.add(some);
            for (var peer : some.peers()) {
                if (!unseen.contains(peer)) {
                    reports.add(found(Objects.requireNonNull(plan.peers().get(peer))));
                }
                retoldUpTo = peer;
            }
            retelling = !some.open();
        }
        return reports;
    }

    /** What another plan changes; nothing when it is equal to the last. */
    public List<Report> planned(Plan next) {
        var before = plan;
        if (next.equals(before)) {
            return List.of();
        }
        plan = next;
        var reports = new ArrayList<Report>();
        var change = PlanChange.between(before, next);
        if (change != null) {
            reports.add(change);
        }
        if (before == null) {
            reports.addAll(PeerListChunker.of(next.peers()));
        }
        var peers = before == null ? Map.<Subject, PeerPlan>of() : before.peers();
        next.peers()
                .forEach((peer, planned) -> {
                    if (before == null) {
                        unseen.add(peer);
                    } else if (!peers.containsKey(peer)) {

                        reports.add(
                                tunnel(peer, Stage.PLANNED, Way.NONE, cause("planned", planned)));
                    }
                });
        peers.forEach((peer, planned) -> {
            if (!next.peers().containsKey(peer)) {
                carriages.remove(peer);
                unseen.remove(peer);

                reports.add(
                        tunnel(peer, Stage.REMOVED, Way.NONE, cause("planned no more", planned)));
            }
        });
        return reports;
    }

    /** Which paths by a relay, known by since when they are taken, were seen to carry. */
    public void proven(Map<Subject, Long> paths) {
        proven = paths;
    }

    /**
     * What became of the paths since the last look.
     *
     * @param held the plan that the machine still holds, which may be older than the last one: of a
     *     peer that was given up since there is nothing more to tell
     * @param dead whether no probe of a peer is answered: a relay that stands says nothing of what
     *     is behind it
     */
    public List<Report> seen(
            Plan held,
            ObservedPaths observed,
            Map<String, PeerPath> paths,
            Predicate<Subject> dead) {
        var reports = new ArrayList<Report>();
        var wanted = plan == null ? held : plan;
        for (var peer : held.peers().values()) {
            var path = paths.get(peer.name());
            if (path == null || !wanted.peers().containsKey(peer.peer())) {
                continue;
            }
            var way = way(path, dead.test(peer.peer()));
            var before = carriages.getOrDefault(peer.peer(), Carriage.NONE);
            if (way == Way.RELAY
                    && before.way() != Way.RELAY
                    && !Objects.equals(proven.get(peer.peer()), path.sinceMillis())) {
                continue;
            }
            // A connection that succeeds another has no ends while the former still carries.
            var ends = ends(peer, observed);
            var now =
                    new Carriage(
                            way,
                            Set.copyOf(path.childIds()),
                            ends.isEmpty() ? before.ends() : ends);
            carriages.put(peer.peer(), now);
            var stage = stage(before, now);
            if (unseen.remove(peer.peer())) {
                reports.add(found(peer));
            } else if (stage != null) {
                reports.add(
                        tunnel(
                                peer.peer(),
                                stage,
                                way,
                                cause(rule(before.way(), way, stage), peer)));
            }
        }
        return reports;
    }

    /** How a tunnel stands, for one who may know that already. */
    private Report found(PeerPlan peer) {
        var now = carriages.getOrDefault(peer.peer(), Carriage.NONE);
        var stage = Objects.requireNonNullElse(stage(Carriage.NONE, now), Stage.PLANNED);
        var rule = Cause.found(rule(Way.NONE, now.way(), stage));
        return tunnel(peer.peer(), stage, now.way(), cause(rule, peer));
    }

    private static @Nullable Stage stage(Carriage before, Carriage now) {
        if (now.way() != before.way()) {
            return switch (now.way()) {
                case NONE -> Stage.LOST;
                case RELAY -> Stage.RELAYED;
                case DIRECT, LAN -> isOwn(before.way()) ? Stage.MOVED : Stage.ESTABLISHED;
            };
        }
        if (!isOwn(now.way())) {
            return null;
        }
        if (!before.ends().isEmpty() && !before.ends().containsAll(now.ends())) {
            return Stage.MOVED;
        }
        return before.children().containsAll(now.children()) ? null : Stage.REKEYED;
    }

    private static boolean isOwn(Way way) {
        return way == Way.DIRECT || way == Way.LAN;
    }

    private static String rule(Way before, Way now, Stage stage) {
        return switch (stage) {
            case ESTABLISHED -> "the tunnel's own path carries";
            case RELAYED -> isOwn(before) ? "the direct path was left" : "the relay carries";
            case LOST, PLANNED -> "nothing carries";
            case MOVED -> before == now ? "from another address" : "by another path";
            case REKEYED -> "new keys";
            case REFUSED, REMOVED -> throw new AssertionError("is not seen by looking");
        };
    }

    private static Set<String> ends(PeerPlan peer, ObservedPaths observed) {
        var ends = new HashSet<String>();
        var connection = peer.connection();
        if (connection != null) {
            observed.with(peer).stream()
                    .filter(each -> each.connection().equals(connection.name()))
                    .filter(each -> each.state() == IkeSa.State.ESTABLISHED)
                    .forEach(each -> ends.add(each.localAddress() + " " + each.remoteAddress()));
        }
        return ends;
    }

    private static Way way(PeerPath path, boolean dead) {
        return switch (path.way()) {
            case DIRECT -> Way.DIRECT;
            case LAN -> Way.LAN;
            case RELAY -> dead ? Way.NONE : Way.RELAY;
            case NONE -> Way.NONE;
        };
    }

    private static Report tunnel(Subject peer, Stage stage, Way way, Cause cause) {
        return new Report.Tunnel(peer, stage, way, cause);
    }

    private static Cause cause(String what, PeerPlan peer) {
        return Cause.of(what + "; " + peer.reason().rule(), peer.reason().records());
    }
}
