// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.nat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.NatMapping;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSas;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PeerSas;
import io.selvedge.paths.StunResult;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.Plan;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds what a NAT makes of the port of the direct tunnels, by asking public nodes to which a
 * tunnel stands; asking also keeps the mapping alive. Only a node with a peer behind another NAT
 * asks. Owned by one thread; times are milliseconds of a clock that never jumps.
 */
public final class NatDiscovery {
    /** A public peer is known to be one by then. */
    public static final long NEEDED_MILLIS = 3_000;

    /** Less than NATs keep an idle mapping. */
    public static final long AGAIN_MILLIS = 20_000;

    private static final long ANSWER_MILLIS = 900;

    /** Questions in a row that follow each other at once while nobody answers. */
    private static final int EAGER = 4;

    /** Two tell whether the port depends on the destination. */
    private static final int REFLECTORS = 2;

    private final Map<IpAddress, StunResult> answers = new TreeMap<>();
    private Set<IpAddress> asked = Set.of();
    private boolean needed;
    private long due;
    private long askedAt;
    private int unanswered;
    private @Nullable NatMapping mapping;

    /** Notes an answer; true when it was the last that is waited for. */
    public boolean reflected(StunResult seen) {
        return asked.contains(seen.reflector())
                && answers.put(seen.reflector(), seen) == null
                && answers.size() == asked.size();
    }

    /** Whom to ask now. */
    public SortedSet<IpAddress> step(
            Plan plan, ObservedPaths observed, Set<IpAddress> silent, long now) {
        boolean needs =
                plan.peers().values().stream()
                        .anyMatch(peer ->
                                peer.kind() == PeerPlan.Kind.COMMUNITY
                                        && (peer.connection() == null
                                                || peer.detours().punch() != null));
        if (needs && !needed) {
            due = now + NEEDED_MILLIS;
            unanswered = 0;
        }
        needed = needs;
        if (!asked.isEmpty()
                && (answers.size() == asked.size() || now - askedAt >= ANSWER_MILLIS)) {
            conclude(now);
        }
        if (!needed || now < due || !asked.isEmpty()) {
            return new TreeSet<>();
        }
        var reflectors = reflectors(plan, observed, silent);
        asked = reflectors;
        askedAt = now;
        return reflectors;
    }

    private void conclude(long now) {
        unanswered = answers.isEmpty() ? unanswered + 1 : 0;
        due = answers.isEmpty() && unanswered < EAGER ? now : now + AGAIN_MILLIS;
        var known = mapping;
        if (!answers.isEmpty()) {
            var first = answers.values().iterator().next();
            boolean varied =
                    known != null && known.varies() && known.address().equals(first.address());
            boolean varies =
                    answers.size() == 1
                            ? varied
                            : answers.values().stream()
                                    .anyMatch(each -> each.port() != first.port());
            // A port that varies is nobody's guide, and another one no news.
            mapping =
                    varies && varied
                            ? known
                            : new NatMapping(first.address(), first.port(), varies);
        }
        answers.clear();
        asked = Set.of();
    }

    private static SortedSet<IpAddress> reflectors(
            Plan plan, ObservedPaths observed, Set<IpAddress> silent) {
        return plan.peers().values().stream()
                .filter(peer -> isReflected(peer) && !silent.contains(peer.address()))
                .sorted(Comparator.comparing(PeerPlan::daemon))
                .flatMap(peer ->
                        PeerSas.with(peer, observed).own().stream()
                                .filter(_ -> Objects.requireNonNull(peer.connection()).initiator()))
                .map(IkeSa::remoteAddress)
                .filter(address -> !address.isV6() && address.isOfUseToOthers())
                .distinct()
                .limit(REFLECTORS)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** By the address that they come from, the own one at which those are answered who may ask. */
    public static Map<IpAddress, IpAddress> askers(Plan plan, ObservedPaths observed) {
        var askers = new HashMap<IpAddress, IpAddress>();
        for (var peer : plan.peers().values()) {
            var connection = peer.connection();
            if (connection != null && !connection.initiator() && isReflected(peer)) {
                for (var each : observed.with(peer)) {
                    if (IkeSas.carries(each)
                            && !each.remoteAddress().isV6()
                            && each.remoteAddress().isOfUseToOthers()) {
                        askers.put(each.remoteAddress(), each.localAddress());
                    }
                }
            }
        }
        return askers;
    }

    /** Whether the end that waits for the tunnel is public. */
    private static boolean isReflected(PeerPlan peer) {
        return peer.via() == PeerPlan.Via.DIRECT && peer.detours().punch() == null;
    }

    /** Null while it is not known. */
    public @Nullable NatMapping mapping() {
        return mapping;
    }

    public boolean isSettled() {
        return asked.isEmpty() && (!needed || mapping != null || unanswered >= EAGER);
    }
}
