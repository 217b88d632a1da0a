// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.model.EnumNames.lower;

import io.selvedge.explain.GrantDigest;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.StatusRegistry.Decided;
import io.selvedge.paths.Health;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerHealth.Step;
import io.selvedge.plan.PeerPlan;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The result of one node's health checks, as shown by {@code selvedge doctor}.
 * @param current whether the node has the same records for itself as the querying node, and has applied them to its host
 * @param carrying the number of healthy tunnels
 * @param dropped the number of packets that the node's firewall has dropped since the host started, or null if not reported
 * @param silent the names of the peers whose tunnels are not healthy, truncated to fit in a response
 * @param wrong the errors, one message each
 * @param weak the warnings about things that work but not as planned, one message each
 * @param problem the reason why the node could not be checked, or null if it was checked
 */
record NodeCheckResult(
        String node,
        boolean current,
        String health,
        int carrying,
        int tunnels,
        @Nullable Long dropped,
        List<String> silent,
        List<String> wrong,
        List<String> weak,
        @Nullable String problem) {
    /**
     * The maximum number of errors and of warnings in a result. Further messages are usually similar, and the response size is limited.
     */
    private static final int SENTENCES_MAX = 30;

    /**
     * The maximum total length of the listed peer names, in characters. This is enough for more than a thousand typical names.
     */
    private static final int SILENT_MAX = 20_000;

    NodeCheckResult {
        silent = List.copyOf(silent);
        wrong = wrong.stream().limit(SENTENCES_MAX).toList();
        weak = weak.stream().limit(SENTENCES_MAX).toList();
    }

    static NodeCheckResult silent(String node, String why) {
        return new NodeCheckResult(
                node, false, "unknown", 0, 0, null, List.of(), List.of(), List.of(), why);
    }

    /**
     * Runs the checks on the local node.
     * @param revision the digest of this node's records in the querying node's view
     */
    static NodeCheckResult own(
            String name, StatusRegistry board, Decided decided, String revision) {
        var wrong = new ArrayList<String>();
        var weak = new ArrayList<String>();
        board.faults().standing().forEach((part, says) -> wrong.add(part + ": " + says));
        board.notes().standing().forEach((part, says) -> weak.add(part + ": " + says));
        var health = board.tunnels().health();
        health.forEach((peer, known) -> {
            var fault = known.fault();
            if (known.health() != Health.CARRIES) {
                wrong.add("tunnel to %s: %s".formatted(peer, says(known)));
            } else if (fault != null && fault.step() == Step.DETOUR) {
                weak.add("traffic to %s falls back to the relay: %s".formatted(peer, fault.words()));
            }
        });
        // This includes peers that have not been probed yet.
        var peers = decided.plan().peers().values();
        var silent =
                peers.stream()
                        .map(PeerPlan::name)
                        .filter(peer -> !carries(health.get(peer)))
                        .toList();
        var machine = board.machine();
        boolean current =
                machine.clean()
                        && decided.plan().equals(machine.plan())
                        && GrantDigest.of(decided.view(), decided.plan().self()).equals(revision);
        return new NodeCheckResult(
                name,
                current,
                lower(board.health()),
                peers.size() - silent.size(),
                peers.size(),
                board.dropped(),
                fitting(silent),
                wrong,
                weak,
                null);
    }

    private static boolean carries(@Nullable PeerHealth known) {
        return known != null && known.health() == Health.CARRIES;
    }

    private static List<String> fitting(List<String> names) {
        int letters = 0;
        int fit = 0;
        while (fit < names.size() && letters + names.get(fit).length() <= SILENT_MAX) {
            letters += names.get(fit).length();
            fit++;
        }
        return names.subList(0, fit);
    }

    private static String says(PeerHealth known) {
        var fault = known.fault();
        return fault == null
                ? lower(known.health())
                        + (known.health() == Health.DEAD ? "; the cause is still being diagnosed" : "")
                : "%s at the %s step: %s"
                        .formatted(lower(known.health()), lower(fault.step()), fault.words());
    }

    /**
     * Parses the check result that another node reported.
     */
    static NodeCheckResult of(String node, UntrustedReply told) {
        return new NodeCheckResult(
                node,
                told.flag("current"),
                told.text("health"),
                told.number("healthy"),
                told.number("tunnels"),
                told.count("dropped"),
                told.texts("unresponsive"),
                told.texts("errors"),
                told.texts("warnings"),
                null);
    }

    Map<String, @Nullable Object> fields() {
        var fields = new LinkedHashMap<String, @Nullable Object>();
        fields.put("node", node);
        fields.put("current", current);
        fields.put("health", health);
        fields.put("healthy", carrying);
        fields.put("tunnels", tunnels);
        fields.put("dropped", dropped);
        fields.put("unresponsive", silent);
        fields.put("errors", wrong);
        fields.put("warnings", weak);
        fields.put("problem", problem);
        return fields;
    }
}
