// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.model.EnumNames.lower;

import io.selvedge.explain.GrantDigest;
import io.selvedge.json.Json;
import io.selvedge.model.HealthChange;
import io.selvedge.node.status.OwnHealth;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.StatusRegistry.ViewAndPlan;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerHealth.Step;
import io.selvedge.plan.PeerPlan;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The result of one node's health checks, as shown by {@code selvedge doctor}.
 *
 * @param current whether the node has the same records for itself as the querying node, and has
 *     applied them to its host
 * @param health the overall health, which includes the tunnels to failed peers
 * @param healthyTunnels the number of healthy tunnels
 * @param dropped the number of packets that the node's firewall has dropped since the host started,
 *     or null if not reported
 * @param unresponsive the names of the peers whose tunnels are not healthy, truncated to fit in a
 *     response
 * @param errors the errors, one message each
 * @param warnings the warnings about things that work but not as planned, one message each
 * @param problem the reason why the node could not be checked, or null if it was checked
 * @param own the health of the node itself
 * @param tcpFallback whether a tunnel of the node uses TCP encapsulation
 * @param networkPolicy the enforcement of network policies, or null if not reported
 * @param roundTripMillis the round-trip time of the fastest working tunnel to or from a connector,
 *     or null if there is none
 * @param lossPercent the loss of that tunnel, or null
 */
record NodeCheckResult(
        String node,
        boolean current,
        String health,
        int healthyTunnels,
        int tunnels,
        @Nullable Long dropped,
        List<String> unresponsive,
        List<String> errors,
        List<String> warnings,
        @Nullable String problem,
        Verdict own,
        @Nullable PolicySummary networkPolicy,
        boolean tcpFallback,
        @Nullable Long roundTripMillis,
        @Nullable Long lossPercent) {
    /**
     * The health of a node without the problems that its peers cause.
     *
     * @param reason the lower-case name of an {@link OwnHealth.Reason}, or {@code tunnels}
     * @param cause a summary of the node's problems; empty if the node is healthy
     */
    record Verdict(String health, String reason, String cause) {
        static final Verdict HEALTHY = new Verdict("healthy", "none", "");
        static final Verdict UNKNOWN = new Verdict("unknown", "none", "");

        private static final int MAX_CAUSE_LENGTH = 240;

        Verdict {
            cause = HealthChange.shorten(cause, MAX_CAUSE_LENGTH);
        }

        static Verdict of(OwnHealth own) {
            return new Verdict(lower(own.health()), lower(own.reason()), own.summary());
        }

        static Verdict ofFault(String fault) {
            return new Verdict("degraded", lower(OwnHealth.Reason.FAULT), fault);
        }

        /** Reads a reply. For an earlier release, derives the verdict from the node's errors. */
        static Verdict of(UntrustedReply reply) {
            if (!reply.text("ownHealth").isEmpty()) {
                return new Verdict(
                        reply.text("ownHealth"), reply.text("reason"), reply.text("cause"));
            }
            return reply.texts("errors").stream()
                    .filter(error -> !error.startsWith("tunnel to "))
                    .findFirst()
                    .map(Verdict::ofFault)
                    .orElse(reply.text("health").equals("unknown") ? UNKNOWN : HEALTHY);
        }

        boolean is(OwnHealth.Reason expected) {
            return reason.equals(lower(expected));
        }
    }

    /**
     * The maximum number of errors and of warnings in a result. Further messages are usually
     * similar, and the response size is limited.
     */
    private static final int MAX_MESSAGES = 30;

    /**
     * The maximum total length of the listed peer names, in characters. This is enough for more
     * than a thousand typical names.
     */
    private static final int MAX_NAME_CHARS = 20_000;

    NodeCheckResult {
        unresponsive = List.copyOf(unresponsive);
        errors = errors.stream().limit(MAX_MESSAGES).toList();
        warnings = warnings.stream().limit(MAX_MESSAGES).toList();
    }

    static NodeCheckResult unresponsive(String node, String reason) {
        return new NodeCheckResult(
                node,
                false,
                "unknown",
                0,
                0,
                null,
                List.of(),
                List.of(),
                List.of(),
                reason,
                Verdict.UNKNOWN,
                null,
                false,
                null,
                null);
    }

    /**
     * Runs the checks on the local node.
     *
     * @param revision either {@link GrantDigest} of this node in the querying node's view
     */
    static NodeCheckResult local(
            String name, StatusRegistry statusRegistry, ViewAndPlan state, String revision) {
        var errors = new ArrayList<String>();
        var warnings = new ArrayList<String>();
        statusRegistry
                .problems()
                .all()
                .forEach(each ->
                        (each.isError() ? errors : warnings).add(each.code() + ": " + each));
        var health = statusRegistry.tunnels().health();
        health.forEach((peer, known) -> {
            var fault = known.fault();
            if (known.health() != PathHealth.HEALTHY) {
                errors.add("tunnel to %s: %s".formatted(peer, describe(known)));
            } else if (fault != null && fault.step() == Step.RELAYED) {
                warnings.add(
                        "traffic to %s falls back to the relay through a connector: %s"
                                .formatted(peer, fault.text()));
            }
        });
        warnings.addAll(RemoteClusterReport.warnings(statusRegistry, state));
        // This includes peers that have not been probed yet.
        var peers = state.plan().peers().values();
        var unresponsive =
                peers.stream()
                        .map(PeerPlan::name)
                        .filter(peer -> !isHealthy(health.get(peer)))
                        .toList();
        var link = statusRegistry.link();
        var host = statusRegistry.host();
        boolean current =
                host.fullyApplied()
                        && state.plan().equals(host.plan())
                        && (GrantDigest.of(state.view(), state.plan().self()).equals(revision)
                                || GrantDigest.expectedOn(state.view(), state.plan().self())
                                        .equals(revision));
        return new NodeCheckResult(
                name,
                current,
                lower(statusRegistry.health()),
                peers.size() - unresponsive.size(),
                peers.size(),
                statusRegistry.dropped(),
                truncate(unresponsive),
                errors,
                warnings,
                null,
                Verdict.of(OwnHealth.of(statusRegistry)),
                PolicySummary.local(statusRegistry),
                statusRegistry.paths().peers().values().stream()
                        .anyMatch(path -> path.details().tcp()),
                link.isMeasured() ? Math.round(link.roundTripMillis()) : null,
                link.isMeasured() ? Math.round(100 * link.loss()) : null);
    }

    /** Returns the error that describes the fault of a component, if the node has that fault. */
    Optional<String> fault(String component) {
        return errors.stream().filter(error -> error.startsWith(component + ": ")).findFirst();
    }

    private static boolean isHealthy(@Nullable PeerHealth known) {
        return known != null && known.health() == PathHealth.HEALTHY;
    }

    private static List<String> truncate(List<String> names) {
        int chars = 0;
        int fit = 0;
        while (fit < names.size() && chars + names.get(fit).length() <= MAX_NAME_CHARS) {
            chars += names.get(fit).length();
            fit++;
        }
        return names.subList(0, fit);
    }

    private static String describe(PeerHealth known) {
        var fault = known.fault();
        return fault == null
                ? lower(known.health())
                        + (known.health() == PathHealth.DOWN
                                ? "; the cause is still being diagnosed"
                                : "")
                : "%s at the %s step: %s"
                        .formatted(
                                lower(known.health()),
                                lower(fault.step()),
                                fault.problem().code().isEmpty()
                                        ? fault.text()
                                        : fault.problem().code() + " has a fault");
    }

    /** Parses the check result that another node reported. */
    static NodeCheckResult of(String node, UntrustedReply reply) {
        return new NodeCheckResult(
                node,
                reply.flag("current"),
                reply.text("health"),
                reply.number("healthy"),
                reply.number("tunnels"),
                reply.count("dropped"),
                reply.texts("unresponsive"),
                reply.texts("errors"),
                reply.texts("warnings"),
                null,
                Verdict.of(reply),
                reply.fields().get("networkPolicy") instanceof Map<?, ?> policy
                        ? Json.fromTree(policy, PolicySummary.class)
                        : null,
                reply.flag("tcpFallback"),
                reply.count("roundTripMillis"),
                reply.count("lossPercent"));
    }

    /** Returns the fields of the reply to a cloud node. */
    Map<String, @Nullable Object> fields() {
        var fields = fields(own);
        fields.put("health", health);
        fields.put("ownHealth", own.health());
        return fields;
    }

    /** Returns the fields of an entry in {@code checks.schema.json}. */
    Map<String, @Nullable Object> fields(Verdict verdict) {
        var fields = new LinkedHashMap<String, @Nullable Object>();
        fields.put("node", node);
        fields.put("current", current);
        fields.put("health", verdict.health());
        fields.put("reason", verdict.reason());
        fields.put("cause", verdict.cause());
        fields.put("healthy", healthyTunnels);
        fields.put("tunnels", tunnels);
        fields.put("dropped", dropped);
        fields.put("unresponsive", unresponsive);
        fields.put("errors", errors);
        fields.put("warnings", warnings);
        fields.put("problem", problem);
        fields.put("networkPolicy", networkPolicy);
        fields.put("tcpFallback", tcpFallback);
        fields.put("roundTripMillis", roundTripMillis);
        fields.put("lossPercent", lossPercent);
        return fields;
    }
}
