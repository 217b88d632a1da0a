// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.kube.status.StatusCondition.Status;
import io.selvedge.kube.status.StatusCondition.TunnelCount;
import io.selvedge.model.ImmutableCopies;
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
 * A Kubernetes object as observed on the API server, with the conditions that Selvedge last wrote
 * to it.
 *
 * @param name the object's name, as {@code namespace/name} for namespaced kinds
 * @param generation the object's {@code metadata.generation}; 0 for kinds that have none
 * @param declared the object's content, parsed like a manifest
 * @param hasWorkloads whether the object is a Fabric whose agent pods the operator manages
 */
record ObservedKubeObject(
    IntentObjectKind kind,
    String name,
    String uid,
    long generation,
    IntentSourceReadResult.Snapshot declared,
    boolean hasWorkloads,
    SortedMap<ConditionType, StoredCondition> conditions) {
  /**
   * The prefix that distinguishes Selvedge's condition types on a Node from those of other
   * components.
   */
  private static final String NODE_CONDITION_PREFIX = "Selvedge";

  /**
   * A condition as it is stored in an object's status.
   *
   * @param generation the generation of the object to which the condition refers
   * @param since the time at which the condition last changed to True, False or Unknown
   */
  record StoredCondition(StatusCondition value, long generation, Instant since) {}

  ObservedKubeObject {
    conditions =
        conditions.isEmpty() ? Collections.emptySortedMap() : ImmutableCopies.sortedMap(conditions);
  }

  static ObservedKubeObject of(
      IntentObjectKind kind,
      GenericKubernetesResource object,
      IntentSourceReadResult.Snapshot declared) {
    var metadata = object.getMetadata();
    return new ObservedKubeObject(
        kind,
        kind.isNamespaced()
            ? metadata.getNamespace() + "/" + metadata.getName()
            : metadata.getName(),
        Objects.requireNonNullElse(metadata.getUid(), ""),
        Objects.requireNonNullElse(metadata.getGeneration(), 0L),
        declared,
        object.get("spec", "workloads", "image") instanceof String,
        conditions(kind, fields(object.getAdditionalProperties().get("status"))));
  }

  /**
   * Returns the name that error messages use for this object, such as {@code communities/line-1}.
   */
  String location() {
    return kind.plural() + "/" + name;
  }

  /** Returns the object's namespace, or null for a cluster-scoped kind. */
  @Nullable String namespace() {
    return kind.isNamespaced() ? name.substring(0, name.indexOf('/')) : null;
  }

  /** Returns the object's name without its namespace. */
  String simpleName() {
    return name.substring(name.indexOf('/') + 1);
  }

  @Nullable Status statusOf(ConditionType type) {
    var stored = conditions.get(type);
    return stored == null ? null : stored.value().status();
  }

  boolean isNode() {
    return kind == IntentObjectKind.NODE;
  }

  ObservedKubeObject withConditions(SortedMap<ConditionType, StoredCondition> newConditions) {
    return new ObservedKubeObject(
        kind, name, uid, generation, declared, hasWorkloads, newConditions);
  }

  /** Returns the status fields that Selvedge owns, in the format of the Kubernetes API. */
  Map<String, Object> status() {
    var status = new LinkedHashMap<String, Object>();
    var conditionList = new ArrayList<Map<String, Object>>();
    conditions.forEach(
        (conditionType, stored) -> conditionList.add(condition(conditionType, stored)));
    status.put("conditions", conditionList);
    var ready = conditions.get(ConditionType.READY);
    if (ready != null) {
      status.put("observedGeneration", ready.generation());
    }
    var health = conditions.get(ConditionType.HEALTHY);
    if (health != null && !isNode()) {
      status.put("healthy", health.value().status().toString());
      var tunnels = health.value().tunnels();
      if (tunnels != null) {
        status.put("tunnels", Map.of("planned", tunnels.planned(), "healthy", tunnels.healthy()));
      }
    }
    return status;
  }

  private Map<String, Object> condition(ConditionType conditionType, StoredCondition stored) {
    var condition = new LinkedHashMap<String, Object>();
    condition.put("type", type(kind, conditionType));
    condition.put("status", stored.value().status().toString());
    if (!isNode()) {
      condition.put("observedGeneration", stored.generation());
    }
    condition.put("lastTransitionTime", stored.since().toString());
    condition.put("reason", stored.value().reason());
    condition.put("message", stored.value().message());
    return condition;
  }

  /** Extracts Selvedge's conditions from the status of an object. */
  private static SortedMap<ConditionType, StoredCondition> conditions(
      IntentObjectKind kind, Map<?, ?> status) {
    var conditions = new TreeMap<ConditionType, StoredCondition>();
    if (status.get("conditions") instanceof List<?> conditionList) {
      for (var each : conditionList) {
        var condition = fields(each);
        for (var conditionType : ConditionType.values()) {
          if (type(kind, conditionType).equals(condition.get("type"))) {
            var tunnels = conditionType == ConditionType.HEALTHY ? tunnels(status) : null;
            conditions.put(conditionType, stored(condition, tunnels));
          }
        }
      }
    }
    return conditions;
  }

  private static StoredCondition stored(Map<?, ?> condition, @Nullable TunnelCount tunnels) {
    return new StoredCondition(
        new StatusCondition(
            Status.of(text(condition, "status")),
            text(condition, "reason"),
            text(condition, "message"),
            tunnels),
        number(condition, "observedGeneration"),
        time(text(condition, "lastTransitionTime")));
  }

  private static String type(IntentObjectKind kind, ConditionType conditionType) {
    return kind == IntentObjectKind.NODE
        ? NODE_CONDITION_PREFIX + conditionType.typeName()
        : conditionType.typeName();
  }

  private static @Nullable TunnelCount tunnels(Map<?, ?> status) {
    var tunnels = fields(status.get("tunnels"));
    return tunnels.isEmpty()
        ? null
        : new TunnelCount((int) number(tunnels, "planned"), (int) number(tunnels, "healthy"));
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
    } catch (DateTimeException invalid) {
      return Instant.EPOCH;
    }
  }
}
