// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dryrun;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.model.Intent;
import io.selvedge.model.NodeRole;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.replication.record.Sha256;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Predicts the effect of changing the fabric's desired state. Applies the current and the proposed
 * desired state to an in-memory authority, and compares the resulting configuration of each node.
 * The live nodes are not consulted, so earlier changes that they have not applied yet do not appear
 * in the result.
 */
public final class DryRun {
  private DryRun() {}

  /**
   * Computes the effect of replacing the current intent with the proposed one.
   *
   * @param current the current intent, or null if there is none yet
   * @param hostConfigs supplies the host configuration of a node with the given roles
   */
  public static DryRunResult of(
      FabricSnapshot snapshot,
      @Nullable Intent current,
      Intent proposed,
      Function<Set<NodeRole>, HostNetworkSettings> hostConfigs) {
    var unenrolled = new TreeSet<>(proposed.nodes().keySet());
    if (current != null) {
      unenrolled.addAll(current.nodes().keySet());
    }
    unenrolled.removeAll(snapshot.keys().keySet());
    unenrolled.removeAll(snapshot.grantedNodes());
    var keys = new TreeMap<>(snapshot.keys());
    unenrolled.forEach(node -> keys.put(node, placeholderKeys(node)));

    var authority = new DryRunAuthority(snapshot);
    var before = current == null ? authority.before() : authority.apply(current, keys);
    var after = authority.apply(proposed, keys);
    var problems = new TreeSet<>(after.problems());
    problems.removeAll(before.problems());
    unenrolled.retainAll(proposed.nodes().keySet());
    var policies =
        PolicyDiffCalculator.compare(
            current == null ? PolicyIntent.EMPTY : current.policies(),
            proposed,
            after.view(),
            PolicyDiffCalculator.MAX_EVALUATIONS);
    return new PlanDiffCalculator(before.view(), after.view(), hostConfigs)
        .forecast(unenrolled, problems, policies);
  }

  /**
   * Returns placeholder keys for a node that is not enrolled. They are unique per node, because the
   * authority does not grant the same key twice.
   */
  private static NodeKeys placeholderKeys(String node) {
    var digest = Sha256.of(Bytes.utf8(node));
    return new NodeKeys(new RecordPublicKey(digest), new IkeKey(digest));
  }
}
