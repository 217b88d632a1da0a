// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.selvedge.kube.status.StatusCondition.Status;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The Joined and Healthy conditions of the Cluster objects, by cluster name. The Joined condition
 * of this cluster is shown on the Fabric, which has the same name.
 */
public record MemberClusterConditions(
    Map<String, Condition> joined, Map<String, Condition> healthy) {
  /** The value of one condition. */
  public record Condition(boolean isTrue, String reason, String message) {
    StatusCondition toStatus() {
      return new StatusCondition(
          isTrue ? Status.TRUE : Status.FALSE, reason, AcceptedConditionBuilder.truncate(message));
    }
  }

  public MemberClusterConditions {
    joined = Map.copyOf(joined);
    healthy = Map.copyOf(healthy);
  }

  /**
   * Adds the conditions of a Fabric or a Cluster to its other conditions. While the status is
   * unknown after a restart, the object retains the conditions that it has.
   *
   * @param conditions the other conditions; if empty, the object is not ready to get a status
   */
  static SortedMap<ConditionType, StatusCondition> addTo(
      SortedMap<ConditionType, StatusCondition> conditions,
      ObservedKubeObject object,
      @Nullable MemberClusterConditions status) {
    var types =
        switch (object.kind()) {
          case FABRIC -> List.of(ConditionType.JOINED);
          case CLUSTER -> List.of(ConditionType.JOINED, ConditionType.HEALTHY);
          default -> List.<ConditionType>of();
        };
    var all = new TreeMap<>(conditions);
    for (var type : conditions.isEmpty() ? List.<ConditionType>of() : types) {
      var value =
          status == null
              ? Optional.ofNullable(object.conditions().get(type))
                  .map(ObservedKubeObject.StoredCondition::value)
              : Optional.ofNullable(
                      (type == ConditionType.JOINED ? status.joined : status.healthy)
                          .get(object.name()))
                  .map(Condition::toStatus);
      value.ifPresent(condition -> all.put(type, condition));
    }
    return all;
  }
}
