// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.selvedge.intent.Declared;
import io.selvedge.intent.IntentKind;
import io.selvedge.kube.status.StatusCondition.Truth;
import io.selvedge.kube.status.StatusCondition.TunnelCount;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A Kubernetes object as observed on the API server, with the conditions that Selvedge last wrote to it.
 * @param generation the object's {@code metadata.generation}; 0 for kinds that have none
 * @param declared the object's content, parsed like a manifest
 */
record ObservedObject(
        IntentKind kind,
        String name,
        String uid,
        long generation,
        Declared.Whole declared,
        SortedMap<ConditionType, Stated> said) {
    /**
     * The prefix that distinguishes Selvedge's condition types on a Node from those of other components.
     */
    private static final String OURS = "Selvedge";

    /**
     * A condition as it is stored in an object's status.
     * @param generation the generation of the object to which the condition refers
     * @param since the time at which the condition last changed to True, False or Unknown
     */
    record Stated(StatusCondition finding, long generation, Instant since) {}

    ObservedObject {
        said = Collections.unmodifiableSortedMap(new TreeMap<>(said));
    }

    static ObservedObject of(
            IntentKind kind, GenericKubernetesResource object, Declared.Whole declared) {
        var metadata = object.getMetadata();
        return new ObservedObject(
                kind,
                metadata.getName(),
                Objects.requireNonNullElse(metadata.getUid(), ""),
                Objects.requireNonNullElse(metadata.getGeneration(), 0L),
                declared,
                said(kind, fields(object.getAdditionalProperties().get("status"))));
    }

    /**
     * Returns the name that error messages use for this object, such as {@code communities/line-1}.
     */
    String place() {
        return kind.plural() + "/" + name;
    }

    boolean isNode() {
        return kind == IntentKind.NODE;
    }

    ObservedObject saying(SortedMap<ConditionType, Stated> now) {
        return new ObservedObject(kind, name, uid, generation, declared, now);
    }

    /**
     * Returns the status fields that Selvedge owns, in the format of the Kubernetes API.
     */
    Map<String, Object> status() {
        var status = new LinkedHashMap<String, Object>();
        var conditions = new ArrayList<Map<String, Object>>();
        said.forEach((respect, stated) -> conditions.add(condition(respect, stated)));
        status.put("conditions", conditions);
        if (isNode() || said.isEmpty()) {
            return status;
        }
        status.put(
                "observedGeneration",
                Collections.min(said.values().stream().map(Stated::generation).toList()));
        var carries = said.get(ConditionType.CARRIES);
        if (carries != null) {
            status.put("ready", carries.finding().truth().toString());
            var tunnels = carries.finding().tunnels();
            if (tunnels != null) {
                status.put(
                        "tunnels",
                        Map.of("planned", tunnels.planned(), "healthy", tunnels.carrying()));
            }
        }
        return status;
    }

    private Map<String, Object> condition(ConditionType respect, Stated stated) {
        var condition = new LinkedHashMap<String, Object>();
        condition.put("type", type(kind, respect));
        condition.put("status", stated.finding().truth().toString());
        if (!isNode()) {
            condition.put("observedGeneration", stated.generation());
        }
        condition.put("lastTransitionTime", stated.since().toString());
        condition.put("reason", stated.finding().reason());
        condition.put("message", stated.finding().message());
        return condition;
    }

    /**
     * Extracts Selvedge's conditions from the status of an object.
     */
    private static SortedMap<ConditionType, Stated> said(IntentKind kind, Map<?, ?> status) {
        var said = new TreeMap<ConditionType, Stated>();
        if (status.get("conditions") instanceof List<?> conditions) {
            for (var each : conditions) {
                var condition = fields(each);
                for (var respect : ConditionType.values()) {
                    if (type(kind, respect).equals(condition.get("type"))) {
                        var tunnels = respect == ConditionType.CARRIES ? tunnels(status) : null;
                        said.put(respect, stated(condition, tunnels));
                    }
                }
            }
        }
        return said;
    }

    private static Stated stated(Map<?, ?> condition, @Nullable TunnelCount tunnels) {
        return new Stated(
                new StatusCondition(
                        Truth.of(text(condition, "status")),
                        text(condition, "reason"),
                        text(condition, "message"),
                        tunnels),
                number(condition, "observedGeneration"),
                time(text(condition, "lastTransitionTime")));
    }

    private static String type(IntentKind kind, ConditionType respect) {
        return kind == IntentKind.NODE ? OURS + respect.title() : respect.title();
    }

    private static @Nullable TunnelCount tunnels(Map<?, ?> status) {
        var tunnels = fields(status.get("tunnels"));
        return tunnels.isEmpty()
                ? null
                : new TunnelCount(
                        (int) number(tunnels, "planned"), (int) number(tunnels, "healthy"));
    }

    private static Map<?, ?> fields(@Nullable Object value) {
        return value instanceof Map<?, ?> fields ? fields : Map.of();
    }

    private static String text(Map<?, ?> fields, String name) {
        return Objects.toString(fields.get(name), "");
    }

    private static long number(Map<?, ?> fields, String name) {
        return fields.get(name) instanceof Number number ? number.longValue() : 0;
    }

    private static Instant time(String text) {
        try {
            return Instant.parse(text);
        } catch (DateTimeException notOurs) {
            return Instant.EPOCH;
        }
    }
}
