// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.model.Intent;
import io.selvedge.model.Problem;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Receives the raw Kubernetes objects and their parsed declarations as soon as the API server
 * reports them. Methods are called from multiple threads and must not block.
 */
public interface KubernetesObjectListener {
  KubernetesObjectListener NONE =
      new KubernetesObjectListener() {
        @Override
        public void onUpdate(
            IntentObjectKind kind,
            GenericKubernetesResource object,
            IntentSourceReadResult.Snapshot declared) {}

        @Override
        public void onDelete(IntentObjectKind kind, String name) {}
      };

  /** Called when an object is listed, added or modified. */
  void onUpdate(
      IntentObjectKind kind,
      GenericKubernetesResource object,
      IntentSourceReadResult.Snapshot declared);

  /**
   * Called when the API server reports a deletion. It is not called for objects that were deleted
   * while no watch was running.
   */
  void onDelete(IntentObjectKind kind, String name);

  /**
   * Called after a complete list, with the names of all objects of the kind. Each object has just
   * been reported individually.
   */
  default void onList(IntentObjectKind kind, Set<String> names) {}

  /**
   * Returns the problems of nodes that only the raw objects show, by node name. Each message starts
   * with {@code node NAME}, and a semicolon separates the problem from its fix.
   *
   * @param joined the names of the nodes that have keys
   */
  default Map<String, Problem> nodeProblems(Intent intent, Set<String> joined) {
    return Map.of();
  }

  /** Returns the warnings that concern several Nodes together. */
  default List<Problem> warnings(Intent intent) {
    return List.of();
  }

  /** Returns whether the operator deploys the agents, which then join by themselves. */
  default boolean deploysAgents() {
    return false;
  }

  /**
   * Sets a callback that runs whenever {@link #nodeProblems} or {@link #warnings} may have a new
   * result.
   */
  default void onNodeProblemsChange(Runnable callback) {}

  /** Returns a listener that notifies this listener first and then the other. */
  default KubernetesObjectListener andThen(KubernetesObjectListener other) {
    var both = List.of(this, other);
    return new KubernetesObjectListener() {
      @Override
      public void onUpdate(
          IntentObjectKind kind,
          GenericKubernetesResource object,
          IntentSourceReadResult.Snapshot declared) {
        both.forEach(each -> each.onUpdate(kind, object, declared));
      }

      @Override
      public void onDelete(IntentObjectKind kind, String name) {
        both.forEach(each -> each.onDelete(kind, name));
      }

      @Override
      public void onList(IntentObjectKind kind, Set<String> names) {
        both.forEach(each -> each.onList(kind, names));
      }

      @Override
      public Map<String, Problem> nodeProblems(Intent intent, Set<String> joined) {
        var problems = new TreeMap<String, Problem>();
        both.forEach(each -> problems.putAll(each.nodeProblems(intent, joined)));
        return problems;
      }

      @Override
      public List<Problem> warnings(Intent intent) {
        return both.stream().flatMap(each -> each.warnings(intent).stream()).toList();
      }

      @Override
      public boolean deploysAgents() {
        return both.stream().anyMatch(KubernetesObjectListener::deploysAgents);
      }

      @Override
      public void onNodeProblemsChange(Runnable callback) {
        both.forEach(each -> each.onNodeProblemsChange(callback));
      }
    };
  }
}
