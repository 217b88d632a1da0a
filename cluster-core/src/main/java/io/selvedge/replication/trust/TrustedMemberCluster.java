// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.RecordPublicKey;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * An admitted cluster, with the parts of its profile that its admission permits.
 *
 * @param admission the admission, whose pod CIDRs have the form that works in this node's cluster.
 *     The same applies to the profile. See {@link ClusterCidrTranslation}.
 * @param published the admission as the host signed it, with the pod CIDRs in the exposed form.
 *     Records that span clusters are checked against it.
 * @param profile null if this node does not replicate the profile or has not received it yet
 * @param authorities the keys that may currently sign the cluster's profile
 * @param records references to the admission and the profile, for explanations
 */
public record TrustedMemberCluster(
    ClusterSetAdmission admission,
    ClusterSetAdmission published,
    @Nullable MemberClusterProfile profile,
    List<RecordPublicKey> authorities,
    List<String> records) {

  public String name() {
    return admission.name();
  }

  public List<MemberClusterProfile.Connector> connectors() {
    return profile == null ? List.of() : profile.connectors();
  }

  public boolean hasConnector(RecordPublicKey recordKey) {
    return connectors().stream().anyMatch(connector -> connector.recordKey().equals(recordKey));
  }

  /**
   * Returns the merged pod CIDRs of this cluster's members of a shared Community. A member counts
   * only if both the host's admission and the cluster's own profile list it.
   */
  public SortedSet<Cidr> podCidrs(String community) {
    var cidrs = new TreeSet<Cidr>();
    var members = admission.communities().get(community);
    if (profile != null && members != null) {
      for (var member : members) {
        cidrs.addAll(profile.members().getOrDefault(member, Collections.emptySortedSet()));
      }
    }
    return Cidr.merged(cidrs);
  }

  /** Returns the merged pod CIDRs of this cluster's members of all shared Communities. */
  public SortedSet<Cidr> sharedPodCidrs() {
    var cidrs = new TreeSet<Cidr>();
    admission.communities().keySet().forEach(community -> cidrs.addAll(podCidrs(community)));
    return Cidr.merged(cidrs);
  }

  /** Returns the names of the Communities in which both clusters have members. */
  public SortedSet<String> sharedWith(TrustedMemberCluster other) {
    var names = new TreeSet<>(admission.communities().keySet());
    names.retainAll(other.admission.communities().keySet());
    return names;
  }
}
