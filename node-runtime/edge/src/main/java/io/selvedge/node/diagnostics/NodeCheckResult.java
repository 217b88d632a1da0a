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
 * How a node fares by its own checks.
 *
 * @param current whether it holds what the asking node believes of it, and its machine does
 * @param carrying tunnels that packets pass, of all that there are
 * @param dropped packets, by its filter, since the machine started; null when it does not tell
 * @param silent the peers that packets do not pass to, as far as their names fit into an answer
 * @param wrong a sentence each
 * @param weak what carries, and not as planned: a sentence each
 * @param problem why nothing else is known; null when it is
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
    /** The others are like them, and an answer has to fit. */
    private static final int SENTENCES_MAX = 30;

    /** Letters of names: more than a thousand of them, as people give them. */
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
     * Of this node.
     *
     * @param revision what the asking node believes of it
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
                weak.add("%s is reached by the relay: %s".formatted(peer, fault.words()));
            }
        });
        // Also those that nobody has looked at yet.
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
                        + (known.health() == Health.DEAD ? "; the reason is being looked for" : "")
                : "%s at %s: %s"
                        .formatted(lower(known.health()), lower(fault.step()), fault.words());
    }

    /** Reads what another node says of itself. */
    static NodeCheckResult of(String node, UntrustedReply told) {
        return new NodeCheckResult(
                node,
                told.flag("current"),
                told.text("health"),
                told.number("carrying"),
                told.number("tunnels"),
                told.count("dropped"),
                told.texts("silent"),
                told.texts("wrong"),
                told.texts("weak"),
                null);
    }

    Map<String, @Nullable Object> fields() {
        var fields = new LinkedHashMap<String, @Nullable Object>();
        fields.put("node", node);
        fields.put("current", current);
        fields.put("health", health);
        fields.put("carrying", carrying);
        fields.put("tunnels", tunnels);
        fields.put("dropped", dropped);
        fields.put("silent", silent);
        fields.put("wrong", wrong);
        fields.put("weak", weak);
        fields.put("problem", problem);
        return fields;
    }
}
