// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.model.EnumNames;
import io.selvedge.node.status.StatusRegistry;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The enforcement of network policies on one node, as shown by {@code selvedge status}.
 *
 * @param policies the number of policies, or null if the node has not received them
 * @param offlineSince the time since which the node has reached no cloud node, or null
 * @param closedPods the pods without connectivity, as {@code namespace/name} or as a bridge port
 */
record PolicySummary(
        String state,
        String message,
        @Nullable Long policies,
        @Nullable Instant publishedAt,
        @Nullable Instant offlineSince,
        int isolatedPods,
        List<String> closedPods) {
    private static final int MAX_CLOSED_PODS = 20;

    PolicySummary {
        closedPods = closedPods.stream().limit(MAX_CLOSED_PODS).toList();
    }

    static PolicySummary local(StatusRegistry status) {
        var state = status.policyState();
        var snapshot = state.policies().snapshot();
        var names = new TreeMap<String, String>();
        state.attachments().stream()
                .filter(pod -> !pod.name().isEmpty())
                .forEach(pod -> names.put(pod.hostInterface(), pod.id()));
        return new PolicySummary(
                EnumNames.kebab(state.mode()),
                state.mode().description(),
                snapshot == null ? null : Long.valueOf(snapshot.policies().size()),
                state.publishedAt(),
                status.offlineSince(),
                state.isolatedPods(),
                state.closedPorts().stream()
                        .map(port -> names.getOrDefault(port, port))
                        .sorted()
                        .toList());
    }

    /** Parses the summary in another node's check result. An earlier release sends none. */
    static @Nullable PolicySummary of(UntrustedReply check) {
        if (!(check.fields().get("networkPolicy") instanceof Map<?, ?> fields)) {
            return null;
        }
        var reply = new UntrustedReply(fields);
        return new PolicySummary(
                reply.text("state"),
                reply.text("message"),
                reply.count("policies"),
                time(reply.text("publishedAt")),
                time(reply.text("offlineSince")),
                reply.number("isolatedPods"),
                reply.texts("closedPods"));
    }

    private static @Nullable Instant time(String text) {
        try {
            return Instant.ofEpochMilli(Instant.parse(text).toEpochMilli());
        } catch (DateTimeException | ArithmeticException invalid) {
            return null;
        }
    }

    Map<String, @Nullable Object> fields() {
        var fields = new LinkedHashMap<String, @Nullable Object>();
        fields.put("state", state);
        fields.put("message", message);
        fields.put("policies", policies);
        fields.put("publishedAt", Objects.toString(publishedAt, null));
        fields.put(
                "ageSeconds",
                publishedAt == null
                        ? null
                        : Math.max(0, Duration.between(publishedAt, Instant.now()).toSeconds()));
        fields.put("offlineSince", Objects.toString(offlineSince, null));
        fields.put("isolatedPods", isolatedPods);
        fields.put("closedPods", closedPods);
        return fields;
    }
}
