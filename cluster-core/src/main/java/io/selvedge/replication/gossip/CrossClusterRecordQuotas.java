// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.ReplicationScope;
import io.selvedge.ratelimit.RecordQuota;
import io.selvedge.replication.trust.ClusterSetRecordAccessRules;
import org.jspecify.annotations.Nullable;

/**
 * The quotas in the scopes that span clusters. They are separate from the quotas within a cluster,
 * so a profile that names a local key neither changes that key's quota nor obtains it.
 */
public final class CrossClusterRecordQuotas {
  private final ClusterSetRecordAccessRules rules;

  public CrossClusterRecordQuotas(ClusterSetRecordAccessRules rules) {
    this.rules = rules;
  }

  /**
   * Returns a writer's quota in a scope, or null if the writer's records can be rejected without
   * verifying them. Any key may attempt a profile, which can prove that the key is an authority.
   */
  @Nullable RecordQuota of(ReplicationScope scope, RecordPublicKey writer) {
    if (!isReplicated(scope)) {
      return null;
    }
    if (!(scope instanceof ReplicationScope.OfExports(var name))) {
      return scope instanceof ReplicationScope.ClusterSet
          ? RecordQuota.ADMISSIONS
          : RecordQuota.PROFILES;
    }
    var cluster = rules.clusterSet().clusters().get(name);
    if (cluster == null || !cluster.hasConnector(writer)) {
      return null;
    }
    return name.equals(rules.clusterSet().self())
        ? RecordQuota.OWN_EXPORTS
        : RecordQuota.remoteExports(cluster.connectors().size());
  }

  boolean isReplicated(ReplicationScope scope) {
    return rules.isReplicated(scope);
  }
}
