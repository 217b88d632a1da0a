// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.model.Subject;
import io.selvedge.node.health.UnreachablePeer.Kind;
import io.selvedge.node.status.Faults;
import io.selvedge.paths.Health;
import io.selvedge.paths.HealthProbeHistory;
import io.selvedge.paths.HealthProbeHistory.Proof;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerHealth.Fault;
import io.selvedge.paths.PeerHealth.Step;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.Plan;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Makes one word and its reason of all that was found out about the way to a peer. A reason that is
 * not known yet is thereby asked for. Owned by one thread.
 *
 * @param faults of the node's own parts
 * @param millis of a clock that never jumps
 */
record HealthEvaluator(
        ProbeTargets ways,
        HealthProbeHistory proofs,
        TcpUdpProbe connections,
        PathMtus sizes,
        DiagnosisCache reasons,
        Faults faults,
        LongSupplier millis) {
    /** The parts of a node without which no tunnel can stand. */
    private static final List<String> NEEDED =
            List.of("routes", "filter", "plan", "ipsec", "ipsec-direct");

    private static final Fault NO_TUNNEL =
            new Fault(
                    Step.TUNNEL,
                    "no tunnel stands: see that the peer runs, and that UDP 500 and 4500 (or the port of its public address) pass between the two");
    private static final Fault NO_SHORTCUT =
            Diagnosis.detour("selvedge doctor on the peer's machine may tell why");

    private static final Fault NO_PROBES =
            new Fault(
                    Step.NODE,
                    "no probe has come back or got lost lately: does fping(8) run here?");

    PeerHealth of(Plan current, PeerPlan peer, @Nullable PeerPath path) {
        var all = ways.of(current, peer);
        var first = all.getFirst();
        var proof = proofs.of(first.target(), millis.getAsLong());
        if (path != null && path.state() != PeerPath.State.UP) {
            return health(peer, Health.DEAD, proof, withoutTunnel(peer, first));
        }
        if (proof.health() == Health.CARRIES) {
            var fallen = fallen(all);
            if (fallen != null) {
                return health(peer, Health.DEGRADED, proof, reason(peer, Kind.ANSWERS, fallen));
            }
            var lost = connections.lost(first.target());
            if (lost != null) {
                var why = reason(peer, lost, first);
                return health(
                        peer, Health.DEGRADED, proof, why == null ? Diagnosis.alone(lost) : why);
            }
            var large =
                    path == null || path.way() == PeerPath.Way.RELAY
                            ? null
                            : sizes.ofPods(peer.name());
            if (large != null) {
                return health(peer, Health.DEGRADED, proof, large);
            }
        }
        var fault =
                switch (proof.health()) {
                    case DEAD -> reason(peer, Kind.ANSWERS, first);
                    case DEGRADED ->
                            new Fault(
                                    Step.BEYOND,
                                    "%d of the last probes were lost".formatted(proof.missed()));
                    case CARRIES -> weakness(peer, path, first);
                    case UNKNOWN -> proof.equals(Proof.NONE) ? null : NO_PROBES;
                };
        return health(peer, proof.health(), proof, fault);
    }

    /** Since when peers are reached by a relay, of those that have answered since. */
    static Map<Subject, Long> ofRelays(
            Plan current, Map<String, PeerPath> paths, Map<String, PeerHealth> healths) {
        var proven = new HashMap<Subject, Long>();
        for (var peer : current.peers().values()) {
            var path = paths.get(peer.name());
            var health = healths.get(peer.name());
            if (path != null
                    && health != null
                    && path.way() == PeerPath.Way.RELAY
                    && health.provenAt() > path.sinceMillis()) {
                proven.put(peer.peer(), path.sinceMillis());
            }
        }
        return proven;
    }

    static PeerHealth ofFlooder(PeerPlan peer) {
        return health(
                peer,
                Health.DEGRADED,
                Proof.NONE,
                new Fault(
                        Step.FIREWALL,
                        "it floods this node, which slows its tunnel until it was calm for a minute: see what runs there, or 'selvedge revoke' it"));
    }

    private static PeerHealth health(
            PeerPlan peer, Health health, Proof proof, @Nullable Fault fault) {
        return new PeerHealth(peer.name(), health, proof.provenAt(), fault);
    }

    /** A part of this node that fails is reason enough; else it is searched. */
    private Fault withoutTunnel(PeerPlan peer, ProbeTarget way) {
        var own = new TreeMap<>(faults.standing());
        own.keySet().retainAll(NEEDED);
        var silence = silence(peer, Kind.TUNNEL, way);
        var found = reasons.of(silence);
        if (own.isEmpty()) {
            return found != null ? found : reasons.isSought(silence) ? Fault.SOUGHT : NO_TUNNEL;
        }
        return new Fault(
                Step.NODE,
                own.entrySet().stream()
                        .map(each -> each.getKey() + ": " + each.getValue())
                        .collect(Collectors.joining("; ")));
    }

    /** Of a way that carries. Between two NATs the relay may be all there is, and is no detour. */
    private @Nullable Fault weakness(PeerPlan peer, @Nullable PeerPath path, ProbeTarget way) {
        if (path == null
                || path.way() != PeerPath.Way.RELAY
                || peer.connection() == null
                || peer.detours().punch() != null) {
            return sizes.fault(peer.name());
        }

        var silence = silence(peer, Kind.SHORTCUT, way);
        var found = reasons.of(silence);
        return found != null || reasons.isSought(silence) ? found : NO_SHORTCUT;
    }

    private @Nullable Fault reason(PeerPlan peer, Kind kind, ProbeTarget way) {
        return reasons.of(silence(peer, kind, way));
    }

    private UnreachablePeer silence(PeerPlan peer, Kind kind, ProbeTarget way) {
        boolean fell = proofs.of(way.target(), millis.getAsLong()).provenAt() != Proof.NEVER;
        return new UnreachablePeer(peer, kind, way, fell);
    }

    /** The way of the other family, when no packet passes there while the first carries. */
    private @Nullable ProbeTarget fallen(List<ProbeTarget> all) {
        return all.stream()
                .skip(1)
                .filter(way -> proofs.of(way.target(), millis.getAsLong()).health() == Health.DEAD)
                .findFirst()
                .orElse(null);
    }
}
