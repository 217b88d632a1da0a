// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.TextFormatting;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.replication.trust.TrustedMemberCluster;
import java.util.List;
import java.util.stream.Stream;

/**
 * A pod CIDR that has other addresses in another cluster, as the diagnostic commands show it.
 *
 * @param cluster the cluster whose pods have the addresses {@code podCIDR}
 * @param from the cluster that reaches these pods at the addresses {@code reachedAt}
 */
public record TranslatedPodCidr(String cluster, Cidr podCIDR, String from, Cidr reachedAt) {

  /**
   * Returns the translated pod CIDRs of another cluster, followed by those of this cluster in the
   * other cluster. The list is empty unless both clusters are admitted.
   */
  public static List<TranslatedPodCidr> between(TrustedClusterSetView set, String other) {
    var own = set.own();
    var remote = set.clusters().get(other);
    return own == null || remote == null
        ? List.of()
        : Stream.concat(of(remote, own), of(own, remote)).toList();
  }

  private static Stream<TranslatedPodCidr> of(
      TrustedMemberCluster cluster, TrustedMemberCluster from) {
    return cluster.published().podCidrs().stream()
        .map(exposed ->
            new TranslatedPodCidr(
                cluster.name(), local(cluster, exposed), from.name(), local(from, exposed)))
        .filter(each -> !each.podCIDR.equals(each.reachedAt));
  }

  private static Cidr local(TrustedMemberCluster in, Cidr exposed) {
    return Cidr.of(in.admission().translation().toLocal(exposed.base()), exposed.length());
  }

  /** Returns the address that a pod has in its own cluster, given its address in this cluster. */
  static IpAddress realAddress(
      TrustedClusterSetView set, TrustedMemberCluster cluster, IpAddress local) {
    return cluster.admission().translation().toLocal(set.translation().toExposed(local));
  }

  /** Returns the sentences of several prefixes on one line. */
  public static String describe(List<TranslatedPodCidr> prefixes) {
    return TextFormatting.join("; ", prefixes);
  }

  @Override
  public String toString() {
    return "%s reaches %s of %s at %s".formatted(from, podCIDR, cluster, reachedAt);
  }
}
