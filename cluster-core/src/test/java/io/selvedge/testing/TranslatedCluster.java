// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testing;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.replication.record.SignedRecord;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Builds the records with which a {@link TestCluster} translates addresses. */
public record TranslatedCluster(TestCluster cluster, ClusterCidrTranslation translation) {

  /** Exposes a cluster's pod CIDR as another prefix, and adds the exposed prefix of each alias. */
  public static TranslatedCluster of(
      TestCluster cluster, String exposed, Map<String, Cidr> aliases) {
    var byAlias = new TreeMap<Cidr, Cidr>();
    aliases.forEach((alias, prefix) -> byAlias.put(Cidr.parse(alias), prefix));
    var own = new TreeMap<>(Map.of(cluster.podCidr(), Cidr.parse(exposed)));
    return new TranslatedCluster(cluster, new ClusterCidrTranslation(own, byAlias));
  }

  /** Returns the admission and the profile, with the cluster in the Community {@code all}. */
  public List<SignedRecord> records(long version) {
    return List.of(
        TestCluster.BEIJING.admit(admission(), version),
        cluster.sign(cluster.authority(), profile(), version));
  }

  public ClusterSetAdmission admission() {
    var plain = cluster.admission("all");
    return plain.withAddresses(
        translation.toExposed(plain.podCidrs()), plain.retainedCidrs(), translation);
  }

  private MemberClusterProfile profile() {
    var plain = cluster.profile();
    var members = new TreeMap<>(plain.members());
    members.replaceAll((_, cidrs) -> translation.toExposed(cidrs));
    return new MemberClusterProfile(
        plain.zone(), plain.region(), plain.trust(), plain.connectors(), members, false);
  }
}
