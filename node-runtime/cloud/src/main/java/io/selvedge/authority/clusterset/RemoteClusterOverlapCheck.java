// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.clusterset;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.DeclaredManifestObject.OfFabric;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Rejects a change of the Fabric that would make its ranges overlap those of an admitted cluster.
 */
public final class RemoteClusterOverlapCheck {
  private RemoteClusterOverlapCheck() {}

  /**
   * Returns the declared objects, with the Fabric rejected if it adds an overlapping range. Ranges
   * that are already in effect are not checked, so another cluster cannot block unrelated changes.
   *
   * @param current the desired state in effect
   */
  public static IntentSourceReadResult.Snapshot check(
      IntentSourceReadResult.Snapshot declared, TrustedFabricView view, ClusterSetIntent current) {
    var settings = view.fabricSettings();
    if (settings == null || view.clusterSet().clusters().size() < 2) {
      return declared;
    }
    var before = MemberClusterRanges.of(settings, current);
    var others =
        view.clusterSet().clusters().values().stream()
            .map(each -> MemberClusterRanges.of(each.published()))
            .toList();
    var fix = "use a range that no other cluster of the cluster set uses";
    return declared.check(
        IntentObjectKind.FABRIC,
        (OfFabric fabric) ->
            overlaps(fabric, before, others, view.clusterSet()).stream()
                .map(overlap -> fabric.location().error(overlap, fix))
                .toList());
  }

  private static List<String> overlaps(
      DeclaredManifestObject.OfFabric fabric,
      MemberClusterRanges before,
      List<MemberClusterRanges> others,
      TrustedClusterSetView set) {
    var overlaps = new ArrayList<>(added(fabric, before, set.translation()).overlaps(others));
    // Nodes would stop routing and blocking a pod CIDR that contains one of their DNS servers.
    for (var server : fabric.dns().serverAddresses()) {
      for (var other : set.clusters().values()) {
        if (!other.name().equals(before.name()) && other.admission().permits(server.asCidr())) {
          overlaps.add(
              "server %s in spec.dns is in a pod CIDR of cluster %s"
                  .formatted(server, other.name()));
        }
      }
    }
    return overlaps;
  }

  private static MemberClusterRanges added(
      DeclaredManifestObject.OfFabric fabric,
      MemberClusterRanges before,
      ClusterCidrTranslation translation) {
    var pods = new TreeSet<Cidr>();
    fabric.clusterCidrs().forEach(cidr -> pods.add(cidr.value()));
    pods.removeAll(before.podCidrs());
    var reserved = new TreeSet<>(fabric.nodeCidrs().cloud());
    reserved.addAll(fabric.nodeCidrs().edges());
    fabric.serviceCidrs().forEach(cidr -> reserved.add(cidr.value()));
    reserved.removeAll(before.reservedCidrs());
    var own = new ClusterCidrTranslation(translation.own(), new TreeMap<>());
    return new MemberClusterRanges(before.name(), own.toExposed(pods), reserved, translation);
  }
}
