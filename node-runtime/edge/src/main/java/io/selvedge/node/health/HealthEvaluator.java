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
 * Combines probe results, TCP and UDP checks, path MTUs and diagnoses into the health and fault of a peer. Evaluating a peer whose fault is not known yet requests a diagnosis. Not thread-safe.
 * @param faults the current faults of this node's own components
 * @param millis a monotonic clock in milliseconds
 */
record HealthEvaluator(
        ProbeTargets ways,
        HealthProbeHistory proofs,
        TcpUdpProbe connections,
        PathMtus sizes,
        DiagnosisCache reasons,
        Faults faults,
        LongSupplier millis) {
    /**
     * The node components that must work for any tunnel to be established.
     */
    private static final List<String> NEEDED =
            List.of("routes", "filter", "plan", "ipsec", "ipsec-direct");

    private static final Fault NO_TUNNEL =
            new Fault(
                    Step.TUNNEL,
                    "no tunnel is established; check that the peer is running and" + " that UDP ports 500 and 4500 (or the port of its public" + " address) are open between the two nodes");
    private static final Fault NO_SHORTCUT =
            Diagnosis.detour("run selvedge doctor on the peer's host to find the cause");

    private static final Fault NO_PROBES =
            new Fault(
                    Step.NODE,
                    "no recent probe results; check that fping(8) is installed and" + " runs on this host");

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
                                    "%d of the most recent probes were lost".formatted(proof.missed()));
                    case CARRIES -> weakness(peer, path, first);
                    case UNKNOWN -> proof.equals(Proof.NONE) ? null : NO_PROBES;
                };
        return health(peer, proof.health(), proof, fault);
    }

    /**
     * Returns the time since which each relayed peer has used the relay, for the peers that have replied to a probe since that time.
     */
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
                        "the peer is flooding this node, so its tunnel is" + " rate-limited until the flood has stopped for a minute;" + " check the peer's workloads, or revoke the peer with" + " 'selvedge revoke'"));
    }

    private static PeerHealth health(
            PeerPlan peer, Health health, Proof proof, @Nullable Fault fault) {
        return new PeerHealth(peer.name(), health, proof.provenAt(), fault);
    }

    /**
     * Returns the fault for a peer that has no tunnel: a failed component of this node if there is one, otherwise the diagnosed cause.
     */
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

    /**
     * Returns a non-fatal fault of a healthy path, such as a reduced MTU or a relay fallback, or null if there is none. Relaying between two NATs is not a fault, because a direct path may be impossible.
     */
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

    /**
     * Returns the probe target of the second IP family if that target is down, otherwise null.
     */
    private @Nullable ProbeTarget fallen(List<ProbeTarget> all) {
        return all.stream()
                .skip(1)
                .filter(way -> proofs.of(way.target(), millis.getAsLong()).health() == Health.DEAD)
                .findFirst()
                .orElse(null);
    }
}
