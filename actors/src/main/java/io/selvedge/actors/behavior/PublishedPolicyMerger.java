// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import io.selvedge.actors.behavior.IntentReconciler.NoReplyException;
import io.selvedge.actors.entity.PolicyEntityIds;
import io.selvedge.actors.policy.PolicyDigests;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.PolicyIntent;
import io.selvedge.replication.policy.PolicyRecordPacker;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Merges the published policies into the desired state while changes in the source await
 * confirmation. Not thread-safe.
 *
 * <p>A cloud node that was stopped has missed changes that other cloud nodes have published. Its
 * stored version of an unconfirmed policy would restore a policy that was deleted meanwhile, and an
 * emptied API server would remove the policies that were added meanwhile.
 */
final class PublishedPolicyMerger {
  private final EntityClient entities;

  /** The IDs of the policies in the previous desired state. */
  private Set<String> declared = Set.of();

  /** The IDs of the policies whose deletion this node accepted, and which must not return. */
  private final Set<String> deleted = new HashSet<>();

  private @Nullable Map<String, NetworkPolicy> published;
  private long publishedRevision = -1;

  PublishedPolicyMerger(EntityClient entities) {
    this.entities = entities;
  }

  /**
   * Returns the desired state to publish.
   *
   * @param unconfirmed the titles of the objects of any kind whose change awaits confirmation
   */
  PolicyIntent merge(PolicyIntent intent, Set<String> unconfirmed)
      throws NoReplyException, InterruptedException {
    var before = declared;
    declared = intent.policies().keySet();
    before.stream().filter(id -> !declared.contains(id)).forEach(deleted::add);
    if (unconfirmed.isEmpty() || !intent.enabled()) {
      published = null;
      publishedRevision = -1;
      return intent;
    }
    var current = readPublished();
    if (current == null) {
      return intent;
    }
    var policies = new TreeMap<>(intent.policies());
    policies.values().removeIf(policy -> unconfirmed.contains(policy.title()));
    current.forEach((id, policy) -> {
      if (declared.contains(id) || !deleted.contains(id)) {
        policies.putIfAbsent(id, policy);
      }
    });
    return new PolicyIntent(
        true, intent.listsAllPods(), policies, intent.namespaces(), intent.podsByNode(), false);
  }

  /** Signals that a snapshot was published without merging, so that it has every deletion. */
  void forgetDeletions() {
    deleted.clear();
  }

  /** Returns the published policies, or null if there is no complete and enabled snapshot. */
  private @Nullable Map<String, NetworkPolicy> readPublished()
      throws NoReplyException, InterruptedException {
    // The records are read in pages, so they are read again if they changed in between.
    for (long revision = revision(); revision != publishedRevision; revision = revision()) {
      var records = IntentReconciler.published(entities, List.of(PolicyEntityIds.SNAPSHOT));
      published = PolicyRecordPacker.unpackPolicies(records);
      publishedRevision = revision;
    }
    return published;
  }

  private long revision() throws NoReplyException, InterruptedException {
    var reply = entities.ask(PolicyEntityIds.SNAPSHOT, PolicyDigests.PageQuery.EMPTY_PAGE);
    return IntentReconciler.await(reply).revision();
  }
}
