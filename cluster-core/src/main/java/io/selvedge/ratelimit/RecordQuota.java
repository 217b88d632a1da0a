// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.ratelimit;

/**
 * The limits on the records that a node accepts from one writer.
 *
 * @param recordsMax the maximum number of records that are stored at the same time
 * @param bytesMax the maximum total size of those records, in bytes
 * @param rate the rate at which records are accepted; a record that replaces another record costs
 *     two tokens
 */
public record RecordQuota(int recordsMax, long bytesMax, TokenBucketRate rate) {
  /**
   * The quota for a signing key whose grant has not arrived yet. It is just large enough for the
   * records that arrive together with a grant.
   */
  public static final RecordQuota UNKNOWN_WRITER =
      new RecordQuota(16, 64 << 10, new TokenBucketRate(4, 1, 200));

  /**
   * The record quota for an edge or cloud agent. The rate is low because each record makes all
   * subscribers recompute their plans. An update above the rate is rejected, and the periodic
   * comparison with neighbours later fetches the latest version.
   */
  public static final RecordQuota NODE =
      new RecordQuota(128, 1 << 20, new TokenBucketRate(4, 1, 32));

  public static final RecordQuota AUTHORITY =
      new RecordQuota(1_000_000, 512 << 20, new TokenBucketRate(10_000, 1, 1_000_000));

  // In the scopes that span clusters, all writers of a scope share one rate limit, so that a
  // cluster gains nothing by adding or replacing keys.

  /** The quota for the admissions that a host publishes. */
  public static final RecordQuota ADMISSIONS =
      new RecordQuota(4_096, 8 << 20, new TokenBucketRate(32, 1, 4_096));

  /**
   * The quota for the profile of a cluster. The size is that of {@link #ADMISSIONS}, because a host
   * signs both with one key. The rate is low because each profile changes the nodes' plans.
   */
  public static final RecordQuota PROFILES =
      new RecordQuota(ADMISSIONS.recordsMax, ADMISSIONS.bytesMax, NODE.rate);

  /** The quota for the exports of the connectors in a node's own cluster. */
  public static final RecordQuota OWN_EXPORTS =
      new RecordQuota(100_000, 64 << 20, new TokenBucketRate(256, 1, 65_536));

  /**
   * Returns the quota for the exports of one connector of a remote cluster with this many
   * connectors.
   */
  public static RecordQuota remoteExports(int connectors) {
    return new RecordQuota(
        32_768 / connectors, (8 << 20) / connectors, new TokenBucketRate(64, 1, 32_768));
  }

  public RecordQuota {
    if (recordsMax <= 0 || bytesMax <= 0 || rate.tokens() <= 0 || rate.burst() <= 0) {
      throw new IllegalArgumentException("all quota limits must be positive");
    }
  }

  /**
   * Returns the quota for a cloud node that publishes observations about {@code nodes} nodes: a
   * burst of several records per node, and then about two updates per node and minute.
   */
  public static RecordQuota forCloudNode(int nodes) {
    return new RecordQuota(
        100_000, 64 << 20, new TokenBucketRate(16 + nodes / 16, 1, 64 + 8 * nodes));
  }

  /**
   * Returns the record quota that a cloud node applies to a connector, in a fabric of {@code nodes}
   * nodes. It allows a burst of four updates per node, and then one every few minutes. The low rate
   * does not delay the edges, because they receive these records directly from the connector.
   */
  public static RecordQuota betweenCloudNodes(int nodes) {
    var base = forCloudNode(nodes);
    int burst = Math.max(NODE.rate.burst(), 8 * nodes);
    var rate = new TokenBucketRate(NODE.rate.tokens() + nodes / 256, 1, burst);
    return new RecordQuota(base.recordsMax, base.bytesMax, rate);
  }
}
